/* install.c - a fetched snapshot takes the place of the entries that it covers. */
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
                         struct mk_fault *reterr)
{
    struct mk_sealed_copy seals = {0};
    struct mk_filling *filling = mk_snap_fetch_take(g, &seals, meta);
    int rv = 0;

    if (meta->index <= mk_state_index(g->st)) {
        mk_filling_free(filling);
        return 0;
    }
    if (filling == NULL)
        rv = mk_snap_fill(g, meta->index, &filling, reterr);
    if (rv == 0)
        rv = mk_snap_replace_state(g, filling, meta, reterr);
    mk_heads_replaced(g);
    mk_doubts_replaced(g);
    mk_pending_forget_held(g);
    mk_query_forget_held(g);
    if (rv == 0 && seals.point.index != 0) {
        struct mk_sealed sealed = mk_sealed_of(&seals);

        mk_seals_installed(g, &sealed);
    }
    mk_serve_replaced(g->serve);
    return rv;
}

void mk_snap_install(struct mk_group *g, const struct mk_order_snapshot *meta,
                     struct mk_bytes description)
{
    struct mk_fault f = {{0}};
    uint64_t lsn = 0;
    int rv;

    if (mk_trusted_doubts(g) && !mk_snap_fetch_is_whole(g, meta)) {
        mk_group_fail(g, MK_ECORRUPT, "a snapshot was to be installed that was not verified");
        return;
    }
    rv = mk_store_set_snapshot(g->disk, &lsn, meta->index, description, meta->index + 1, true);
    if (rv == 0)
        rv = install_state(g, meta, &f);
    if (rv != 0) {
        mk_group_fail(g, rv, f.text[0] != 0 ? f.text : "a snapshot could not be installed");
        return;
    }
    mk_snap_fetch_await(g, meta->index, lsn);
}
