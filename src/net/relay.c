/* relay.c - the relay: circuits, each two conversations whose bytes are copied to each other.
 *
 * Credit goes back only for bytes that were passed on, so a slow target, or the rate, slows the
 * sender down. Guests share one token bucket, and take turns of one frame. When one side ends, what
 * it sent is still passed on.
 *
 * Every MK_RELAY_JUDGE_MS each circuit is judged again, so an admission ends with its ticket. One
 * that was never used, or cannot be drained, ends then too. */
#include "net/relay.h"
#include "net/net_int.h"

#include <stdio.h>
#include <string.h>

#define RELAY_BURST_MS 100u
#define RELAY_REFILL_MS 10u
#define RELAY_REFUSED_NS (1 * MK_S) /* judging costs signatures, so a refusal stands this long */

enum { ASKER, TARGET };

struct relay_side {
    struct circuit *of;
    struct mk_peer peer;
    struct mk_conv *conv; /* NULL: not opened yet, or ended */
    struct mk_buf held;   /* what it sent */
    size_t at;            /* of held, what was passed on */
};

struct circuit {
    struct mk_relay *relay;
    struct mk_list node, turn;
    struct relay_side side[2];
    struct mk_buf credentials;
    bool guest, begun;
    bool moved; /* since it was last judged */
};

struct mk_relay {
    struct mk_net *net;
    struct mk_relay_policy policy;
    struct mk_service service;
    struct mk_list circuits;
    struct mk_list turns; /* circuits that wait for the rate */
    uint32_t n_guests;
    size_t held; /* for guests */
    uint64_t tokens, filled_ns;
    struct mk_timer refill, rejudge;
    struct mk_relay_stats stats;
};

static size_t relay_waiting(const struct circuit *c)
{
    return c->side[ASKER].held.n - c->side[ASKER].at + c->side[TARGET].held.n - c->side[TARGET].at;
}

static unsigned relay_circuits_of(const struct mk_relay *r, const struct mk_peer *asker, bool guest)
{
    unsigned n = 0;

    mk_list_each_of (const struct circuit, c, &r->circuits, node)
        n += c->guest == guest && mk_peer_eq(&c->side[ASKER].peer, asker);
    return n;
}

/* Enters a circuit into the guests' accounts, or takes it out. */
static void relay_set_guest(struct circuit *c, bool guest)
{
    struct mk_relay *r = c->relay;

    if (c->guest == guest)
        return;
    r->n_guests += guest && relay_circuits_of(r, &c->side[ASKER].peer, true) == 0;
    c->guest = guest;
    r->n_guests -= !guest && relay_circuits_of(r, &c->side[ASKER].peer, true) == 0;
    r->held = guest ? r->held + relay_waiting(c) : r->held - relay_waiting(c);
}

static void relay_end(struct circuit *c, unsigned close, const char *why)
{
    relay_set_guest(c, false);
    for (unsigned i = ASKER; i <= TARGET; i++) {
        if (c->side[i].conv != NULL)
            mk_conv_close(c->side[i].conv, close, why);
        mk_buf_done(&c->side[i].held);
    }
    c->relay->stats.circuits--;
    mk_list_del(&c->node);
    mk_list_del(&c->turn);
    mk_buf_done(&c->credentials);
    mk_free(c);
}

/* --- copying ---------------------------------------------------------------------------------- */

static uint64_t relay_burst(const struct mk_relay *r)
{
    return r->policy.bytes_per_s * RELAY_BURST_MS / 1000 + 2 * (uint64_t)MK_FRAME_BODY_MAX;
}

/* Are there tokens for a turn, which is a frame in each direction? */
static bool relay_has_turn(struct mk_relay *r)
{
    uint64_t now = mk_now(r->net->env), ms = (now - r->filled_ns) / MK_MS;

    r->filled_ns += ms * MK_MS;
    r->tokens = mk_min(r->tokens + mk_min(ms, 1000) * r->policy.bytes_per_s / 1000, relay_burst(r));
    return r->tokens >= 2 * (uint64_t)MK_FRAME_BODY_MAX;
}

/* Passes on at most max bytes; returns how many. */
static size_t relay_copy(struct relay_side *from, struct relay_side *to, size_t max)
{
    struct mk_relay *r = from->of->relay;
    size_t n = (size_t)mk_min(from->held.n - from->at, max);

    if (n == 0 || to->conv == NULL)
        return 0;
    n = mk_tunnel_send(to->conv, from->held.p + from->at, n);
    from->at += n;
    if (from->at == from->held.n) {
        mk_buf_done(&from->held);
        from->at = 0;
    } else if (from->at > from->held.n / 2) {
        mk_buf_drop_front(&from->held, from->at);
        from->at = 0;
    }
    if (from->conv != NULL)
        mk_conv_consumed(from->conv, n);
    r->stats.bytes += n;
    if (from->of->guest) {
        r->held -= n;
        r->tokens -= n;
    }
    return n;
}

/* Returns whether it should have another turn; if not, c may be gone. */
static bool relay_turn(struct circuit *c)
{
    struct relay_side *a = &c->side[ASKER], *b = &c->side[TARGET];
    size_t max = c->guest ? MK_FRAME_BODY_MAX : SIZE_MAX;
    size_t n = relay_copy(a, b, max);

    n += relay_copy(b, a, max);
    c->moved |= n > 0;
    if ((a->conv == NULL && (a->held.n == 0 || b->conv == NULL)) ||
        (c->begun && b->conv == NULL && b->held.n == 0)) {
        relay_end(c, MK_CLOSE_LOST, "the other end has gone");
        return false;
    }
    return n > 0 && relay_waiting(c) > 0;
}

static void relay_serve_guests(struct mk_relay *r)
{
    while (!mk_list_empty(&r->turns) && relay_has_turn(r)) {
        struct circuit *c = mk_container_of(mk_list_pop(&r->turns), struct circuit, turn);

        if (relay_turn(c))
            mk_list_add_tail(&r->turns, &c->turn);
    }
    if (!mk_list_empty(&r->turns) && !r->refill.armed)
        mk_timer_start(r->net->env, &r->refill, mk_now(r->net->env) + RELAY_REFILL_MS * MK_MS);
}

static void relay_refill_cb(struct mk_timer *t)
{
    relay_serve_guests(mk_container_of(t, struct mk_relay, refill));
}

/* c may be gone afterwards. */
static void relay_advance(struct circuit *c)
{
    if (!c->guest) {
        relay_turn(c);
        return;
    }
    if (mk_list_empty(&c->turn))
        mk_list_add_tail(&c->relay->turns, &c->turn);
    relay_serve_guests(c->relay);
}

static void relay_shed(struct mk_relay *r)
{
    while (r->held > MK_RELAY_HELD_MAX) {
        struct circuit *most = NULL;

        mk_list_each_of (struct circuit, c, &r->circuits, node) {
            if (c->guest && (most == NULL || relay_waiting(c) > relay_waiting(most)))
                most = c;
        }
        MK_ASSERT(most != NULL);
        relay_end(most, MK_CLOSE_SLOW, "too many bytes wait at the relay");
    }
}

/* --- the conversations ------------------------------------------------------------------------ */

static void relay_on_message(struct mk_conv *conv, struct mk_bytes m);

static void relay_on_writable(struct mk_conv *conv)
{
    relay_advance(((struct relay_side *)conv->owner)->of);
}

static void relay_on_closed(struct mk_conv *conv, unsigned close, const char *detail)
{
    struct relay_side *s = conv->owner;

    s->conv = NULL;
    if (s->held.n == 0)
        relay_end(s->of, close, detail);
    else
        relay_advance(s->of);
}

static const struct mk_conv_cbs relay_cbs = {relay_on_message, relay_on_writable, relay_on_closed};

static struct mk_link *relay_link_to(struct mk_relay *r, const struct mk_peer *target)
{
    struct mk_link *l = mk_net_table_find(r->net, target);

    return l != NULL && mk_link_can_carry(l) ? l : NULL;
}

/* An asker tries several relays, so the target hears only of the one that it uses. */
static bool relay_begin(struct circuit *c)
{
    struct relay_side *to = &c->side[TARGET];
    struct mk_link *l = relay_link_to(c->relay, &to->peer);

    c->begun = true;
    return l != NULL &&
           mk_conv_open(l, &to->conv, NET_PROTO_RELAYED,
                        MK_BYTES(c->side[ASKER].peer.b, sizeof to->peer.b), &relay_cbs, to) == 0;
}

static void relay_on_message(struct mk_conv *conv, struct mk_bytes m)
{
    struct relay_side *s = conv->owner;
    struct circuit *c = s->of;
    struct mk_relay *r = c->relay;

    if (!c->begun && !relay_begin(c)) {
        relay_end(c, MK_CLOSE_UNREACHABLE, "the relay has lost the peer");
        return;
    }
    if (!c->guest)
        mk_conv_widen(conv, NET_RELAY_WINDOW);
    mk_buf_put(&s->held, m.p, m.n);
    r->held += c->guest ? m.n : 0;
    relay_advance(c);
    relay_shed(r);
}

/* --- admission -------------------------------------------------------------------------------- */

static enum mk_relay_verdict relay_judge(const struct circuit *c, char why[MK_REASON_MAX])
{
    const struct mk_relay_policy *p = &c->relay->policy;

    return p->judge(p->arg, &c->side[ASKER].peer, &c->side[TARGET].peer,
                    mk_buf_bytes(&c->credentials), why);
}

static void relay_rejudge_later(struct mk_relay *r)
{
    if (!mk_list_empty(&r->circuits) && !r->rejudge.armed)
        mk_timer_start(r->net->env, &r->rejudge, mk_now(r->net->env) + MK_RELAY_JUDGE_MS * MK_MS);
}

static void relay_rejudge_cb(struct mk_timer *t)
{
    struct mk_relay *r = mk_container_of(t, struct mk_relay, rejudge);
    char why[MK_REASON_MAX];

    mk_list_each_of (struct circuit, c, &r->circuits, node) {
        enum mk_relay_verdict v = relay_judge(c, why);

        if (v == MK_RELAY_REFUSED) {
            relay_end(c, MK_CLOSE_EXPIRED, why);
        } else if (!c->moved && (c->side[ASKER].conv == NULL || c->side[TARGET].conv == NULL)) {
            relay_end(c, MK_CLOSE_IDLE, NULL);
        } else {
            relay_set_guest(c, v == MK_RELAY_GUEST);
            c->moved = false;
        }
    }
    relay_rejudge_later(r);
}

/* 0, or the close code. */
static unsigned relay_admit(struct circuit *c, struct mk_link *from, char why[MK_REASON_MAX])
{
    struct mk_relay *r = c->relay;
    uint64_t now = mk_now(r->net->env);
    enum mk_relay_verdict v;
    unsigned has;

    if (now < from->relay_refused_until_ns)
        return MK_CLOSE_NOT_READY;
    v = relay_judge(c, why);
    if (v == MK_RELAY_REFUSED) {
        mk_net_each_link_to (l, r->net, &from->peer)
            l->relay_refused_until_ns = now + RELAY_REFUSED_NS;
        return MK_CLOSE_REFUSED;
    }
    if (v == MK_RELAY_MEMBER)
        return 0;
    has = relay_circuits_of(r, &from->peer, true);
    if (has >= MK_RELAY_CIRCUITS_MAX)
        snprintf(why, MK_REASON_MAX, "it carries at most %u links for one guest", has);
    else if (has == 0 && r->n_guests >= r->policy.guests_max)
        snprintf(why, MK_REASON_MAX, "it carries for at most %u guests (relay.peers)",
                 r->policy.guests_max);
    else
        relay_set_guest(c, true);
    return c->guest ? 0 : MK_CLOSE_BUSY;
}

static struct circuit *relay_circuit_new(struct mk_relay *r, const struct mk_peer *asker,
                                         const struct mk_peer *target, struct mk_bytes credentials)
{
    struct circuit *c = mk_alloc(sizeof *c);

    c->relay = r;
    c->side[ASKER] = (struct relay_side){.of = c, .peer = *asker};
    c->side[TARGET] = (struct relay_side){.of = c, .peer = *target};
    c->moved = true;
    mk_buf_put(&c->credentials, credentials.p, credentials.n);
    mk_list_init(&c->turn);
    mk_list_add_tail(&r->circuits, &c->node);
    r->stats.circuits++;
    return c;
}

static unsigned relay_accept(struct mk_service *s, struct mk_conv *conv, struct mk_bytes first,
                             char detail[MK_REASON_MAX])
{
    struct mk_relay *r = mk_container_of(s, struct mk_relay, service);
    struct mk_buf ready = {0};
    struct mk_peer target;
    struct circuit *c;
    struct mk_link *to;
    unsigned close;

    if (first.n < sizeof target.b || first.n > NET_RELAY_ASK_MAX)
        return MK_CLOSE_MALFORMED;
    memcpy(target.b, first.p, sizeof target.b);
    to = relay_link_to(r, &target);
    if (to == NULL || mk_peer_eq(&target, &conv->link->peer) ||
        conv->link->path.kind == MK_PATH_RELAYED)
        return MK_CLOSE_UNREACHABLE;
    c = relay_circuit_new(r, &conv->link->peer, &target,
                          MK_BYTES(first.p + sizeof target.b, first.n - sizeof target.b));
    close = relay_admit(c, conv->link, detail);
    if (close == 0) {
        mk_buf_put_u32le(&ready, mk_link_rtt(to).srtt_ms);
        close = mk_conv_send(conv, mk_buf_bytes(&ready)) == 0 ? 0 : MK_CLOSE_BUSY;
        mk_buf_done(&ready);
    }
    if (close != 0) {
        r->stats.refused++;
        relay_end(c, close, NULL);
        return close;
    }
    c->side[ASKER].conv = conv;
    conv->cbs = &relay_cbs;
    conv->owner = &c->side[ASKER];
    relay_rejudge_later(r);
    return 0;
}

/* --- the interface ---------------------------------------------------------------------------- */

struct mk_relay *mk_relay_open(struct mk_net *net, const struct mk_relay_policy *policy)
{
    struct mk_relay *r = mk_alloc(sizeof *r);

    r->net = net;
    r->service = (struct mk_service){.proto = NET_PROTO_RELAY, .accept = relay_accept};
    r->refill.cb = relay_refill_cb;
    r->rejudge.cb = relay_rejudge_cb;
    mk_list_init(&r->circuits);
    mk_list_init(&r->turns);
    mk_relay_set_policy(r, policy);
    MK_ASSERT(mk_net_serve(net, &r->service) == 0);
    return r;
}

void mk_relay_set_policy(struct mk_relay *r, const struct mk_relay_policy *policy)
{
    MK_ASSERT(policy->bytes_per_s > 0);
    r->policy = *policy;
    r->tokens = relay_burst(r);
    r->filled_ns = mk_now(r->net->env);
}

struct mk_relay_stats mk_relay_stats(const struct mk_relay *r)
{
    return r->stats;
}

void mk_relay_close(struct mk_relay *r)
{
    if (r == NULL)
        return;
    mk_list_each_of (struct circuit, c, &r->circuits, node)
        relay_end(c, MK_CLOSE_SHUTDOWN, NULL);
    mk_timer_stop(&r->refill);
    mk_timer_stop(&r->rejudge);
    mk_net_unserve(&r->service);
    mk_free(r);
}
