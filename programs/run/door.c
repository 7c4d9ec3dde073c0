/* door.c - the grant's SSH port. Each connection gets an `sshd -i` that trusts the grant's CA alone
 * and dies with the supervisor. */
#include "run.h"

#include <arpa/inet.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define DOOR_CONNECTIONS 32

static pid_t door_servers[DOOR_CONNECTIONS]; /* unreaped children, or at most 0 */

static int door_write_keys(const struct compute_order *o)
{
    struct mk_buf text = {0};
    char hex[MK_ID_HEX];
    struct mk_id binding;
    struct mk_key host;
    int rv;

    mk_key_from_seed(&host, o->host.b);
    compute_ssh_private_file(&text, &host);
    rv = os_write("host_key", mk_buf_bytes(&text));
    binding = compute_machine_binding(&o->grant, &o->image, host.peer.b);
    if (rv == 0)
        rv = os_write("binding", MK_BYTES(mk_id_hex(&binding, hex), sizeof hex - 1));
    mk_key_done(&host);
    mk_wipe(text.p, text.n);
    mk_buf_clear(&text);
    compute_ssh_public_file(&text, o->ca.b);
    if (rv == 0)
        rv = os_write("ca.pub", mk_buf_bytes(&text));
    mk_buf_done(&text);
    return rv;
}

static int door_configure(void)
{
    char folder[PATH_MAX], self[PATH_MAX] = "";
    const char *config;

    if (getcwd(folder, sizeof folder) == NULL ||
        readlink("/proc/self/exe", self, sizeof self - 1) < 0 ||
        (access("run", F_OK) != 0 && symlink(self, "run") != 0))
        return os_fail("linking the forced command");
    mkdir("/run/sshd", 0755); /* sshd's empty root, which its service would make */
    config = os_format("HostKey %1$s/host_key\nTrustedUserCAKeys %1$s/ca.pub\nSetEnv HOME=%1$s\n"
                       "AuthorizedKeysFile none\nAuthenticationMethods publickey\nAllowUsers root\n"
                       "PermitRootLogin forced-commands-only\nDisableForwarding yes\n"
                       "AllowAgentForwarding no\nPermitUserRC no\nPrintMotd no\nPrintLastLog no\n"
                       "LoginGraceTime 30\nClientAliveInterval 60\n",
                       folder);
    return os_write("sshd_config", MK_BYTES(config, strlen(config)));
}

int door_open(const struct compute_order *o, int *ret_listener, uint16_t *ret_port)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct sockaddr_in address = {AF_INET, htons(o->port)};
    socklen_t size = sizeof address;

    if (o->listen.some &&
        inet_pton(AF_INET, mk_arena_str(&run_arena, o->listen.v).p, &address.sin_addr) != 1)
        return run_refuse("listen: not an IPv4 address");
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    for (uint16_t port = o->port; bind(fd, (struct sockaddr *)&address, size) != 0;
         address.sin_port = htons(++port))
        if (port >= o->last_port)
            return os_fail(os_format("port %u", port));
    if (listen(fd, DOOR_CONNECTIONS) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &size) != 0)
        return os_fail("listen");
    *ret_listener = fd;
    *ret_port = ntohs(address.sin_port);
    return door_write_keys(o) != 0 ? MK_EIO : door_configure();
}

void door_accept(int listener)
{
    static const char *const sshd[] = {RUN_SSHD, "-i", "-f", "sshd_config", NULL};
    int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

    if (fd < 0)
        return;
    for (size_t i = 0; i < DOOR_CONNECTIONS; i++) {
        if (door_servers[i] <= 0 || waitpid(door_servers[i], NULL, WNOHANG) != 0) {
            door_servers[i] = os_spawn(sshd, fd, fd, -1);
            break;
        }
    }
    close(fd);
}

void door_close(void)
{
    for (size_t i = 0; i < DOOR_CONNECTIONS; i++)
        if (door_servers[i] > 0)
            kill(door_servers[i], SIGKILL);
}
