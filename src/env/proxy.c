/* proxy.c - mk_connect() through a proxy: connect to it, shake hands, give the socket to the owner.
 *
 * It is the same in every world. Whatever fails, the owner hears MK_EUNREACHABLE once, with the
 * reason in mk_connect.why.
 *
 * If an HTTP proxy from the environment fails, a direct connection is tried: hosts set these
 * variables for the web, and their members must go on reaching each other. proxy_may_fall_back()
 * has the exceptions.
 *
 * Plain HTTP goes to http_proxy as an ordinary request. With any other HTTP proxy that is the last
 * resort, because its errors then look like the server's and no fallback can follow. */
#include "env/proxy.h"

#include "env/env_ops.h"
#include <internal/reach.h>
#include <mosaik/key.h>
#include <mosaik/reach.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define PROXY_TIMEOUT_S 20u /* for the handshake, in which the proxy resolves and connects */

struct proxy_choice {
    struct mk_proxy proxy;
    struct mk_fault invalid; /* why an inherited URL cannot be used; empty: it can */
};

struct mk_proxy_setting {
    struct proxy_choice general, plain; /* plain is that of http_proxy */
    enum { FALLBACK_DEFAULT, FALLBACK_ALLOWED, FALLBACK_FORBIDDEN } fallback;
    struct mk_buf no_proxy;
    bool named; /* by a file or a call */
};

struct proxy_dial {
    struct mk_connect *owner;
    char address[MK_ENDPOINT_MAX];
    struct mk_connect connect; /* to the proxy, or past it */
    struct mk_sock *sock;
    struct mk_proxy_handshake handshake;
    struct mk_buf out;
    struct mk_timer give_up;
    struct mk_proxy_forward *forward; /* NULL: the owner needs a tunnel */
    bool forwarding, tried_direct;
};

/* --- the setting ------------------------------------------------------------------------------ */

static struct mk_proxy_setting *proxy_setting(struct mk_env *e)
{
    if (e->proxy == NULL)
        e->proxy = mk_alloc(sizeof *e->proxy);
    return e->proxy;
}

static void proxy_choose(struct proxy_choice *c, const char *name, const char *url)
{
    struct mk_fault why;

    mk_wipe(c, sizeof *c);
    if (url == NULL || mk_proxy_parse(&c->proxy, url, &why) == 0)
        return;
    mk_fault_from(&c->invalid, MK_EINVALID, &why, "%s: %s", name, why.text);
    /* A mistake in a SOCKS URL must not lead to a direct connection either. */
    c->proxy.kind =
        strncasecmp(url, "socks", strlen("socks")) == 0 ? MK_PROXY_SOCKS5 : MK_PROXY_HTTP;
}

void mk_proxy_inherit(struct mk_env *e, const char *name, const char *url, const char *no_proxy)
{
    struct mk_proxy_setting *s = proxy_setting(e);

    mk_buf_clear(&s->no_proxy);
    if (no_proxy != NULL)
        mk_buf_put_str(&s->no_proxy, no_proxy);
    proxy_choose(&s->general, name, url);
    s->named = false;
}

void mk_proxy_inherit_options(struct mk_env *e, const char *http_url, const char *fallback)
{
    struct mk_proxy_setting *s = proxy_setting(e);

    proxy_choose(&s->plain, "http_proxy", http_url);
    if (fallback != NULL)
        s->fallback = strcmp(fallback, "1") == 0 ? FALLBACK_ALLOWED : FALLBACK_FORBIDDEN;
}

void mk_proxy_forbid_fallback(struct mk_env *e)
{
    if (proxy_setting(e)->fallback == FALLBACK_DEFAULT)
        e->proxy->fallback = FALLBACK_FORBIDDEN;
}

bool mk_proxy_fallback_is_forbidden(const struct mk_env *e)
{
    return e->proxy != NULL && e->proxy->fallback == FALLBACK_FORBIDDEN;
}

/* SOCKS is how people use Tor. */
static bool proxy_may_fall_back(const struct mk_proxy_setting *s, enum mk_proxy_kind kind)
{
    return !s->named && (s->fallback == FALLBACK_ALLOWED ||
                         (s->fallback == FALLBACK_DEFAULT && kind != MK_PROXY_SOCKS5));
}

int mk_loop_set_proxy(struct mk_env *e, const char *url, struct mk_fault *reterr)
{
    int rv = mk_proxy_parse(&proxy_setting(e)->general.proxy, url, reterr);

    if (rv != 0)
        return rv;
    e->proxy->general.invalid.text[0] = '\0';
    e->proxy->named = true;
    return 0;
}

void mk_loop_default_proxy(struct mk_env *e, const char *source, const char *url,
                           const char *no_proxy)
{
    mk_proxy_inherit(e, source, url, no_proxy);
}

void mk_proxy_forget(struct mk_env *e)
{
    if (e->proxy == NULL)
        return;
    mk_buf_done(&e->proxy->no_proxy);
    mk_wipe(e->proxy, sizeof *e->proxy);
    mk_free(e->proxy);
    e->proxy = NULL;
}

static bool proxy_covers(const struct mk_proxy_setting *s, const struct proxy_choice *c,
                         const char *address)
{
    char host[MK_HOST_MAX];
    uint16_t port;

    return c->proxy.kind != MK_PROXY_NONE && mk_address_split(address, host, &port) == 0 &&
           port != 0 && !mk_proxy_bypasses(mk_buf_str(&s->no_proxy), host, port);
}

bool mk_proxy_applies(const struct mk_env *e, const char *address)
{
    return e->proxy != NULL && proxy_covers(e->proxy, &e->proxy->general, address);
}

/* --- a connection ----------------------------------------------------------------------------- */

static void proxy_free(struct proxy_dial *d)
{
    mk_timer_stop(&d->give_up);
    mk_connect_cancel(&d->connect);
    mk_sock_close(d->sock);
    mk_proxy_done(&d->handshake);
    mk_buf_wipe(&d->out);
    mk_free(d);
}

void mk_proxy_cancel(struct mk_connect *c)
{
    proxy_free(c->impl);
}

static void proxy_answer(struct proxy_dial *d, struct mk_sock *s)
{
    struct mk_connect *c = d->owner;
    bool direct = s != NULL && !d->handshake.done;

    mk_connect_cancel(c);
    c->proxied = !direct;
    c->cb(c, s, s != NULL ? 0 : MK_EUNREACHABLE);
}

static void proxy_fall_back(struct proxy_dial *d);
static void proxy_connected_cb(struct mk_connect *c, struct mk_sock *s, int status);

static void proxy_direct_cb(struct mk_connect *c, struct mk_sock *s, int status)
{
    struct proxy_dial *d = mk_container_of(c, struct proxy_dial, connect);

    if (status == 0)
        proxy_answer(d, s);
    else
        proxy_fall_back(d);
}

/* Tries the next way that is left. */
static void proxy_fall_back(struct proxy_dial *d)
{
    struct mk_env *e = d->owner->env;
    const char *next = NULL;

    mk_timer_stop(&d->give_up);
    mk_sock_close(d->sock);
    d->sock = NULL;
    d->connect = (struct mk_connect){.cb = proxy_direct_cb, .env = e};
    if (!d->tried_direct && proxy_may_fall_back(e->proxy, d->handshake.proxy.kind)) {
        d->tried_direct = true;
        next = d->address;
    } else if (d->forward != NULL && !d->forwarding && d->handshake.no_tunnel) {
        d->forwarding = true;
        d->connect.cb = proxy_connected_cb;
        next = d->handshake.proxy.address;
    }
    if (next == NULL || e->ops->connect(e, &d->connect, next) != 0)
        proxy_answer(d, NULL);
}

static void proxy_fail(struct proxy_dial *d, const char *what)
{
    snprintf(d->owner->why, sizeof d->owner->why, "the proxy %.64s %.110s",
             d->handshake.proxy.address, what);
    proxy_fall_back(d);
}

static void proxy_give_up_cb(struct mk_timer *t)
{
    struct proxy_dial *d = mk_container_of(t, struct proxy_dial, give_up);

    if (d->sock != NULL)
        proxy_fail(d, "did not answer in time");
    else
        proxy_fall_back(d);
}

static void proxy_send(struct proxy_dial *d)
{
    if (d->out.n == 0)
        return;
    mk_sock_write(d->sock, d->out.p, d->out.n); /* a failure shows as the connection's end */
    mk_wipe(d->out.p, d->out.n);
    mk_buf_clear(&d->out);
}

static void proxy_read_cb(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct proxy_dial *d = s->owner;
    struct mk_fault why;

    if (mk_proxy_feed(&d->handshake, &d->out, MK_BYTES(p, n), &why) != 0) {
        proxy_fail(d, why.text);
    } else if (d->handshake.done) {
        d->sock = NULL;
        proxy_answer(d, s);
    } else {
        proxy_send(d);
    }
}

static void proxy_writable_cb(struct mk_sock *s)
{
    (void)s; /* a handshake never fills the queue */
}

static void proxy_end_cb(struct mk_sock *s, int status)
{
    (void)status;
    proxy_fail(s->owner, "ended the connection without an answer");
}

static void proxy_connected_cb(struct mk_connect *c, struct mk_sock *s, int status)
{
    static const struct mk_sock_cbs cbs = {proxy_read_cb, proxy_writable_cb, proxy_end_cb};
    struct proxy_dial *d = mk_container_of(c, struct proxy_dial, connect);

    if (status != 0) {
        proxy_fail(d, "cannot be reached");
        return;
    }
    if (d->forwarding) {
        d->forward->used = d->handshake.done = true;
        mk_proxy_put_authorization(&d->forward->fields, &d->handshake.proxy);
        proxy_answer(d, s);
        return;
    }
    d->sock = s;
    s->cbs = &cbs;
    s->owner = d;
    mk_timer_start(c->env, &d->give_up, mk_now(c->env) + PROXY_TIMEOUT_S * MK_S);
    proxy_send(d);
}

static int proxy_dial(struct mk_connect *c, const struct proxy_choice *via,
                      struct mk_proxy_forward *forward, const char *address)
{
    struct proxy_dial *d = mk_alloc(sizeof *d);
    struct mk_env *e = c->env;
    int rv = mk_address_split(address, d->handshake.host, &d->handshake.port);

    d->owner = c;
    snprintf(d->address, sizeof d->address, "%s", address);
    d->handshake.proxy = via->proxy;
    d->forward = forward;
    d->forwarding = via == &e->proxy->plain && via->proxy.kind == MK_PROXY_HTTP;
    d->give_up.cb = proxy_give_up_cb;
    d->connect = (struct mk_connect){.cb = proxy_connected_cb, .env = e};
    c->impl = d;
    if (via->invalid.text[0] != '\0')
        snprintf(c->why, sizeof c->why, "%.180s", via->invalid.text);
    else if (rv != 0 || mk_proxy_begin(&d->handshake, &d->out) != 0)
        snprintf(c->why, sizeof c->why, "a proxy cannot be asked for this host");
    else if (e->ops->connect(e, &d->connect, d->handshake.proxy.address) == 0)
        return 0;
    mk_timer_start(e, &d->give_up, 0); /* the answer comes from the loop */
    return 0;
}

int mk_proxy_connect(struct mk_connect *c, const char *address)
{
    return proxy_dial(c, &c->env->proxy->general, NULL, address);
}

int mk_proxy_connect_plain(struct mk_env *e, struct mk_connect *c, struct mk_proxy_forward *ret,
                           const char *address)
{
    const struct mk_proxy_setting *s = proxy_setting(e);
    const bool general = s->named || s->general.proxy.kind == MK_PROXY_SOCKS5 ||
                         s->plain.proxy.kind == MK_PROXY_NONE;
    const struct proxy_choice *via = general ? &s->general : &s->plain;

    if (!proxy_covers(s, via, address))
        return mk_connect(e, c, address);
    *c = (struct mk_connect){.cb = c->cb, .env = e, .proxied = true};
    return proxy_dial(c, via, ret, address);
}
