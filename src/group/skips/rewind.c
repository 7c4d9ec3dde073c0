/* rewind.c - taking the state back to the stored snapshot, to apply the log again (doubts.h).
 *
 * Consensus and the links go on, and the entries are still in memory. The rest of the member must
 * never see an earlier roster, so the entries up to the last change of membership are applied at
 * once. Those after it come in slices as usual. Clients and readers go to the other members until
 * the state is where it was, and the leader takes no steps that rest on it. */
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/handover.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/requests/exec.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/roster/roster.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"
#include "store/snap_source.h"

static uint64_t rewind_snapshot_index(const struct mk_group *g)
{
    struct mk_store_state stored;

    mk_store_state(g->disk, &stored);
    return stored.snapshot_index;
}

bool mk_rewind_is_possible(const struct mk_group *g)
{
    return (rewind_snapshot_index(g) < mk_state_doubt_index(g->st) || mk_bypass_is_ready(g)) &&
           g->snap_install.running == NULL;
}

static int rewind_restore(struct mk_group *g, struct mk_fault *reterr)
{
    const uint64_t index = rewind_snapshot_index(g);
    struct mk_snap_source file;
    struct mk_filling *filling;
    int rv;

    if (index == 0)
        return mk_state_restore(g->st, mk_buf_bytes(&g->diverged.empty_state), reterr);
    rv = mk_snap_fill_instead(g, index, &filling);
    if (rv != 0)
        return rv;
    file = mk_snap_source_of(g->disk, index);
    rv = mk_filling_take(filling, g->st, &file.source, reterr);
    mk_snap_source_done(&file);
    return rv;
}

/* false: these entries were applied before, and now cannot be. */
static bool rewind_apply_up_to(struct mk_group *g, uint64_t last)
{
    for (uint64_t i = mk_state_index(g->st) + 1; i <= last; i++) {
        const struct mk_order_entry e = mk_order_entry(g, i);
        struct mk_applied a = {0};

        mk_doubts_look_ahead(g);
        if (!e.exists || (e.is_input && !mk_doubts_allow(g, e.bytes)))
            return false;
        if (e.is_input)
            mk_state_apply(g->st, i, e.bytes, &a);
        else
            mk_state_skip(g->st, i);
        if (a.beyond != NULL || !mk_recorded_verify(g, &(struct mk_activity){i}))
            return false;
    }
    return true;
}

void mk_rewind(struct mk_group *g)
{
    const uint64_t from = mk_state_doubt_index(g->st);
    const uint64_t members_at = mk_state_membership_index(g->st);
    const char *const why = "this member applies its log again, after a vote on an input";
    struct mk_fault fault = {{0}};
    int rv;

    MK_ASSERT(from <= mk_state_index(g->st) && mk_rewind_is_possible(g));
    g->rewind.from = rewind_snapshot_index(g);
    g->rewind.until = mk_max(g->rewind.until, mk_state_index(g->st));
    mk_exec_dismiss(g, why);
    mk_serve_dismiss(g->serve, why);
    mk_pending_forget_held(g);
    mk_query_forget_held(g);
    mk_snap_forget_state(g);
    mk_snap_fetch_stop_beside(g);
    mk_results_rewind(g);
    mk_state_recall(g->st, g->completed.index, g->recorded.own.index);
    rv = rewind_restore(g, &fault);
    mk_doubts_replaced(g);
    mk_snap_loaded(g, mk_state_index(g->st), g->snap_take.bytes);
    if (rv != 0 || !rewind_apply_up_to(g, mk_min(members_at, from - 1))) {
        if (g->life.state != MK_GROUP_FAILED)
            mk_life_give_up(g, rv != 0 ? rv : MK_ECONFLICT,
                            "its log could not be applied again: restart this node");
        return;
    }
    mk_seals_rewound(g);
    mk_heads_rewound(g, g->rewind.until);
    mk_serve_replaced(g->serve);
    if (members_at >= from || mk_state_membership_index(g->st) != members_at)
        mk_reseat_applied(g);
    mk_group_note_operator(g);
    mk_stances_rewound(g);
    mk_group_changed(g);
}
