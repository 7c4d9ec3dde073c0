/* install.c - a fetched snapshot takes the place of the entries that it covers.
 *
 *   it is verified -> the present state is dropped -> the file is loaded -> the reference is stored
 *
 * All of this is one turn, so nobody sees the dropped state. Until the reference is durable, a
 * restart finds the earlier snapshot and its log. */
#include "group/certificates/heads.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/readers/serve.h"
#include "group/replication/replication.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/roster/roster.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"

static int install_state(struct mk_group *g, const struct mk_order_snapshot *meta,
                         struct mk_filling *filling, const struct mk_sealed_copy *seals,
                         struct mk_fault *reterr)
{
    const int rv = mk_snap_replace_state(g, filling, meta, reterr);

    mk_heads_replaced(g);
    mk_doubts_replaced(g);
    mk_pending_forget_held(g);
    mk_query_forget_held(g);
    if (rv == 0 && seals->point.index != 0) {
        struct mk_sealed sealed = mk_sealed_of(seals);

        mk_seals_installed(g, &sealed);
    }
    mk_serve_replaced(g->serve);
    return rv;
}

void mk_snap_install(struct mk_group *g, const struct mk_order_snapshot *meta,
                     struct mk_bytes description)
{
    const bool is_newer = meta->index > mk_state_index(g->st);
    struct mk_sealed_copy seals = {0};
    struct mk_filling *filling;
    struct mk_fault f = {{0}};
    uint64_t lsn = 0;
    int rv;

    if (mk_trusted_doubts(g) && !mk_snap_fetch_is_whole(g, meta)) {
        mk_group_fail(g, MK_ECORRUPT, "a snapshot was to be installed that was not verified");
        return;
    }
    filling = mk_snap_fetch_take(g, &seals, meta);
    if (is_newer && filling == NULL && mk_snap_fill_instead(g, meta->index, &filling) != 0)
        return;
    rv = mk_store_set_snapshot(g->disk, &lsn, meta->index, description, meta->index + 1, true);
    if (rv != 0)
        mk_group_fail(g, rv, "a snapshot could not be installed");
    if (is_newer) /* also after that failure, since the present state may be dropped */
        rv = install_state(g, meta, filling, &seals, &f);
    else
        mk_filling_free(filling);
    if (rv != 0) {
        mk_group_fail(g, rv, f.text[0] != 0 ? f.text : "a snapshot could not be installed");
        mk_life_take_cause(g, &f);
    }
    if (g->life.state != MK_GROUP_FAILED)
        mk_snap_install_await(g, meta->index, lsn);
}
