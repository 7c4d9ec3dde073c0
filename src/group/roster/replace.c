/* replace.c - what must follow when a snapshot takes the place of a member's state. */
#include "collections/outline.h"
#include "group/core/core.h"
#include "group/core/handover.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/roster/carry.h"
#include "group/roster/roster.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"
#include "state/slices.h"
#include "store/snap_source.h"

void mk_snap_forget_state(struct mk_group *g)
{
    mk_carry_release(g);
    mk_snap_take_stop(g);
}

int mk_snap_fill_instead(struct mk_group *g, uint64_t index, struct mk_filling **ret)
{
    const char *const why = "a snapshot could not be read: check the disk, and restart this node";
    int rv;

    mk_snap_forget_state(g);
    mk_state_cancel(g->st);
    mk_serve_replaced(g->serve); /* readers share the maps too */
    mk_surfaces_drop_data(mk_state_surfaces(g->st));
    MK_GROUP_REPORT(g, MK_EVENT_DROPPED);
    rv = mk_snap_fill(g, index, ret, NULL);
    if (rv == 0)
        return 0;
    /* Emptied maps under the old index would pass for a true state. */
    (void)mk_state_restore(g->st, mk_buf_bytes(&g->diverged.empty_state), NULL);
    mk_serve_dismiss(g->serve, why);
    mk_life_give_up(g, rv, why);
    return rv;
}

int mk_snap_replace_state(struct mk_group *g, struct mk_filling *filling,
                          const struct mk_order_snapshot *meta, struct mk_fault *reterr)
{
    struct mk_snap_source file = mk_snap_source_of(g->disk, meta->index);
    int rv;

    mk_snap_forget_state(g); /* it shares the present state */
    rv = mk_filling_take(filling, g->st, &file.source, reterr);
    mk_snap_source_done(&file);
    if (rv == 0 && mk_state_index(g->st) != meta->index)
        rv = mk_fault(reterr, MK_ECORRUPT, "the snapshot is of another index");
    if (rv != 0)
        return rv;
    mk_snap_loaded(g, meta->index, meta->info.size <= MK_SNAP_MAX ? meta->info.size : 0);
    mk_reseat_applied(g);
    mk_found_compare(g);
    mk_group_note_operator(g);
    return 0;
}

int mk_snap_recover(struct mk_group *g, const struct mk_order_snapshot *meta,
                    struct mk_fault *reterr)
{
    struct mk_filling *filling;
    int rv = mk_snap_fill(g, meta->index, &filling, reterr);

    return rv != 0 ? rv : mk_snap_replace_state(g, filling, meta, reterr);
}
