/* check.c - `coalition-run check`: what a workload needs of this machine.
 *
 * What keeps every workload from starting is an error. What only leaves it without a network is
 * said after "ready". Firewalls are too many to read, so a datagram is sent through this one,
 * between two network namespaces that are made for it; nothing leaves the machine. */
#include "run.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#define CHECK_NAMESPACE "/proc/self/ns/net"
#define CHECK_PORT 443
#define CHECK_TRIES 8u
#define CHECK_TRY_MS 250
#define CHECK_PAIRS 8192u /* of /30s in 198.19.0.0/16, which no workload uses */

/* A workload's side, or the world's. */
struct check_end {
    const char *link; /* on this machine */
    struct sockaddr_in address;
    int socket;
};

static int check_programs(void)
{
    static const char *const programs[][3] = {
        {"ip", "-V"}, {"nft", "list tables"}, {"tar", "--version"}, {"curl", "-V"}};

    for (size_t i = 0; i < MK_COUNT(programs); i++)
        if (os_run(programs[i], "") != 0)
            return MK_EIO;
    return access(RUN_SSHD, X_OK) == 0 ? 0
                                       : run_refuse(RUN_SSHD " is missing; install openssh-server");
}

static int check_namespaces(void)
{
    const pid_t pid = fork();

    if (pid == 0)
        _exit(unshare(RUN_NAMESPACES) != 0);
    return os_wait(pid) == 0 ? 0
                             : run_refuse("this machine gives no new namespaces; see "
                                          "user.max_user_namespaces, or the container's rights");
}

/* --- the firewall ----------------------------------------------------------------------------- */

/* The namespace lives as long as its socket. `home` is this machine's, and programs inherit it. */
static int check_open_end(struct check_end *e, unsigned offset, int home)
{
    const char *near = os_format("198.19.%u.%u", offset >> 8, (offset & UINT8_MAX) + 1);
    const char *far = os_format("198.19.%u.%u", offset >> 8, (offset & UINT8_MAX) + 2);
    int rv;

    e->address = (struct sockaddr_in){AF_INET, htons(CHECK_PORT), {inet_addr(far)}};
    if (unshare(CLONE_NEWNET) != 0)
        return os_fail("a network namespace");
    e->socket = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    rv = network_ip(os_format("link add name eth0 type veth peer name %s netns /proc/self/fd/%d\n"
                              "address add %s/30 dev eth0\nlink set eth0 up\n"
                              "route add default via %s\n",
                              e->link, home, far, near));
    if (setns(home, CLONE_NEWNET) != 0)
        return os_fail("this machine's network namespace");
    if (rv == 0 && bind(e->socket, (struct sockaddr *)&e->address, sizeof e->address) != 0)
        return os_fail("bind");
    return rv != 0 ? rv
                   : network_ip(os_format("address add %s/30 dev %s\nlink set %s up\n", near,
                                          e->link, e->link));
}

static bool check_reaches(const struct check_end *from, const struct check_end *to)
{
    for (unsigned i = 0; i < CHECK_TRIES; i++) {
        sendto(from->socket, "", 1, 0, (const struct sockaddr *)&to->address, sizeof to->address);
        if (poll(&(struct pollfd){to->socket, POLLIN}, 1, CHECK_TRY_MS) == 1)
            return true;
    }
    return false;
}

static int check_forwarding(bool *ret_passes)
{
    const unsigned number = (unsigned)getpid(), offset = number % CHECK_PAIRS * 8;
    struct check_end ends[] = {{os_format(RUN_LINK_PREFIX "-%u", number), .socket = -1},
                               {os_format("check-%u", number), .socket = -1}};
    const int home = open(CHECK_NAMESPACE, O_RDONLY);
    int rv = home >= 0 ? 0 : os_fail(CHECK_NAMESPACE);
    struct mk_fault first;

    for (unsigned i = 0; rv == 0 && i < MK_COUNT(ends); i++)
        rv = check_open_end(&ends[i], offset + 4 * i, home);
    if (rv == 0)
        *ret_passes = check_reaches(&ends[0], &ends[1]) && check_reaches(&ends[1], &ends[0]);
    first = run_fault;
    for (unsigned i = 0; i < MK_COUNT(ends) && ends[i].socket >= 0; i++) {
        network_ip(os_format("link delete %s\n", ends[i].link));
        close(ends[i].socket);
    }
    if (home >= 0)
        close(home);
    run_fault = first;
    return rv;
}

/* --- the whole -------------------------------------------------------------------------------- */

int check_machine(bool unlimited)
{
    const bool forwards = os_number("/proc/sys/net/ipv4/ip_forward", "", 0) != 0;
    bool passes = true;

    if (check_programs() != 0 || check_namespaces() != 0 || (!unlimited && cgroup_check() != 0) ||
        (forwards && check_forwarding(&passes) != 0))
        return MK_EIO;
    fputs("ready", stdout);
    if (!forwards)
        fputs("; workloads have no network until net.ipv4.ip_forward is 1", stdout);
    if (!passes)
        fputs(
            "; workloads have no network until the firewall's FORWARD chain, which Docker and ufw "
            "set to drop, accepts `-i " RUN_LINK_PREFIX "+` and `-o " RUN_LINK_PREFIX "+`",
            stdout);
    if (*network_resolvers("", "") == '\0')
        fputs("; workloads resolve no names until /etc/resolv.conf has an IPv4 nameserver that is "
              "not on loopback (127.0.0.1)",
              stdout);
    puts("");
    return 0;
}
