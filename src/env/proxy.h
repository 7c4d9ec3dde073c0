/* proxy.h - connections through an HTTP CONNECT proxy (RFC 9110, 9.3.6) or SOCKS5 (RFC 1928, 1929).
 *
 *   proxy_url.c    which proxy, and for which hosts
 *   proxy_wire.c   the handshake: bytes in, bytes out
 *   proxy.c        mk_connect() through it
 *
 * No reason for a failure quotes the URL or the proxy's own words, which may hold credentials. */
#ifndef ENV_PROXY_H
#define ENV_PROXY_H

#include "env/address.h"
#include "env/env.h"

#define MK_PROXY_REPLY_MAX 16384u /* bytes of a reply's head */

enum mk_proxy_kind { MK_PROXY_NONE, MK_PROXY_HTTP, MK_PROXY_SOCKS5 };

struct mk_proxy {
    enum mk_proxy_kind kind;
    char address[MK_ENDPOINT_MAX];
    char user[256], password[256]; /* decoded; user "": no credentials */
};

/** As mk_loop_set_proxy() takes it; without a scheme it is HTTP. MK_EINVALID. */
[[nodiscard]] int mk_proxy_parse(struct mk_proxy *ret, const char *url, struct mk_fault *reterr);
/** Is that host dialed directly? no_proxy lists "*", domains, addresses and networks, each perhaps
 * with a port, between commas or spaces. */
bool mk_proxy_bypasses(struct mk_str no_proxy, const char *host, uint16_t port);

struct mk_proxy_handshake {
    struct mk_proxy proxy;
    char host[MK_HOST_MAX];
    uint16_t port;
    bool done;      /* what follows belongs to the host */
    bool no_tunnel; /* an HTTP proxy does not allow this CONNECT */
    enum { MK_SOCKS_METHOD, MK_SOCKS_LOGIN, MK_SOCKS_REPLY } step;
    struct mk_buf in;
};
/** proxy, host and port are set. Appends the first bytes to out. MK_EINVALID: host is no name. */
int mk_proxy_begin(struct mk_proxy_handshake *h, struct mk_buf *out);
/** Takes the proxy's bytes, and appends what is to be sent. 0; MK_EREFUSED or MK_EPROTOCOL, with a
 * reason that continues "the proxy ...". */
int mk_proxy_feed(struct mk_proxy_handshake *h, struct mk_buf *out, struct mk_bytes in,
                  struct mk_fault *reterr);
void mk_proxy_done(struct mk_proxy_handshake *h);
/** Appends the line Proxy-Authorization, if the proxy has a user. */
void mk_proxy_put_authorization(struct mk_buf *out, const struct mk_proxy *p);

/** For a world: takes what a variable of that name says. A URL that is not valid fails each
 * connection that it would apply to, since connecting directly may be forbidden. All are copied,
 * and url and no_proxy may be NULL. */
void mk_proxy_inherit(struct mk_env *e, const char *name, const char *url, const char *no_proxy);
/** The same for the values of http_proxy and COALITION_PROXY_FALLBACK; either may be NULL. */
void mk_proxy_inherit_options(struct mk_env *e, const char *http_url, const char *fallback);
void mk_proxy_forget(struct mk_env *e);

struct mk_proxy_forward {
    bool used;            /* the socket ends at the proxy, which needs the absolute URL ... */
    struct mk_buf fields; /* ... and these lines in the head; the owner wipes them */
};
/** mk_connect() for one request in plain HTTP, which needs no tunnel. *ret is borrowed and zero,
 * and is set before the callback. */
int mk_proxy_connect_plain(struct mk_env *e, struct mk_connect *c, struct mk_proxy_forward *ret,
                           const char *address);

/** For env.c. */
bool mk_proxy_applies(const struct mk_env *e, const char *address);
int mk_proxy_connect(struct mk_connect *c, const char *address);
void mk_proxy_cancel(struct mk_connect *c);

#endif /* ENV_PROXY_H */
