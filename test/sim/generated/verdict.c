/* verdict.c - see verdict.h. */
#include "verdict.h"

#include "group/group_int.h"
#include "group/simplex/driver_int.h"
#include "group/upkeep/warning.h"
#include "run.h"

static bool verdict_fails(struct mk_group *g, char ret[MK_REASON_MAX])
{
    ret[0] = '\0';
    return mk_group_writes_blocked(g, ret) || mk_group_warning(g, ret);
}

void verdict_note(void)
{
    for (unsigned i = 0; i < run.c->n && run.is_verbose; i++) {
        struct mk_group *g = cluster_group(run.c, i);
        struct mk_group_status s;
        char why[MK_REASON_MAX];

        if (g == NULL)
            continue;
        mk_group_glance(g, &s);
        (void)verdict_fails(g, why);
        run_note(
            "member %u (%.8s): view %llu, last %llu, applied %llu, sealed %llu, snapshot %llu, "
            "timeout %llu ms: %s",
            i, MK_HEX(&run.c->peers[i]), (unsigned long long)mk_sx_status(g->simplex).view,
            (unsigned long long)s.last, (unsigned long long)s.applied,
            (unsigned long long)g->seals.sealed.point.index, (unsigned long long)s.snapshot,
            (unsigned long long)(mk_sx_timeout_ns(g->simplex) / MK_MS), why);
        if (g->snap_fetch.running != NULL)
            run_note("member %u fetches from slot %u, after %u slow givers and %llu KB in all", i,
                     g->simplex->transfer.giver, g->simplex->transfer.n_slow,
                     (unsigned long long)(g->snap_fetch.bytes >> 10));
    }
}

void verdict_check_stall(void)
{
    verdict_note();
}
