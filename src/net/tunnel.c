/* tunnel.c - the two ends of a relayed link: a conversation that serves as a socket.
 *
 * What arrives is handed on in a task of its own, because the carrying link is still parsing the
 * net's one buffer of plaintext. What is written goes into the conversation as far as its credit
 * reaches; the rest waits here, and the link above stops until it has gone. */
#include "net/net_int.h"

#include <stdio.h>
#include <string.h>

struct tunnel {
    struct mk_sock sock;
    struct mk_conv *conv; /* NULL once it has ended */
    struct mk_peer relay, other;
    struct mk_buf in, out;
    struct mk_task task;
    bool full, paused, delivering, closed;
    char remote[24];
};

static struct tunnel *tunnel_of(const struct mk_sock *s)
{
    return s->impl;
}

size_t mk_tunnel_send(struct mk_conv *c, const uint8_t *p, size_t n)
{
    size_t at = 0;

    while (at < n) {
        size_t piece = (size_t)mk_min(n - at, MK_FRAME_BODY_MAX);

        if (mk_conv_send(c, MK_BYTES(p + at, piece)) != 0)
            break;
        at += piece;
    }
    return at;
}

static void tunnel_flush(struct tunnel *t)
{
    if (t->conv != NULL && t->out.n > 0)
        mk_buf_drop_front(&t->out, mk_tunnel_send(t->conv, t->out.p, t->out.n));
}

static void tunnel_free(struct tunnel *t)
{
    mk_buf_done(&t->in);
    mk_buf_done(&t->out);
    mk_free(t);
}

/* --- the socket ------------------------------------------------------------------------------- */

static int tunnel_write(struct mk_sock *s, const void *p, size_t n)
{
    struct tunnel *t = tunnel_of(s);
    size_t sent;

    if (t->conv == NULL)
        return MK_ECLOSED;
    sent = t->out.n == 0 ? mk_tunnel_send(t->conv, p, n) : 0;
    if (sent == n)
        return 0;
    mk_buf_put(&t->out, (const uint8_t *)p + sent, n - sent);
    t->full = true;
    return MK_EFULL;
}

static size_t tunnel_queued(const struct mk_sock *s)
{
    return tunnel_of(s)->out.n;
}

static void tunnel_pause(struct mk_sock *s, bool paused)
{
    tunnel_of(s)->paused = paused;
    mk_later(s->env, &tunnel_of(s)->task);
}

static void tunnel_close(struct mk_sock *s)
{
    struct tunnel *t = tunnel_of(s);

    tunnel_flush(t);
    if (t->conv != NULL)
        mk_conv_close(t->conv, MK_CLOSE_NONE, NULL);
    mk_later_cancel(&t->task);
    t->closed = true;
    if (!t->delivering)
        tunnel_free(t);
}

static const char *tunnel_remote(const struct mk_sock *s)
{
    return tunnel_of(s)->remote;
}

/* Only a simulated net without TLS asks, and there the relay's word is taken. */
static int tunnel_vouched(const struct mk_sock *s, struct mk_peer *ret)
{
    *ret = tunnel_of(s)->other;
    return 0;
}

static const struct mk_sock_ops tunnel_ops = {tunnel_write, tunnel_queued, tunnel_pause,
                                              tunnel_close, tunnel_remote, tunnel_vouched};

static void tunnel_task(struct mk_task *task)
{
    struct tunnel *t = mk_container_of(task, struct tunnel, task);

    t->delivering = true;
    if (t->in.n > 0 && !t->paused) {
        if (t->conv != NULL)
            mk_conv_consumed(t->conv, t->in.n);
        t->sock.cbs->read(&t->sock, t->in.p, t->in.n);
        mk_buf_done(&t->in);
    }
    if (!t->closed && t->full && t->out.n == 0) {
        t->full = false;
        t->sock.cbs->writable(&t->sock);
    }
    if (!t->closed && t->conv == NULL && t->in.n == 0)
        t->sock.cbs->end(&t->sock, MK_EIO);
    t->delivering = false;
    if (t->closed)
        tunnel_free(t);
}

/* --- the conversation ------------------------------------------------------------------------- */

static void tunnel_on_message(struct mk_conv *c, struct mk_bytes m)
{
    struct tunnel *t = c->owner;

    mk_buf_put(&t->in, m.p, m.n);
    mk_later(t->sock.env, &t->task);
}

static void tunnel_on_writable(struct mk_conv *c)
{
    struct tunnel *t = c->owner;

    tunnel_flush(t);
    mk_later(t->sock.env, &t->task);
}

static void tunnel_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct tunnel *t = c->owner;

    (void)close;
    (void)detail;
    t->conv = NULL;
    mk_later(t->sock.env, &t->task);
}

struct mk_sock *mk_tunnel_new(struct mk_conv *c, const struct mk_peer *other)
{
    static const struct mk_conv_cbs cbs = {tunnel_on_message, tunnel_on_writable, tunnel_on_closed};
    struct tunnel *t = mk_alloc(sizeof *t);

    t->sock = (struct mk_sock){.env = c->link->net->env, .impl = t, .ops = &tunnel_ops};
    t->conv = c;
    t->relay = c->link->peer;
    t->other = *other;
    t->task.cb = tunnel_task;
    /* The limits for a source address count each relay as one host. */
    snprintf(t->remote, sizeof t->remote, "%.16s:relay", MK_HEX(&t->relay));
    c->cbs = &cbs;
    c->owner = t;
    mk_conv_widen(c, NET_RELAY_WINDOW);
    return &t->sock;
}

struct mk_path mk_tunnel_path(const struct mk_sock *s)
{
    return s->ops == &tunnel_ops ? (struct mk_path){MK_PATH_RELAYED, tunnel_of(s)->relay}
                                 : (struct mk_path){.kind = MK_PATH_DIRECT};
}

/* --- being reached ---------------------------------------------------------------------------- */

bool mk_link_can_carry(const struct mk_link *l)
{
    return l->path.kind != MK_PATH_RELAYED && !l->doubted;
}

bool mk_link_is_our_relay(const struct mk_link *l)
{
    return mk_link_can_carry(l) && !l->stranger && (l->dialed || mk_dial_wanted(l->net, &l->peer));
}

static unsigned tunnel_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                              char detail[MK_REASON_MAX])
{
    struct mk_net *net = mk_container_of(s, struct mk_net, relayed);
    struct mk_peer asker;

    if (first.n != sizeof asker.b)
        return MK_CLOSE_MALFORMED;
    if (!mk_link_is_our_relay(c->link)) {
        snprintf(detail, MK_REASON_MAX, "the peer does not use this relay");
        return MK_CLOSE_REFUSED;
    }
    memcpy(asker.b, first.p, first.n);
    if (net->hidden && !mk_dial_wanted(net, &asker)) {
        snprintf(detail, MK_REASON_MAX, "the peer listens on loopback only");
        return MK_CLOSE_REFUSED;
    }
    mk_net_admit(net, mk_tunnel_new(c, &asker), MK_BYTES(NULL, 0));
    return 0;
}

void mk_net_hide(struct mk_net *net, bool hidden)
{
    net->hidden = hidden;
}

void mk_net_use_relays(struct mk_net *net, void (*credentials)(void *arg, struct mk_buf *out),
                       void *arg)
{
    net->credentials = credentials;
    net->credentials_arg = arg;
    net->relayed = (struct mk_service){.proto = NET_PROTO_RELAYED, .accept = tunnel_accept};
    MK_ASSERT(mk_net_serve(net, &net->relayed) == 0);
}
