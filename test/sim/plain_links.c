/* plain_links.c - replaces TLS by a channel on which each side only states its peer id.
 *
 * The option `vouched` allows one key for each node, and must be passed to every network. This also
 * serves library code that opens networks under fresh keys. Link with `plain_links`. */
#include "net/chan.h"

#include <string.h>

struct mk_tls {
    struct mk_peer self;
};

struct plain_chan {
    struct mk_chan base; /* first */
    struct mk_peer self;
    bool has_greeted;
    size_t n_heard;
};

static int plain_read(struct mk_chan *c, uint8_t *out, size_t cap, size_t *ret_n)
{
    *ret_n = mk_min(c->in_n, cap);
    if (*ret_n > 0) {
        memcpy(out, c->in, *ret_n);
        c->in += *ret_n;
        c->in_n -= *ret_n;
    }
    return 0;
}

static int plain_write(struct mk_chan *c, const uint8_t *p, size_t n)
{
    mk_buf_put(c->wire, p, n);
    return 0;
}

static int plain_step(struct mk_chan *c)
{
    struct plain_chan *p = mk_container_of(c, struct plain_chan, base);
    uint8_t first;
    size_t n;

    if (!p->has_greeted) {
        mk_buf_put_u8(c->wire, 22); /* as TLS begins, by which a listener tells it from HTTP */
        mk_buf_put(c->wire, &p->self, sizeof p->self);
        p->has_greeted = true;
    }
    for (; c->in_n > 0 && p->n_heard <= sizeof c->peer; p->n_heard++)
        plain_read(c, p->n_heard == 0 ? &first : &c->peer.b[p->n_heard - 1], 1, &n);
    c->ready = p->n_heard > sizeof c->peer;
    return 0;
}

static void plain_finish(struct mk_chan *c)
{
    (void)c;
}

static int plain_exported(struct mk_chan *c, uint8_t ret[32])
{
    (void)c;
    memset(ret, 0, 32);
    return 0;
}

static void plain_free(struct mk_chan *c)
{
    mk_free(c);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __wrap_mk_tls_open(struct mk_tls **ret, const struct mk_key *key);
void __wrap_mk_tls_close(struct mk_tls *t);
struct mk_chan *__wrap_mk_chan_tls(struct mk_tls *t, bool dialer, struct mk_buf *wire);
void __wrap_mk_chan_tls_name(struct mk_chan *c, const char *address);

int __wrap_mk_tls_open(struct mk_tls **ret, const struct mk_key *key)
{
    *ret = mk_alloc(sizeof **ret);
    (*ret)->self = key->peer;
    return 0;
}

void __wrap_mk_tls_close(struct mk_tls *t)
{
    mk_free(t);
}

struct mk_chan *__wrap_mk_chan_tls(struct mk_tls *t, bool dialer, struct mk_buf *wire)
{
    static const struct mk_chan_ops ops = {plain_step,   plain_read,     plain_write,
                                           plain_finish, plain_exported, plain_free};
    struct plain_chan *p = mk_alloc(sizeof *p);

    (void)dialer;
    *p = (struct plain_chan){{&ops, .wire = wire}, t->self};
    return &p->base;
}

void __wrap_mk_chan_tls_name(struct mk_chan *c, const char *address)
{
    (void)c, (void)address;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
