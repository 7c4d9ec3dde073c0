/* credit.c - how much the other side of a conversation may send: the receiver's window.
 *
 *   window = credit that the sender has + bytes that the owner holds + credit owed
 *
 * A fixed window carries one window a round trip. So once the owner has admitted the peer, the
 * window grows to four times what is consumed in a round trip: TCP's slow start doubles in that
 * time, and new credit needs another round trip to take effect. The round trip is the one without
 * queues, or a queue would ask for a window that makes it longer.
 *
 * Credit cannot be taken back. A window that is used less shrinks because what is consumed is not
 * given back; an idle one keeps its part of the budgets until its conversation ends. Where the
 * budgets are spent, others keep the window that they have. */
#include "env/flow.h"
#include "net/net_int.h"

#define GAIN 4u
#define NEAR_US 5000u /* below this round trip the first window carries 200 MiB/s */

static void credit_resize(struct conv *c, uint32_t size)
{
    struct mk_link *l = c->pub.link;
    size_t *all = mk_env_credit(l->net->env);

    l->growth = l->growth - c->window.size + size;
    *all = *all - c->window.size + size;
    c->window.size = size;
}

/* The size that n more consumed bytes call for. */
static void credit_measure(struct conv *c, size_t n)
{
    struct net_window *w = &c->window;
    uint32_t rtt_us = c->pub.link->rtt.unloaded_us;
    uint64_t now = mk_now(c->pub.link->net->env);

    if (now >= w->round_ns + (uint64_t)rtt_us * 1000) {
        w->round_ns = now;
        w->consumed = 0;
        w->target -= w->target / 8;
    }
    /* An owner with a backlog is slower than the path, and more credit would only add to it. */
    if (rtt_us >= NEAR_US && c->held + n <= w->size / 2)
        w->consumed += n;
    w->target = (uint32_t)mk_min(mk_max(w->target, GAIN * w->consumed), w->most);
}

static void credit_adapt(struct conv *c)
{
    struct mk_link *l = c->pub.link;
    uint32_t size = c->window.size, target = c->window.target + NET_CREDIT_STEP, by;

    if (target == size)
        return;
    if (target < size) {
        by = (uint32_t)mk_min(size - mk_max(target, NET_CREDIT_FIRST), c->owed);
        c->owed -= by;
        credit_resize(c, size - by);
        return;
    }
    by = (uint32_t)mk_min(target - size,
                          mk_min(mk_sub_sat(MK_NET_GROWTH_LINK_MAX, mk_siblings_usage(l).growth),
                                 MK_NET_GROWTH_MAX - *mk_env_credit(l->net->env)));
    c->owed += by;
    credit_resize(c, size + by);
}

void mk_credit_give_back(struct conv *c, size_t n)
{
    c->owed += (uint32_t)n;
    if (c->window.most > 0) {
        credit_measure(c, n);
        credit_adapt(c);
    }
    if (c->owed < NET_CREDIT_STEP || !mk_list_empty(&c->credit))
        return;
    mk_list_add_tail(&c->pub.link->credits, &c->credit);
    mk_link_later(c->pub.link);
}

void mk_credit_emit(struct mk_link *l)
{
    struct mk_list *n;

    while ((n = mk_list_pop(&l->credits)) != NULL) {
        struct conv *c = mk_container_of(n, struct conv, credit);

        if (c->owed == 0)
            continue; /* the window has shrunk by it */
        mk_frame_put_credit(&l->net->stage, c->id, c->owed);
        c->recv_credit += c->owed;
        c->owed = 0;
        MK_ASSERT(c->recv_credit <= c->window.size);
    }
}

void mk_credit_release(struct conv *c)
{
    if (c->window.size != NET_CREDIT_FIRST)
        credit_resize(c, NET_CREDIT_FIRST);
}

void mk_conv_consumed(struct mk_conv *conv, size_t n)
{
    struct conv *c = mk_container_of(conv, struct conv, pub);

    if (n > c->held) /* the first message is given back by the net itself */
        n = c->held;
    c->held -= n;
    if (n > 0 && !c->ended && conv->link->state == LINK_UP)
        mk_credit_give_back(c, n);
}

void mk_conv_widen(struct mk_conv *conv, uint32_t most)
{
    MK_ASSERT(most <= MK_NET_WINDOW_MAX);
    mk_container_of(conv, struct conv, pub)->window.most = most;
}

size_t mk_conv_window(const struct mk_conv *conv)
{
    return mk_container_of(conv, struct conv, pub)->window.size - NET_CREDIT_STEP;
}
