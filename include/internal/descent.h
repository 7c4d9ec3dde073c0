/* descent.h - whether an operator's Deployment continues a committee with majority trust
 * (docs/spec/trust.md, "Stating the trust"). Not installed. */
#ifndef INTERNAL_DESCENT_H
#define INTERNAL_DESCENT_H

#include <mosaik/evidence.h>
#include <mosaik/trust.h>

struct mk_bond;
struct mk_member_standing;

/** Has `next` exactly the hosts of `known`, and no smaller quorum? An overlap would not do: the
 * operator could replace one host with each Deployment. Pure. */
bool mk_trust_keeps_hosts(const struct mk_trust *known_trust, const struct mk_roster *known,
                          const struct mk_trust *next_trust, const struct mk_roster *next);

/** Does the group work at MK_PROTOCOL_DESCENT? */
bool mk_apply_knows_descent(const struct mk_apply *a);
/** mk_evidence_resolve() for a state machine that keeps b. If its committee has majority trust and
 * knows descent, e's Deployment must continue the member's rosters that b has verified. */
int mk_apply_resolve(const struct mk_apply *a, struct mk_evidence_book *b,
                     const struct mk_evidence_anchor *anchor, const struct mk_exhibit *e,
                     struct mk_resolved *ret, struct mk_fault *reterr);

/** A roster of that deployment which the book has verified, or NULL; lent from it. The epoch 0
 * stands for the newest. */
const struct mk_roster *mk_evidence_book_roster(const struct mk_evidence_book *b,
                                                const struct mk_id *deployment, uint64_t epoch);
/** The trust that it has learned for that deployment; else the default. */
struct mk_trust mk_evidence_book_trust(const struct mk_evidence_book *b,
                                       const struct mk_id *deployment);

/** Has r the hosts of the bond's newest roster, or of the one with r's epoch? If not, the bond asks
 * for later rosters. */
bool mk_bond_seek_hosts(struct mk_bond *b, const struct mk_trust *trust, const struct mk_roster *r);

/** The present operator's newest Deployment, whether or not the bond has taken it. */
struct mk_bond_offer {
    struct mk_deployment record;
    struct mk_roster_changes handovers; /* from the reference's operator to its signer */
    bool has_ended; /* the linked members no longer run the bond's own deployment */
};
/** False: none is known. Lent from arena, and until the loop runs again. */
bool mk_bond_offer(struct mk_bond *b, struct mk_bond_offer *ret, struct mk_arena *arena);

/** The operator that a quorum of the bond's newest roster names in these answers, of which each
 * peer has at most one. None under trust = "all". *ret_is_appointed: no hand-over that the bond
 * knows has led to that key. */
struct mk_opt_peer mk_bond_named_operator(struct mk_bond *b, bool *ret_is_appointed,
                                          const struct mk_member_standing *v, size_t n);

#endif
