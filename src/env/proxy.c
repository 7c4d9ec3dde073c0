/* proxy.c - mk_connect() through a proxy: connect to it, shake hands, give the socket to the owner.
 *
 * It is the same in every world. Whatever fails, the owner hears MK_EUNREACHABLE once, with the
 * reason in mk_connect.why.
 *
 * If a proxy from the environment fails, a direct connection is tried: hosts set these variables
 * for the web, and their members must go on reaching each other. A proxy that was named to us is
 * never passed by. */
#include "env/proxy.h"

#include "env/env_ops.h"
#include <mosaik/key.h>
#include <mosaik/reach.h>
#include <stdio.h>
#include <string.h>

#define PROXY_TIMEOUT_S 20u /* for the handshake, in which the proxy resolves and connects */

struct mk_proxy_setting {
    struct mk_proxy proxy;
    struct mk_fault invalid; /* why an inherited URL cannot be used; empty: it can */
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
};

/* --- the setting ------------------------------------------------------------------------------ */

static struct mk_proxy_setting *proxy_setting(struct mk_env *e)
{
    if (e->proxy == NULL)
        e->proxy = mk_alloc(sizeof *e->proxy);
    return e->proxy;
}

void mk_proxy_inherit(struct mk_env *e, const char *name, const char *url, const char *no_proxy)
{
    struct mk_proxy_setting *s = proxy_setting(e);
    struct mk_fault why;

    if (no_proxy != NULL)
        mk_buf_put_str(&s->no_proxy, no_proxy);
    if (url != NULL && mk_proxy_parse(&s->proxy, url, &why) != 0)
        mk_fault(&s->invalid, MK_EINVALID, "%s: %s", name, why.text);
}

int mk_loop_set_proxy(struct mk_env *e, const char *url, struct mk_fault *reterr)
{
    int rv = mk_proxy_parse(&proxy_setting(e)->proxy, url, reterr);

    if (rv != 0)
        return rv;
    e->proxy->invalid.text[0] = '\0';
    e->proxy->named = true;
    return 0;
}

void mk_loop_default_proxy(struct mk_env *e, const char *source, const char *url,
                           const char *no_proxy)
{
    mk_proxy_forget(e);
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

bool mk_proxy_applies(const struct mk_env *e, const char *address)
{
    const struct mk_proxy_setting *s = e->proxy;
    char host[MK_HOST_MAX];
    uint16_t port;

    return s != NULL && (s->proxy.kind != MK_PROXY_NONE || s->invalid.text[0] != '\0') &&
           mk_address_split(address, host, &port) == 0 && port != 0 &&
           !mk_proxy_bypasses((struct mk_str){(const char *)s->no_proxy.p, s->no_proxy.n}, host,
                              port);
}

/* --- a connection ----------------------------------------------------------------------------- */

static void proxy_free(struct proxy_dial *d)
{
    mk_timer_stop(&d->give_up);
    mk_connect_cancel(&d->connect);
    mk_sock_close(d->sock);
    mk_proxy_done(&d->handshake);
    mk_buf_done(&d->out);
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

static void proxy_direct_cb(struct mk_connect *c, struct mk_sock *s, int status)
{
    proxy_answer(mk_container_of(c, struct proxy_dial, connect), status == 0 ? s : NULL);
}

static void proxy_fall_back(struct proxy_dial *d)
{
    struct mk_env *e = d->owner->env;

    mk_timer_stop(&d->give_up);
    mk_sock_close(d->sock);
    d->sock = NULL;
    d->connect = (struct mk_connect){.cb = proxy_direct_cb, .env = e};
    if (e->proxy->named || e->ops->connect(e, &d->connect, d->address) != 0)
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
    d->sock = s;
    s->cbs = &cbs;
    s->owner = d;
    mk_timer_start(c->env, &d->give_up, mk_now(c->env) + PROXY_TIMEOUT_S * MK_S);
    proxy_send(d);
}

int mk_proxy_connect(struct mk_connect *c, const char *address)
{
    struct proxy_dial *d = mk_alloc(sizeof *d);
    struct mk_env *e = c->env;
    int rv = mk_address_split(address, d->handshake.host, &d->handshake.port);

    d->owner = c;
    snprintf(d->address, sizeof d->address, "%s", address);
    d->handshake.proxy = e->proxy->proxy;
    d->give_up.cb = proxy_give_up_cb;
    d->connect = (struct mk_connect){.cb = proxy_connected_cb, .env = e};
    c->impl = d;
    if (e->proxy->invalid.text[0] != '\0')
        snprintf(c->why, sizeof c->why, "%.180s", e->proxy->invalid.text);
    else if (rv != 0 || mk_proxy_begin(&d->handshake, &d->out) != 0)
        snprintf(c->why, sizeof c->why, "a proxy cannot be asked for this host");
    else if (e->ops->connect(e, &d->connect, d->handshake.proxy.address) == 0)
        return 0;
    mk_timer_start(e, &d->give_up, 0); /* the answer comes from the loop */
    return 0;
}
