/* descent.c - which Deployments of a member with majority trust are followed (state.h).
 *
 * Its operator signs them alone, but is only one of its owners. So a record must continue the chain
 * of rosters that the seat has verified. A deployment that starts empty has no certificate that
 * names its roster, so it must keep the verified hosts. Anything else, such as new hosts
 * after a loss of all, takes the command AcceptDeployment from the observer's own owners. */
#include "span/state.h"

#include <internal/descent.h>
#include <mosaik/deployment.h>
#include <mosaik/distrust.h>
#include <mosaik/roster.h>

MK_STRUCT_DEFINE(span_accept_deployment, "AcceptDeployment", SPAN_ACCEPT_DEPLOYMENT_TABLE)
MK_STRUCT_DEFINE(span_approval, "SpanApproval", SPAN_APPROVAL_TABLE)

struct mk_trust span_verified_trust(const struct span_seat *seat)
{
    const struct mk_trust stated = span_seat_trust(seat);
    const struct mk_trust learned = mk_evidence_book_trust(&seat->book, &seat->record.deployment);

    return mk_trust_join(&stated, &learned);
}

bool span_has_owners(const struct span_seat *seat)
{
    return seat->n_histories > 0 && span_verified_trust(seat).rule != MK_TRUST_ALL;
}

bool span_requires_descent(const struct span *s, const struct span_seat *seat)
{
    return span_revision(s) >= SPAN_REVISION_DESCENT && span_has_owners(seat);
}

bool span_same_roster(const struct mk_roster *known, const struct mk_roster *r)
{
    const struct mk_id ours = known != NULL ? mk_roster_id(known) : MK_ZERO_ID;
    const struct mk_id theirs = mk_roster_id(r);

    return mk_id_eq(&ours, &theirs);
}

static bool descent_same_trust(struct mk_trust x, struct mk_trust y)
{
    return x.rule == y.rule && x.since == y.since;
}

/* Another trust would make the book begin again, or ask for signatures that no certificate has. */
static bool descent_restates(const struct span_seat *seat, const struct mk_deployment *r,
                             struct mk_trust stated)
{
    return (descent_same_trust(stated, span_seat_trust(seat)) ||
            descent_same_trust(stated, span_verified_trust(seat))) &&
           (span_same_roster(&seat->record.roster, &r->roster) ||
            span_same_roster(mk_evidence_book_roster(&seat->book, &r->deployment, r->roster.epoch),
                             &r->roster));
}

enum span_descent span_descent_of(const struct span *s, const struct span_seat *seat,
                                  const struct mk_deployment *r)
{
    const struct mk_roster *newest =
        mk_evidence_book_roster(&seat->book, &seat->record.deployment, 0);
    const struct mk_trust trust = span_verified_trust(seat);
    struct mk_trust stated;

    mk_deployment_subject(r, &stated);
    if (span_is_superseded(s, seat, &r->deployment))
        return SPAN_DESCENT_SAME;
    if (mk_id_eq(&r->deployment, &seat->record.deployment))
        return descent_restates(seat, r, stated) ? SPAN_DESCENT_SAME : SPAN_DESCENT_NONE;
    return mk_trust_keeps_hosts(&trust, newest != NULL ? newest : &seat->record.roster, &stated,
                                &r->roster)
               ? SPAN_DESCENT_HOSTS
               : SPAN_DESCENT_NONE;
}

int span_check_descent(const struct span *s, struct mk_apply *a, const struct span_seat *seat,
                       const struct mk_deployment *r)
{
    if (!span_requires_descent(s, seat))
        return 0;
    switch (span_descent_of(s, seat, r)) {
    case SPAN_DESCENT_SAME:
        return 0;
    case SPAN_DESCENT_HOSTS:
        /* Otherwise the operator could silence the member, by naming a deployment that nobody runs.
         * A peer may have seen the end of one whose marker can no longer be read. */
        if (span_seat_retired(seat) || mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
            return 0;
        return mk_refuse(a,
                         "record: the member has majority trust, and its enrolled deployment has "
                         "not retired; the committee follows by itself once it has");
    case SPAN_DESCENT_NONE:
        break;
    }
    return mk_refuse(a, "record: it does not descend from the member's verified roster; this "
                        "organism's owners can run `coalition accept-deployment`");
}

bool span_was_accepted(const struct span *s, const struct span_seat *seat)
{
    return coa_table_find(&s->approvals, &(struct span_approval){
                                             mk_member_id_of(&seat->member.stable_id)}) != NULL;
}

/* Each peer of the roster has one approval for a member, so the table is bounded. */
static bool descent_peers_agree(struct span *s, struct mk_apply *a, struct span_approval own)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    struct coa_range range;
    size_t n = 0;

    own.peer = *mk_apply_sender(a);
    coa_table_put(&s->approvals, &own);
    range = coa_table_range(&s->approvals, &own.member, sizeof own.member);
    for (size_t i = range.end; i-- > range.first;) {
        const struct span_approval *by = coa_table_at(&s->approvals, i);

        if (mk_roster_has(roster, &by->peer))
            n += mk_id_eq(&by->record, &own.record);
        else if (!mk_peer_eq(&by->peer, &(struct mk_peer){{0}}))
            coa_table_remove(&s->approvals, by);
    }
    return n >= mk_trust_quorum(mk_apply_trust(a), roster);
}

/* Returns whether r is accepted now. */
static bool descent_accept(struct span *s, struct mk_apply *a, struct span_seat *seat,
                           const struct mk_deployment *r)
{
    const struct span_approval done = {
        mk_member_id_of(&seat->member.stable_id),
        .record = mk_hash(mk_encode_in(mk_apply_arena(a), &mk_deployment_type, r))};
    const struct span_approval *last = coa_table_find(&s->approvals, &done);

    if (last != NULL && mk_id_eq(&last->record, &done.record) && span_seat_has_record(seat, r))
        return true;
    if (mk_apply_tolerates_liars(a) && !descent_peers_agree(s, a, done))
        return false;
    span_approvals_forget(s, &done.member);
    coa_table_put(&s->approvals, &done);
    if (!span_seat_has_record(seat, r))
        span_seat_replace(s, seat, r);
    return true;
}

void span_approvals_forget(struct span *s, const struct mk_member_id *member)
{
    coa_table_remove_range(&s->approvals, coa_table_range(&s->approvals, member, sizeof *member));
}

int span_apply_accept_deployment(struct span *s, struct mk_apply *a, const struct mk_deployment *r)
{
    const struct mk_id subject = mk_deployment_subject(r, NULL);
    const struct mk_member_id member = mk_member_id_of(&subject);
    struct span_seat *seat = span_seat_find(s, &member);
    const bool needs_quorum = mk_apply_tolerates_liars(a);
    bool accepted;

    if (!mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)) &&
        (needs_quorum || !span_sent_by_operator(a)))
        return mk_refuse(a, "sender: use the key of %s",
                         needs_quorum ? "a host of this organism; a quorum of them must agree"
                                      : "this organism's operator, or of one of its hosts");
    if (seat == NULL || !mk_id_eq(&seat->member.stable_id, &subject) || seat->activity.bars != 0)
        return mk_refuse(a, "member: it is not enrolled, or no longer observed");
    if (span_check_record(s, a, &(struct span_enrol){seat->member.role, *r}, seat) != 0)
        return MK_EREFUSED;
    accepted = descent_accept(s, a, seat, r);
    mk_apply_answer(a, &mk_bool_type, &accepted);
    return 0;
}
