/* offer.h - a sealed-bid auction, once a slot, for the place behind the slot's orders
 * (spec/lattice.md, "offer"). */
#ifndef ORGANISMS_OFFER_H
#define ORGANISMS_OFFER_H

#include "lattice/route.h"

#ifdef __cplusplus
extern "C" {
#endif

#define OFFER_BIDS_MAX 256u
#define OFFER_ROUTERS_MAX 4u

#define OFFER_RULE_TABLE(F, S)                \
    F(S, FirstPrice, 0, mk_unit, first_price) \
    F(S, SecondPrice, 1, mk_unit, second_price)
MK_ENUM_DECLARE(offer_rule, OFFER_RULE_TABLE)
/** It names no deployment: a router's content names this lattice, so the ids would form a circle.
 */
#define OFFER_ROUTER_TABLE(F, S) \
    F(S, mk_id, stable_id)       \
    F(S, mk_peer, operator)
MK_STRUCT_DECLARE(offer_router, OFFER_ROUTER_TABLE)
MK_SEQ_DECLARE(offer_routers, offer_router) /* sorted by stable id */
MK_OPTION_DECLARE(offer_opt_source, lattice_source)
#define OFFER_CONTENT_TABLE(F, S)                                                   \
    F(S, lattice_clock, clock)                                                      \
    F(S, lattice_key, key)                                                          \
    F(S, offer_rule, rule)                                                          \
    F(S, mk_u128, reserve)                                                          \
    F(S, mk_u16, bundle_bytes) /* to which each bundle is padded */                 \
    F(S, mk_u16, max_bids)                                                          \
    F(S, mk_u32, open_ms)                                                           \
    F(S, mk_u32, close_ms)                                                          \
    F(S, mk_u32, done_ms)                                                           \
    F(S, offer_routers, routers)                                                    \
    F(S, mk_opt_id, lattice)       /* its stable id, by which routers address it */ \
    F(S, offer_opt_source, unseal) /* whose pools carry shuffled bids */
MK_STRUCT_DECLARE(offer_content, OFFER_CONTENT_TABLE)
#define OFFER_CONTENT_ADDED 3u /* coa_form.n_added */
extern const struct offer_content offer_defaults;

/* --- surfaces --------------------------------------------------------------------------------- */

#define OFFER_BUNDLE_TABLE(F, S)                                                  \
    F(S, lattice_address, payee) /* gets back what was offered above the price */ \
    F(S, lattice_blobs, txs)                                                      \
    F(S, lattice_hashes, depends_on) /* orders that must be in the block */
MK_STRUCT_DECLARE(offer_bundle, OFFER_BUNDLE_TABLE)

#define OFFER_ENTRY_TABLE(F, S) \
    F(S, mk_id, bid)            \
    F(S, mk_peer, searcher)     \
    F(S, mk_id, bundle) /* H of its ciphertext */
MK_STRUCT_DECLARE(offer_entry, OFFER_ENTRY_TABLE)
MK_SEQ_DECLARE(offer_entries, offer_entry)
#define OFFER_BIDS_TABLE(F, S) \
    F(S, mk_u64, slot)         \
    F(S, offer_entries, bids)
MK_STRUCT_DECLARE(offer_bids, OFFER_BIDS_TABLE)

#define OFFER_WINNER_TABLE(F, S) \
    F(S, mk_id, bid)             \
    F(S, mk_peer, searcher)      \
    F(S, mk_u128, offered)       \
    F(S, mk_u128, price)         \
    F(S, offer_bundle, bundle)
MK_STRUCT_DECLARE(offer_winner, OFFER_WINNER_TABLE)
MK_OPTION_DECLARE(offer_opt_winner, offer_winner)
#define OFFER_OUTCOME_TABLE(F, S) \
    F(S, mk_u64, slot)            \
    F(S, lattice_cause, cause)    \
    F(S, mk_u16, bids)            \
    F(S, offer_opt_winner, winner)
MK_STRUCT_DECLARE(offer_outcome, OFFER_OUTCOME_TABLE)

/** With `routers`, each slot has one of these before its bids close. */
MK_SEQ_DECLARE(offer_routes, mk_evidence_pointer)
#define OFFER_ROUTED_TABLE(F, S)                       \
    F(S, mk_u64, slot)                                 \
    F(S, offer_routes, routes) /* that came in time */ \
    F(S, lattice_legs, legs)
MK_STRUCT_DECLARE(offer_routed, OFFER_ROUTED_TABLE)

enum { OFFER_BIDS, OFFER_OUTCOMES, OFFER_SURFACES };
extern const struct mk_surface_spec offer_surfaces[OFFER_SURFACES];
/** The same, and then those that revisions added. */
enum { OFFER_ROUTED = OFFER_SURFACES, OFFER_ALL_SURFACES };
extern const struct mk_surface_spec offer_all_surfaces[OFFER_ALL_SURFACES];
/** `outcomes` and `routed` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface offer_evidence, offer_routed_evidence;

/* --- commands --------------------------------------------------------------------------------- */

#define OFFER_SEALED_TABLE(F, S) \
    F(S, mk_blob, price)         \
    F(S, mk_blob, bundle)
MK_STRUCT_DECLARE(offer_sealed, OFFER_SEALED_TABLE)
MK_OPTION_DECLARE(offer_opt_sealed, offer_sealed)
/** Of each searcher the highest version counts. One without `sealed` withdraws the bid. */
#define OFFER_BID_TABLE(F, S)      \
    F(S, mk_u64, slot)             \
    F(S, mk_u64, version)          \
    F(S, offer_opt_sealed, sealed) \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(offer_bid, OFFER_BID_TABLE)
/** A bid that travels as an order, through zipnet and unseal. It has no peer and no signature: an
 * id that follows from `nonce` stands for the searcher (offer_shuffled_id()). */
#define OFFER_SHUFFLED_TABLE(F, S) \
    F(S, mk_b16, nonce)            \
    F(S, offer_sealed, sealed)
MK_STRUCT_DECLARE(offer_shuffled, OFFER_SHUFFLED_TABLE)
/** A router's route, or a pool of `unseal`. It carries its evidence itself, so that bids travel
 * alike with and without those. */
#define OFFER_ROUTE_TABLE(F, S) F(S, mk_exhibit, route)
MK_STRUCT_DECLARE(offer_route, OFFER_ROUTE_TABLE)
#define OFFER_COMMAND_TABLE(F, S)           \
    F(S, Turn, 0, lattice_turn, turn)       \
    F(S, Bid, 1, offer_bid, bid)            \
    F(S, Shares, 2, lattice_shares, shares) \
    F(S, Route, 3, offer_route, route) /* revision 1 */
MK_ENUM_DECLARE(offer_command, OFFER_COMMAND_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_OFFER_H */
