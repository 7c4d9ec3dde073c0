/* uv_hosts.c - the addresses at which other machines may reach a wildcard listener. */
#include "uv/uv_env.h"

#include <internal/os.h>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>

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
    if (if_indextoname(mk_os_default_interface(), first) == NULL)
        first[0] = '\0';
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next)
        hosts_put(strcmp(i->ifa_name, first) == 0 ? out : &others, i, ipv6);
    mk_buf_put(out, others.p, others.n);
    mk_buf_done(&others);
    freeifaddrs(all);
}
