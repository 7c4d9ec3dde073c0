/* spare.c - whether a relayed link between members has a second relay to fall back on.
 *
 * Nobody announces relays, and a link keeps the one that answered first. So now and then another is
 * asked whether it would carry the link, and the conversation ends before any byte goes through.
 * Only the verdict on a committee's health depends on the answer. */
#include "net/dial.h"

#define SPARE_ASK_NS (5 * MK_S)
#define SPARE_VALID_NS (3 * SPARE_ASK_NS)

static struct mk_net *spare_carrier(const struct mk_link *l)
{
    return l->net->shared != NULL ? l->net->shared : l->net;
}

void mk_spare_stop(struct mk_link *l)
{
    if (l->spare.ask != NULL)
        mk_conv_close(l->spare.ask, MK_CLOSE_NONE, NULL);
    l->spare.ask = NULL;
}

static void spare_on_ready(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_link *l = c->owner;

    (void)m;
    l->spare.until_ns = mk_now(l->net->env) + SPARE_VALID_NS;
    mk_spare_stop(l);
}

static void spare_on_refused(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_link *l = c->owner;

    (void)close;
    (void)detail;
    l->spare.ask = NULL;
    l->spare.until_ns = 0;
}

/* The candidate that follows the last one in the order of peer ids, round and round. */
static struct mk_link *spare_next(const struct mk_link *l)
{
    struct mk_link *first = NULL, *next = NULL;

    mk_list_each_of (struct mk_link, x, &spare_carrier(l)->links, node) {
        if (!mk_link_is_our_relay(x) || mk_peer_eq(&x->peer, &l->peer) ||
            mk_peer_eq(&x->peer, &l->path.relay))
            continue;
        if (first == NULL || mk_peer_cmp(&x->peer, &first->peer) < 0)
            first = x;
        if (mk_peer_cmp(&x->peer, &l->spare.relay) > 0 &&
            (next == NULL || mk_peer_cmp(&x->peer, &next->peer) < 0))
            next = x;
    }
    return next != NULL ? next : first;
}

const struct mk_peer *mk_link_spare_relay(const struct mk_link *l)
{
    const struct mk_link *to = mk_net_link(spare_carrier(l), &l->spare.relay);

    return mk_now(l->net->env) < l->spare.until_ns && to != NULL && mk_link_is_our_relay(to)
               ? &l->spare.relay
               : NULL;
}

void mk_spare_tick(struct mk_link *l, uint64_t now)
{
    static const struct mk_conv_cbs cbs = {.message = spare_on_ready, .closed = spare_on_refused};
    struct mk_net *carrier = spare_carrier(l);
    struct mk_buf first = {0};
    struct mk_link *to;

    if (l->path.kind != MK_PATH_RELAYED || !l->monitored || carrier->credentials == NULL ||
        now < l->spare.due_ns)
        return;
    if (l->spare.ask != NULL || mk_link_spare_relay(l) == NULL)
        l->spare.until_ns = 0;
    mk_spare_stop(l);
    l->spare.due_ns = now + SPARE_ASK_NS;
    to = l->spare.until_ns != 0 ? mk_net_link(carrier, &l->spare.relay) : spare_next(l);
    if (to == NULL)
        return;
    l->spare.relay = to->peer;
    mk_buf_put(&first, l->peer.b, sizeof l->peer.b);
    carrier->credentials(carrier->credentials_arg, &first);
    if (mk_conv_open(to, &l->spare.ask, NET_PROTO_RELAY, mk_buf_bytes(&first), &cbs, l) != 0)
        l->spare.ask = NULL;
    mk_buf_done(&first);
}
