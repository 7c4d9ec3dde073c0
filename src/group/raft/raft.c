/* raft.c - passes each call of core/order.h to the file of this folder that handles it. */
#include "group/raft/raft.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/raft/beat.h"
#include "group/raft/catch_up.h"
#include "group/raft/frozen/intake.h"
#include "group/raft/leader_checks.h"
#include "group/raft/prepare.h"
#include "group/raft/raft_int.h"
#include "group/raft/frozen/removal.h"
#include "group/roster/roster.h"
#include "group/upkeep/warning.h"
#include "net/bulk.h"

static void raft_receive(struct mk_member *m, const struct mk_member_message *msg)
{
    struct mk_group *g = m->g;

    if (msg->tag == mk_member_message_Simplex)
        return;
    if (msg->tag == mk_member_message_Raft)
        mk_drive_received(g, m, msg->u.raft);
    else if (msg->tag == mk_member_message_Forwarded)
        mk_commands_answered(g, m, msg->u.forwarded.id, &msg->u.forwarded.outcome);
    else if (msg->tag == mk_member_message_SeatSignature)
        mk_voters_signed(g, m, &msg->u.seat_signature);
    else if (msg->tag == mk_member_message_Placement)
        mk_placement_received(g, m, &msg->u.placement);
    else if (msg->tag == mk_member_message_DiskReport)
        mk_reports_received(m, &msg->u.disk_report);
    else if (msg->tag == mk_member_message_Overdue)
        mk_censorship_overdue_received(m, msg->u.overdue);
    else if (msg->tag == mk_member_message_Complaint)
        mk_censorship_complaint_received(m, &msg->u.complaint);
    else if (msg->tag != mk_member_message_Transfer)
        mk_inputs_received(m, msg);
    else if (mk_group_leads(g) && !mk_censorship_bars(m))
        (void)mk_group_transfer(g, msg->u.transfer.some ? &msg->u.transfer.v : NULL);
}

/* --- events ----------------------------------------------------------------------------------- */

static void raft_member_up(struct mk_group *g, struct mk_member *m)
{
    mk_conv_widen(m->conv, MK_CONSENSUS_WINDOW_MAX + MK_CONSENSUS_WINDOW_MAX / 4);
    if (g->hub.joined != NULL)
        mk_beats_meet(g->hub.joined, &m->peer);
    mk_drive_link(g, m, true);
}

static void raft_applying(struct mk_group *g, uint64_t index)
{
    const struct mk_entry *e = mk_consensus_entry(g->drive.raft, index);

    MK_ASSERT(e != NULL && index <= g->order.committed);
    mk_neglect_applied(g, e->blob->n);
    mk_censorship_applied(g, e->blob);
    mk_intake_applied(g, index);
}

static void raft_skipped(struct mk_group *g, uint64_t index)
{
    if (mk_consensus_entry(g->drive.raft, index)->type != MK_ENTRY_CHANGE)
        return;
    mk_members_roster(g); /* a peer that left has no id in the configuration any more */
    mk_reseat_say(g);
}

/* A member votes to skip only on a sealed entry, and in doubt it cannot seal a Check. */
static void raft_help_to_seal(struct mk_group *g, uint64_t index)
{
    if (mk_group_leads(g) && mk_state_tolerates_liars(g->st) &&
        index > g->seals.sealed.point.index && !mk_settle_holds(g))
        mk_marks_plain_from(g, index);
}

static void raft_step_aside(struct mk_group *g, uint64_t slots)
{
    for (unsigned i = 0; i < g->members.n && mk_group_leads(g); i++)
        if ((slots >> i & 1) != 0 && mk_group_transfer(g, &g->members.v[i]->peer) == 0)
            return;
}

static void raft_notify(struct mk_group *g, const struct mk_order_event *e)
{
    struct mk_member *m = e->member;

    switch (e->kind) {
    case MK_ORDER_LINKED:
        mk_removal_wake(g);
        break;
    case MK_ORDER_MEMBER_UP:
        raft_member_up(g, m);
        break;
    case MK_ORDER_MEMBER_FOUNDED:
    case MK_ORDER_MEMBER_DOWN:
        mk_voters_look(g);
        mk_drive_link(g, m, m->up);
        break;
    case MK_ORDER_MEMBER_WIPED:
        if (m->raft_id != 0 && g->order.is_open)
            mk_consensus_link(g->drive.raft, m->raft_id, false, mk_drive_now_ms(g));
        break;
    case MK_ORDER_MEMBER_READS:
        mk_drive_tell_commit(g, m);
        break;
    case MK_ORDER_MEMBER_PATH:
        mk_consensus_carries(g->drive.raft, m->raft_id, e->n);
        break;
    case MK_ORDER_SEATS:
        mk_voters_look(g);
        break;
    case MK_ORDER_EPOCH:
        mk_removal_learn(g, mk_rosters_newest(g), e->change);
        break;
    case MK_ORDER_EPOCH_MISSING:
        mk_drive_mute_if_ended(g);
        break;
    case MK_ORDER_RESUMED:
        mk_drive_relink(g);
        break;
    case MK_ORDER_APPLYING:
        raft_applying(g, e->n);
        break;
    case MK_ORDER_SKIPPED:
        raft_skipped(g, e->n);
        break;
    case MK_ORDER_WAITER_CAME:
        mk_marks_interest(g, 1);
        break;
    case MK_ORDER_WAITER_WENT:
        mk_marks_interest(g, -1);
        break;
    case MK_ORDER_CLIENT_LEFT:
        mk_marks_abandoned(g);
        break;
    case MK_ORDER_MARK_WANTED:
        raft_help_to_seal(g, e->n);
        break;
    case MK_ORDER_STEP_ASIDE:
        raft_step_aside(g, e->n);
        break;
    case MK_ORDER_COMPUTED:
        mk_warning_note_busy(g);
        break;
    case MK_ORDER_LOG_PINNED:
        mk_raft_rewrite_log(g);
        break;
    case MK_ORDER_LOG_DISCARDED:
        mk_removal_store_again(g);
        break;
    case MK_ORDER_MEMBER_SENT:
    case MK_ORDER_MEMBER_SERVED:
    case MK_ORDER_APPLIED:
        break;
    }
}

/* --- the turn --------------------------------------------------------------------------------- */

static void raft_after_applying(struct mk_group *g)
{
    mk_catch_up_turn(g);
    mk_slow_disk_yield(g);
    mk_slow_disk_turn(g);
    mk_censorship_turn(g);
    mk_placement_turn(g);
    mk_voter_news_turn(g);
    if (mk_group_may(g, MK_SUBMIT))
        mk_voters_turn(g);
    if (!mk_group_may(g, MK_INSPECT))
        return;
    mk_switching_turn(g);
    mk_removal_turn(g);
}

static void raft_run(struct mk_group *g, enum mk_order_phase phase)
{
    switch (phase) {
    case MK_ORDER_CREATE:
        mk_drive_init(g);
        mk_batch_init(g);
        break;
    case MK_ORDER_LOAD:
        mk_removal_open(g);
        break;
    case MK_ORDER_TURN_BEGINS:
        mk_role_notice_ignored_change(g);
        break;
    case MK_ORDER_TURN_COMMITS:
        mk_marks_turn(g);
        mk_batch_turn(g);
        mk_drive_turn(g);
        break;
    case MK_ORDER_TURN_APPLIED:
        raft_after_applying(g);
        break;
    case MK_ORDER_TURN_SIGNED:
        mk_quiet_turn(g);
        break;
    case MK_ORDER_TURN_CLOSED:
        mk_removal_turn(g);
        break;
    case MK_ORDER_TURN_FAILED:
        mk_removal_wake(g);
        mk_candidacy_close(g);
        mk_quiet_close(g);
        break;
    case MK_ORDER_LEAVE:
        mk_quiet_close(g);
        mk_candidacy_gone(g);
        break;
    case MK_ORDER_DESTROY:
        mk_removal_close(g);
        break;
    }
}

static uint64_t raft_deadline(const struct mk_group *g)
{
    const uint64_t ms = mk_candidacy_deadline(g);
    uint64_t at = ms == UINT64_MAX || g->candidacy.waits ? UINT64_MAX : ms * MK_MS;

    if (g->drive.nudge_ns != 0)
        at = mk_min(at, g->drive.nudge_ns);
    at = mk_min(at, mk_quiet_deadline(g));
    at = mk_min(at, mk_gather_deadline(g));
    at = mk_min(at, mk_marks_deadline(g));
    if (mk_group_may(g, MK_SUBMIT))
        at = mk_min(at, mk_voters_deadline(g));
    at = mk_min(at, mk_switching_deadline(g));
    at = mk_min(at, mk_placement_deadline(g));
    return mk_min(at, mk_censorship_deadline(g));
}

static void raft_close(struct mk_group *g)
{
    mk_batch_close(g);
    mk_censorship_close(g);
    mk_prepare_close(g);
    mk_drive_close(g);
    mk_voter_news_close(g);
}

const struct mk_order_ops mk_raft_ordering = {
    .begin = mk_raft_begin,
    .open = mk_raft_open,
    .close = raft_close,
    .submit = mk_inputs_submit,
    .is_lost = mk_inputs_is_lost,
    .read = mk_reads_begin,
    .entry = mk_raft_entry,
    .snapshot = mk_raft_snapshot,
    .recover = mk_raft_recover,
    .force = mk_removal_asked,
    .receive = raft_receive,
    .notify = raft_notify,
    .run = raft_run,
    .deadline = raft_deadline,
    .index = mk_raft_index,
    .holds = mk_raft_holds,
    .hub = mk_raft_hub,
    .transfer = mk_raft_transfer,
    .standing = mk_raft_standing,
    .stored_by = mk_raft_stored_by,
    .describe = mk_raft_describe,
    .warn = mk_raft_warn,
    .check_invariants = mk_raft_check_invariants,
};
