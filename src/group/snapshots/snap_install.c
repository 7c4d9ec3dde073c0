/* snap_install.c - tells the ordering when an installed snapshot (replication/install.c) is
 * durable. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/snapshots/snapshots.h"

struct mk_installing {
    struct mk_group *g;
    uint64_t index;
    struct mk_store_wait wait;
};

static void install_stored(struct mk_store_wait *w, int status)
{
    struct mk_installing *i = mk_container_of(w, struct mk_installing, wait);
    struct mk_group *g = i->g;
    uint64_t index = i->index;

    g->snap_install.running = NULL;
    mk_free(i);
    g->snap_install.n_done++;
    if (status != 0 ||
        g->ordering->snapshot(g, MK_SNAPSHOT_INSTALLED, &(struct mk_order_snapshot){index}) != 0)
        mk_group_fail(g, status != 0 ? status : MK_ECORRUPT, "a snapshot could not be installed");
    mk_group_wake(g);
}

void mk_snap_install_await(struct mk_group *g, uint64_t index, uint64_t lsn)
{
    struct mk_installing *i = mk_alloc(sizeof *i);

    i->g = g;
    i->index = index;
    i->wait.cb = install_stored;
    g->snap_install.running = i;
    mk_store_wait(g->store, &i->wait, lsn);
}

void mk_snap_install_stop(struct mk_group *g)
{
    if (g->snap_install.running == NULL)
        return;
    mk_store_wait_cancel(&g->snap_install.running->wait);
    mk_free(g->snap_install.running);
    g->snap_install.running = NULL;
}
