/* tally.h - divides what each block earned, and signs the payments for the settlement contract
 * (spec/lattice.md, "tally"). */
#ifndef ORGANISMS_TALLY_H
#define ORGANISMS_TALLY_H

#include "lattice/route.h"

#ifdef __cplusplus
extern "C" {
#endif

MK_SEQ_DECLARE(tally_signers, lattice_address)
#define TALLY_CONTENT_TABLE(F, S)     \
    F(S, lattice_clock, clock)        \
    F(S, lattice_source, atelier)     \
    F(S, lattice_source, relay)       \
    F(S, mk_u64, chain_id)            \
    F(S, lattice_address, settlement) \
    F(S, mk_u8, threshold)            \
    F(S, tally_signers, signers)      \
    F(S, mk_u16, confirmations)       \
    F(S, lattice_opt_address, escrow) /* as in atelier's content */
MK_STRUCT_DECLARE(tally_content, TALLY_CONTENT_TABLE)
#define TALLY_CONTENT_ADDED 1u /* coa_form.n_added */

#define TALLY_FOR_ORDER_TABLE(F, S) F(S, lattice_hash, tx)
MK_STRUCT_DECLARE(tally_for_order, TALLY_FOR_ORDER_TABLE)
#define TALLY_FOR_SEARCHER_TABLE(F, S) F(S, mk_id, bid)
MK_STRUCT_DECLARE(tally_for_searcher, TALLY_FOR_SEARCHER_TABLE)
#define TALLY_WHY_TABLE(F, S)                       \
    F(S, Order, 0, tally_for_order, order)          \
    F(S, Searcher, 1, tally_for_searcher, searcher) \
    F(S, Builder, 2, mk_unit, builder)              \
    F(S, Proposer, 3, mk_unit, proposer)
MK_ENUM_DECLARE(tally_why, TALLY_WHY_TABLE)
#define TALLY_PAYMENT_TABLE(F, S) \
    F(S, lattice_address, to)     \
    F(S, mk_u128, amount)         \
    F(S, tally_why, why)
MK_STRUCT_DECLARE(tally_payment, TALLY_PAYMENT_TABLE)
/** Is it the sum of a block's credits? That stands as an order whose hash has all bits set. */
bool tally_pays_escrow(const struct tally_payment *p);
MK_SEQ_DECLARE(tally_payments, tally_payment)
#define TALLY_REFUND_TABLE(F, S)         \
    F(S, mk_u64, slot)                   \
    F(S, mk_u64, number)                 \
    F(S, lattice_hash, block)            \
    F(S, tally_payments, payments)       \
    F(S, mk_evidence_pointer, candidate) \
    F(S, mk_evidence_pointer, accepted)
MK_STRUCT_DECLARE(tally_refund, TALLY_REFUND_TABLE)
/** What the signers sign, and the contract verifies. */
struct evm_word tally_refund_digest(const struct tally_content *c, const struct tally_refund *r);
MK_SEQ_DECLARE(tally_signatures, lattice_ecdsa)
#define TALLY_ATTESTATION_TABLE(F, S) \
    F(S, mk_u64, slot)                \
    F(S, lattice_hash, digest)        \
    F(S, tally_signatures, signatures) /* by signer */
MK_STRUCT_DECLARE(tally_attestation, TALLY_ATTESTATION_TABLE)

/** The refund of a leg, which waits in the escrow for its user. */
#define TALLY_CREDIT_TABLE(F, S) \
    F(S, lattice_hash, tx)       \
    F(S, mk_u128, amount)        \
    F(S, lattice_origin, origin)
MK_STRUCT_DECLARE(tally_credit, TALLY_CREDIT_TABLE)
MK_SEQ_DECLARE(tally_credits, tally_credit)
/** An item of `credits`: all legs of one block. */
#define TALLY_RELEASE_TABLE(F, S)                                    \
    F(S, mk_u64, slot)                                               \
    F(S, mk_u64, chain_id)                                           \
    F(S, lattice_address, escrow)                                    \
    F(S, lattice_hash, refund) /* the digest of the slot's refund */ \
    F(S, tally_credits, credits)                                     \
    F(S, tally_signatures, signatures) /* tally's, by signer */
MK_STRUCT_DECLARE(tally_release, TALLY_RELEASE_TABLE)
/** What the signers of tally and of the ledger sign, and the escrow verifies. */
struct evm_word tally_release_digest(const struct tally_release *r);

enum { TALLY_REFUNDS, TALLY_ATTESTATIONS, TALLY_SURFACES };
extern const struct mk_surface_spec tally_surfaces[TALLY_SURFACES];
/** The same, and then those that revisions added. */
enum { TALLY_CREDITS = TALLY_SURFACES, TALLY_ALL_SURFACES };
extern const struct mk_surface_spec tally_all_surfaces[TALLY_ALL_SURFACES];
/** `refunds` and `credits` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface tally_evidence, tally_credits_evidence;

#define TALLY_TAKE_TABLE(F, S)           \
    F(S, mk_evidence_pointer, candidate) \
    F(S, mk_evidence_pointer, accepted)
MK_STRUCT_DECLARE(tally_take, TALLY_TAKE_TABLE)
MK_SEQ_DECLARE(tally_fees, mk_u128)
#define TALLY_SEEN_TABLE(F, S)                                              \
    F(S, mk_u64, slot)                                                      \
    F(S, mk_u64, number)                                                    \
    F(S, lattice_hash, block)                                               \
    F(S, mk_u128, earned)                                                   \
    F(S, tally_fees, fees)                                                  \
    F(S, lattice_address, builder) /* atelier's, which no commit carries */ \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(tally_seen, TALLY_SEEN_TABLE)
#define TALLY_ATTEST_TABLE(F, S) \
    F(S, mk_u64, slot)           \
    F(S, lattice_ecdsa, signature)
MK_STRUCT_DECLARE(tally_attest, TALLY_ATTEST_TABLE)
/** With revision 1, these two stand for Take and Attest where a candidate pays the escrow. */
#define TALLY_TAKE_LEGS_TABLE(F, S) \
    TALLY_TAKE_TABLE(F, S)          \
    F(S, mk_evidence_pointer, legs)
MK_STRUCT_DECLARE(tally_take_legs, TALLY_TAKE_LEGS_TABLE)
#define TALLY_ATTEST_LEGS_TABLE(F, S) \
    TALLY_ATTEST_TABLE(F, S)          \
    F(S, lattice_ecdsa, release)
MK_STRUCT_DECLARE(tally_attest_legs, TALLY_ATTEST_LEGS_TABLE)
#define TALLY_COMMAND_TABLE(F, S)                 \
    F(S, Take, 0, tally_take, take)               \
    F(S, Seen, 1, tally_seen, seen)               \
    F(S, Attest, 2, tally_attest, attest)         \
    F(S, TakeLegs, 3, tally_take_legs, take_legs) \
    F(S, AttestLegs, 4, tally_attest_legs, attest_legs)
MK_ENUM_DECLARE(tally_command, TALLY_COMMAND_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_TALLY_H */
