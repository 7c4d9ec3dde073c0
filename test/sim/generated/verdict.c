/* verdict.c - see verdict.h. */
#include "verdict.h"

#include "group/certificates/stall.h"
#include "group/group_int.h"
#include "group/simplex/driver_int.h"
#include "group/upkeep/warning.h"
#include "run.h"

#include <inttypes.h>

/* How many receipts each member had a certificate of when it was last probed. */
static uint64_t probed_receipts[CLUSTER_MEMBERS_MAX];

static uint64_t verdict_receipts(const struct mk_group *g)
{
    return g->heads.surfaces[mk_group_surfaces(g)->n].certificate.head.index;
}

/* The roster is in the order of the hosts' numbers. */
static struct mk_group_health verdict_of(struct mk_group *g)
{
    struct mk_group_health h;

    mk_group_health(g, &h);
    return h;
}

static void verdict_note_member(unsigned i, struct mk_group *g)
{
    struct mk_group_status s;

    mk_group_glance(g, &s);
    run_note("member %u: view %" PRIu64 ", last %" PRIu64 ", applied %" PRIu64 ", sealed %" PRIu64
             ", snapshot %" PRIu64 ", timeout %" PRIu64 " ms",
             i, mk_sx_status(g->simplex).view, s.last, s.applied, g->seals.sealed.point.index,
             s.snapshot, (uint64_t)(mk_sx_timeout_ns(g->simplex) / MK_MS));
    if (g->snap_fetch.running != NULL)
        run_note("member %u fetches from slot %u, after %u slow givers and %" PRIu64 " KB in all",
                 i, g->simplex->transfer.giver, g->simplex->transfer.n_slow,
                 g->snap_fetch.bytes >> 10);
}

void verdict_note(void)
{
    for (unsigned i = 0; i < run.c->n && run.is_verbose; i++)
        if (cluster_group(run.c, i) != NULL)
            verdict_note_member(i, cluster_group(run.c, i));
}

static void verdict_check_member(unsigned i, const struct mk_group_health *h)
{
    for (unsigned k = 0; k < h->n; k++) {
        const enum mk_conduct conduct = h->members[k].conduct;

        if (conduct != MK_CONDUCT_FINE)
            run_note("member %u says of %u: %s", i, k, mk_conduct_name(conduct));
        if (!plan_is_liar(run.plan, k) &&
            (conduct == MK_CONDUCT_UNSIGNING || conduct == MK_CONDUCT_FLOODING))
            run_fail(FAILURE_accusal, "member %u says of honest member %u: %s", i, k,
                     mk_conduct_name(conduct));
    }
}

void verdict_check_accusations(void)
{
    for (unsigned i = 0; i < run.c->n; i++) {
        if (run_honest(i) != NULL) {
            const struct mk_group_health h = verdict_of(run_honest(i));

            verdict_check_member(i, &h);
        }
    }
}

void verdict_probe(void)
{
    for (unsigned i = 0; i < run.c->n; i++) {
        if (run_honest(i) == NULL)
            continue;
        mk_group_probe(run_honest(i));
        probed_receipts[i] = verdict_receipts(run_honest(i));
    }
}

/* A member without a quorum's links says that instead. A liar that helps now and then can let a
 * probe through and miss each client's turn, so only a member that certified nothing must fail. */
static bool verdict_fails_at(unsigned i, struct mk_group *g)
{
    const struct mk_group_health h = verdict_of(g);
    char why[MK_REASON_MAX];
    const bool fails =
        h.is_stalled || mk_group_writes_blocked(g, why) || !mk_sx_is_available(g->simplex);

    if (!fails && verdict_receipts(g) == probed_receipts[i])
        run_fail(FAILURE_missed, "member %u reports no stall", i);
    return fails;
}

/* As `doctor` would. During a stall it passes on any member's accusation, but it calls a host slow
 * only if half of the roster does. */
static bool verdict_names(unsigned host)
{
    unsigned complaints = 0;

    for (unsigned i = 0; i < run.c->n; i++) {
        const struct mk_member_health h = run_honest(i) != NULL
                                              ? verdict_of(run_honest(i)).members[host]
                                              : (struct mk_member_health){0};

        if (h.conduct == MK_CONDUCT_SILENT || h.conduct == MK_CONDUCT_UNSIGNING ||
            h.late_ms > MK_STALL_MS)
            return true;
        complaints += h.conduct != MK_CONDUCT_FINE;
    }
    return 2 * complaints >= run.c->n;
}

void verdict_check_stall(void)
{
    bool fails = false, names_liar = false;

    verdict_check_accusations();
    for (unsigned i = 0; i < run.c->n; i++) {
        fails |= run_honest(i) != NULL && verdict_fails_at(i, run_honest(i));
        names_liar |= plan_is_liar(run.plan, i) && verdict_names(i);
    }
    if (fails && !names_liar)
        run_fail(FAILURE_blame, "the members name only honest hosts for a stall");
}
