/* inner.c - see inner.h.
 *
 * Both ends are ordinary links, so conversations keep their credit and their limits. No byte leaves
 * the process, so there is no TLS, hello or keep-alive. What is written arrives in the loop's next
 * turn: otherwise requests that are answered at once could keep the loop from its sockets. */
#include "net/inner.h"

#include "net/net_int.h"

struct inner_end {
    struct mk_sock sock;
    struct inner_end *other; /* NULL once that is closed */
    struct mk_peer self;
    struct mk_buf in;
    struct mk_timer timer;
};

static void inner_wake(struct inner_end *e)
{
    if (!e->timer.armed)
        mk_timer_start(e->sock.env, &e->timer, mk_now(e->sock.env));
}

/* Either callback may close the socket. */
static void inner_deliver(struct mk_timer *t)
{
    struct inner_end *e = mk_container_of(t, struct inner_end, timer);
    struct mk_buf in = e->in;

    e->in = (struct mk_buf){0};
    if (in.n > 0) {
        if (e->other == NULL)
            inner_wake(e);
        e->sock.cbs->read(&e->sock, in.p, in.n);
    } else if (e->other == NULL) {
        e->sock.cbs->end(&e->sock, 0);
    }
    mk_buf_done(&in);
}

static int inner_write(struct mk_sock *s, const void *p, size_t n)
{
    const struct inner_end *e = s->impl;

    if (e->other == NULL)
        return MK_ECLOSED;
    mk_buf_put(&e->other->in, p, n);
    inner_wake(e->other);
    return 0;
}

static size_t inner_queued(const struct mk_sock *s)
{
    (void)s;
    return 0;
}

static void inner_close(struct mk_sock *s)
{
    struct inner_end *e = s->impl;

    if (e->other != NULL) {
        e->other->other = NULL;
        inner_wake(e->other);
    }
    mk_timer_stop(&e->timer);
    mk_buf_done(&e->in);
    mk_free(e);
}

static const char *inner_remote(const struct mk_sock *s)
{
    (void)s;
    return "this process";
}

static int inner_vouched(const struct mk_sock *s, struct mk_peer *ret)
{
    *ret = ((const struct inner_end *)s->impl)->self;
    return 0;
}

/* A link never pauses its socket. */
static const struct mk_sock_ops inner_ops = {.write = inner_write,
                                             .queued = inner_queued,
                                             .close = inner_close,
                                             .remote = inner_remote,
                                             .vouched = inner_vouched};

static struct mk_link *inner_open(struct mk_net *net, struct inner_end *e, struct inner_end *other,
                                  bool dialed)
{
    struct mk_link *l;

    *e = (struct inner_end){.sock = {.env = net->env, .impl = e, .ops = &inner_ops},
                            .other = other,
                            .self = net->key->peer,
                            .timer.cb = inner_deliver};
    l = mk_link_on(net, &e->sock, mk_chan_vouched(&e->sock, &net->wire), dialed);
    l->peer = e->self;
    l->protocols = net->protocols;
    l->state = LINK_UP;
    l->known = l->greeted = true;
    mk_list_add_tail(&net->inner, &l->node);
    return l;
}

struct mk_link *mk_net_inner_link(struct mk_net *net)
{
    struct inner_end *client = mk_alloc(sizeof *client), *server = mk_alloc(sizeof *server);

    inner_open(net, server, client, /* dialed= */ false);
    return inner_open(net, client, server, /* dialed= */ true);
}

bool mk_link_is_inner(const struct mk_link *l)
{
    return l->sock->ops == &inner_ops;
}
