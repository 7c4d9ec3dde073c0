/* handoff.c - hands the member's log to Raft or to Simplex (spec/simplex.md, "Which ordering").
 *
 * After a certified switch, a member that has stored Raft's last state continues from it, and keeps
 * its clients. Any other drops its log, and fetches a snapshot. Either step is one frame of the
 * store, so a crash leaves the log of one ordering or the other. */
#include "base/planted.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/restraints.h"
#include "group/core/written.h"
#include "group/member/member.h"
#include "group/raft/raft.h"
#include "group/replication/replication.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/roster/diverged.h"
#include "group/roster/founding.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/simplex/driver.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"

#define HANDOFF_PATIENCE_MS 2000u /* with a Raft log that gets no nearer to its end */

/* false: it has that one already. */
static bool handoff_choose(struct mk_group *g, bool is_simplex)
{
    const struct mk_order_ops *next = is_simplex ? &mk_simplex_ordering : &mk_raft_ordering;

    if (next == g->ordering)
        return false;
    g->ordering->run(g, MK_ORDER_LEAVE);
    g->ordering->run(g, MK_ORDER_DESTROY);
    g->ordering->close(g);
    g->ordering = next; /* tidy: ok, chosen here */
    g->ordering->run(g, MK_ORDER_CREATE);
    return true;
}

static void handoff_greet(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->up)
            MK_ORDER_NOTIFY(g, MK_ORDER_MEMBER_UP, g->members.v[i]);
}

void mk_handoff_open(struct mk_group *g)
{
    (void)handoff_choose(g, g->found.known ? mk_written_by_simplex(g->disk)
                                           : mk_founding_can_use_simplex(g));
}

void mk_handoff_founded(struct mk_group *g)
{
    const bool is_simplex =
        g->switched.proof != NULL || mk_founding_uses_simplex(g, &g->found.founding);

    MK_ASSERT(g->found.known && !g->order.is_open);
    mk_written_put(g->disk, mk_state_machine(g->st)->ops);
    if (is_simplex)
        mk_written_note_simplex(g->disk);
    mk_switched_store(g); /* damaged data may have been discarded since */
    if (!handoff_choose(g, is_simplex))
        return;
    g->ordering->run(g, MK_ORDER_LOAD);
    handoff_greet(g);
}

/* --- the switch ------------------------------------------------------------------------------- */

/* Drops Raft's log. A quorum has signed the change, each after it had stored the last state. */
static int handoff_store(struct mk_group *g, struct mk_order_snapshot *first, bool may_vote)
{
    int rv;

    MK_ASSERT(g->simplex == NULL && g->switched.proof != NULL);
    MK_ASSERT(first != NULL ? mk_switch_phase(g) == MK_SWITCH_READY : !g->order.is_open);
    rv = mk_raft_erase(g);
    (void)handoff_choose(g, /* is_simplex= */ true);
    mk_written_note_simplex(g->disk);
    return rv != 0 ? rv : mk_sx_take_over(g, first, may_vote);
}

static void handoff_continue(struct mk_group *g)
{
    struct mk_fault why = {"the switch to Simplex could not be stored"};
    struct mk_order_snapshot first = {0};
    int rv = g->ordering->snapshot(g, MK_SNAPSHOT_WANTED, &first);

    mk_snap_fetch_stop(g);
    if (rv == 0)
        rv = handoff_store(g, &first,
                           mk_switched_had_seat(g) ||
                               mk_state_seat(g->st, mk_net_self(g->net)) == g->found.raft_id);
    if (rv == 0)
        rv = g->ordering->open(g, MK_ORDER_FROM_BEGINNING, &first, &why);
    if (rv != 0) {
        mk_life_give_up(g, rv, why.text);
        return;
    }
    mk_seals_pause(g, false);
    mk_found_tell(g); /* the others then repeat what Raft has ignored here */
    handoff_greet(g);
    mk_pending_routes_changed(g);
    mk_query_role_changed(g);
}

/* A quorum has stored Raft's last state. But a restore suggests that disks were lost since, a
 * stopped member cannot see who is left, and a log that is final up to the end holds that state.
 * Others keep no copy, since erasure would not reach it. */
static bool handoff_may_have_last_copy(const struct mk_group *g)
{
    return (g->restored.epoch != 0 || g->life.state == MK_GROUP_FAILED ||
            mk_order_index(g, MK_ORDER_FINAL) >= mk_switched_end(g).index) &&
           mk_order_index(g, MK_ORDER_LAST) > 0;
}

static void handoff_start_empty(struct mk_group *g)
{
    const bool keeps_copy = handoff_may_have_last_copy(g);
    const bool may_vote = mk_switched_had_seat(g);
    const struct mk_switched *s;
    int rv;

    /* A member that has the snapshot may be the only honest one that does. */
    MK_ASSERT(mk_switch_phase(g) == MK_SWITCH_MISSED ||
              (mk_switch_phase(g) == MK_SWITCH_CERTIFIED && g->life.state == MK_GROUP_FAILED));
    mk_testimony_crosses(g, MK_CROSSING_ORDER, &(struct mk_sealed){mk_switched_end(g)});
    mk_group_reopen(g, "the others have switched to Simplex without it: it fetches the state");
    s = g->switched.proof;
    if (s == NULL || g->simplex != NULL)
        return; /* the disk has failed */
    rv = keeps_copy ? mk_diverged_keep_copy(g) : 0;
    if (rv != 0) {
        mk_life_give_up(g, rv,
                        "the others have switched to Simplex, and its log could not be set aside: "
                        "free some disk space, and restart this node");
        return;
    }
    mk_seals_erase(g);
    mk_recorded_erase(g);
    mk_doubts_erase(g);
    if (mk_rosters_epoch(g) <= s->change.roster.epoch) {
        mk_reseat_reset(g, &s->change.roster);
        mk_snap_judge_learn(g, &s->before, &s->change);
        mk_trusted_learn(g, &s->change);
    }
    if (!may_vote)
        mk_rejoin_begin(g);
    rv = handoff_store(g, NULL, may_vote);
    if (rv == 0)
        rv = mk_state_restore(g->st, mk_buf_bytes(&g->diverged.empty_state), NULL);
    if (rv == 0)
        mk_group_reopen(g, NULL);
    else
        mk_life_give_up(g, rv, "the others have switched to Simplex without it: restart this node");
}

/* A member that nobody talks to any more, such as a removed one, keeps its data. */
static bool handoff_can_fetch(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->up && g->members.v[i]->founded &&
            mk_roster_has(mk_rosters_newest(g), &g->members.v[i]->peer))
            return true;
    return false;
}

static bool handoff_is_due(const struct mk_group *g)
{
    const enum mk_switch_phase phase = mk_switch_phase(g);

    return phase >= MK_SWITCH_MISSED && phase != MK_SWITCH_DONE && g->order.is_open;
}

bool mk_handoff_turn(struct mk_group *g)
{
    uint64_t applied;

    if (!handoff_is_due(g) || g->life.state == MK_GROUP_FAILED || g->snap_take.running != NULL ||
        g->snap_install.running != NULL)
        return false;
    if (mk_switch_phase(g) == MK_SWITCH_READY)
        handoff_continue(g);
    if (g->life.state == MK_GROUP_FAILED || mk_switch_phase(g) != MK_SWITCH_MISSED)
        return g->life.state == MK_GROUP_FAILED;
    if (g->restored.listens) /* it applies nothing yet, though its log may reach the end */
        return false;
    applied = mk_min(mk_state_index(g->st), mk_switched_end(g).index);
    if (g->handoff.until_ns == 0 || applied > g->handoff.applied ||
        (applied < mk_switched_end(g).index && mk_apply_deadline(g) != UINT64_MAX))
        g->handoff = (struct mk_handoff_part){
            applied, mk_now(g->env) + mk_members_patience_ns(g, HANDOFF_PATIENCE_MS, 4),
            g->handoff.phase};
    if (!handoff_can_fetch(g) ||
        (mk_now(g->env) < g->handoff.until_ns && mk_order_index(g, MK_ORDER_LAST) > 0))
        return false;
    handoff_start_empty(g);
    return true;
}

bool mk_handoff_revives(struct mk_group *g)
{
    if (g->life.state != MK_GROUP_FAILED || !handoff_is_due(g) || mk_life_has_given_up(g) ||
        g->recorded.stops)
        return false;
    if (mk_switch_phase(g) == MK_SWITCH_READY)
        mk_group_reopen(g, NULL);
    else
        handoff_start_empty(g);
    if (g->life.state == MK_GROUP_FAILED && !mk_life_has_given_up(g) && g->order.is_open)
        mk_life_give_up(g, MK_ECONFLICT,
                        "it cannot follow the switch to Simplex: start it with an empty directory");
    return true;
}

void mk_handoff_check_phase(struct mk_group *g)
{
    const enum mk_switch_phase phase = mk_switch_phase(g);

    if (g->snap_install.running != NULL || !mk_group_may(g, MK_INSPECT))
        return;
    MK_ASSERT_RULE(mk_switch_may_pass((enum mk_switch_phase)g->handoff.phase, phase));
    g->handoff.phase = phase;
}

uint64_t mk_handoff_deadline(const struct mk_group *g)
{
    return g->handoff.until_ns > mk_now(g->env) ? g->handoff.until_ns : UINT64_MAX;
}
