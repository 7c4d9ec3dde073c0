/* network.c - multicast, and what the system tells about its network (internal/os.h). */
#include <internal/os.h>
#include <mosaik/text.h>

#include <net/if.h>
#include <stdio.h>
#include <string.h>

int mk_os_join_group(int fd, const struct sockaddr_in *group, unsigned interface)
{
    struct group_req join = {.gr_interface = interface};
    int rv;

    memcpy(&join.gr_group, group, sizeof *group);
    /* Unless it is bound, SO_REUSEPORT may hand it another interface's datagram. */
#ifdef __linux__
    setsockopt(fd, SOL_SOCKET, SO_BINDTOIFINDEX, &interface, sizeof interface);
    setsockopt(fd, IPPROTO_IP, IP_MULTICAST_ALL, &(int){0}, sizeof(int));
    rv = setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF,
                    &(struct ip_mreqn){.imr_ifindex = (int)interface}, sizeof(struct ip_mreqn));
#else
    join.gr_group.ss_len = sizeof *group;
    setsockopt(fd, IPPROTO_IP, IP_BOUND_IF, &interface, sizeof interface);
    rv = setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IFINDEX, &interface, sizeof interface);
#endif
    if (rv != 0 || bind(fd, (const struct sockaddr *)group, sizeof *group) != 0)
        return -1;
#ifdef __linux__
    if (mk_os_is_linux()) { /* emulators and sandboxes know only the older request */
        const struct ip_mreqn m = {.imr_multiaddr = group->sin_addr, .imr_ifindex = (int)interface};

        return setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &m, sizeof m);
    }
#endif
    return setsockopt(fd, IPPROTO_IP, MCAST_JOIN_GROUP, &join, sizeof join);
}

unsigned mk_os_default_interface(void)
{
    FILE *routes = mk_os_is_linux() ? fopen("/proc/net/route", "re") : NULL;
    unsigned interface = 0;
    char line[256];

    if (routes == NULL)
        return 0;
    while (interface == 0 && fgets(line, sizeof line, routes) != NULL) {
        char *destination = line + strcspn(line, "\t");

        if (mk_str_starts(mk_str_of(destination), "\t00000000\t")) {
            *destination = '\0';
            interface = if_nametoindex(line);
        }
    }
    (void)fclose(routes);
    return interface;
}

unsigned mk_os_first_ephemeral_port(void)
{
    FILE *range = mk_os_is_linux() ? fopen("/proc/sys/net/ipv4/ip_local_port_range", "re") : NULL;
    uint64_t first = 0;
    char line[64];

    if (range == NULL)
        return 0;
    if (fgets(line, sizeof line, range) == NULL ||
        mk_str_u64(&first, (struct mk_str){line, strcspn(line, " \t")}, UINT16_MAX) != 0)
        first = 0;
    (void)fclose(range);
    return (unsigned)first;
}

uint64_t mk_os_network_namespace(void)
{
    struct stat space;

    return mk_os_is_linux() && stat("/proc/self/ns/net", &space) == 0 ? space.st_ino : 0;
}
