/* uv_hosts.c - the addresses at which other machines may reach a wildcard listener. */
#include "uv/uv_env.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

/* The interface of the IPv4 default route; "" without one. */
static void hosts_default_interface(char ret[IF_NAMESIZE])
{
    static const char anywhere[] = "\t00000000\t";
    FILE *routes = fopen("/proc/net/route", "re");
    char line[256];

    ret[0] = '\0';
    if (routes == NULL)
        return;
    while (ret[0] == '\0' && fgets(line, sizeof line, routes) != NULL) {
        size_t n = strcspn(line, "\t");

        if (n < IF_NAMESIZE && strncmp(line + n, anywhere, sizeof anywhere - 1) == 0) {
            memcpy(ret, line, n);
            ret[n] = '\0';
        }
    }
    fclose(routes);
}

static void hosts_put(struct mk_buf *out, const struct ifaddrs *i, bool ipv6)
{
    const struct sockaddr_in *v4 = (const void *)i->ifa_addr;
    const struct sockaddr_in6 *v6 = (const void *)i->ifa_addr;
    char host[INET6_ADDRSTRLEN];

    if (i->ifa_addr == NULL || (i->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP)
        return;
    if (i->ifa_addr->sa_family == AF_INET)
        mk_buf_printf(out, "%s%c", inet_ntop(AF_INET, &v4->sin_addr, host, sizeof host), 0);
    else if (ipv6 && i->ifa_addr->sa_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&v6->sin6_addr))
        mk_buf_printf(out, "[%s]%c", inet_ntop(AF_INET6, &v6->sin6_addr, host, sizeof host), 0);
}

void mk_uv_local_hosts(struct mk_env *e, struct mk_buf *out, bool ipv6)
{
    char first[IF_NAMESIZE];
    struct mk_buf others = {0};
    struct ifaddrs *all;

    (void)e;
    if (getifaddrs(&all) != 0)
        return;
    hosts_default_interface(first);
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next)
        hosts_put(strcmp(i->ifa_name, first) == 0 ? out : &others, i, ipv6);
    mk_buf_put(out, others.p, others.n);
    mk_buf_done(&others);
    freeifaddrs(all);
}
