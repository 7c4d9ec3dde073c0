/* unseal.h - opens the sealed orders of each zipnet broadcast, once zipnet has closed the slot
 * (spec/lattice.md, "unseal"). */
#ifndef ORGANISMS_UNSEAL_H
#define ORGANISMS_UNSEAL_H

#include "lattice/lattice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define UNSEAL_CONTENT_TABLE(F, S)          \
    F(S, lattice_clock, clock)              \
    F(S, lattice_source, zipnet)            \
    F(S, mk_u16, payload) /* as zipnet's */ \
    F(S, lattice_key, key)                  \
    F(S, mk_u32, done_ms)
MK_STRUCT_DECLARE(unseal_content, UNSEAL_CONTENT_TABLE)

#define UNSEAL_ORDER_TABLE(F, S)                                      \
    F(S, mk_blob, tx) /* any bytes: unseal does not look into them */ \
    F(S, lattice_opt_address, refund)
MK_STRUCT_DECLARE(unseal_order, UNSEAL_ORDER_TABLE)
MK_SEQ_DECLARE(unseal_orders, unseal_order)
MK_NODISCARD bool unseal_orders_have(struct unseal_orders orders, struct mk_bytes tx);

#define UNSEAL_POOL_TABLE(F, S)                                                     \
    F(S, mk_u64, slot)                                                              \
    F(S, lattice_cause, cause)                                                      \
    F(S, mk_opt_evidence_pointer, broadcast)                                        \
    F(S, mk_u16, voided) /* `void`: messages that were no order, or repeated one */ \
    F(S, unseal_orders, orders)
MK_STRUCT_DECLARE(unseal_pool, UNSEAL_POOL_TABLE)

enum { UNSEAL_POOL, UNSEAL_SURFACES };
extern const struct mk_surface_spec unseal_surfaces[UNSEAL_SURFACES];
/** `pool` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface unseal_evidence;

#define UNSEAL_TAKE_TABLE(F, S) F(S, mk_evidence_pointer, broadcast)
MK_STRUCT_DECLARE(unseal_take, UNSEAL_TAKE_TABLE)
#define UNSEAL_COMMAND_TABLE(F, S)    \
    F(S, Turn, 0, lattice_turn, turn) \
    F(S, Take, 1, unseal_take, take)  \
    F(S, Shares, 2, lattice_shares, shares)
MK_ENUM_DECLARE(unseal_command, UNSEAL_COMMAND_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_UNSEAL_H */
