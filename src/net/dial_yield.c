/* dial_yield.c - backing off from a peer that keeps another process with our key.
 *
 * The usual back-off ends once a link has come up, and ours may be refused only after that. */
#include "net/dial.h"

#define YIELD_FIRST_MS 250u

void mk_dial_yield(struct net_dialer *d, const struct mk_link *l)
{
    const uint64_t now = mk_now(d->net->env), most_ms = d->net->yield_max_ms;
    uint32_t jitter;

    if (l->close != MK_CLOSE_KEY_IN_USE)
        return;
    if (now - l->since_ns > 2 * most_ms * MK_MS) /* the earlier rival had gone */
        d->yield_ms = 0;
    d->yield_ms = (uint32_t)mk_min(mk_max(2 * (uint64_t)d->yield_ms, YIELD_FIRST_MS), most_ms);
    mk_entropy(d->net->env, &jitter, sizeof jitter);
    d->yield_until_ns = now + (d->yield_ms - jitter % (d->yield_ms / 4 + 1)) * MK_MS;
}

void mk_net_yield_up_to(struct mk_net *net, uint32_t ms)
{
    net->yield_max_ms = ms;
}

void mk_net_stop_yielding(struct mk_net *net)
{
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (d->yield_until_ns > mk_now(net->env))
            mk_net_wake_at(net, mk_now(net->env));
        d->yield_until_ns = 0;
    }
}
