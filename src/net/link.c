/* link.c - one connection: what comes and goes on it, turn by turn.
 *
 * The happy path: the channel's handshake, then a link that comes up (link_greet.c), then
 * frames. What arrives is parsed in place and handed to conversations in the event that
 * brought it. What is to be sent waits until the end of the turn: mk_link_advance() gathers
 * control frames and the conversations' messages in turns of one frame's size, encrypts
 * them in records as large as TLS allows, and writes them to the connection at once.
 *
 * What is written can not be overtaken any more, so the socket's queue is kept to what the path
 * takes in some milliseconds. The rest waits in the conversations, where a heartbeat passes it.
 *
 * Failure: every one goes through mk_link_fail(), which only notes it; mk_link_advance() then
 * ends the link (link_end.c). */
#include "base/prefetch.h"
#include "env/flow.h"
#include "http/ws_sock.h"
#include "net/net_int.h"

#include <stdio.h>
#include <string.h>

#define FAR_MS 20u
#define BURST_MAX (16u << 10)
#define OWNER_BYTES 1024u /* prefetched of the owner of a conversation */
#define SEGMENT_BYTES 1400u

#define SOCK_LIMIT_MIN (16u << 10)
#define SOCK_LIMIT_FIRST (64u << 10)
#define DRAIN_QUICK_NS (4 * MK_MS) /* half of the socket's queue went so soon: it is doubled */
#define DRAIN_SLOW_NS (16 * MK_MS) /* ... or took so long: it is halved */

/* --- the socket's queue -------------------------------------------------------------- */

static void link_limit(struct mk_link *l, size_t bytes)
{
    if (bytes != l->sock_limit)
        mk_sock_limit(mk_ws_carrier(l->sock), bytes);
    l->sock_limit = bytes;
}

static void link_drained(struct mk_link *l)
{
    uint64_t took = mk_now(l->net->env) - l->full_ns;

    if (took < DRAIN_QUICK_NS)
        link_limit(l, mk_min(2 * l->sock_limit, MK_SOCK_QUEUE_MAX));
    else if (took > DRAIN_SLOW_NS)
        link_limit(l, mk_max(l->sock_limit / 2, SOCK_LIMIT_MIN));
}

void mk_link_lift_limit(struct mk_link *l)
{
    link_limit(l, MK_SOCK_QUEUE_MAX);
    l->sock_full = mk_sock_queued(l->sock) > MK_SOCK_QUEUE_MAX;
}

/* --- sending ------------------------------------------------------------------------- */

void mk_link_later(struct mk_link *l)
{
    mk_later(l->net->env, &l->task);
}

void mk_link_send_wire(struct mk_link *l)
{
    struct mk_buf *w = &l->net->wire;

    if (w->n == 0)
        return;
    l->net->stats.bytes_out += w->n;
    l->bytes += w->n;
    if (!l->sock_ended && mk_sock_write(l->sock, w->p, w->n) == MK_EFULL && !l->sock_full) {
        l->sock_full = true;
        l->full_ns = mk_now(l->net->env);
    }
    mk_buf_clear(w);
}

/* TCP may pace a burst over much of a round trip, and a record can be read only when it is whole.
 * So over a long path a burst goes in records of one segment; bulk keeps the full ones. */
static int link_encrypt(struct mk_link *l, const uint8_t *p, size_t n)
{
    size_t most = n < BURST_MAX && mk_link_least_rtt_ms(l) >= FAR_MS ? SEGMENT_BYTES : n;
    int rv = 0;

    for (size_t at = 0; at < n && rv == 0; at += most)
        rv = l->chan->ops->write(l->chan, p + at, (size_t)mk_min(most, n - at));
    return rv;
}

void mk_link_send_stage(struct mk_link *l)
{
    struct mk_net *net = l->net;

    if (net->stage.n == 0)
        return;
    if (link_encrypt(l, net->stage.p, net->stage.n) != 0)
        mk_link_fail(l, MK_CLOSE_LOST, /* tell= */ false, "%s", l->chan->why);
    mk_buf_clear(&net->stage);
    mk_link_send_wire(l);
}

void mk_link_stage_control(struct mk_link *l)
{
    struct mk_buf *stage = &l->net->stage;

    if (l->pong_due)
        mk_frame_put_token(stage, MK_FRAME_PONG, l->pong_token);
    if (l->progress_due)
        mk_frame_put_header(stage, MK_FRAME_PROGRESS, 0, 0);
    l->pong_due = l->progress_due = false;
    mk_buf_put(stage, l->ctl.p, l->ctl.n);
    mk_buf_done(&l->ctl);
    mk_credit_emit(l);
}

static void link_flush(struct mk_link *l)
{
    MK_ASSERT(l->net->stage.n == 0 && l->net->wire.n == 0);
    if (!l->chan->ready)
        return;
    if (l->sock_full && mk_sock_queued(l->sock) > MK_SOCK_QUEUE_MAX) {
        if (l->ctl.n > NET_CONTROL_MAX)
            mk_link_fail(l, MK_CLOSE_SLOW, /* tell= */ true, "%zu bytes of answers are not read",
                         l->ctl.n);
        return;
    }
    mk_link_stage_control(l);
    while (l->state == LINK_UP && !mk_list_empty(&l->active) && !l->sock_full) {
        mk_conv_emit_next(l);
        if (l->net->stage.n >= mk_min(NET_STAGE_MAX, l->sock_limit))
            mk_link_send_stage(l);
    }
    mk_link_send_stage(l);
    mk_conv_wake_waiting(l);
}

/* --- frames about the link ----------------------------------------------------------- */

static void link_recv_goaway(struct mk_link *l, const struct mk_frame *f)
{
    char text[MK_REASON_MAX];

    mk_frame_text(f, text);
    mk_link_fail(l, f->number, /* tell= */ false, "%s", text);
}

static void link_recv(struct mk_link *l, const struct mk_frame *f)
{
    bool early = f->type != MK_FRAME_HELLO && f->type != MK_FRAME_GOAWAY;

    if (early && l->state != LINK_UP && !(f->type == MK_FRAME_READY && l->state == LINK_WAITING)) {
        mk_link_fail(l, MK_CLOSE_BAD_FRAME, /* tell= */ true,
                     "a frame of type %u before the link was ready", (unsigned)f->type);
        return;
    }
    switch (f->type) {
    case MK_FRAME_HELLO:
        mk_link_recv_hello(l, f);
        return;
    case MK_FRAME_READY:
        mk_link_recv_ready(l);
        return;
    case MK_FRAME_OPEN:
    case MK_FRAME_DATA:
    case MK_FRAME_CREDIT:
    case MK_FRAME_CLOSE:
    case MK_FRAME_CAUSE:
        mk_conv_recv(l, f);
        return;
    case MK_FRAME_PING:
        l->pong_due = true;
        l->pong_token = f->token;
        mk_link_later(l);
        return;
    case MK_FRAME_PONG:
        mk_link_recv_pong(l, f);
        return;
    case MK_FRAME_PROGRESS:
        l->transfer_ns = mk_now(l->net->env);
        return;
    case MK_FRAME_GOAWAY:
        link_recv_goaway(l, f);
        return;
    }
}

/* --- receiving ----------------------------------------------------------------------- */

/* Handles the whole frames of p; what is left begins one. Returns the bytes used. */
static size_t link_parse(struct mk_link *l, const uint8_t *p, size_t n)
{
    struct mk_fault fault;
    struct mk_frame f;
    size_t at = 0, used;
    int rv;

    while (l->state < LINK_CLOSING) {
        rv = mk_frame_parse(p + at, n - at, &f, &used, &fault);
        if (rv != 0) {
            mk_link_fail(l, rv == MK_ELIMIT ? MK_CLOSE_TOO_LONG : MK_CLOSE_BAD_FRAME,
                         /* tell= */ true, "%s", fault.text);
            break;
        }
        if (used == 0)
            break;
        link_recv(l, &f);
        at += used;
    }
    return at;
}

/* Fills the net's buffer behind what was left over; returns the bytes there are. */
static size_t link_decrypt(struct mk_link *l, uint8_t *plain)
{
    size_t have = l->tail.n, n = 0;

    while (NET_PLAIN_MAX - have > MK_FRAME_BODY_MAX) {
        if (l->chan->ops->read(l->chan, plain + have, NET_PLAIN_MAX - have, &n) != 0) {
            mk_link_fail(l, l->known ? MK_CLOSE_BAD_FRAME : MK_CLOSE_BAD_HANDSHAKE,
                         /* tell= */ true, "%s", l->chan->why);
            return 0;
        }
        if (n == 0)
            break;
        have += n;
    }
    if (have > l->tail.n && l->tail.n > 0)
        memcpy(plain, l->tail.p, l->tail.n);
    return have;
}

static void link_read(struct mk_link *l)
{
    uint8_t *plain = l->net->plain;
    bool any = false;

    while (l->state < LINK_CLOSING) {
        size_t had = l->tail.n, have = link_decrypt(l, plain), used;

        mk_link_send_wire(l); /* key updates, alerts */
        if (have <= had)
            break;
        any = true;
        used = link_parse(l, plain, have);
        mk_buf_done(&l->tail);
        if (used < have && l->state < LINK_CLOSING)
            mk_buf_put(&l->tail, plain + used, have - used);
    }
    /* The bytes ended inside a TLS record, a frame or a message. */
    if (l->state == LINK_UP && (!any || l->tail.n > 0 || l->partials_in > 0))
        mk_link_note_transfer(l);
}

static void link_handshake(struct mk_link *l)
{
    int rv = mk_link_step(l);

    mk_link_send_wire(l);
    if (rv != 0)
        mk_link_fail(l, MK_CLOSE_BAD_HANDSHAKE, /* tell= */ true, "%s", l->chan->why);
    else if (l->chan->ready)
        mk_link_greet(l);
}

static void link_feed(struct mk_link *l, const uint8_t *p, size_t n)
{
    l->chan->in = p;
    l->chan->in_n = n;
    if (!l->chan->ready)
        link_handshake(l);
    if (l->state < LINK_CLOSING && l->chan->ready)
        link_read(l);
    if (l->chan != NULL)
        l->chan->in_n = 0;
}

/* A message is most likely for the same conversation as the last one. Its state loads while the
 * record is decrypted. */
static void link_prefetch(const struct mk_link *l)
{
    mk_prefetch((uintptr_t)l->net, offsetof(struct mk_net, key));
    mk_prefetch((uintptr_t)l->chan, sizeof *l->chan + MK_CACHE_LINE);
    mk_prefetch((uintptr_t)l->slots, MK_CACHE_LINE);
    mk_prefetch(l->last_conv, sizeof(struct conv));
    mk_prefetch(l->last_owner, OWNER_BYTES);
    mk_prefetch((uintptr_t)l->net->plain, MK_CACHE_LINE);
}

static void link_sock_read(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct mk_link *l = s->owner;
    size_t first = n;

    link_prefetch(l);
    l->net->stats.bytes_in += n;
    l->bytes += n;
    mk_link_heard(l);
    if (!l->known && n > MK_NET_HANDSHAKE_BYTES_MAX - l->early)
        first = MK_NET_HANDSHAKE_BYTES_MAX - l->early;
    if (!l->known)
        l->early += first;
    if (l->state < LINK_CLOSING && first > 0)
        link_feed(l, p, first);
    if (l->state >= LINK_CLOSING || first == n)
        return;
    if (l->known)
        link_feed(l, p + first, n - first);
    else
        mk_link_fail(l, MK_CLOSE_TOO_LONG, /* tell= */ true, "more than %u bytes before a hello",
                     MK_NET_HANDSHAKE_BYTES_MAX);
}

void mk_link_feed_first(struct mk_link *l, struct mk_bytes first)
{
    if (first.n > 0)
        link_sock_read(l->sock, first.p, first.n);
}

static void link_sock_writable(struct mk_sock *s)
{
    struct mk_link *l = s->owner;

    l->sock_full = false;
    if (l->state >= LINK_CLOSING)
        return;
    link_drained(l);
    mk_link_later(l);
}

static void link_sock_end(struct mk_sock *s, int status)
{
    struct mk_link *l = s->owner;

    l->sock_ended = true;
    if (l->state == LINK_LINGERING)
        mk_link_free(l);
    else
        mk_link_fail(l, MK_CLOSE_LOST, /* tell= */ false, "%s%s",
                     status == 0 ? "the other side ended the connection" : "the connection broke",
                     l->known ? "" : " before its hello");
}

static const struct mk_sock_cbs link_sock_cbs = {
    .read = link_sock_read,
    .writable = link_sock_writable,
    .end = link_sock_end,
};

/* --- the turn, the timer ------------------------------------------------------------- */

void mk_link_advance(struct mk_link *l)
{
    if (l->state == LINK_WAITING && l->won)
        mk_link_win(l);
    if (l->state == LINK_UP)
        mk_conv_run_ready(l);
    if (l->state < LINK_CLOSING)
        link_flush(l);
    if (l->state == LINK_CLOSING) {
        mk_later_cancel(&l->task);
        mk_link_finish(l);
    }
}

static void link_task(struct mk_task *t)
{
    mk_link_advance(mk_container_of(t, struct mk_link, task));
}

uint64_t mk_link_tick(struct mk_link *l, uint64_t now)
{
    switch (l->state) {
    case LINK_UP:
        return mk_link_check_alive(l, now);
    case LINK_CLOSING:
        return UINT64_MAX;
    case LINK_GREETING:
    case LINK_WAITING:
    case LINK_LINGERING:
        break;
    }
    if (now < l->deadline_ns)
        return l->deadline_ns;
    if (l->state == LINK_LINGERING) {
        mk_link_free(l);
    } else if (l->state == LINK_WAITING && mk_peer_cmp(&l->net->key->peer, &l->peer) < 0) {
        l->won = true;
        mk_link_later(l);
    } else {
        mk_link_fail(l, MK_CLOSE_BAD_HANDSHAKE, /* tell= */ true, "no %s within %u ms",
                     l->known ? "ready" : "hello", l->net->handshake_ms);
    }
    return UINT64_MAX;
}

/* --- made ---------------------------------------------------------------------------- */

struct mk_link *mk_link_on(struct mk_net *net, struct mk_sock *s, struct mk_chan *chan, bool dialed)
{
    struct mk_link *l = mk_alloc(sizeof *l);

    l->net = net;
    l->sock = s;
    l->chan = chan;
    l->dialed = dialed;
    l->path = mk_tunnel_path(s);
    l->task.cb = link_task;
    l->next_ours = dialed ? 1 : 2;
    l->next_theirs = dialed ? 2 : 1;
    l->since_ns = l->heard_ns = mk_now(net->env);
    l->deadline_ns = l->since_ns + net->handshake_ms * MK_MS;
    snprintf(l->remote, sizeof l->remote, "%s", mk_sock_remote(s));
    mk_list_init(&l->convs);
    mk_list_init(&l->active);
    mk_list_init(&l->credits);
    mk_list_init(&l->waiting);
    mk_list_init(&l->ready);
    s->cbs = &link_sock_cbs;
    s->owner = l;
    link_limit(l, mk_net_source_is_local(l->remote) ? MK_SOCK_QUEUE_MAX : SOCK_LIMIT_FIRST);
    return l;
}

struct mk_link *mk_link_new(struct mk_net *net, struct mk_sock *s, bool dialed)
{
    struct mk_chan *chan = net->tls != NULL ? mk_chan_tls(net->tls, dialed, &net->wire)
                                            : mk_chan_vouched(s, &net->wire);
    struct mk_link *l;

    if (chan == NULL)
        return NULL;
    l = mk_link_on(net, s, chan, dialed);
    mk_list_add_tail(&net->greeting, &l->node);
    net->n_handshakes += dialed ? 0 : 1;
    return l;
}

void mk_link_start(struct mk_link *l)
{
    mk_net_wake_at(l->net, l->deadline_ns);
    if (l->chan->ready)
        mk_link_greet(l);
    else
        link_handshake(l);
}

/* --- the public face ----------------------------------------------------------------- */

const struct mk_peer *mk_link_peer(const struct mk_link *l)
{
    return &l->peer;
}

struct mk_protocols mk_link_protocols(const struct mk_link *l)
{
    return l->protocols;
}

const char *mk_link_remote(const struct mk_link *l)
{
    return l->remote;
}

struct mk_path mk_link_path(const struct mk_link *l)
{
    return l->path;
}

const char *mk_path_name(enum mk_path_kind kind)
{
    static const char *const names[] = {"direct", "proxy", "relayed"};

    return names[kind];
}

int mk_link_exported(struct mk_link *l, uint8_t ret[32])
{
    if (l->chan == NULL || !l->chan->ready)
        return MK_ECLOSED;
    return l->chan->ops->exported(l->chan, ret);
}

void mk_link_close(struct mk_link *l, unsigned close, const char *detail)
{
    mk_link_fail(l, close, /* tell= */ true, "%s", detail != NULL ? detail : "");
}
