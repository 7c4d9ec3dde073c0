/* purge.c - see purge.h.
 *
 *   an entry erases --> a snapshot that keeps no entries --> the store purges the log --> older
 *   snapshots and unnamed files are gone --> a fact says so
 *
 * The state names that entry, and the fact the last one that was purged. So a member that crashes,
 * or learns of the erasure from a snapshot, begins by itself. Snapshots wait until a quorum has
 * the same results, so nothing is purged for an input that may still be skipped. */
#include "group/upkeep/purge.h"

#include "group/core/wake.h"
#include "group/files/files.h"
#include "group/snapshots/snapshots.h"

#include <mosaik/files.h>

#define FACT_PURGED "purged"       /* pc(u64) */
#define PURGE_DELAY_NS (2 * MK_S)  /* gathers a burst, and lets the followers get the entries */
#define PURGE_PAUSE_NS (10 * MK_S) /* between two rounds, at least */
#define PURGE_PAUSE_FACTOR 2u      /* ... and so many times what the last snapshot and log took */
#define PURGE_POLL_NS (500 * MK_MS)

static uint64_t purge_erased_at(const struct mk_group *g)
{
    return mk_state_surfaces(g->st)->erased_at;
}

/* After a removal or a restore the indices may be lower again, so only equality counts. */
static bool purge_is_pending(const struct mk_group *g)
{
    uint64_t purged = 0;
    struct mk_bytes fact;

    if (purge_erased_at(g) == 0)
        return false;
    /* A malformed fact counts as a missing one. */
    if (mk_store_get(g->disk, &fact, FACT_PURGED) == 0)
        (void)mk_decode(&purged, &mk_u64_type, fact, NULL, NULL);
    return purged != purge_erased_at(g);
}

void mk_purge_status(const struct mk_group *g, struct mk_purge_status *ret)
{
    *ret = (struct mk_purge_status){purge_erased_at(g), purge_is_pending(g), g->purge.error};
    ret->set_aside = ret->entry != 0 && (mk_files_exists(g->env, "damaged", MK_FILES_OWN) ||
                                         mk_files_exists(g->env, "diverged", MK_FILES_OWN));
}

static void purge_end_round(struct mk_group *g, int status)
{
    g->purge.stage = MK_PURGING_NOTHING;
    g->purge.error = status;
    mk_group_changed(g);
}

static void purge_log_done(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, purge.wait);
    const uint64_t now = mk_now(g->env), took = now - g->purge.began_ns;

    g->purge.pause_ns = now + mk_max(PURGE_PAUSE_NS, mk_min(PURGE_PAUSE_FACTOR * took, 60 * MK_S));
    if (status == 0)
        status = mk_snap_purge(g->disk, g->purge.snapshot);
    if (status != 0) {
        purge_end_round(g, status);
        return;
    }
    g->purge.stage = MK_PURGING_FILES;
    g->purge.due_ns = now;
    mk_group_wake(g);
}

static void purge_snapshot(struct mk_group *g)
{
    struct mk_store_state stored;

    mk_store_state(g->disk, &stored);
    /* Later erasures join this round, but do not hold it up. */
    if (g->purge.began_ns == 0 || purge_erased_at(g) < stored.first_index ||
        purge_erased_at(g) < g->purge.target)
        g->purge.target = purge_erased_at(g);
    if (g->purge.began_ns == 0)
        g->purge.began_ns = mk_now(g->env);
    if (stored.first_index > g->purge.target && stored.snapshot_index >= g->purge.target) {
        g->purge.stage = MK_PURGING_LOG;
        g->purge.snapshot = stored.snapshot_index;
        g->purge.files_ns = mk_now(g->env);
        g->purge.wait.cb = purge_log_done;
        mk_snap_give_stop_below(g, g->purge.target);
        mk_store_purge(g->store, &g->purge.wait);
    } else if (!mk_snap_is_busy(g) && !g->snap_take.again && g->snap_check.image == NULL) {
        mk_snap_vacate(g);
        mk_snap_again(g);
    }
}

static void purge_files(struct mk_group *g)
{
    struct mk_buf fact = {0};
    int rv = mk_filestore_purged(g->files, g->purge.files_ns);

    if (rv == MK_EINUSE)
        return;
    mk_encode(&fact, &mk_u64_type, &g->purge.target);
    if (rv == 0)
        rv = mk_store_put(g->disk, NULL, FACT_PURGED, mk_buf_bytes(&fact));
    mk_buf_done(&fact);
    purge_end_round(g, rv);
}

void mk_purge_turn(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);

    if (g->purge.stage == MK_PURGING_LOG)
        return;
    if (!purge_is_pending(g)) {
        g->purge.stage = MK_PURGING_NOTHING;
    } else if (g->purge.stage == MK_PURGING_NOTHING) {
        g->purge.stage = MK_PURGING_SNAPSHOT;
        g->purge.began_ns = 0;
        g->purge.due_ns = mk_max(now + PURGE_DELAY_NS, g->purge.pause_ns);
        mk_snap_vacate(g); /* one that is taken meanwhile will do */
    } else if (now >= g->purge.due_ns) {
        g->purge.due_ns = now + PURGE_POLL_NS;
        if (g->purge.stage == MK_PURGING_SNAPSHOT)
            purge_snapshot(g);
        else
            purge_files(g);
    }
}

uint64_t mk_purge_deadline(const struct mk_group *g)
{
    return g->purge.stage == MK_PURGING_SNAPSHOT || g->purge.stage == MK_PURGING_FILES
               ? g->purge.due_ns
               : UINT64_MAX;
}

void mk_purge_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->purge.wait);
}
