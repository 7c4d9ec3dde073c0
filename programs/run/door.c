/* door.c - the grant's SSH port. Each connection gets an `sshd -i` that trusts the grant's CA alone
 * and dies with the supervisor. The host of a guest only relays the bytes. */
#include "run.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define DOOR_CONNECTIONS 32
#define DOOR_GRACE_S 30
#define DOOR_GUEST_GRACE_S 300 /* a guest under emulation is slow */

static pid_t door_servers[DOOR_CONNECTIONS]; /* unreaped children, or at most 0 */

static int door_write_keys(const struct run *r)
{
    const struct compute_order *o = &r->order;
    struct mk_buf text = {0};
    char hex[MK_ID_HEX];
    struct mk_id binding;
    struct mk_key host;
    int rv;

    mk_key_from_seed(&host, o->host.b);
    compute_ssh_private_file(&text, &host);
    rv = os_write("host_key", mk_buf_bytes(&text));
    binding = compute_machine_binding(&o->grant, &o->image, host.peer.b);
    if (r->kind == RUN_IN_GUEST)
        binding = compute_guest_binding(&binding, &o->ca);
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

static int door_configure(int grace_s)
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
                       "LoginGraceTime %2$d\nClientAliveInterval 60\n",
                       folder, grace_s);
    return os_write("sshd_config", MK_BYTES(config, strlen(config)));
}

int door_listen(const struct run *r, int *ret_listener, uint16_t *ret_port)
{
    const struct compute_order *o = &r->order;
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
    if (r->kind == RUN_VM)
        return 0;
    return door_write_keys(r) != 0
               ? MK_EIO
               : door_configure(r->kind == RUN_IN_GUEST ? DOOR_GUEST_GRACE_S : DOOR_GRACE_S);
}

/* One direction of a relay, with what its reader has not taken yet. */
struct door_flow {
    int from, to;
    char bytes[BUFSIZ * 8];
    ssize_t at, n;
};

/* False at the end of the connection. */
static bool door_pass(struct door_flow *f)
{
    ssize_t sent;

    if (f->at == f->n) {
        f->at = 0;
        f->n = read(f->from, f->bytes, sizeof f->bytes);
        return f->n > 0;
    }
    sent = send(f->to, f->bytes + f->at, (size_t)(f->n - f->at), MSG_DONTWAIT);
    f->at += sent > 0 ? sent : 0;
    return sent >= 0 || errno == EAGAIN;
}

static _Noreturn void door_relay(int client, pid_t init)
{
    const struct sockaddr_in address = {AF_INET, htons(RUN_GUEST_PORT), {htonl(INADDR_LOOPBACK)}};
    static struct door_flow flows[2];
    struct pollfd fds[MK_COUNT(flows)];
    int guest;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (dup2(client, STDIN_FILENO) < 0 ||
        setns(open(os_format("/proc/%d/ns/net", init), O_RDONLY), CLONE_NEWNET) != 0)
        _exit(1);
    closefrom(STDERR_FILENO + 1);
    guest = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(guest, (const struct sockaddr *)&address, sizeof address) != 0)
        _exit(1);
    flows[0].from = flows[1].to = STDIN_FILENO;
    flows[0].to = flows[1].from = guest;
    for (size_t i = 0; i < MK_COUNT(flows); i++)
        setsockopt(flows[i].to, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    for (;;) {
        for (size_t i = 0; i < MK_COUNT(flows); i++)
            fds[i] = flows[i].at < flows[i].n ? (struct pollfd){flows[i].to, POLLOUT}
                                              : (struct pollfd){flows[i].from, POLLIN};
        poll(fds, MK_COUNT(fds), -1);
        for (size_t i = 0; i < MK_COUNT(flows); i++)
            if (fds[i].revents != 0 && !door_pass(&flows[i]))
                _exit(0);
    }
}

void door_accept(int listener, const struct run *r, pid_t init)
{
    static const char *const sshd[] = {RUN_SSHD, "-i", "-f", "sshd_config", NULL};
    int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

    if (fd < 0)
        return;
    for (size_t i = 0; i < DOOR_CONNECTIONS; i++) {
        if (door_servers[i] <= 0 || waitpid(door_servers[i], NULL, WNOHANG) != 0) {
            door_servers[i] = r->kind == RUN_VM ? fork() : os_spawn(sshd, fd, fd, -1);
            if (door_servers[i] == 0)
                door_relay(fd, init);
            break;
        }
    }
    close(fd);
}

void door_end_sessions(void)
{
    for (size_t i = 0; i < DOOR_CONNECTIONS; i++)
        if (door_servers[i] > 0)
            kill(door_servers[i], SIGKILL);
}
