/* list.h - the transactions from which a slot's block is made. Searchers make such lists too. */
#ifndef ORGANISMS_ATELIER_LIST_H
#define ORGANISMS_ATELIER_LIST_H

#include "atelier/atelier.h"
#include "offer/offer.h"
#include "unseal/unseal.h"

#define ATELIER_BPS 10000u
enum { ATELIER_TAIL_SETTLEMENT, ATELIER_TAIL_PROPOSER, ATELIER_TAIL };

/** A valid transaction of this chain. */
#define ATELIER_ENTRY_TABLE(F, S) \
    F(S, lattice_hash, hash)      \
    F(S, lattice_address, sender) \
    F(S, lattice_address, refund) \
    F(S, mk_u64, nonce)           \
    F(S, mk_u128, priority)       \
    F(S, mk_u64, gas)             \
    F(S, mk_blob, raw)
MK_STRUCT_DECLARE(atelier_entry, ATELIER_ENTRY_TABLE)
MK_SEQ_DECLARE(atelier_entries, atelier_entry)
/** What a slot's block is made from: the orders, then the bundle. */
#define ATELIER_LIST_TABLE(F, S)           \
    F(S, mk_u64, slot)                     \
    F(S, mk_bool, fixed)                   \
    F(S, mk_opt_evidence_pointer, pool)    \
    F(S, mk_opt_evidence_pointer, outcome) \
    F(S, atelier_entries, orders)          \
    F(S, atelier_entries, bundle)          \
    F(S, offer_winner, winner) /* counts only with a bundle */
MK_STRUCT_DECLARE(atelier_list, ATELIER_LIST_TABLE)

size_t atelier_list_len(const struct atelier_list *l);
const struct atelier_entry *atelier_list_at(const struct atelier_list *l, size_t i);
/** Are all orders kept that the bundle depends on? */
bool atelier_list_satisfies(const struct atelier_list *l, struct mk_bytes kept);
/** The candidate of what is kept, with its orders (lent from a), bid and income. */
struct atelier_candidate atelier_list_candidate(const struct atelier_list *l,
                                                const struct atelier_content *c,
                                                struct mk_bytes kept, struct mk_arena *a);
/** False: it is no valid transaction of that chain. ret is lent from raw. */
[[nodiscard]] bool atelier_entry_decode(struct atelier_entry *ret, struct mk_bytes raw,
                                        uint64_t chain_id);
/** A pool's valid orders in the order of a block; lent from them and from a. */
struct atelier_entries atelier_list_orders(struct unseal_orders orders, uint64_t chain_id,
                                           struct mk_arena *a);
/** Those orders and the valid legs, in the order of a block; lent from them and from a. A leg
 * replaces an order with the same transaction, which anybody could have copied from it. */
struct atelier_entries atelier_list_with_legs(struct atelier_entries orders,
                                              struct lattice_legs legs,
                                              const struct atelier_content *c, struct mk_arena *a);
/** Puts orders into the order of a block. */
void atelier_arrange(struct atelier_entry *v, size_t n);
/** Sets the five amounts of a candidate that has its orders. */
void atelier_split(struct atelier_candidate *io, const struct atelier_content *c, evm_wei offered,
                   evm_wei price);

#endif
