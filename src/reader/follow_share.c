/* follow_share.c - the followers of one map on one bond share one subscription.
 *
 * Each begins with a conversation of its own, so its first state is as recent as if it were alone.
 * Once two have verified the same commit, one closes its conversation and becomes a subscriber of
 * the other, its source. The source passes on each verified commit. When it cannot, its subscribers
 * ask a member again, and so each learns of a gap, a refusal or a conflict by itself. */
#include "base/prefetch.h"
#include "env/shared.h"
#include "reader/follow_int.h"

#define OWNER_BYTES 256u /* prefetched */

/* Would a member see the same reader in both, and would both accept the same certificates? */
static bool share_is_same_reader(const struct mk_follow *a, const struct mk_follow *b)
{
    return a->memory == b->memory && a->net == b->net && mk_id_eq(&a->o.surface, &b->o.surface) &&
           a->component.wallet == b->component.wallet && a->through.n == b->through.n &&
           a->component.n_tickets == 0 && b->component.n_tickets == 0;
}

static void share_move_all(struct mk_list *to, struct mk_list *from)
{
    struct mk_list *at;

    while ((at = mk_list_pop(from)) != NULL)
        mk_list_add_tail(to, at);
}

static void share_subscribe(struct mk_follow *f, struct mk_follow *source)
{
    mk_conv_close(f->conv, MK_CLOSE_NONE, NULL);
    f->conv = NULL;
    f->state = FOLLOW_SUBSCRIBED;
    mk_timer_stop(&f->timer);
    mk_chain_continue(&f->chain);
    f->source = source;
    mk_list_each_of (struct mk_follow, subscriber, &f->subscribers, shared)
        subscriber->source = source;
    mk_list_add_tail(&source->subscribers, &f->shared);
    share_move_all(&source->subscribers, &f->subscribers);
}

void mk_follow_share(struct mk_follow *f)
{
    if (f->state != FOLLOW_FOLLOWS || f->paused || !f->chain.is_map || !mk_list_empty(&f->shared))
        return;
    mk_list_each_of (struct mk_follow, source, mk_env_sources(f->env), shared) {
        if (!share_is_same_reader(f, source))
            continue;
        if (source->state == FOLLOW_FOLLOWS &&
            mk_head_eq(&source->certificate.head, &f->certificate.head)) {
            share_subscribe(f, source);
            return;
        }
        mk_list_del(&source->shared); /* it is behind, and subscribes to f once it has caught up */
        break;
    }
    mk_list_add_tail(mk_env_sources(f->env), &f->shared);
}

static void share_leave(struct mk_follow *f)
{
    mk_list_del(&f->shared);
    if (f->state != FOLLOW_SUBSCRIBED)
        return;
    mk_follow_forget_shown(f);
    f->state = FOLLOW_IDLE;
    mk_follow_wake(f);
}

void mk_follow_unshare(struct mk_follow *f)
{
    share_leave(f);
    mk_list_each_of (struct mk_follow, subscriber, &f->subscribers, shared)
        share_leave(subscriber);
}

static void share_prefetch(const struct mk_follow *f)
{
    mk_prefetch((uintptr_t)f, offsetof(struct mk_follow, signatures[3]));
    mk_prefetch((uintptr_t)f->owner, OWNER_BYTES);
    mk_prefetch((uintptr_t)f->chain.v, sizeof *f->chain.v);
}

void mk_follow_prefetch(const struct mk_follow *f)
{
    mk_prefetch((uintptr_t)f->memory, MK_CACHE_LINE);
    mk_prefetch((uintptr_t)&f->rooting.busy,
                offsetof(struct mk_follow, arena) - offsetof(struct mk_follow, rooting.busy));
    share_prefetch(f);
    for (const struct mk_list *at = f->subscribers.next; at != &f->subscribers; at = at->next)
        share_prefetch(mk_container_of(at, struct mk_follow, shared));
}

/* Any callback may close any follower, so those that are still due wait in a list of their own. */
void mk_follow_deliver_all(struct mk_follow *f)
{
    struct mk_list due, *at;

    mk_list_each_of (struct mk_follow, subscriber, &f->subscribers, shared) {
        subscriber->erased.past = f->erased.past;
        if (!mk_chain_pass(&subscriber->chain, &f->chain))
            share_leave(subscriber);
    }
    mk_list_init(&due);
    share_move_all(&due, &f->subscribers);
    mk_follow_deliver(f);
    while ((at = mk_list_pop(&due)) != NULL) {
        struct mk_follow *s = mk_container_of(at, struct mk_follow, shared);

        mk_list_add_tail(&f->subscribers, &s->shared);
        mk_follow_enter(s);
        if (mk_follow_verify(s))
            mk_follow_deliver(s);
        mk_follow_leave(s);
    }
    if (f->state == FOLLOW_FAILED || f->paused)
        mk_follow_unshare(f);
}
