/* proxy_url.c - a proxy's URL and the list of hosts that bypass it, as curl and Go read them. */
#include "env/proxy.h"

#include <mosaik/text.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool proxy_same(struct mk_str a, const char *b)
{
    return a.n == strlen(b) && strncasecmp(a.p, b, a.n) == 0;
}

/* Undoes %XX. false: it is too long, or has a bad escape or a zero. */
static bool proxy_unescape(char out[256], struct mk_str text)
{
    size_t n = 0;

    for (size_t i = 0; i < text.n; i++) {
        int c = (uint8_t)text.p[i];

        if (c == '%') {
            int high = i + 2 < text.n ? mk_address_hex_digit(text.p[i + 1]) : -1;
            int low = high >= 0 ? mk_address_hex_digit(text.p[i + 2]) : -1;

            c = low >= 0 ? 16 * high + low : 0;
            i += 2;
        }
        if (c == 0 || n == 255)
            return false;
        out[n++] = (char)c;
    }
    out[n] = '\0';
    return true;
}

static bool proxy_locate(struct mk_proxy *p, struct mk_str at)
{
    const char *implied = p->kind == MK_PROXY_HTTP ? ":80" : ":1080";
    char host[MK_HOST_MAX];
    uint16_t port;

    if (at.n == 0 || at.n >= MK_HOST_MAX)
        return false;
    if (at.p[at.n - 1] != ']' && memchr(at.p, ':', at.n) != NULL)
        implied = "";
    snprintf(p->address, sizeof p->address, "%.*s%s", (int)at.n, at.p, implied);
    return mk_address_split(p->address, host, &port) == 0 && port != 0 && mk_host_is_plain(host);
}

int mk_proxy_parse(struct mk_proxy *ret, const char *url, struct mk_fault *reterr)
{
    const char *rest = strstr(url, "://"), *at;
    struct mk_str scheme =
        rest != NULL ? (struct mk_str){url, (size_t)(rest - url)} : MK_STR("http");
    struct mk_proxy p = {.kind = proxy_same(scheme, "http") ? MK_PROXY_HTTP : MK_PROXY_SOCKS5};

    if (strcmp(url, "none") == 0) {
        *ret = (struct mk_proxy){.kind = MK_PROXY_NONE};
        return 0;
    }
    if (p.kind != MK_PROXY_HTTP && !proxy_same(scheme, "socks5") && !proxy_same(scheme, "socks5h"))
        return mk_fault(reterr, MK_EINVALID, "a proxy's URL must begin with http:// or socks5://");
    rest = rest != NULL ? rest + strlen("://") : url;
    at = strrchr(rest, '@');
    if (at != NULL) {
        struct mk_str password = {rest, (size_t)(at - rest)}, user = mk_str_cut(&password, ':');

        if (!proxy_unescape(p.user, user) || !proxy_unescape(p.password, password))
            return mk_fault(reterr, MK_EINVALID,
                            "a proxy's user and password have at most 255 bytes; write %% as %%25");
        rest = at + 1;
    }
    if (!proxy_locate(&p, (struct mk_str){rest, strcspn(rest, "/")}))
        return mk_fault(reterr, MK_EINVALID, "the proxy's host or port is not valid");
    *ret = p;
    return 0;
}

/* --- NO_PROXY --------------------------------------------------------------------------------- */

/* pattern: an address, or a network as "10.0.0.0/8". */
static bool proxy_in_network(struct mk_str pattern, const struct mk_ip *ip)
{
    struct mk_str base = mk_str_cut(&pattern, '/');
    unsigned most = memchr(base.p, ':', base.n) != NULL ? 128 : 32;
    struct mk_ip network;
    uint64_t bits = most;

    return mk_ip_parse(&network, base) &&
           (pattern.n == 0 || mk_str_u64(&bits, pattern, most) == 0) &&
           mk_ip_in(ip, &network, 128 - most + (unsigned)bits);
}

static bool proxy_in_domain(struct mk_str domain, struct mk_str host)
{
    if (!mk_str_skip(&domain, "*."))
        mk_str_skip(&domain, ".");
    domain.n -= domain.n > 0 && domain.p[domain.n - 1] == '.';
    host.n -= host.n > 0 && host.p[host.n - 1] == '.';
    return domain.n > 0 && domain.n <= host.n &&
           strncasecmp(host.p + host.n - domain.n, domain.p, domain.n) == 0 &&
           (domain.n == host.n || host.p[host.n - domain.n - 1] == '.');
}

static bool proxy_matches(struct mk_str item, const char *host, uint16_t port)
{
    char text[MK_ENDPOINT_MAX], named[MK_HOST_MAX];
    struct mk_ip ip;
    uint16_t only;

    if (item.n == 0 || item.n >= sizeof text)
        return false;
    snprintf(text, sizeof text, "%.*s", (int)item.n, item.p);
    if (mk_address_split(text, named, &only) == 0) {
        if (only != port)
            return false;
        item = mk_str_of(named);
    } else if (item.n > 2 && item.p[0] == '[' && item.p[item.n - 1] == ']') {
        item = (struct mk_str){item.p + 1, item.n - 2};
    }
    if (mk_str_is(item, "*"))
        return true;
    return mk_ip_parse(&ip, mk_str_of(host)) ? proxy_in_network(item, &ip)
                                             : proxy_in_domain(item, mk_str_of(host));
}

bool mk_proxy_bypasses(struct mk_str no_proxy, const char *host, uint16_t port)
{
    if (mk_host_scope(host) <= MK_HOST_LOOPBACK)
        return true;
    while (no_proxy.n > 0) {
        struct mk_str items = mk_str_cut(&no_proxy, ',');

        while (items.n > 0) {
            if (proxy_matches(mk_str_cut(&items, ' '), host, port))
                return true;
        }
    }
    return false;
}
