/* market.h - clears the lots that peers post (spec/society.md).
 *
 *   Post --> Envelope ... | closes | Bid ... | + opening: Cleared | Settle ... | + settling: Failed
 *
 * The market holds no money. An award is a statement, and paying is between the parties. Amounts
 * are micro-dollars, and times are in the unit of the frame's clock. README.md is the manual. */
#ifndef ORGANISMS_MARKET_H
#define ORGANISMS_MARKET_H

#include "span/span.h"

#ifdef __cplusplus
extern "C" {
#endif

#define MARKET_UNITS_MAX 64u
#define MARKET_ITEMS_MAX 32u   /* units under the clearing `items` */
#define MARKET_ENTRIES_MAX 16u /* of one bid */
#define MARKET_BIDS_MAX 128u   /* of one lot */
#define MARKET_AMOUNT_MAX (1ull << 40)
#define MARKET_OPEN_MAX_MS (30 * COA_DAY_MS) /* for which a lot takes bids */
/** Lots that one WithdrawAll takes; few, so that the proof of all its commits fits into an answer.
 */
#define MARKET_WITHDRAWALS_MAX 32u

/** The rule (mosaik/refusal.h) that refuses a command which came before its time. */
#define MARKET_RULE_EARLY "early"

#define MARKET_CLEARING_TABLE(F, S) \
    F(S, First, 0)                  \
    F(S, Uniform, 1)                \
    F(S, Packages, 2)               \
    F(S, Items, 3)                  \
    F(S, Match, 4)                  \
    F(S, Fund, 5)                   \
    F(S, Pool, 6)
MK_CHOICE_DECLARE(market_clearing, MARKET_CLEARING_TABLE)
MK_SEQ_DECLARE(market_peers, mk_peer) /* sorted, up to MARKET_BIDS_MAX */

#define MARKET_TIERS_MAX 16u
MK_OPTION_DECLARE(market_opt_price, coa_microusd)
/** What a seller may get whose score reaches this floor, and not that of the next tier. */
#define MARKET_TIER_TABLE(F, S) \
    F(S, mk_u16, floor_bps)     \
    F(S, market_opt_price, max_price) /* for a unit; none: any */
MK_STRUCT_DECLARE(market_tier, MARKET_TIER_TABLE)
MK_SEQ_DECLARE(market_tiers, market_tier) /* floors and prices ascend */
MK_OPTION_DECLARE(market_opt_tiers, market_tiers)

#define MARKET_TABLE(F, S)                                            \
    F(S, span_frame, frame) /* its member `ranks` is a reputation */  \
    F(S, market_clearing, clearing)                                   \
    F(S, mk_bool, sealed)                                             \
    F(S, coa_ms, opening)                                             \
    F(S, coa_ms, settling)                                            \
    F(S, mk_u64, valid_ms) /* of a card */                            \
    F(S, coa_ms, bench)                                               \
    F(S, coa_microusd, bound)     /* of a pair of givers to a fund */ \
    F(S, market_peers, payees)    /* whose payers get a card */       \
    F(S, market_opt_tiers, tiers) /* by the scores of the member `ranks`; added later */
MK_STRUCT_DECLARE(market, MARKET_TABLE)

/* --- surfaces --------------------------------------------------------------------------------- */

#define MARKET_ENTRY_TABLE(F, S)                                             \
    F(S, mk_u16, item) /* a quantity or an item's number, by the clearing */ \
    F(S, coa_microusd, amount)
MK_STRUCT_DECLARE(market_entry, MARKET_ENTRY_TABLE)
MK_SEQ_DECLARE(market_entries, market_entry)
#define MARKET_BID_TABLE(F, S) \
    F(S, mk_peer, peer)        \
    F(S, market_entries, entries)
MK_STRUCT_DECLARE(market_bid, MARKET_BID_TABLE)
MK_SEQ_DECLARE(market_bids, market_bid) /* sorted by peer */
#define MARKET_AWARD_TABLE(F, S) \
    F(S, mk_peer, peer)          \
    F(S, mk_u16, item)           \
    F(S, mk_u16, quantity)       \
    F(S, mk_u64, pays) /* of a reverse lot or a pool: is paid */
MK_STRUCT_DECLARE(market_award, MARKET_AWARD_TABLE)
MK_SEQ_DECLARE(market_awards, market_award) /* by peer */
MK_SEQ_DECLARE(market_amounts, mk_u64)

#define MARKET_POSTED_TABLE(F, S)                                                \
    F(S, mk_peer, poster)                                                        \
    F(S, mk_bool, reverse) /* the poster buys work, and amounts are costs */     \
    F(S, mk_u16, units)                                                          \
    F(S, mk_u64, reserve) /* a unit; of a fund or a pool, the poster's budget */ \
    F(S, mk_u64, closes)                                                         \
    F(S, mk_id, about)
MK_STRUCT_DECLARE(market_posted, MARKET_POSTED_TABLE)
#define MARKET_CLEARED_TABLE(F, S) \
    F(S, mk_id, draw)              \
    F(S, market_bids, bids)        \
    F(S, market_peers, unopened)   \
    F(S, market_awards, awards)    \
    F(S, market_amounts, matched) /* fund: for each project; pool: each bid's market_merit() */
MK_STRUCT_DECLARE(market_cleared, MARKET_CLEARED_TABLE)
#define MARKET_SETTLED_TABLE(F, S) \
    F(S, mk_peer, payer)           \
    F(S, mk_peer, payee)           \
    F(S, mk_u64, amount)           \
    F(S, mk_id, evidence)
MK_STRUCT_DECLARE(market_settled, MARKET_SETTLED_TABLE)
#define MARKET_FAILED_TABLE(F, S) \
    F(S, mk_peer, payer)          \
    F(S, mk_peer, payee)          \
    F(S, mk_bool, contested) /* the payer claims to have paid */
MK_STRUCT_DECLARE(market_failed, MARKET_FAILED_TABLE)
#define MARKET_STEP_TABLE(F, S)               \
    F(S, Posted, 0, market_posted, posted)    \
    F(S, Cleared, 1, market_cleared, cleared) \
    F(S, Settled, 2, market_settled, settled) \
    F(S, Failed, 3, market_failed, failed)
MK_ENUM_DECLARE(market_step, MARKET_STEP_TABLE)
/** An item of the stream `rounds`. */
#define MARKET_EVENT_TABLE(F, S) \
    F(S, mk_u64, seq)            \
    F(S, mk_id, lot)             \
    F(S, market_step, event)
MK_STRUCT_DECLARE(market_event, MARKET_EVENT_TABLE)

#define MARKET_STATE_TABLE(F, S) \
    F(S, Open, 0)                \
    F(S, Cleared, 1)             \
    F(S, Withdrawn, 2)
MK_CHOICE_DECLARE(market_state, MARKET_STATE_TABLE)
MK_OPTION_DECLARE(market_opt_ms, mk_u64)
/** A value of the map `lots`, by the lot's id. It stays when the lot's events leave `rounds`. */
#define MARKET_LISTING_TABLE(F, S)                                                  \
    F(S, market_posted, posted)                                                     \
    F(S, mk_u64, at)            /* when it was posted; 0: before revision 1 */      \
    F(S, market_opt_ms, for_ms) /* of its PostFor; none: it came as a plain Post */ \
    F(S, market_state, state)                                                       \
    F(S, market_awards, awards)
MK_STRUCT_DECLARE(market_listing, MARKET_LISTING_TABLE)

/** The surfaces of the first release, and then those that revisions added. */
enum { MARKET_ROUNDS, MARKET_SETTLEMENTS, MARKET_SURFACES };
extern const struct mk_surface_spec market_surfaces[MARKET_SURFACES];
enum { MARKET_LOTS = MARKET_SURFACES, MARKET_ALL_SURFACES };
extern const struct mk_surface_spec market_all_surfaces[MARKET_ALL_SURFACES];

/** Looks a lot up in `lots`, with a proof, and blocks. *ret is lent from arena. False: it is not
 * listed, the market has not reached revision 1, or nobody answered; `rounds` may still have it. */
bool market_lookup(struct mk_bond *b, struct market_listing *ret, const struct mk_id *lot,
                   uint32_t timeout_ms, struct mk_arena *arena);

/* --- commands: each travels by span_own_put(), and answers with its lot's id ---------------- */

#define MARKET_POST_TABLE(F, S)                                             \
    F(S, mk_u64, nonce) /* with the same terms again, it changes nothing */ \
    F(S, mk_bool, reverse)                                                  \
    F(S, mk_u16, units)                                                     \
    F(S, coa_microusd, reserve)                                             \
    F(S, mk_u64, closes)                                                    \
    F(S, mk_id, about)
MK_STRUCT_DECLARE(market_post, MARKET_POST_TABLE)
#define MARKET_OFFER_TABLE(F, S)  \
    F(S, mk_id, lot)              \
    F(S, market_entries, entries) \
    F(S, mk_id, salt)
MK_STRUCT_DECLARE(market_offer, MARKET_OFFER_TABLE)
#define MARKET_ENVELOPE_TABLE(F, S) \
    F(S, mk_id, lot)                \
    F(S, mk_id, digest) /* market_digest() */
MK_STRUCT_DECLARE(market_envelope, MARKET_ENVELOPE_TABLE)
#define MARKET_SETTLE_TABLE(F, S)             \
    F(S, mk_id, lot)                          \
    F(S, mk_peer, with) /* the other party */ \
    F(S, mk_id, evidence)
MK_STRUCT_DECLARE(market_settle, MARKET_SETTLE_TABLE)
/** A Post that tells how its `closes` came about, so that a retry can be told from another lot. */
#define MARKET_POST_FOR_TABLE(F, S) \
    F(S, market_post, post)         \
    F(S, mk_u64, for_ms) /* the sender added this to its clock; 0: `closes` itself was chosen */
MK_STRUCT_DECLARE(market_post_for, MARKET_POST_FOR_TABLE)
/** From the poster until the lot closes, and from the operator until it is cleared. `rounds` shows
 * it as Cleared without bids. */
#define MARKET_WITHDRAW_TABLE(F, S) F(S, mk_id, lot)
MK_STRUCT_DECLARE(market_withdraw, MARKET_WITHDRAW_TABLE)
/** The same for up to MARKET_WITHDRAWALS_MAX lots of one key. It answers their number, a u64. */
#define MARKET_WITHDRAW_ALL_TABLE(F, S) F(S, mk_peer, poster)
MK_STRUCT_DECLARE(market_withdraw_all, MARKET_WITHDRAW_ALL_TABLE)
/** Before revision 1, those after Settle are refused as "command:". */
#define MARKET_COMMAND_TABLE(F, S)               \
    F(S, Post, 0, market_post, post)             \
    F(S, Bid, 1, market_offer, bid)              \
    F(S, Envelope, 2, market_envelope, envelope) \
    F(S, Settle, 3, market_settle, settle)       \
    F(S, PostFor, 4, market_post_for, post_for)  \
    F(S, Withdraw, 5, market_withdraw, withdraw) \
    F(S, WithdrawAll, 6, market_withdraw_all, withdraw_all)
MK_ENUM_DECLARE(market_command, MARKET_COMMAND_TABLE)

/** The answer to the only query, which is empty. */
#define MARKET_TERMS_TABLE(F, S)                                           \
    F(S, market_clearing, clearing)                                        \
    F(S, mk_bool, sealed)                                                  \
    F(S, mk_u64, opening)                                                  \
    F(S, mk_u64, settling)                                                 \
    F(S, mk_u64, bound)                                                    \
    F(S, mk_u32, cadence_ms) /* of the Almanac; 0: the clock is unix ms */ \
    F(S, mk_u64, events)     /* in `rounds` so far */
MK_STRUCT_DECLARE(market_terms, MARKET_TERMS_TABLE)

/* --- clearing, which anybody can repeat ------------------------------------------------------- */

/** Everything that a lot's outcome depends on, and that outcome. */
#define MARKET_RECORD_TABLE(F, S)   \
    F(S, mk_id, lot)                \
    F(S, market_clearing, clearing) \
    F(S, mk_u64, bound)             \
    F(S, market_posted, posted)     \
    F(S, market_cleared, cleared)
MK_STRUCT_DECLARE(market_record, MARKET_RECORD_TABLE)

/** A salt that only the holder of the key can compute, and can compute again. */
struct mk_id market_salt(const struct mk_key *key, const struct mk_id *lot);
/** What an envelope holds of the bid that this peer will open. */
struct mk_id market_digest(const struct market_offer *bid, const struct mk_peer *peer);
/** The command that sends this peer's bid, or its envelope; it borrows the entries. */
struct market_command market_offer_command(const struct market_offer *bid,
                                           const struct mk_peer *peer, bool sealed);
/** What a bid puts into a pool: the sum of its amounts. */
uint64_t market_stake(const struct market_entries *entries);
/** A fresh_bps as a pool records it: 10000 more, kept within 0 to 20000. */
uint64_t market_merit(int64_t fresh_bps);
/** Turns n stakes into payouts, which sum to the stakes and the prize unless nothing is staked. */
void market_pool(uint64_t *io, const uint64_t *merits, size_t n, uint64_t prize);
/** These return the rule that is broken, or NULL. */
const char *market_lot_rule(unsigned clearing, const struct market_posted *posted);
const char *market_entries_rule(const struct market_entries *entries);
const char *market_record_rule(const struct market_record *r);
/** Computes draw, awards and a fund's `matched` in r->cleared from the rest of a record that keeps
 * those rules. The results are lent from arena. */
void market_clear(struct market_record *r, struct mk_arena *arena);
/** Clears a record again. MK_EREFUSED says what differs, or which rule it breaks. */
MK_NODISCARD int market_verify(const struct market_record *r, struct mk_fault *reterr);

extern const struct coa_service market_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_MARKET_H */
