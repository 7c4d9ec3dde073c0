/* completed.c - how far this member has completed the runs of its log (doubts.h).
 *
 * A quorum of results and a quorum of votes exclude each other only if no member does both. So a
 * member never votes for a run up to this index. Where a minority may lie, the index is durable
 * before a result is reported; it shares the sync of the member's seal. Under trust = "all"
 * that would cost a sync, so only a result for which answers wait is held back for it. Otherwise
 * the index is stored along with the next entries. */
#include "group/certificates/certificates.h"
#include "group/certificates/results.h"
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/core/skip_record.h"
#include "state/runs.h"

void mk_completed_open(struct mk_group *g)
{
    struct mk_bytes pc;

    /* A malformed fact counts as a missing one. */
    if (mk_store_get(g->disk, &pc, FACT_COMPLETED) == 0)
        (void)mk_decode(&g->completed.stored, &mk_u64_type, pc, NULL, NULL);
    g->completed.index = mk_max(g->completed.stored, g->recorded.own.index);
    mk_state_recall(g->st, g->completed.index, g->recorded.own.index);
}

void mk_completed_erase(struct mk_group *g)
{
    mk_store_set(g->disk, NULL, FACT_COMPLETED, MK_BYTES(NULL, 0));
}

void mk_completed_applied(struct mk_group *g)
{
    if (mk_state_in_doubt(g->st))
        return;
    g->completed.index = mk_max(g->completed.index, mk_state_index(g->st));
}

/* Entries without a run need no record, so an idle committee writes none. */
static void completed_put(struct mk_group *g)
{
    struct mk_completed_part *c = &g->completed;

    if (mk_min(mk_state_ran_at(g->st), c->index) <= c->stored)
        return;
    c->stored = c->index;
    c->lsn = mk_fact_put(g, FACT_COMPLETED, &mk_u64_type, &c->stored);
}

/* Where a minority may lie, a restart may bring other entries above this member's last seal. */
void mk_completed_store(struct mk_group *g)
{
    if (g->options.skips && !mk_state_tolerates_liars(g->st))
        completed_put(g);
}

uint64_t mk_completed_before_report(struct mk_group *g)
{
    if (!g->options.skips ||
        (!mk_state_tolerates_liars(g->st) && !mk_group_is(g, MK_RESTRAINT_AT_RISK)))
        return 0;
    completed_put(g);
    return g->completed.lsn;
}

/* The runs after a skipped one may now end otherwise, so the member must be free to vote again. */
void mk_completed_void(struct mk_group *g)
{
    const struct mk_skips skips = mk_state_skips(g->st);
    struct mk_completed_part *c = &g->completed;

    for (size_t i = skips.n; i > 0; i--) {
        const struct mk_skip *skip = &skips.v[i - 1];

        if (skip->place.index <= c->index && c->index < skip->decided_at)
            c->index = skip->place.index - 1;
        if (skip->place.index <= g->results.agreed && g->results.agreed < skip->decided_at)
            mk_results_void(g, skip->place.index);
    }
    c->stored = mk_min(c->stored, c->index);
}
