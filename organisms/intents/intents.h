/* intents.h - routes what users want to a slot of one of several lattices (README.md).
 *
 * The names of an intent's fields follow ERC-7683. */
#ifndef ORGANISMS_INTENTS_H
#define ORGANISMS_INTENTS_H

#include "lattice/route.h"
#include "price-feed/price_feed.h"
#include "span/lattices.h"

#ifdef __cplusplus
extern "C" {
#endif

#define INTENTS_PREFIX "intent01"        /* an order whose tx is this and pc(Intent) is an intent */
#define INTENTS_SIGNED_PREFIX "intent02" /* the same before pc(SignedIntent) */
#define INTENTS_LEGS_MAX 8u
#define INTENTS_LEGS_BYTES_MAX 4096u /* of one intent's transactions */
#define INTENTS_LEAD_MAX (LATTICE_ROUTES_KEPT / SOCIETY_LATTICES_MAX - 1) /* for legs */
#define INTENTS_OUTPUTS_MAX 4u
#define INTENTS_ROOM_MAX 96u /* so that a slot's intents fit into one value */
#define INTENTS_KEEP_MAX 10000u
#define INTENTS_OPEN_MAX 1024u
#define INTENTS_OPEN_MAX_MS (30 * COA_DAY_MS) /* whatever its open_deadline */
#define INTENTS_QUOTES_MAX 16u                /* the best of one intent */
#define INTENTS_PAGE_MAX 32u

#define INTENTS_TABLE(F, S)                                                                    \
    SOCIETY_LATTICES_TABLE(F, S)                                                               \
    F(S, mk_u8, lead)       /* slots between a lattice's last pool and what is routed to it */ \
    F(S, mk_u16, room)      /* intents in one slot */                                          \
    F(S, mk_u64, keep)      /* slots that stay in the map */                                   \
    F(S, mk_text, pair)     /* of the member `market`, a price feed: "EUR/USD" */              \
    F(S, coa_ms, price_age) /* an older tick meets no limit */
MK_STRUCT_DECLARE(intents, INTENTS_TABLE)

#define INTENTS_OUTPUT_TABLE(F, S) \
    F(S, mk_id, token)             \
    F(S, mk_u128, amount)          \
    F(S, mk_id, recipient)         \
    F(S, mk_u64, chain_id)
MK_STRUCT_DECLARE(intents_output, INTENTS_OUTPUT_TABLE)
MK_SEQ_DECLARE(intents_outputs, intents_output)
MK_SEQ_DECLARE(intents_targets, mk_member_id)
#define INTENTS_INTENT_TABLE(F, S)                                    \
    F(S, mk_id, user)                                                 \
    F(S, mk_u64, nonce)                                               \
    F(S, mk_u64, open_deadline) /* unix ms: it is not routed later */ \
    F(S, mk_u64, fill_deadline)                                       \
    F(S, intents_outputs, max_spent)                                  \
    F(S, intents_outputs, min_received)                               \
    F(S, intents_targets, targets) /* lattices, the preferred one first */
MK_STRUCT_DECLARE(intents_intent, INTENTS_INTENT_TABLE)

#define INTENTS_LEG_TABLE(F, S) \
    F(S, mk_member_id, target)  \
    F(S, mk_blob, tx) /* signed by the intent's user */
MK_STRUCT_DECLARE(intents_leg, INTENTS_LEG_TABLE)
MK_SEQ_DECLARE(intents_legs, intents_leg)
MK_OPTION_DECLARE(intents_limit, price_decimal)
/** An intent whose `user` is 12 zero bytes and an address, and each of whose targets has a leg. */
#define INTENTS_TERMS_TABLE(F, S)                                                         \
    F(S, intents_intent, intent)                                                          \
    F(S, intents_legs, legs)                                                              \
    F(S, intents_limit, at_least) /* it is routed only while the price is within these */ \
    F(S, intents_limit, at_most)
MK_STRUCT_DECLARE(intents_terms, INTENTS_TERMS_TABLE)
#define INTENTS_SIGNED_TABLE(F, S) \
    F(S, intents_terms, terms)     \
    F(S, lattice_ecdsa, signature)
MK_STRUCT_DECLARE(intents_signed, INTENTS_SIGNED_TABLE)
/** A signed intent's id: Keccak-256("intent02" || the router's stable id || pc(Terms)). */
struct mk_id intents_terms_id(const struct mk_id *router, const struct intents_terms *terms);
/** Sets `user` and signs the id, as a wallet's personal_sign does (EIP-191). */
void intents_sign(struct intents_signed *io, const struct mk_id *router,
                  const struct evm_account *by);
/** The rule that it breaks whatever the router's state, or NULL. */
const char *intents_signed_rule(const struct mk_id *router, const struct intents_signed *x);

#define INTENTS_ENTRY_TABLE(F, S)                                                  \
    F(S, intents_intent, intent)                                                   \
    F(S, mk_opt_evidence_pointer, seen) /* the pool; none: it came as a command */ \
    F(S, mk_opt_peer, solver)                                                      \
    F(S, mk_u128, amount) /* that the solver offered; else 0 */
MK_STRUCT_DECLARE(intents_entry, INTENTS_ENTRY_TABLE)
MK_SEQ_DECLARE(intents_entries, intents_entry)
/** The value of the map `routed`, by struct society_at. */
#define INTENTS_ROUTED_TABLE(F, S) \
    F(S, mk_u64, seq)              \
    F(S, intents_entries, intents)
MK_STRUCT_DECLARE(intents_routed, INTENTS_ROUTED_TABLE)

enum { INTENTS_ROUTED, INTENTS_SURFACES };
extern const struct mk_surface_spec intents_surfaces[INTENTS_SURFACES];
/** The same, and then those that revisions added. */
enum { INTENTS_ROUTES = INTENTS_SURFACES, INTENTS_ALL_SURFACES };
extern const struct mk_surface_spec intents_all_surfaces[INTENTS_ALL_SURFACES];
extern const struct coa_service intents_service;

/* --- commands, which travel through span_own_put(), and queries ------------------------------- */

#define INTENTS_QUOTE_TABLE(F, S) \
    F(S, mk_id, intent)           \
    F(S, mk_member_id, target)    \
    F(S, mk_u128, amount) /* at least that of the first of min_received */
MK_STRUCT_DECLARE(intents_quote, INTENTS_QUOTE_TABLE)
#define INTENTS_REF_TABLE(F, S) F(S, mk_id, id)
MK_STRUCT_DECLARE(intents_ref, INTENTS_REF_TABLE)
#define INTENTS_COMMAND_TABLE(F, S)                                                            \
    F(S, Publish, 0, intents_intent, publish) /* answers the intent's id */                    \
    F(S, Quote, 1, intents_quote, quote)                                                       \
    F(S, Withdraw, 2, intents_ref, withdraw) /* from its sender or the operator; revision 1 */ \
    F(S, PublishSigned, 3, intents_signed, publish_signed) /* answers its id; revision 1 */
MK_ENUM_DECLARE(intents_command, INTENTS_COMMAND_TABLE)

#define INTENTS_QUERY_TABLE(F, S)                                                                 \
    F(S, Where, 0, intents_ref, where) /* answers pc(At), or nothing while it is open */          \
    F(S, Open, 1, intents_ref, open)   /* answers a page of the open intents above this id */     \
    F(S, Slots, 2, intents_ref, slots) /* as Where, but pc(*At), with one for each target of legs \
                                        */
MK_ENUM_DECLARE(intents_query, INTENTS_QUERY_TABLE)
MK_SEQ_DECLARE(intents_slots, society_at)
#define INTENTS_OPEN_TABLE(F, S) \
    F(S, mk_id, id)              \
    F(S, intents_intent, intent) \
    F(S, mk_opt_evidence_pointer, seen)
MK_STRUCT_DECLARE(intents_open, INTENTS_OPEN_TABLE)
MK_SEQ_DECLARE(intents_page, intents_open)

/** H("intent|" V deployment pc(Intent)). */
struct mk_id intents_id(const struct mk_id *deployment, const struct intents_intent *intent);

/* --- routing ---------------------------------------------------------------------------------- */

#define INTENTS_OFFER_TABLE(F, S) \
    F(S, mk_id, intent)           \
    F(S, mk_peer, solver)         \
    F(S, mk_member_id, target)    \
    F(S, mk_u128, amount)
MK_STRUCT_DECLARE(intents_offer, INTENTS_OFFER_TABLE)

struct intents_slot {
    struct society_at at;
    unsigned room; /* that is left */
};
struct intents_order {
    struct mk_id id;
    struct intents_targets targets;
    const struct intents_offer *offers[INTENTS_QUOTES_MAX]; /* the first NULL ends them */
    /* Results. */
    struct mk_id turn;                 /* lower is served first */
    const struct intents_slot *slot;   /* NULL: none has room */
    const struct intents_offer *offer; /* NULL: it goes to its first target with room */
};
/** Sorts the orders by turn, and gives each a slot if one has room. */
void intents_route(struct intents_order *orders, size_t n, struct intents_slot *slots,
                   size_t n_slots);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_INTENTS_H */
