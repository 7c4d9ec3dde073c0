/* turn.c - the order in which a member does its work.
 *
 * Whatever happens to a group (a message, a timer, a durable write, a driver's command)
 * changes its part and asks for a turn; the turn comes once, at the end of the loop's
 * turn, and does everything in one order: links, founding, time, what is to be proposed,
 * what consensus says, what was committed, certificates, reads, and then watchers are notified. So
 * a hundred commands of one loop turn become one proposal, one write, one message to each
 * follower.
 *
 * While an entry is half applied, a turn leaves out the steps that inspect the state. The turn in
 * which that entry ends begins no other, so those steps get their chance under any load.
 *
 * A write takes four or five turns on each member, in which nearly all steps find nothing to do. So
 * a busy member takes short turns, which only order and apply plain commands. Every other event and
 * every deadline gets a full turn, and one follows each short turn within TURN_UPKEEP_NS. */
#include "env/shared.h"
#include "group/admin/admin.h"
#include "group/admin/described.h"
#include "group/admin/insist.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/present.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/member/member.h"
#include "group/past/migration.h"
#include "group/recovery/mend.h"
#include "group/recovery/restored.h"
#include "group/replication/replication.h"
#include "group/requests/direct.h"
#include "group/requests/exec.h"
#include "group/requests/pending.h"
#include "group/requests/awaiting.h"
#include "group/requests/polled.h"
#include "group/requests/query.h"
#include "group/roster/carry.h"
#include "group/roster/diverged.h"
#include "group/roster/ended.h"
#include "group/roster/reserved.h"
#include "group/roster/roster.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"
#include "group/transport/transport.h"
#include "group/upkeep/full_disk.h"
#include "group/upkeep/headroom.h"
#include "group/upkeep/probe.h"
#include "group/upkeep/purge.h"

#define TURN_UPKEEP_NS (20 * MK_MS)
#define TURN_BUSY_STREAK 32u /* so that occasional writes need no later turn */

static void turn_stop(struct mk_group *g)
{
    if (g->turn.stopped)
        return;
    g->turn.stopped = true;
    for (unsigned i = 0; i < g->members.n; i++)
        mk_member_drop(g->members.v[i], MK_CLOSE_NOT_READY, g->life.failure);
    mk_lineage_close(g);
    mk_pending_fail(g);
    mk_query_close(g);
    mk_exec_close(g);
}

static bool turn_runs_consensus(const struct mk_group *g)
{
    return g->order.is_open && !g->restored.listens;
}

static uint64_t turn_founded_deadline(const struct mk_group *g)
{
    uint64_t at = mk_headroom_deadline(g);

    if (mk_group_may(g, MK_SUBMIT)) {
        at = mk_min(at, mk_level_deadline(g));
        at = mk_min(at, mk_insist_deadline(g));
        at = mk_min(at, mk_time_deadline(g));
    }
    at = mk_min(at, mk_present_deadline(g));
    at = mk_min(at, mk_purge_deadline(g));
    at = mk_min(at, mk_awaiting_deadline(g));
    at = mk_min(at, mk_polled_deadline(g));
    at = mk_min(at, mk_probe_deadline(g));
    at = mk_min(at, mk_snap_give_deadline(g));
    at = mk_min(at, mk_snap_check_deadline(g));
    at = mk_min(at, mk_rejoin_deadline(g));
    at = mk_min(at, mk_doubts_deadline(g));
    return mk_min(at, mk_snap_deadline(g));
}

static uint64_t turn_upkeep_deadline(const struct mk_group *g)
{
    uint64_t at = mk_min(mk_peers_deadline(g), mk_exec_deadline(g));

    at = mk_min(at, mk_min(mk_pending_deadline(g), mk_query_deadline(g)));
    at = mk_min(at, mk_mend_deadline(g));
    at = mk_min(at, mk_lineage_deadline(g));
    at = mk_min(at, mk_reserved_deadline(g));
    at = mk_min(at, mk_full_disk_deadline(g));
    at = mk_min(at, mk_restored_deadline(g));
    at = mk_min(at, mk_handoff_deadline(g));
    at = mk_min(at, mk_carry_deadline(g));
    return turn_runs_consensus(g) ? mk_min(at, turn_founded_deadline(g)) : at;
}

static void turn_rearm(struct mk_group *g, uint64_t at)
{
    g->turn.upkeep_ns = mk_min(at, mk_now(g->env) + TURN_UPKEEP_NS);
    if (turn_runs_consensus(g)) {
        at = mk_min(at, g->ordering->deadline(g));
        g->turn.full_ns = mk_min(at, g->turn.upkeep_ns);
        at = mk_min(at, mk_apply_deadline(g));
    }
    if (at == g->turn.timer_ns && g->turn.timer.armed)
        return;
    g->turn.timer_ns = at;
    if (at == UINT64_MAX)
        mk_timer_stop(&g->turn.timer);
    else
        mk_timer_start(g->env, &g->turn.timer, at);
}

static void turn_run_founded(struct mk_group *g)
{
    bool commands_wait = mk_state_founding(g->st) == NULL; /* see batch_gather() */
    bool is_whole;

    mk_snap_stalled(g);
    mk_snap_give_old(g);
    mk_present_turn(g);
    if (mk_group_may(g, MK_SUBMIT))
        mk_time_turn(g);
    g->ordering->run(g, MK_ORDER_TURN_COMMITS);
    if (g->life.state == MK_GROUP_FAILED)
        return;
    mk_apply_turn(g);
    if (g->life.state == MK_GROUP_FAILED)
        return;
    mk_migration_turn(g);
    if (mk_group_may(g, MK_SUBMIT))
        mk_insist_turn(g);
    mk_pending_turn(g);
    is_whole = mk_group_may(g, MK_INSPECT);
    if (is_whole) {
        mk_headroom_turn(g);
        mk_purge_turn(g);
    }
    if (g->snap_take.again || g->snap_take.behind)
        mk_snap_turn(g);
    g->ordering->run(g, MK_ORDER_TURN_APPLIED);
    if (mk_group_may(g, MK_SUBMIT))
        mk_level_turn(g);
    if (commands_wait && mk_state_founding(g->st) != NULL)
        mk_group_wake(g);
    if (is_whole)
        mk_doubts_turn(g);
    if (g->life.state == MK_GROUP_FAILED)
        return;
    mk_results_turn(g);
    mk_stances_turn(g);
    mk_snap_release(g);
    mk_seals_turn(g);
    mk_results_record(g);
    if (is_whole) {
        mk_described_turn(g);
        mk_rejoin_turn(g);
    }
    mk_withheld_turn(g);
    if (is_whole) {
        mk_snap_check_turn(g);
        mk_epoch_turn(g);
    }
    mk_heads_turn(g);
    mk_direct_send(g);
    mk_awaiting_turn(g);
    mk_polled_turn(g);
    mk_probe_turn(g);
    g->ordering->run(g, MK_ORDER_TURN_SIGNED);
}

static const struct mk_fault *turn_why(const struct mk_group *g, struct mk_fault *room)
{
    char text[256];
    const enum mk_why why = mk_group_why(g, text);
    const bool lacks_members = why == MK_WHY_NO_MAJORITY || why == MK_WHY_BELOW_QUORUM;

    mk_fault_for(room, 0, lacks_members ? MK_CAUSE_NO_MAJORITY : MK_CAUSE_NONE, "%s", text);
    return room;
}

static void turn_explain_waits(struct mk_group *g)
{
    struct mk_fault why;

    if (mk_now(g->env) >= mk_query_deadline(g))
        mk_query_turn(g, turn_why(g, &why));
    if (mk_now(g->env) >= mk_pending_deadline(g))
        mk_pending_old(g, turn_why(g, &why));
}

static void turn_end(struct mk_group *g)
{
    if (g->trace.active != NULL)
        mk_trace_turn(g);
    if (mk_env_checks_invariants(g->env))
        mk_group_check_invariants(g);
    mk_wake_watches(g);
}

static void turn_run_full(struct mk_group *g)
{
    mk_wake_begin_full(g);
    if (mk_handoff_revives(g))
        return;
    mk_apply_continue(g);
    if (g->life.state != MK_GROUP_FAILED) {
        mk_ended_turn(g);
        g->ordering->run(g, MK_ORDER_TURN_BEGINS);
        if (mk_group_may(g, MK_INSPECT) && (mk_diverged_turn(g) || mk_handoff_turn(g)))
            return; /* it has asked for another turn */
        mk_restored_turn(g);
        mk_full_disk_turn(g);
        mk_exec_turn(g);
        mk_lineage_turn(g);
        mk_peers_turn(g);
        mk_carry_turn(g);
        mk_reserved_turn(g);
        mk_found_turn(g);
        mk_mend_turn(g);
        if (turn_runs_consensus(g))
            turn_run_founded(g);
        else
            g->ordering->run(g, MK_ORDER_TURN_CLOSED);
        turn_explain_waits(g);
        MK_ORDER_NOTIFY(g, MK_ORDER_COMPUTED);
    }
    if (g->life.state == MK_GROUP_FAILED) {
        g->ordering->run(g, MK_ORDER_TURN_FAILED);
        turn_stop(g);
        mk_timer_stop(&g->turn.timer);
    } else {
        turn_rearm(g, turn_upkeep_deadline(g));
    }
    turn_end(g);
}

/* false: a step needs a full turn. That follows at once, so that their messages share a send. */
static bool turn_run_short(struct mk_group *g)
{
    g->ordering->run(g, MK_ORDER_TURN_BEGINS);
    if (g->wake.full)
        return false;
    g->ordering->run(g, MK_ORDER_TURN_COMMITS);
    if (g->life.state != MK_GROUP_FAILED && mk_state_index(g->st) < g->order.committed) {
        const uint64_t awaited_ms = mk_state_waits_for(g->st);

        mk_apply_turn(g);
        MK_ORDER_NOTIFY(g, MK_ORDER_COMPUTED);
        if (!mk_group_may(g, MK_INSPECT) || mk_state_waits_for(g->st) < awaited_ms)
            mk_group_wake(g);
    }
    if (g->wake.full)
        return false;
    MK_ASSERT(g->life.state != MK_GROUP_FAILED);
    mk_pending_turn(g);
    g->ordering->run(g, MK_ORDER_TURN_SIGNED);
    turn_rearm(g, g->turn.upkeep_ns);
    turn_end(g);
    return true;
}

/* Seals and votes on skipping follow every entry, so groups that have them take only full turns. */
static bool turn_may_be_short(const struct mk_group *g, uint64_t now)
{
    return !g->wake.full && g->turn.streak == TURN_BUSY_STREAK && now < g->turn.full_ns &&
           (g->life.state == MK_GROUP_LEADING || g->life.state == MK_GROUP_FOLLOWING) &&
           turn_runs_consensus(g) && !g->options.skips && !mk_state_tolerates_liars(g->st) &&
           mk_group_may(g, MK_INSPECT);
}

static void turn_run(struct mk_task *t)
{
    struct mk_group *g = mk_container_of(t, struct mk_group, wake.task);
    const uint64_t now = mk_now(g->env);

    if (now >= g->turn.last_ns + TURN_UPKEEP_NS)
        g->turn.streak = 0;
    else if (g->turn.streak < TURN_BUSY_STREAK)
        g->turn.streak++;
    g->turn.last_ns = now;
    if (!turn_may_be_short(g, now) || !turn_run_short(g))
        turn_run_full(g);
}

static void turn_timer_cb(struct mk_timer *t)
{
    struct mk_group *g = mk_container_of(t, struct mk_group, turn.timer);

    mk_apply_resume(g);
    mk_group_wake_log(g);
}

void mk_turn_init(struct mk_group *g)
{
    mk_wake_init(g, turn_run);
    g->turn.timer.cb = turn_timer_cb;
}

void mk_turn_close(struct mk_group *g)
{
    mk_timer_stop(&g->turn.timer);
    mk_later_cancel(&g->wake.task);
    mk_list_each(at, &g->wake.watches)
    {
        mk_list_del(at);
    }
}
