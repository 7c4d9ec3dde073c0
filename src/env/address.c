/* Addresses as people write them. Names are resolved by the world, not here. */
#include "env/address.h"

#include <internal/reach.h>
#include <mosaik/error.h>
#include <mosaik/text.h>
#include <string.h>
#include <strings.h>

static int address_port_parse(const char *s, uint16_t *ret)
{
    uint32_t v = 0;
    size_t n = strlen(s);

    if (n == 0 || n > 5)
        return MK_EINVALID;
    for (size_t i = 0; i < n; i++) {
        if (s[i] < '0' || s[i] > '9')
            return MK_EINVALID;
        v = 10 * v + (uint32_t)(s[i] - '0');
    }
    if (v > UINT16_MAX)
        return MK_EINVALID;
    *ret = (uint16_t)v;
    return 0;
}

int mk_address_split(const char *address, char ret_host[MK_HOST_MAX], uint16_t *ret_port)
{
    const char *host = address, *colon;
    size_t n;
    uint16_t port;

    if (address[0] == '[') {
        const char *close = strchr(address, ']');

        if (close == NULL || close[1] != ':')
            return MK_EINVALID;
        host = address + 1;
        n = (size_t)(close - host);
        colon = close + 1;
    } else {
        colon = strchr(address, ':');
        if (colon == NULL || strchr(colon + 1, ':') != NULL)
            return MK_EINVALID;
        n = (size_t)(colon - host);
    }
    if (n == 0 || n >= MK_HOST_MAX || address_port_parse(colon + 1, &port) != 0)
        return MK_EINVALID;
    memcpy(ret_host, host, n);
    ret_host[n] = 0;
    *ret_port = port;
    return 0;
}

bool mk_host_is_plain(const char *host)
{
    return host[strspn(
               host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._:")] == '\0';
}

/* --- numeric addresses; inet_pton() is behind the seam ---------------------------------------- */

int mk_address_hex_digit(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'f' ? (c | 0x20) - 'a' + 10 : -1;
}

static bool address_parse_v4(uint8_t out[4], struct mk_str text)
{
    if (text.n == 0 || text.p[text.n - 1] == '.')
        return false;
    for (unsigned i = 0; i < 4; i++) {
        struct mk_str part = mk_str_cut(&text, '.');
        uint64_t v;

        if (mk_str_u64(&v, part, UINT8_MAX) != 0 || (part.n > 1 && part.p[0] == '0'))
            return false;
        out[i] = (uint8_t)v;
    }
    return text.n == 0;
}

/* Groups between single colons; returns their bytes, or -1. The last may be an IPv4 address. */
static int address_parse_groups(uint8_t out[16], struct mk_str text, bool ends)
{
    int n = 0;

    if (text.n > 0 && text.p[text.n - 1] == ':')
        return -1;
    while (text.n > 0) {
        struct mk_str group = mk_str_cut(&text, ':');
        int v = 0;

        if (ends && text.n == 0 && n <= 12 && address_parse_v4(out + n, group))
            return n + 4;
        if (group.n == 0 || group.n > 4 || n == 16)
            return -1;
        for (size_t i = 0; i < group.n; i++) {
            if (mk_address_hex_digit(group.p[i]) < 0)
                return -1;
            v = 16 * v + mk_address_hex_digit(group.p[i]);
        }
        out[n++] = (uint8_t)(v >> 8);
        out[n++] = (uint8_t)v;
    }
    return n;
}

static const struct mk_ip address_v4 = {{[10] = 0xff, [11] = 0xff}};

bool mk_ip_parse(struct mk_ip *ret, struct mk_str text)
{
    const char *gap = text.n > 0 ? memmem(text.p, text.n, "::", 2) : NULL;
    size_t before = gap != NULL ? (size_t)(gap - text.p) : 0;
    uint8_t tail[16];
    int n_head, n_tail;

    *ret = address_v4;
    if (address_parse_v4(ret->b + 12, text))
        return true;
    *ret = (struct mk_ip){{0}};
    if (gap == NULL)
        return address_parse_groups(ret->b, text, /* ends= */ true) == 16;
    n_head = address_parse_groups(ret->b, (struct mk_str){text.p, before}, /* ends= */ false);
    n_tail =
        address_parse_groups(tail, (struct mk_str){gap + 2, text.n - before - 2}, /* ends= */ true);
    if (n_head < 0 || n_tail < 0 || n_head + n_tail > 14)
        return false;
    memcpy(ret->b + 16 - n_tail, tail, (size_t)n_tail);
    return true;
}

bool mk_ip_in(const struct mk_ip *ip, const struct mk_ip *network, unsigned bits)
{
    return memcmp(ip->b, network->b, bits / 8) == 0 &&
           (bits % 8 == 0 || (ip->b[bits / 8] ^ network->b[bits / 8]) >> (8 - bits % 8) == 0);
}

bool mk_ip_is_v4(const struct mk_ip *ip)
{
    return mk_ip_in(ip, &address_v4, 96);
}

enum mk_host_scope mk_host_scope(const char *host)
{
    static const struct {
        const char *network;
        unsigned bits;
        enum mk_host_scope scope;
    } ranges[] = {{"127.0.0.0", 96 + 8, MK_HOST_LOOPBACK},
                  {"0.0.0.0", 96 + 8, MK_HOST_LOOPBACK},
                  {"::", 127, MK_HOST_LOOPBACK},
                  {"169.254.0.0", 96 + 16, MK_HOST_LINK_LOCAL},
                  {"fe80::", 10, MK_HOST_LINK_LOCAL},
                  {"10.0.0.0", 96 + 8, MK_HOST_PRIVATE},
                  {"100.64.0.0", 96 + 10, MK_HOST_PRIVATE},
                  {"172.16.0.0", 96 + 12, MK_HOST_PRIVATE},
                  {"192.168.0.0", 96 + 16, MK_HOST_PRIVATE},
                  {"fc00::", 7, MK_HOST_PRIVATE}};
    struct mk_str text = {host, strcspn(host, "%")}; /* without the zone */
    struct mk_ip ip, network;

    if (!mk_ip_parse(&ip, text)) {
        const char *last = strrchr(host, '.');

        return strcasecmp(last != NULL ? last + 1 : host, "localhost") == 0 ? MK_HOST_LOOPBACK
                                                                            : MK_HOST_PRIVATE;
    }
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
        if (mk_ip_parse(&network, mk_str_of(ranges[i].network)) &&
            mk_ip_in(&ip, &network, ranges[i].bits))
            return ranges[i].scope;
    }
    return MK_HOST_PUBLIC;
}

bool mk_address_is_private(const char *address)
{
    char host[MK_HOST_MAX];
    struct mk_ip ip;
    uint16_t port;

    return mk_address_split(address, host, &port) == 0 &&
           mk_ip_parse(&ip, (struct mk_str){host, strcspn(host, "%")}) &&
           mk_host_scope(host) != MK_HOST_PUBLIC;
}
