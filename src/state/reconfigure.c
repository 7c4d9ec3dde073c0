/* reconfigure.c - a roster change in an untrusted log (spec/entries.md, "Roster changes").
 *
 *   Reconfigure --[held until a quorum states Settled]--> the next epoch begins --> Changed
 *
 * The end of an epoch cannot be undone, and nothing is certified until both rosters have signed it.
 * So the entry itself proves that each new peer has caught up. It also ends all voting on skips, so
 * a machine that has those holds the change first. No rule runs meanwhile, or a faulty member could
 * delay the change for ever with runs that do not finish. */
#include "state/state_int.h"

#include <internal/levels.h>

bool mk_state_is_paused(const struct mk_state *s)
{
    return mk_state_log_is_untrusted(s) && (s->changing || s->statements.held != NULL);
}

const struct mk_roster *mk_state_held_roster(const struct mk_state *s)
{
    return s->statements.held != NULL ? &s->statements.held->proposal.roster : NULL;
}

/* NULL: it has none. */
static const struct mk_signed_claim *reconfigure_seat_of(const struct mk_reconfigure *r,
                                                         const struct mk_peer *peer)
{
    for (size_t i = 0; i < r->seats.n; i++) {
        const struct mk_signed_claim *x = &r->seats.v[i];

        if (mk_peer_eq(&x->member, peer) && x->claim.tag == mk_claim_Seat && x->claim.u.seat != 0)
            return x;
    }
    return NULL;
}

int mk_reconfigure_check(const struct mk_state *s, const struct mk_reconfigure *r,
                         struct mk_fault *reterr)
{
    const struct mk_peers *next = &r->proposal.roster.peers;
    const int rv = mk_proposal_check(s, &r->proposal, reterr);

    if (rv != 0)
        return rv;
    if (s->statements.held != NULL)
        return mk_fault(reterr, MK_EREFUSED, "roster: a change is under way; wait for its end");
    if (s->level < MK_PROTOCOL_RAISE && mk_state_would_raise(s, mk_proposal_takes(s, &r->proposal)))
        return mk_fault(reterr, MK_EREFUSED, "roster: start every member to raise the quorum");
    for (const struct mk_peer *p = next->v; p < next->v + next->n; p++) {
        const struct mk_signed_claim *seat = reconfigure_seat_of(r, p);

        /* A peer that has applied the last upgrade knows its rules. */
        if (!mk_roster_has(&s->roster, p) &&
            (seat == NULL || !mk_statement_is_valid(s, seat, s->statements.upgraded_at)))
            return mk_fault(reterr, MK_EREFUSED,
                            "roster: %.16s is new and has not caught up; start it first",
                            MK_HEX(p));
    }
    return 0;
}

void mk_reconfigure_begin(struct mk_state *s, const struct mk_reconfigure *r,
                          enum mk_trust_rule takes, struct mk_applied *ret)
{
    struct mk_stated ended = s->statements; /* r may be its held change */

    MK_ASSERT(!s->changing);
    s->statements = (struct mk_stated){0};
    mk_rosters_begin(s, &r->proposal.roster, takes);
    for (size_t i = 0; i < s->roster.peers.n; i++) {
        const struct mk_signed_claim *seat = reconfigure_seat_of(r, &s->roster.peers.v[i]);

        if (seat != NULL && !mk_roster_has(&s->before, &seat->member))
            s->seats[i] = seat->claim.u.seat;
    }
    ret->membership = ret->epoch = true;
    mk_statements_done(&ended);
}

static void reconfigure_begin(struct mk_state *s, const struct mk_reconfigure *r,
                              struct mk_applied *ret)
{
    const enum mk_trust_rule takes = mk_proposal_takes(s, &r->proposal);

    mk_reconfigure_begin(s, r, mk_state_would_raise(s, takes) ? takes : MK_TRUST_ALL, ret);
}

void mk_reconfigure_hold(struct mk_state *s, const struct mk_reconfigure *r)
{
    struct mk_stated *all = &s->statements;

    MK_ASSERT(all->held == NULL);
    all->held = mk_arena_take(&all->held_mem, sizeof *all->held);
    mk_datum_copy(all->held, &mk_reconfigure_type, r, &all->held_mem);
}

void mk_apply_reconfigure(struct mk_state *s, const struct mk_reconfigure *r,
                          struct mk_applied *ret)
{
    ret->refused = mk_reconfigure_check(s, r, NULL) != 0;
    if (ret->refused)
        return;
    if (mk_state_needs_settled(s)) {
        mk_reconfigure_hold(s, r);
        mk_statements_void(s, mk_claim_Settled);
    } else {
        reconfigure_begin(s, r, ret);
    }
}

static size_t reconfigure_lacks(const struct mk_state *s)
{
    return mk_sub_sat(mk_trust_quorum(&s->trust, &s->roster),
                      mk_state_n_claims(s, mk_claim_Settled));
}

void mk_reconfigure_resume(struct mk_state *s, struct mk_applied *ret)
{
    if (reconfigure_lacks(s) == 0)
        reconfigure_begin(s, s->statements.held, ret);
}

bool mk_reconfigure_awaits(const struct mk_state *s, const struct mk_signed_claim *x)
{
    return x->claim.tag == mk_claim_Settled && reconfigure_lacks(s) == 1 &&
           mk_statement_counts(s, x);
}
