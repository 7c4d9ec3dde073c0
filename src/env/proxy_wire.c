/* proxy_wire.c - the handshake with a proxy, without I/O.
 *
 * In all our protocols the side that connects speaks first, so bytes after the proxy's last reply
 * are an error. */
#include "env/proxy.h"

#include <mosaik/base64.h>
#include <mosaik/key.h>
#include <mosaik/text.h>
#include <string.h>

#define SOCKS_VERSION 5u
#define SOCKS_LOGIN_VERSION 1u
#define SOCKS_CONNECT 1u
enum { SOCKS_NO_LOGIN = 0, SOCKS_PASSWORD = 2 };
enum { SOCKS_IPV4 = 1, SOCKS_NAME = 3, SOCKS_IPV6 = 4 };

static const char *proxy_login_advice(const struct mk_proxy_handshake *h)
{
    return h->proxy.user[0] != '\0' ? "check the user and password in its URL"
                                    : "put USER:PASSWORD@ into its URL";
}

static int proxy_finish(struct mk_proxy_handshake *h, size_t used, struct mk_fault *reterr)
{
    if (h->in.n > used)
        return mk_fault(reterr, MK_EPROTOCOL, "sent bytes after its reply");
    h->done = true;
    return 0;
}

/* --- HTTP ------------------------------------------------------------------------------------- */

void mk_proxy_put_authorization(struct mk_buf *out, const struct mk_proxy *p)
{
    struct mk_buf login = {0};

    if (p->user[0] == '\0')
        return;
    mk_buf_printf(&login, "%s:%s", p->user, p->password);
    mk_buf_put_str(out, "Proxy-Authorization: Basic ");
    mk_base64_put(out, mk_buf_bytes(&login));
    mk_buf_put_str(out, "\r\n");
    mk_buf_wipe(&login);
}

static void proxy_http_begin(const struct mk_proxy_handshake *h, struct mk_buf *out)
{
    const char *left = strchr(h->host, ':') != NULL ? "[" : "", *right = left[0] != '\0' ? "]" : "";

    mk_buf_printf(out, "CONNECT %s%s%s:%u HTTP/1.1\r\n", left, h->host, right, h->port);
    mk_buf_printf(out, "Host: %s%s%s:%u\r\n", left, h->host, right, h->port);
    mk_proxy_put_authorization(out, &h->proxy);
    mk_buf_put_str(out, "\r\n");
}

/* The length of the head with its empty line; 0: it is not whole yet. */
static size_t proxy_http_head(struct mk_bytes in)
{
    for (size_t i = 2; i < in.n; i++) {
        if (in.p[i] == '\n' &&
            (in.p[i - 1] == '\n' || (in.p[i - 1] == '\r' && in.p[i - 2] == '\n')))
            return i + 1;
    }
    return 0;
}

/* Of "HTTP/1.x 200 ..."; 0: that is no status line. */
static unsigned proxy_http_status(struct mk_str head)
{
    uint64_t status;

    if (!mk_str_skip(&head, "HTTP/1.") || head.n < 6 || head.p[1] != ' ' ||
        (head.p[5] != ' ' && head.p[5] != '\r' && head.p[5] != '\n') ||
        mk_str_u64(&status, (struct mk_str){head.p + 2, 3}, 599) != 0 || status < 100)
        return 0;
    return (unsigned)status;
}

static int proxy_http_feed(struct mk_proxy_handshake *h, struct mk_fault *reterr)
{
    unsigned status = 100;
    size_t n = 0;

    while (status / 100 == 1) { /* interim answers */
        mk_buf_drop_front(&h->in, n);
        n = proxy_http_head(mk_buf_bytes(&h->in));
        if ((n == 0 ? h->in.n : n) > MK_PROXY_REPLY_MAX)
            return mk_fault(reterr, MK_EPROTOCOL, "sent a reply that is too long");
        if (n == 0)
            return 0;
        status = proxy_http_status((struct mk_str){(const char *)h->in.p, n});
    }
    if (status == 0)
        return mk_fault(reterr, MK_EPROTOCOL, "does not speak HTTP");
    if (status / 100 == 2)
        return proxy_finish(h, n, reterr);
    h->no_tunnel = status == 403 || status == 405 || status == 501;
    return mk_fault(reterr, MK_EREFUSED, "answered %u: %s", status,
                    status == 407 || status == 401 ? proxy_login_advice(h)
                    : status >= 500
                        ? "it could not connect"
                        : "have it allow CONNECT to this host and port, or set NO_PROXY");
}

/* --- SOCKS5 ----------------------------------------------------------------------------------- */

static void proxy_socks_put_text(struct mk_buf *out, const char *text)
{
    mk_buf_put_u8(out, (uint8_t)strlen(text));
    mk_buf_put_str(out, text);
}

static void proxy_socks_request(struct mk_proxy_handshake *h, struct mk_buf *out)
{
    struct mk_ip ip;

    mk_buf_put(out, (uint8_t[]){SOCKS_VERSION, SOCKS_CONNECT, 0}, 3);
    if (!mk_ip_parse(&ip, mk_str_of(h->host))) {
        mk_buf_put_u8(out, SOCKS_NAME);
        proxy_socks_put_text(out, h->host);
    } else if (mk_ip_is_v4(&ip)) {
        mk_buf_put_u8(out, SOCKS_IPV4);
        mk_buf_put(out, ip.b + 12, 4);
    } else {
        mk_buf_put_u8(out, SOCKS_IPV6);
        mk_buf_put(out, ip.b, sizeof ip.b);
    }
    mk_buf_put(out, (uint8_t[]){(uint8_t)(h->port >> 8), (uint8_t)h->port}, 2);
    h->step = MK_SOCKS_REPLY;
}

static int proxy_socks_reply(struct mk_proxy_handshake *h, struct mk_fault *reterr)
{
    static const char *const reasons[] = {"general failure",       "not allowed by its rules",
                                          "network unreachable",   "host unreachable",
                                          "connection refused",    "timed out",
                                          "command not supported", "address type not supported"};
    const uint8_t *p = h->in.p;
    size_t n;

    if (p[1] != 0)
        return mk_fault(reterr, MK_EREFUSED, "answered %u: %s", p[1],
                        p[1] <= sizeof reasons / sizeof *reasons ? reasons[p[1] - 1] : "refused");
    if (h->in.n < 5)
        return 0;
    if (p[3] != SOCKS_IPV4 && p[3] != SOCKS_IPV6 && p[3] != SOCKS_NAME)
        return mk_fault(reterr, MK_EPROTOCOL, "does not speak SOCKS5");
    n = 6u + (p[3] == SOCKS_IPV4 ? 4u : p[3] == SOCKS_IPV6 ? 16u : 1u + p[4]);
    return h->in.n < n ? 0 : proxy_finish(h, n, reterr);
}

static int proxy_socks_feed(struct mk_proxy_handshake *h, struct mk_buf *out,
                            struct mk_fault *reterr)
{
    while (h->in.n >= 2) {
        uint8_t answer = h->in.p[1];

        if (h->step != MK_SOCKS_LOGIN && h->in.p[0] != SOCKS_VERSION)
            return mk_fault(reterr, MK_EPROTOCOL, "does not speak SOCKS5");
        if (h->step == MK_SOCKS_REPLY)
            return proxy_socks_reply(h, reterr);
        mk_buf_drop_front(&h->in, 2);
        if (answer == 0) { /* no login is needed, or it succeeded */
            proxy_socks_request(h, out);
            continue;
        }
        if (h->step == MK_SOCKS_LOGIN || answer != SOCKS_PASSWORD || h->proxy.user[0] == '\0')
            return mk_fault(reterr, MK_EREFUSED, "refused the login: %s", proxy_login_advice(h));
        mk_buf_put_u8(out, SOCKS_LOGIN_VERSION);
        proxy_socks_put_text(out, h->proxy.user);
        proxy_socks_put_text(out, h->proxy.password);
        h->step = MK_SOCKS_LOGIN;
    }
    return 0;
}

/* --- both ------------------------------------------------------------------------------------- */

int mk_proxy_begin(struct mk_proxy_handshake *h, struct mk_buf *out)
{
    if (!mk_host_is_plain(h->host))
        return MK_EINVALID;
    if (h->proxy.kind == MK_PROXY_HTTP)
        proxy_http_begin(h, out);
    else if (h->proxy.user[0] != '\0')
        mk_buf_put(out, (uint8_t[]){SOCKS_VERSION, 2, SOCKS_NO_LOGIN, SOCKS_PASSWORD}, 4);
    else
        mk_buf_put(out, (uint8_t[]){SOCKS_VERSION, 1, SOCKS_NO_LOGIN}, 3);
    return 0;
}

int mk_proxy_feed(struct mk_proxy_handshake *h, struct mk_buf *out, struct mk_bytes in,
                  struct mk_fault *reterr)
{
    if (in.n == 0)
        return 0;
    mk_buf_put(&h->in, in.p, in.n);
    return h->proxy.kind == MK_PROXY_HTTP ? proxy_http_feed(h, reterr)
                                          : proxy_socks_feed(h, out, reterr);
}

void mk_proxy_done(struct mk_proxy_handshake *h)
{
    mk_buf_done(&h->in);
    mk_wipe(&h->proxy, sizeof h->proxy);
}
