/* restraints.c - see restraints.h. */
#include "group/core/restraints.h"

#include "base/planted.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "state/revision.h"
#include "state/runs.h"
#include "state/skips.h"
#include "state/slices.h"

#include <inttypes.h>
#include <stdio.h>

/* The entry before a blocked Propose holds seals on the whole log. */
bool mk_doubts_is_final(const struct mk_group *g, uint64_t index)
{
    return !mk_state_tolerates_liars(g->st) || g->doubts.blocked || MK_PLANTED(UNSEALED_BALLOT) ||
           (index <= g->seals.durable && g->seals.durable <= mk_state_index(g->st));
}

bool mk_doubts_skips_are_final(const struct mk_group *g)
{
    const struct mk_skips skips = mk_state_skips(g->st);
    const uint64_t last = skips.n > 0 ? skips.v[skips.n - 1].decided_at : 0;

    return last <= g->doubts.final_at || mk_doubts_is_final(g, last) ||
           (g->order.is_open && last <= mk_order_index(g, MK_ORDER_SNAPSHOT));
}

const struct mk_member *mk_results_disputer(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (m->used && m->in_roster && m->results.differs_at > g->results.agreed)
            return m;
    }
    return NULL;
}

uint64_t mk_group_show_needs(const struct mk_group *g)
{
    return mk_max(MK_PLANTED(EARLY_ANSWER) ? 0 : mk_state_expensive_at(g->st), g->stances.promised);
}

/* --- the reasons ------------------------------------------------------------------------------ */

static bool restraints_applying(const struct mk_group *g)
{
    return mk_state_is_partial(g->st);
}

static bool restraints_replaying(const struct mk_group *g)
{
    return mk_state_index(g->st) < g->recorded.until || g->recorded.stops;
}

/* A member without any entry has no state yet, and says so in its own words. */
static bool restraints_migrating(const struct mk_group *g)
{
    return mk_state_is_below_floor(g->st) && mk_state_index(g->st) > 0;
}

static bool restraints_beginning(const struct mk_group *g)
{
    return g->found.is_beginning && !g->insist.has_stopped_waiting;
}

static bool restraints_in_doubt(const struct mk_group *g)
{
    if (!g->options.skips || MK_PLANTED(UNDOUBTED_RESULT))
        return false;
    return mk_state_in_doubt(g->st) || !mk_doubts_skips_are_final(g) ||
           (g->doubts.open && g->doubts.ballot.place.index <= mk_state_index(g->st));
}

static bool restraints_rewinding(const struct mk_group *g)
{
    return mk_state_index(g->st) < g->rewind.until && !g->doubts.blocked;
}

static bool restraints_unagreed(const struct mk_group *g)
{
    return mk_state_ran_at(g->st) > g->results.agreed;
}

static bool restraints_at_risk(const struct mk_group *g)
{
    return mk_group_show_needs(g) > g->results.agreed;
}

static bool restraints_disputed(const struct mk_group *g)
{
    return mk_results_disputer(g) != NULL;
}

static bool restraints_unseated(const struct mk_group *g)
{
    const struct mk_peer *self = mk_net_self(g->net);

    return mk_state_ran_at(g->st) != 0 && mk_roster_has(mk_state_roster(g->st), self) &&
           mk_state_seat(g->st, self) != g->found.raft_id;
}

static bool restraints_rejoining(const struct mk_group *g)
{
    return g->rejoin.sign_wait && !MK_PLANTED(EAGER_REJOIN);
}

static bool restraints_paused(const struct mk_group *g)
{
    return g->seals.paused;
}

static bool restraints_epoch_ended(const struct mk_group *g)
{
    const struct mk_roster_changes *all = &g->ended.changes;

    return all->n > 0 && !mk_ended_is_applied(g, &all->v[all->n - 1]);
}

static bool restraints_restored(const struct mk_group *g)
{
    return g->restored.listens;
}

static bool restraints_failed(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_FAILED;
}

/* --- the table -------------------------------------------------------------------------------- */

#define RESTRAINTS_ROW(name, test, forbids) {restraints_##test, forbids},
static const struct {
    bool (*holds)(const struct mk_group *g);
    unsigned forbids;
} restraints_table[] = {MK_RESTRAINTS(RESTRAINTS_ROW)};

bool mk_group_may(const struct mk_group *g, enum mk_action action)
{
#pragma GCC unroll 32 /* so that the tests are inlined: a turn asks a dozen times */
    for (size_t i = 0; i < MK_COUNT(restraints_table); i++)
        if ((restraints_table[i].forbids & action) != 0 && restraints_table[i].holds(g))
            return false;
    return true;
}

int mk_group_check_serves(const struct mk_group *g, struct mk_fault *reterr)
{
    if (restraints_beginning(g))
        return mk_fault(reterr, MK_ENOTLEADER, MK_BEGINNING);
    return mk_group_may(g, MK_SERVE) ? 0 : mk_fault(reterr, MK_ENOTLEADER, MK_MIGRATING);
}

bool mk_group_is(const struct mk_group *g, enum mk_restraint reason)
{
    return restraints_table[reason].holds(g);
}

bool mk_group_may_show(const struct mk_group *g, uint64_t needed)
{
    return mk_group_may(g, MK_ANSWER_HELD) &&
           mk_max(needed, g->stances.promised) <= g->results.agreed;
}

bool mk_group_withholds(const struct mk_group *g)
{
    return g->options.skips && !mk_group_may(g, MK_ANSWER);
}

bool mk_doubts_lags(const struct mk_group *g, char ret[MK_REASON_MAX])
{
    char rule[MK_RULE_NAME_MAX];

    if (mk_group_is(g, MK_RESTRAINT_REWINDING)) {
        (void)snprintf(ret, MK_REASON_MAX,
                       "this member applies its log again, after a vote on an input");
        return true;
    }
    if (!g->doubts.lags)
        return false;
    if (mk_state_doubt(g->st, 0) == NULL) {
        (void)snprintf(ret, MK_REASON_MAX,
                       "this member's snapshot holds the input at entry %" PRIu64
                       ", which the others have skipped; it fetches theirs",
                       mk_state_doubt_index(g->st));
        return true;
    }
    mk_run_place_rule(&g->doubts.place, rule);
    (void)snprintf(
        ret, MK_REASON_MAX,
        "the rule %s does not finish here at entry %" PRIu64 ", but %s; this member tries "
        "again later: %s",
        rule, g->doubts.place.index,
        g->doubts.place.index <= g->completed.index ? "it did before" : "the others do not skip it",
        g->doubts.place.index <= g->completed.index
            ? "start the program that ran then, with as much memory"
            : "give it their program and limits, and as much memory");
    return true;
}
