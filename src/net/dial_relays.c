/* dial_relays.c - reaching a peer through others, when its addresses have had their head start.
 *
 * Nobody announces relays. The peers that we dial ourselves are asked, all at once, and those that
 * have a link to the peer and admit us say so. The first answer gets the handshake, and the others
 * follow while that is slow, so that one relay that swallows bytes holds up nothing. */
#include "net/dial.h"

#include <stdio.h>

#define DIAL_RELAYS_MAX 16u     /* asked at once */
#define DIAL_RELAY_RTT_MS 2000u /* the most that a relay's word about its round trip counts for */
#define DIAL_SUSPECT_MS 1000u

static struct mk_net *dial_carrier(const struct net_dialer *d)
{
    return d->net->shared != NULL ? d->net->shared : d->net;
}

static void dial_on_ready(struct mk_conv *c, struct mk_bytes m)
{
    struct net_route *r = c->owner;
    struct net_dialer *d = r->dialer;
    struct mk_reader in = {.p = m.p, .n = m.n};
    uint64_t rtt_ms = mk_min(mk_read_u32le(&in), DIAL_RELAY_RTT_MS);

    if (in.failed || in.n != 0 || r->due_ns != UINT64_MAX) {
        mk_route_stop(r);
        return;
    }
    mk_conv_consumed(c, m.n);
    /* The relay has spared us TCP's handshake with the peer. If that counted, a near relay would
     * beat a working address of a far peer. */
    r->due_ns = mk_now(d->net->env) + (mk_dial_direct_is_busy(d) ? rtt_ms * MK_MS : 0);
    if (mk_peer_eq(&r->relay, &d->suspect))
        r->due_ns += mk_link_patience_ns(c->link, DIAL_SUSPECT_MS, 4);
    mk_net_wake_at(d->net, r->due_ns);
}

static void dial_on_refused(struct mk_conv *c, unsigned close, const char *detail)
{
    struct net_route *r = c->owner;

    if (close == MK_CLOSE_REFUSED || close == MK_CLOSE_BUSY)
        snprintf(r->dialer->refusal, sizeof r->dialer->refusal, "relay %.16s refuses: %.200s",
                 MK_HEX(&r->relay), detail);
    r->ask = NULL;
    mk_route_stop(r);
}

static bool dial_may_ask(const struct net_dialer *d, const struct mk_link *l)
{
    mk_list_each_of (const struct net_route, r, &d->relays, node) {
        if (mk_peer_eq(&r->relay, &l->peer))
            return false;
    }
    return !mk_peer_eq(&l->peer, &d->pub->peer) && mk_link_is_our_relay(l);
}

static void dial_ask(struct net_dialer *d, struct mk_link *l)
{
    static const struct mk_conv_cbs cbs = {.message = dial_on_ready, .closed = dial_on_refused};
    struct net_route *r = mk_route_new(d, &d->relays);
    struct mk_buf first = {0};

    r->relay = l->peer;
    r->began_ns = mk_now(d->net->env);
    mk_buf_put(&first, d->pub->peer.b, sizeof d->pub->peer.b);
    l->net->credentials(l->net->credentials_arg, &first);
    if (mk_conv_open(l, &r->ask, NET_PROTO_RELAY, mk_buf_bytes(&first), &cbs, r) != 0)
        mk_route_stop(r);
    mk_buf_done(&first);
}

/* Of more than DIAL_RELAYS_MAX, each round takes a random sample. */
static void dial_ask_all(struct net_dialer *d)
{
    struct mk_link *chosen[DIAL_RELAYS_MAX];
    uint32_t n = 0, at;

    mk_list_each_of (struct mk_link, l, &dial_carrier(d)->links, node) {
        if (!dial_may_ask(d, l))
            continue;
        at = n++;
        if (at >= DIAL_RELAYS_MAX) {
            mk_entropy(d->net->env, &at, sizeof at);
            at %= n;
        }
        if (at < DIAL_RELAYS_MAX)
            chosen[at] = l;
    }
    for (uint32_t i = 0; i < n && i < DIAL_RELAYS_MAX; i++)
        dial_ask(d, chosen[i]);
    d->ask_backoff_ms = (unsigned)mk_min(2 * (uint64_t)d->ask_backoff_ms, NET_DIAL_MAX_MS);
    d->ask_ns = mk_dial_jittered(d, d->ask_backoff_ms);
}

static void dial_through(struct net_route *r, uint64_t now)
{
    struct net_dialer *d = r->dialer;
    struct mk_conv *c = r->ask;

    r->ask = NULL;
    r->due_ns = UINT64_MAX;
    d->relay_stagger_ns = now + mk_link_patience_ns(c->link, DIAL_RELAY_DELAY_MS, 3);
    mk_route_shake_hands(r, mk_tunnel_new(c, &d->pub->peer));
}

static struct net_route *dial_next_relay(const struct net_dialer *d)
{
    struct net_route *first = NULL;

    mk_list_each_of (struct net_route, r, &d->relays, node) {
        if (r->due_ns != UINT64_MAX && (first == NULL || r->due_ns < first->due_ns))
            first = r;
    }
    return first;
}

uint64_t mk_dial_relays_tick(struct net_dialer *d, uint64_t now)
{
    struct net_route *r;

    if (d->ask_ns <= now)
        dial_ask_all(d);
    while ((r = dial_next_relay(d)) != NULL) {
        uint64_t due = r->due_ns > d->relay_stagger_ns ? r->due_ns : d->relay_stagger_ns;

        if (due > now)
            return mk_min(due, d->ask_ns);
        dial_through(r, now);
    }
    return d->ask_ns;
}

void mk_dial_relays_plan(struct net_dialer *d, bool needed)
{
    if (!needed || !d->uses_relays || dial_carrier(d)->credentials == NULL) {
        d->ask_ns = UINT64_MAX;
        d->head_start_ns = d->relay_stagger_ns = 0;
        mk_list_each_of (struct net_route, r, &d->relays, node) {
            if (r != d->winner)
                mk_route_stop(r);
        }
    } else if (d->head_start_ns == 0) {
        d->head_start_ns = mk_now(d->net->env) + DIAL_RELAY_DELAY_MS * MK_MS;
        d->ask_ns = mk_now(d->net->env) + d->ask_backoff_ms * MK_MS;
        mk_net_wake_at(d->net, d->ask_ns);
    }
}

static void dial_ask_soon(struct mk_net *net)
{
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (d->head_start_ns == 0)
            continue;
        d->ask_backoff_ms = DIAL_RELAY_DELAY_MS;
        d->ask_ns = d->head_start_ns;
        mk_net_wake_at(net, d->ask_ns);
    }
}

void mk_dial_relays_offer(struct mk_link *l)
{
    if (l->net->credentials == NULL || !mk_link_is_our_relay(l))
        return;
    dial_ask_soon(l->net);
    mk_list_each_of (struct mk_net, beside, &l->net->besides, beside)
        dial_ask_soon(beside);
}

void mk_dial_use_relays(struct mk_dial *pub, bool on)
{
    struct net_dialer *d = pub->impl;

    if (d->uses_relays == on)
        return;
    d->uses_relays = on;
    mk_dial_plan(d);
}
