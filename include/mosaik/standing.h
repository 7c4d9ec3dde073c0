/* standing.h - what other components certify of a peer, for the clauses ReputationFloor and
 * MarketSettlement (ticket.h).
 *
 * The clause names an organism by its stable id. That organism publishes a map of cards, one per
 * peer, and a member that judges by it follows the map as any reader does: what counts is what a
 * majority of that organism's roster has signed. A card carries its own expiry.
 *
 *   clause             surface          key    card
 *   ReputationFloor    map scores       peer   Score{score_bps:u16,valid_until_ms:u64}
 *   MarketSettlement   map settlements  peer   Settlement{evidence:id,valid_until_ms:u64}
 *
 * A peer is admitted if it has an unexpired card, with score_bps at or above the floor; it is
 * judged again when the card ends, and every MK_STANDING_AGAIN_MS, so that a score that fell ends
 * bonds. */
#ifndef MOSAIK_STANDING_H
#define MOSAIK_STANDING_H

#include <mosaik/machine.h>
#include <mosaik/network.h>
#include <mosaik/ticket.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_STANDING_AGAIN_MS 10000u

#define MK_SCORE_TABLE(F, S)                                     \
    F(S, mk_u16, score_bps)      /* basis points, up to 10000 */ \
    F(S, mk_u64, valid_until_ms) /* unix */
MK_STRUCT_DECLARE(mk_score, MK_SCORE_TABLE)
/** evidence: what settled it; opaque here. */
#define MK_SETTLEMENT_TABLE(F, S)                                   \
    F(S, mk_id, evidence)        /* what settled it; opaque here */ \
    F(S, mk_u64, valid_until_ms) /* unix */
MK_STRUCT_DECLARE(mk_settlement, MK_SETTLEMENT_TABLE)

/** The surfaces, for organisms that publish them and for their readers. */
extern const struct mk_surface_spec mk_scores_spec, mk_settlements_spec;

/* --- the evaluator of a network handle ------------------------------------------------------- */

/** Registers an organism that clauses may name; copied. This agent's components and streams judge
 * by what it certifies from then on; nothing is followed before a clause asks. 0, also when it is
 * known; MK_ELIMIT; what mk_bond_open returns. */
int mk_network_follow(struct mk_network *n, const struct mk_reference *organism,
                      struct mk_fault *reterr);
/** One clause and one bearer; lent for the call. */
struct mk_question {
    const struct mk_gate *gate;
    const struct mk_acl_clause *clause;
    const struct mk_bearer *bearer;
    enum mk_scope scope;
    uint64_t now_ms;
};
/** Judges the clauses that name a Compute module (organisms/compute/admission.h has one). */
struct mk_evaluator {
    /** 0 admits; MK_EREFUSED with the reason; MK_ENOTFOUND: the clause names another module. It may
     * set pending, expires_ms and again_ms of io. */
    int (*judge)(struct mk_evaluator *e, struct mk_verdict *io, const struct mk_question *q,
                 struct mk_fault *reterr);
    void (*free)(struct mk_evaluator *e);
    struct mk_evaluator *next; /* private */
};
/** Adds an evaluator, which this agent's gates consult from now on; taken. */
void mk_network_add_evaluator(struct mk_network *n, struct mk_evaluator *e);
/** The value for `standing` of a custom gate; lent until the network closes. */
struct mk_standing *mk_network_standing(struct mk_network *n);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_STANDING_H */
