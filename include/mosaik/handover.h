/* handover.h - a component passes to another operator, and keeps its ids (spec/committees.md,
 * "Hand-over").
 *
 *     the key in a file --signs--> the next key --signs--> ... the present operator
 *
 * The statement has the layout of a Deployment, under a stable id derived from the component's and
 * at the highest version. So every build spreads it, none replaces it, and two that differ are kept
 * as a conflict. */
#ifndef MOSAIK_HANDOVER_H
#define MOSAIK_HANDOVER_H

#include <mosaik/deployment.h>
#include <mosaik/evidence.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_HANDOVERS_MAX 32u /* that a committee takes and a reader follows */

/** What a committee is given. The successor's Deployment shows that somebody holds the new key, and
 * lets readers bind, who take none of the old key any more. */
#define MK_HANDOVER_TABLE(F, S)                                 \
    F(S, mk_deployment, statement) /* signed by the operator */ \
    F(S, mk_deployment, successor) /* of this deployment, by the next */
MK_STRUCT_DECLARE(mk_handover, MK_HANDOVER_TABLE)

/** What a statement about that component has as its stable_id. */
struct mk_id mk_handover_id(const struct mk_id *stable_id);
/** The statement that names `next`, which is borrowed. mk_deployment_sign() signs it. */
struct mk_deployment mk_handover_statement(const struct mk_id *stable_id,
                                           const struct mk_peer *next);
/** The key that d names, lent from it. NULL: it is no statement about that component. The signature
 * is not verified. */
const struct mk_peer *mk_handover_next(const struct mk_deployment *d,
                                       const struct mk_id *stable_id);

/* In evidence and proofs, statements are entries of `chain` with the epoch 0, which older verifiers
 * skip. They stand before the changes of the roster, in the order in which the keys followed. */

/** A signed statement as such an entry; lent from arena. */
struct mk_roster_change mk_handover_entry(const struct mk_deployment *statement,
                                          struct mk_arena *arena);
/** Is `to` the key `from`, or do validly signed statements in the chain lead there? Pure. */
bool mk_handover_leads(struct mk_roster_changes chain, const struct mk_id *stable_id,
                       const struct mk_peer *from, const struct mk_peer *to);
/** Before mk_evidence_resolve(): makes the signer of e's Deployment the anchor's operator, if e
 * proves the hand-overs. That decides what is refused, so a released machine needs a revision. */
void mk_handover_follow(struct mk_evidence_anchor *io, const struct mk_exhibit *e);
/** True if the bond uses a Deployment of a later key than its reference names. Gives that
 * Deployment and the statements, lent from arena and until the loop runs again. */
bool mk_bond_handed_over(struct mk_bond *b, struct mk_deployment *ret,
                         struct mk_roster_changes *ret_chain, struct mk_arena *arena);

/** For machines: the Founding's default operator, or the key that it has passed to. */
struct mk_opt_peer mk_apply_operator(const struct mk_apply *a);

/** Has the member at this address commit h, and blocks until it has applied it: 0, also if it had
 * before. MK_EREFUSED with the rule; MK_ENOTSUP: a member's build is too old; else as
 * mk_node_retire(). */
int mk_node_hand_over(struct mk_network *n, struct mk_str address, const struct mk_handover *h,
                      uint32_t timeout_ms, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_HANDOVER_H */
