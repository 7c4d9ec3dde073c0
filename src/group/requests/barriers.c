/* barriers.c - see barriers.h.
 *
 * A barrier is the only way in which a client that may not write adds to the log, so its size and
 * its rate are bounded. Keys cost nothing, so one limit covers all readers together. A reader that
 * is refused asks again, here or at another member. */
#include "group/requests/barriers.h"

#include "group/core/order.h"
#include "group/requests/exec.h"
#include "state/cancellations.h"

static bool barriers_is_surface(const struct mk_surfaces *surfaces, struct mk_bytes id)
{
    for (unsigned i = 0; i < surfaces->n; i++) {
        if (mk_bytes_eq(id, MK_ID_BYTES(&surfaces->v[i].id)))
            return true;
    }
    return false;
}

bool mk_barriers_are_valid(const struct mk_group *g, const struct mk_signed_write *w)
{
    for (size_t i = 0; i < w->commands.n; i++) {
        const struct mk_bytes command = w->commands.v[i].command;

        if (!barriers_is_surface(mk_state_surfaces(g->st), command) &&
            !mk_cancellation_is(g->st, command))
            return false;
    }
    return w->commands.n > 0;
}

/* Each limit is a token bucket, kept as the time at which it is full again. */
int mk_barriers_admit(struct mk_exec_conv *x, uint64_t *io_all_ns, const struct mk_signed_write *w,
                      struct mk_fault *reterr)
{
    struct mk_group *g = x->g;
    const uint64_t now = mk_now(g->env);
    const uint64_t cost = w->commands.n * MK_S;
    const uint64_t own = mk_max(x->barriers_ns, now) + cost / MK_BARRIERS_OF_READER;
    const uint64_t all = mk_max(*io_all_ns, now) + cost / MK_BARRIERS_OF_ALL_READERS;

    if (!mk_barriers_are_valid(g, w))
        return mk_order_is(g, MK_ORDER_CAUGHT_UP)
                   ? mk_fault(reterr, MK_EREFUSED, "this component has no such surface")
                   : mk_fault(reterr, MK_ENOTLEADER, "this member is behind");
    if (x->may_write)
        return 0;
    if (mk_max(own, all) > now + MK_S)
        return mk_fault(reterr, MK_EFULL, "too many linearizable reads here; try again later");
    x->barriers_ns = own;
    *io_all_ns = all;
    return 0;
}
