/* dispatch.c - see dispatch.h. */
#include "group/transport/dispatch.h"

#include "group/certificates/seals.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/results.h"
#include "group/raft/leader_checks.h"
#include "group/requests/ask.h"
#include "group/requests/pacing.h"
#include "group/signed.h"
#include "group/roster/carry.h"
#include "group/roster/handover.h"
#include "group/roster/reserved.h"
#include "group/skips/doubts.h"
#include "group/core/admission.h"
#include "state/retirement.h"
#include "group/admin/code_in_force.h"

static void dispatch_forwarded_in(struct mk_member *m, const struct mk_forward *f)
{
    struct mk_group *g = m->g;
    struct mk_waiter *w;

    if (mk_admission_has_lapsed(m))
        return;
    if (f->query != 0) {
        mk_query_start(g, NULL, m, f->id,
                       f->query == MK_FORWARD_ASK ? MK_READ_WEAK : mk_read_of(f->query),
                       f->execute.command);
        return;
    }
    w = mk_waiter_new(MK_WAITER_MEMBER, f->id, false);
    w->member = m;
    mk_list_add_tail(&m->waiters, &w->owner);
    if (mk_pending_add(g, &f->execute.sender, f->execute.session, f->execute.number,
                       f->execute.command, w) != 0)
        mk_waiter_free(w); /* the sender tries again: its own clock tells it to */
}

static void dispatch_answer_in(struct mk_member *m, const struct mk_forwarded *f)
{
    mk_pending_forwarded(m->g, m, f->id, &f->outcome);
    mk_query_forwarded(m, f->id, &f->outcome);
    mk_mend_answered(m->g, f->id, &f->outcome);
}

void mk_member_dispatch(struct mk_member *m, const struct mk_member_message *msg)
{
    struct mk_group *g = m->g;

    switch ((enum mk_member_message_tag)msg->tag) {
    case mk_member_message_Hello:
    case mk_member_message_TrustHello:
        break; /* peers.c takes these */
    case mk_member_message_Seals:
        mk_seals_received(g, m, &msg->u.seals);
        break;
    case mk_member_message_Sealed:
        mk_seals_offered(g, m, &msg->u.sealed);
        break;
    case mk_member_message_AskSeat:
        if (msg->u.ask_seat == g->found.raft_id)
            mk_rejoin_sign_seat(g, m);
        break;
    case mk_member_message_SeatSignature:
        mk_reseat_signed(g, m, &msg->u.seat_signature);
        break;
    case mk_member_message_AskHeld:
        mk_rejoin_asked(m, &msg->u.ask_held);
        break;
    case mk_member_message_Held:
        mk_rejoin_answered(m, &msg->u.held);
        break;
    case mk_member_message_SignWait:
        m->sign_wait = msg->u.sign_wait;
        break;
    case mk_member_message_Founding:
        mk_found_received(g, m, &msg->u.founding);
        break;
    case mk_member_message_SeatIsFree:
        mk_reserved_received(m, msg->u.seat_is_free);
        break;
    case mk_member_message_Carried:
        mk_carry_received(m, &msg->u.carried);
        break;
    case mk_member_message_Querying:
        mk_pacing_received(m, msg->u.querying);
        break;
    case mk_member_message_Raft:
        mk_drive_received(g, m, msg->u.raft);
        break;
    case mk_member_message_Testimony:
        mk_conflicts_received(m, &msg->u.testimony);
        break;
    case mk_member_message_Signatures:
        mk_heads_received(g, m, &msg->u.signatures);
        break;
    case mk_member_message_Result:
        mk_results_received(m, &msg->u.result);
        break;
    case mk_member_message_Ballot:
        mk_doubts_ballot_received(m, &msg->u.ballot);
        break;
    case mk_member_message_Stance:
        mk_stances_received(m, &msg->u.stance);
        break;
    case mk_member_message_Code:
        mk_results_code_received(m, &msg->u.code);
        break;
    case mk_member_message_SnapOffer:
        mk_bypass_offered(m, &msg->u.snap_offer); /* a leader's offer travels in a raft message */
        break;
    case mk_member_message_SnapWant:
        mk_snap_wanted(g, m, &msg->u.snap_want);
        break;
    case mk_member_message_SnapChunk:
        mk_snap_chunk_received(g, m, &msg->u.snap_chunk);
        break;
    case mk_member_message_Forward:
        dispatch_forwarded_in(m, &msg->u.forward);
        break;
    case mk_member_message_Write:
        mk_signed_forwarded_in(m, &msg->u.write);
        break;
    case mk_member_message_Judge:
        mk_admit_judge_in(m, &msg->u.judge);
        break;
    case mk_member_message_Judged:
        mk_admit_judged_in(m, &msg->u.judged);
        break;
    case mk_member_message_Admit:
        mk_admit_received(g, &msg->u.admit);
        break;
    case mk_member_message_Forwarded:
        dispatch_answer_in(m, &msg->u.forwarded);
        break;
    case mk_member_message_Advance:
        mk_time_received(g, m, &msg->u.advance);
        break;
    case mk_member_message_Applied:
        mk_reseat_received(g, m, msg->u.applied.index);
        break;
    case mk_member_message_Vouch:
        mk_epoch_received(g, m, &msg->u.vouch);
        break;
    case mk_member_message_Changed:
        mk_reseat_learn(g, &msg->u.changed, NULL); /* or known already, or not the next one */
        break;
    case mk_member_message_Propose:
        mk_group_propose(g, &msg->u.propose, NULL); /* the requester watches the result */
        break;
    case mk_member_message_Check:
        if (mk_group_leads(g))
            mk_group_check(g, msg->u.check.nonce, NULL); /* the requester watches the result */
        break;
    case mk_member_message_Retire:
        if (mk_group_leads(g))
            mk_group_retire(g, &msg->u.retire, NULL); /* the requester watches the result */
        break;
    case mk_member_message_Handover:
        if (mk_group_leads(g))
            mk_group_hand_over(g, &msg->u.handover, NULL); /* the requester watches the result */
        break;
    case mk_member_message_Revisions:
        mk_revise_received(g, m, &msg->u.revisions);
        break;
    case mk_member_message_InForce:
        mk_code_in_force_received(m, msg->u.in_force);
        break;
    case mk_member_message_Placement:
        mk_placement_received(g, m, &msg->u.placement);
        break;
    case mk_member_message_DiskReport:
        mk_reports_received(m, &msg->u.disk_report);
        break;
    case mk_member_message_Overdue:
        mk_censorship_overdue_received(m, msg->u.overdue);
        break;
    case mk_member_message_Complaint:
        mk_censorship_complaint_received(m, &msg->u.complaint);
        break;
    case mk_member_message_Transfer:
        if (mk_group_leads(g) && !mk_censorship_bars(m))
            mk_group_transfer(g, msg->u.transfer.some ? &msg->u.transfer.v : NULL);
        break;
    }
}
