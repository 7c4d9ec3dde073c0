/* slice.c - see slice.h.
 *
 * A write takes about ten turns of the loop on several nodes, and waits for one slice in each. So
 * slices are short on a node with several committees. A committee that has its node to itself only
 * needs to keep its links alive, and longer slices let more commands share a sync. */
#include "group/core/slice.h"

#include "env/shared.h"
#include "group/core/hub_int.h"

#define SLICE_SHARED_NS MK_MS
#define SLICE_TURN_NS (25 * MK_MS) /* counted from the start of the turn */

static bool slice_is_over(struct mk_slice *base)
{
    return mk_slice_is_over(mk_container_of(base, struct mk_group_slice, base));
}

/* A committee on a private network has a hub of its own, and cannot count the others. */
static bool slice_is_shared(const struct mk_group *g)
{
    const struct mk_hub *h = g->hub.joined;

    return h == NULL || g->net != g->outer || h->by_deployment.n > 1 ||
           !mk_list_empty(&h->readers) || !mk_list_empty(&h->doors);
}

struct mk_group_slice mk_slice_begin(const struct mk_group *g)
{
    const uint64_t turn_ends_ns = mk_now(g->env) + SLICE_TURN_NS, now = mk_clock(g->env);
    const uint64_t short_ns = now + SLICE_SHARED_NS;

    return (struct mk_group_slice){{slice_is_over},
                                   g->env,
                                   now,
                                   slice_is_shared(g) ? short_ns : mk_max(turn_ends_ns, short_ns)};
}

bool mk_slice_is_over(struct mk_group_slice *s)
{
    if (mk_env_preempts(s->env))
        s->ends_ns = 0;
    return mk_clock(s->env) >= s->ends_ns;
}

uint64_t mk_slice_spent_ns(const struct mk_group_slice *s)
{
    return mk_clock(s->env) - s->began_ns;
}
