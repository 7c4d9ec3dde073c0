/* atelier.h - builds each slot's block from the pool and the auction's winner (spec/lattice.md,
 * "atelier"). */
#ifndef ORGANISMS_ATELIER_H
#define ORGANISMS_ATELIER_H

#include "lattice/route.h"

#ifdef __cplusplus
extern "C" {
#endif

#define ATELIER_CONTENT_TABLE(F, S)                               \
    F(S, lattice_clock, clock)                                    \
    F(S, lattice_source, unseal)                                  \
    F(S, lattice_source, offer)                                   \
    F(S, mk_u64, chain_id)                                        \
    F(S, lattice_address, settlement)                             \
    F(S, lattice_address, fee_recipient)                          \
    F(S, mk_bool, payer)                                          \
    F(S, mk_u64, gas_limit)                                       \
    F(S, mk_u16, flow_bps)                                        \
    F(S, mk_u16, builder_bps)                                     \
    F(S, lattice_address, builder)                                \
    F(S, mk_u32, inputs_ms)                                       \
    F(S, mk_u32, done_ms)                                         \
    F(S, mk_bool, routed)             /* its offer has routers */ \
    F(S, lattice_opt_address, escrow) /* gets the refunds of legs; none: their users do */
MK_STRUCT_DECLARE(atelier_content, ATELIER_CONTENT_TABLE)
#define ATELIER_CONTENT_ADDED 2u /* coa_form.n_added */
extern const struct atelier_content atelier_defaults;

#define ATELIER_SETTINGS_TABLE(F, S)                                         \
    F(S, mk_text, rpc_url)    /* empty: the null executor */                 \
    F(S, mk_text, account)    /* payer: the file with fee_recipient's key */ \
    F(S, mk_text, relay_url)  /* payer: it names each slot's proposer */     \
    F(S, mk_text, beacon_url) /* its payload attributes make blocks whole */
MK_STRUCT_DECLARE(atelier_settings, ATELIER_SETTINGS_TABLE)

#define ATELIER_ORDER_TABLE(F, S) \
    F(S, lattice_hash, tx)        \
    F(S, lattice_address, refund)
MK_STRUCT_DECLARE(atelier_order, ATELIER_ORDER_TABLE)
MK_SEQ_DECLARE(atelier_orders, atelier_order)
#define ATELIER_CANDIDATE_TABLE(F, S)    \
    F(S, mk_u64, slot)                   \
    F(S, lattice_cause, cause)           \
    F(S, lattice_hash, parent)           \
    F(S, mk_u64, number)                 \
    F(S, mk_u64, time)                   \
    F(S, mk_u64, gas)                    \
    F(S, mk_id, body) /* H(pc(Block)) */ \
    F(S, lattice_opt_hash, block)        \
    F(S, atelier_orders, orders)         \
    F(S, mk_opt_id, bid)                 \
    F(S, lattice_address, payee)         \
    F(S, mk_u128, flow)                  \
    F(S, mk_u128, back)                  \
    F(S, mk_u128, builder)               \
    F(S, mk_u128, value)                 \
    F(S, mk_u128, earned)                \
    F(S, mk_opt_evidence_pointer, pool)  \
    F(S, mk_opt_evidence_pointer, outcome)
MK_STRUCT_DECLARE(atelier_candidate, ATELIER_CANDIDATE_TABLE)
#define ATELIER_BLOCK_TABLE(F, S) \
    F(S, mk_u64, slot)            \
    F(S, lattice_blobs, txs)      \
    F(S, mk_blob, header) /* none, a header's RLP, or from revision 1 a payload */
MK_STRUCT_DECLARE(atelier_block, ATELIER_BLOCK_TABLE)

#define ATELIER_LEG_TABLE(F, S) \
    F(S, lattice_hash, tx)      \
    F(S, lattice_origin, origin)
MK_STRUCT_DECLARE(atelier_leg, ATELIER_LEG_TABLE)
MK_SEQ_DECLARE(atelier_legs, atelier_leg)
/** The orders of a candidate that are legs, in its order. One without any has no such item. */
#define ATELIER_INCLUDED_TABLE(F, S) \
    F(S, mk_u64, slot)               \
    F(S, atelier_legs, legs)         \
    F(S, mk_evidence_pointer, routed)
MK_STRUCT_DECLARE(atelier_included, ATELIER_INCLUDED_TABLE)

enum { ATELIER_CANDIDATES, ATELIER_BLOCKS, ATELIER_SURFACES };
extern const struct mk_surface_spec atelier_surfaces[ATELIER_SURFACES];
/** The same, and then those that revisions added. */
enum { ATELIER_LEGS = ATELIER_SURFACES, ATELIER_ALL_SURFACES };
extern const struct mk_surface_spec atelier_all_surfaces[ATELIER_ALL_SURFACES];
/** `candidates`, `blocks` and `legs` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface atelier_evidence, atelier_block_evidence,
    atelier_legs_evidence;
/** What a candidate has as its `body`. */
struct mk_id atelier_block_id(const struct atelier_block *b);

#define ATELIER_TAKE_TABLE(F, S) F(S, mk_evidence_pointer, input)
MK_STRUCT_DECLARE(atelier_take, ATELIER_TAKE_TABLE)
#define ATELIER_BUILT_TABLE(F, S) \
    F(S, mk_u64, slot)            \
    F(S, lattice_hash, parent)    \
    F(S, mk_u64, number)          \
    F(S, mk_blob, kept)           \
    F(S, lattice_blobs, tail)     \
    F(S, mk_blob, header)         \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(atelier_built, ATELIER_BUILT_TABLE)
#define ATELIER_COMMAND_TABLE(F, S)   \
    F(S, Turn, 0, lattice_turn, turn) \
    F(S, Take, 1, atelier_take, take) \
    F(S, Built, 2, atelier_built, built)
MK_ENUM_DECLARE(atelier_command, ATELIER_COMMAND_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_ATELIER_H */
