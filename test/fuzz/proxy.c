/* proxy.c - a proxy's replies, which mean the same however they are cut; its URL, and NO_PROXY. */
#include "targets.h"

#include "env/proxy.h"

#include <string.h>

/* Did the handshake end with the last byte? */
static bool proxy_shake(enum mk_proxy_kind kind, struct mk_bytes all, size_t step)
{
    struct mk_proxy_handshake h = {
        .proxy = {kind, "p:1", "user", "word"}, .host = "a.org", .port = 1};
    struct mk_buf out = {0};
    size_t at = 0;
    int rv = mk_proxy_begin(&h, &out);

    for (; rv == 0 && !h.done && at < all.n; at += step)
        rv = mk_proxy_feed(&h, &out, MK_BYTES(all.p + at, step), NULL);
    FUZZ_CHECK(out.n < 256 && (rv != 0 || h.in.n <= MK_PROXY_REPLY_MAX));
    mk_buf_done(&out);
    mk_proxy_done(&h);
    return h.done && at == all.n;
}

static bool proxy_reply(enum mk_proxy_kind kind, struct mk_bytes all)
{
    bool accepted = proxy_shake(kind, all, all.n);

    FUZZ_CHECK(accepted == proxy_shake(kind, all, 1));
    return accepted;
}

bool fuzz_proxy_connect(const uint8_t *p, size_t n)
{
    return proxy_reply(MK_PROXY_HTTP, MK_BYTES(p, n));
}

void fuzz_make_proxy_connect(struct fuzz_random *r, struct mk_buf *out)
{
    const char *end = fuzz_below(r, 2) == 0 ? "\r\n" : "\n";

    if (fuzz_below(r, 4) == 0)
        mk_buf_printf(out, "HTTP/1.1 100 Continue%s%s", end, end);
    mk_buf_printf(out, "HTTP/1.%u 200 Connection established%s", (unsigned)fuzz_below(r, 2), end);
    for (uint64_t i = fuzz_below(r, 3); i > 0; i--)
        mk_buf_printf(out, "Via: 1.1 proxy%s", end);
    mk_buf_put_str(out, end);
}

bool fuzz_proxy_socks(const uint8_t *p, size_t n)
{
    return proxy_reply(MK_PROXY_SOCKS5, MK_BYTES(p, n));
}

void fuzz_make_proxy_socks(struct fuzz_random *r, struct mk_buf *out)
{
    uint8_t type = (uint8_t)"\1\3\4"[fuzz_below(r, 3)], name = (uint8_t)fuzz_below(r, 256);
    bool login = fuzz_below(r, 2) == 0;

    mk_buf_put(out, login ? "\5\2\1\0" : "\5\0", login ? 4 : 2);
    mk_buf_put(out, (uint8_t[]){5, 0, 0, type, name}, 5);
    for (unsigned i = 2u + (type == 1 ? 3u : type == 4 ? 15u : name); i > 0; i--)
        mk_buf_put_u8(out, (uint8_t)fuzz_u64(r));
}

bool fuzz_proxy_url(const uint8_t *p, size_t n)
{
    char host[MK_HOST_MAX];
    struct mk_buf text = {0};
    struct mk_proxy proxy;
    uint16_t port;
    bool accepted;

    mk_buf_put(&text, p, n);
    mk_buf_put_u8(&text, 0);
    accepted = mk_proxy_parse(&proxy, (char *)text.p, NULL) == 0;
    FUZZ_CHECK(!accepted || proxy.kind == MK_PROXY_NONE ||
               (mk_address_split(proxy.address, host, &port) == 0 && mk_host_is_plain(host)));
    mk_proxy_bypasses(mk_str_of((char *)text.p), "fd00::1", 1);
    mk_proxy_bypasses(MK_STR("a.org,10.0.0.0/8"), (char *)text.p, 1);
    mk_buf_done(&text);
    return accepted;
}

void fuzz_make_proxy_url(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const schemes[] = {"", "http://", "socks5://", "http://a%40b:c@"};
    static const char *const hosts[] = {"proxy.example", "10.0.0.1:3128/", "[fd00::1]:1"};

    mk_buf_put_str(out, schemes[fuzz_below(r, 4)]);
    mk_buf_put_str(out, hosts[fuzz_below(r, 3)]);
}
