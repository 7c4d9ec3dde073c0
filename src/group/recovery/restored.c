/* restored.c - see restored.h.
 *
 * A backup cannot tell whether the roster has changed since. If it has, the later members dial this
 * one and show it the change. So the member first listens: it keeps its links, but neither runs
 * consensus nor applies or signs anything. Afterwards it remembers the epoch of the backup, since
 * the later members may only have been away. */
#include "group/recovery/restored.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/roster/carry.h"
#include "group/roster/ended.h"

#include <internal/code.h>
#include <mosaik/files.h>
#include <mosaik/stored.h>
#include <stdio.h>

#define MARKS "listening"        /* a folder; a file in it names a log that has not listened yet */
#define FACT_RESTORED "restored" /* pc(u64): the newest epoch in the log of the backup */

/* Above the longest pause between two dials (NET_DIAL_MAX_MS), with time for a handshake and for
 * the change. Below the commands' default timeout, so that the first one waits it out. */
#define LISTEN_MS 6500u

struct restored_mark {
    char path[sizeof MARKS + MK_ID_HEX];
};

static struct restored_mark restored_mark_of(const struct mk_id *deployment)
{
    struct restored_mark mark;

    snprintf(mark.path, sizeof mark.path, MARKS "/%s", MK_HEX(deployment));
    return mark;
}

int mk_stored_mark_old_log(struct mk_env *e, const struct mk_id *deployment,
                           struct mk_fault *reterr)
{
    return mk_files_write(e, restored_mark_of(deployment).path, MK_FILES_OWN, MK_BYTES("", 0),
                          reterr);
}

/* A mark that stays costs only another wait at the next start. */
static void restored_unmark(struct mk_group *g)
{
    if (mk_unlink(g->env, restored_mark_of(&g->deployment).path) == 0)
        (void)mk_dir_sync(g->env, MARKS);
}

void mk_restored_open(struct mk_group *g)
{
    struct mk_bytes pc;

    /* A malformed fact counts as a missing one. */
    if (mk_store_get(g->disk, &pc, FACT_RESTORED) == 0)
        (void)mk_decode(&g->restored.epoch, &mk_u64_type, pc, NULL, NULL);
    if (!mk_files_exists(g->env, restored_mark_of(&g->deployment).path, MK_FILES_OWN))
        return;
    g->restored.mark_is_stale = !g->found.known;
    if (!g->order.is_open)
        return;
    g->restored.listens = true;
    mk_carry_restored(g);
    g->restored.epoch = mk_ended_logged_epoch(g);
    g->restored.lsn = mk_fact_put(g, FACT_RESTORED, &mk_u64_type, &g->restored.epoch);
    mk_group_changed(g);
}

void mk_restored_turn(struct mk_group *g)
{
    if (g->restored.mark_is_stale && g->found.named) { /* so no crash brings the old log back */
        g->restored.mark_is_stale = false;
        restored_unmark(g);
    }
    if (!g->restored.listens)
        return;
    if (g->restored.until_ns == 0) /* not at the opening: loading other logs may take long */
        g->restored.until_ns = mk_clock(g->env) + LISTEN_MS * MK_MS;
    if (mk_now(g->env) < g->restored.until_ns)
        return;
    if (g->restored.lsn <= mk_store_durable(g->store))
        restored_unmark(g);
    g->restored.listens = false;
    MK_ORDER_NOTIFY(g, MK_ORDER_RESUMED);
    mk_group_changed(g);
}

uint64_t mk_restored_deadline(const struct mk_group *g)
{
    return g->restored.listens ? g->restored.until_ns : UINT64_MAX;
}

void mk_restored_why(char out[256])
{
    snprintf(out, 256,
             "restored from a backup: it listens for %u s for members that know a later "
             "roster, and then goes on by itself",
             (LISTEN_MS + 999) / 1000);
}
