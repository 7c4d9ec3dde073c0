/* dispatch.c - see dispatch.h. */
#include "group/transport/dispatch.h"

#include "group/admin/admin.h"
#include "group/admin/code_in_force.h"
#include "group/admin/insist.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/certificates/signers.h"
#include "group/core/admission.h"
#include "group/recovery/mend.h"
#include "group/requests/ask.h"
#include "group/core/consent.h"
#include "group/core/present.h"
#include "group/requests/limits.h"
#include "group/requests/pacing.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/roster/carry.h"
#include "group/roster/reserved.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/signed.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"
#include "state/retirement.h"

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

void mk_member_dispatch(struct mk_member *m, const struct mk_member_message *msg)
{
    struct mk_group *g = m->g;

    switch ((enum mk_member_message_tag)msg->tag) {
    case mk_member_message_Hello:
    case mk_member_message_TrustHello:
        break; /* peers.c takes these */
    case mk_member_message_Seals:
        mk_signers_seals_received(m, &msg->u.seals);
        mk_seals_received(g, m, &msg->u.seals);
        break;
    case mk_member_message_Sealed:
        mk_seals_offered(g, m, &msg->u.sealed);
        break;
    case mk_member_message_AskSeat:
        if (msg->u.ask_seat == g->found.raft_id)
            mk_rejoin_sign_seat(g, m);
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
    case mk_member_message_OlderHosts:
        break;
    case mk_member_message_Insists:
        mk_insist_received(m, msg->u.insists);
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
    case mk_member_message_Testimony:
        mk_conflicts_received(m, &msg->u.testimony);
        break;
    case mk_member_message_Signatures:
        mk_signers_heads_received(m, &msg->u.signatures);
        mk_heads_received(g, m, &msg->u.signatures);
        break;
    case mk_member_message_Result:
        mk_signers_result_received(m, &msg->u.result);
        mk_results_received(m, &msg->u.result);
        break;
    case mk_member_message_Stance:
        mk_stances_received(m, &msg->u.stance);
        break;
    case mk_member_message_Stopped:
        mk_limits_received(m, &msg->u.stopped);
        break;
    case mk_member_message_Code:
        mk_results_code_received(m, &msg->u.code);
        break;
    case mk_member_message_SnapOffer:
        mk_bypass_offered(m, &msg->u.snap_offer); /* a leader's offer travels in a raft message */
        break;
    case mk_member_message_SnapChunk: /* from 0.7.0, if "snapshot" was closed during its read */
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
    case mk_member_message_Forwarded:
        g->ordering->receive(m, msg);
        mk_query_forwarded(m, msg->u.forwarded.id, &msg->u.forwarded.outcome);
        mk_mend_answered(g, msg->u.forwarded.id, &msg->u.forwarded.outcome);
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
    case mk_member_message_Switched:
        mk_switched_received(g, &msg->u.switched);
        break;
    case mk_member_message_Revisions:
        mk_revise_received(g, m, &msg->u.revisions);
        break;
    case mk_member_message_InForce:
        mk_code_in_force_received(m, msg->u.in_force);
        break;
    case mk_member_message_Consent:
        mk_consent_received(m, msg->u.consent);
        break;
    case mk_member_message_Wake:
        mk_present_wake(g);
        break;
    case mk_member_message_Advance:
    case mk_member_message_Admit:
    case mk_member_message_Ballot:
    case mk_member_message_Propose:
    case mk_member_message_Check:
    case mk_member_message_Retire:
    case mk_member_message_Handover:
    case mk_member_message_Access:
    case mk_member_message_SeatSignature:
    case mk_member_message_Raft:
    case mk_member_message_Simplex:
    case mk_member_message_Placement:
    case mk_member_message_DiskReport:
    case mk_member_message_Overdue:
    case mk_member_message_Complaint:
    case mk_member_message_Transfer:
        g->ordering->receive(m, msg);
        break;
    }
}
