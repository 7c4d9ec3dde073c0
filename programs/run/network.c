/* network.c - a workload's veth pair, and an nftables table of its own for NAT and `deny`. IPv4
 * only. */
#include "run.h"

#include <arpa/inet.h>
#include <string.h>

#define NETWORK_SENT_COLUMN 8u /* of /proc/net/dev */

enum network_end { NETWORK_HOST = 1, NETWORK_GUEST = 2 };

/* The name of the host's end and of the table. */
static const char *network_name(const char *grant)
{
    return os_format(RUN_LINK_PREFIX "%.12s", grant);
}

/* Each slot has a /30 of 198.18.0.0/15, which is not routed on the internet. */
static const char *network_address(const struct run *r, enum network_end end)
{
    unsigned offset = 4 * r->slot + end;

    return os_format("198.18.%u.%u", offset >> 8, offset & UINT8_MAX);
}

int network_ip(const char *commands)
{
    return os_run((const char *[]){"ip", "-batch", "-", NULL}, commands);
}

static int network_nft(const char *commands)
{
    return os_run((const char *[]){"nft", commands, NULL}, "");
}

/* A workload has a loopback of its own, and no IPv6. */
static bool network_is_reachable(const char *text)
{
    struct in_addr address;

    return inet_pton(AF_INET, text, &address) == 1 && address.s_addr != INADDR_ANY &&
           ntohl(address.s_addr) >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET;
}

static const char *network_resolvers_in(const char *path, const char *before, const char *after)
{
    char *rest = os_read(path), *line;
    const char *text = "";

    while ((line = strsep(&rest, "\n")) != NULL) {
        const char *key = strtok_r(line, " \t\r", &line), *value = strtok_r(NULL, " \t\r", &line);

        if (value != NULL && strcmp(key, "nameserver") == 0 && network_is_reachable(value))
            text = os_format("%s%s%s%s", text, before, value, after);
    }
    return text;
}

/* Behind a local resolver, the other files name the servers that it asks. */
const char *network_resolvers(const char *before, const char *after)
{
    static const char *const files[] = {"/run/systemd/resolve/resolv.conf", "/etc/resolv.conf",
                                        "/run/NetworkManager/no-stub-resolv.conf",
                                        "/run/dnsmasq/resolv.conf"};
    const char *text = "";

    for (size_t i = 0; *text == '\0' && i < MK_COUNT(files); i++)
        text = network_resolvers_in(files[i], before, after);
    return text;
}

static const char *network_rules(const struct run *r)
{
    const char *name = network_name(r->name), *guest = network_address(r, NETWORK_GUEST);
    const char *rules =
        network_resolvers("ip daddr ", " meta l4proto { tcp, udp } th dport 53 accept; ");

    for (size_t i = 0; i < r->order.deny.n; i++) {
        struct mk_str range = r->order.deny.v[i];

        if (memchr(range.p, ':', range.n) == NULL)
            rules = os_format("%sip daddr %.*s counter drop; ", rules, (int)range.n, range.p);
    }
    return os_format(
        "table inet %1$s {\n"
        "chain sent { meta nfproto ipv6 drop; ip saddr != %2$s drop; %3$s}\n"
        "chain input { type filter hook input priority 0;\n"
        "  iifname %1$s jump sent; iifname %1$s counter drop; }\n"
        "chain forward { type filter hook forward priority 0;\n"
        "  iifname %1$s jump sent; oifname %1$s ct state established,related accept;\n"
        "  oifname %1$s counter drop; }\n"
        "chain outward { type nat hook postrouting priority 100; ip saddr %2$s masquerade; }\n"
        "}",
        name, guest, rules);
}

int network_create(const struct run *r, pid_t init)
{
    if (network_nft(network_rules(r)) != 0)
        return MK_EIO;
    /* On a machine that is not the grant's alone, forwarding is its operator's decision. */
    if (r->order.ends == compute_ends_Power && os_set("/proc/sys/net/ipv4/ip_forward", "1") != 0)
        return MK_EIO;
    return network_ip(os_format("link add name %1$s type veth peer name eth0 netns %2$d\n"
                                "address add %3$s/30 dev %1$s\nlink set %1$s up\n",
                                network_name(r->name), init, network_address(r, NETWORK_HOST)));
}

int network_configure(const struct run *r)
{
    return network_ip(os_format(
        "link set lo up\naddress add %s/30 dev eth0\nlink set eth0 up\nroute add default via %s\n",
        network_address(r, NETWORK_GUEST), network_address(r, NETWORK_HOST)));
}

uint64_t network_bytes(const char *name)
{
    const char *label = os_format("%s:", network_name(name));

    return os_number("/proc/net/dev", label, 0) +
           os_number("/proc/net/dev", label, NETWORK_SENT_COLUMN);
}

void network_remove(const char *name)
{
    network_ip(os_format("link delete %s\n", network_name(name)));
    network_nft(os_format("delete table inet %s", network_name(name)));
}
