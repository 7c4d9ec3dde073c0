/* types.c - the market's types, and the limits of lots and bids (market.h). */
#include "market/market.h"

#include "kit/numbers.h"

#include <mosaik/collection.h>
#include <mosaik/standing.h>

MK_SEQ_DEFINE(market_peers, mk_peer, MARKET_BIDS_MAX, MK_SEQ_SORTED)
MK_SEQ_DEFINE(market_entries, market_entry, MARKET_ENTRIES_MAX, 0)
MK_SEQ_DEFINE(market_bids, market_bid, MARKET_BIDS_MAX, MK_SEQ_KEYED)
MK_SEQ_DEFINE(market_awards, market_award, MARKET_BIDS_MAX, 0)
MK_SEQ_DEFINE(market_amounts, mk_u64, MARKET_BIDS_MAX, 0)
MK_CHOICE_DEFINE(market_clearing, MARKET_CLEARING_TABLE)
MK_OPTION_DEFINE(market_opt_price, coa_microusd)
MK_STRUCT_DEFINE(market_tier, "MarketTier", MARKET_TIER_TABLE)
MK_SEQ_DEFINE(market_tiers, market_tier, MARKET_TIERS_MAX, 0)
MK_OPTION_DEFINE(market_opt_tiers, market_tiers)
MK_STRUCT_DEFINE(market, "Market", MARKET_TABLE)
MK_STRUCT_DEFINE(market_entry, "MarketEntry", MARKET_ENTRY_TABLE)
MK_STRUCT_DEFINE(market_bid, "MarketBid", MARKET_BID_TABLE)
MK_STRUCT_DEFINE(market_award, "MarketAward", MARKET_AWARD_TABLE)
MK_STRUCT_DEFINE(market_posted, "MarketPosted", MARKET_POSTED_TABLE)
MK_STRUCT_DEFINE(market_cleared, "MarketCleared", MARKET_CLEARED_TABLE)
MK_STRUCT_DEFINE(market_settled, "MarketSettled", MARKET_SETTLED_TABLE)
MK_STRUCT_DEFINE(market_failed, "MarketFailed", MARKET_FAILED_TABLE)
MK_ENUM_DEFINE(market_step, "MarketStep", MARKET_STEP_TABLE)
MK_STRUCT_DEFINE(market_event, "MarketEvent", MARKET_EVENT_TABLE)
MK_STRUCT_DEFINE(market_post, "MarketPost", MARKET_POST_TABLE)
MK_STRUCT_DEFINE(market_offer, "MarketOffer", MARKET_OFFER_TABLE)
MK_STRUCT_DEFINE(market_envelope, "MarketEnvelope", MARKET_ENVELOPE_TABLE)
MK_STRUCT_DEFINE(market_settle, "MarketSettle", MARKET_SETTLE_TABLE)
MK_CHOICE_DEFINE(market_state, MARKET_STATE_TABLE)
MK_OPTION_DEFINE(market_opt_ms, mk_u64)
MK_STRUCT_DEFINE(market_listing, "MarketListing", MARKET_LISTING_TABLE)
MK_STRUCT_DEFINE(market_post_for, "MarketPostFor", MARKET_POST_FOR_TABLE)
MK_STRUCT_DEFINE(market_withdraw, "MarketWithdraw", MARKET_WITHDRAW_TABLE)
MK_STRUCT_DEFINE(market_withdraw_all, "MarketWithdrawAll", MARKET_WITHDRAW_ALL_TABLE)
MK_ENUM_DEFINE(market_command, "MarketCommand", MARKET_COMMAND_TABLE)
MK_STRUCT_DEFINE(market_terms, "MarketTerms", MARKET_TERMS_TABLE)
MK_STRUCT_DEFINE(market_record, "MarketRecord", MARKET_RECORD_TABLE)

#define FIRST_SURFACES                                                    \
    {MK_SURFACE_STREAM, "rounds", NULL, &market_event_type},              \
    {                                                                     \
        MK_SURFACE_MAP, "settlements", &mk_peer_type, &mk_settlement_type \
    }
const struct mk_surface_spec market_surfaces[MARKET_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec market_all_surfaces[MARKET_ALL_SURFACES] = {
    FIRST_SURFACES,
    {MK_SURFACE_MAP, "lots", &mk_id_type, &market_listing_type, .since = 1},
};

bool market_lookup(struct mk_bond *b, struct market_listing *ret, const struct mk_id *lot,
                   uint32_t timeout_ms, struct mk_arena *arena)
{
    struct mk_fault fault;
    struct mk_bytes value;

    return mk_collection_lookup_wait(b, &market_all_surfaces[MARKET_LOTS], MK_ID_BYTES(lot), 0,
                                     timeout_ms, &value, arena, &fault) == 0 &&
           mk_decode(ret, &market_listing_type, value, arena, NULL) == 0;
}

struct mk_id market_salt(const struct mk_key *key, const struct mk_id *lot)
{
    struct mk_buf message = {0};
    struct mk_signature signature;

    mk_buf_put_str(&message, "market.salt.v1");
    mk_buf_put(&message, lot, sizeof *lot);
    mk_sign(key, mk_buf_bytes(&message), &signature);
    mk_buf_done(&message);
    return mk_hash(MK_ID_BYTES(&signature));
}

struct mk_id market_digest(const struct market_offer *bid, const struct mk_peer *peer)
{
    struct mk_buf b = {0};
    struct mk_id digest;

    mk_buf_put_str(&b, "bid|");
    mk_buf_put(&b, &bid->lot, sizeof bid->lot);
    mk_buf_put(&b, peer, sizeof *peer);
    mk_buf_put(&b, &bid->salt, sizeof bid->salt);
    mk_encode(&b, &market_entries_type, &bid->entries);
    digest = mk_hash(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return digest;
}

struct market_command market_offer_command(const struct market_offer *bid,
                                           const struct mk_peer *peer, bool sealed)
{
    if (!sealed)
        return (struct market_command){market_command_Bid, .u.bid = *bid};
    return (struct market_command){market_command_Envelope,
                                   .u.envelope = {bid->lot, market_digest(bid, peer)}};
}

uint64_t market_merit(int64_t fresh_bps)
{
    if (fresh_bps < -SOCIETY_BPS)
        return 0;
    return (uint64_t)(SOCIETY_BPS + (fresh_bps < SOCIETY_BPS ? fresh_bps : SOCIETY_BPS));
}

const char *market_lot_rule(unsigned clearing, const struct market_posted *posted)
{
    if (posted->units == 0 ||
        posted->units > (clearing == market_clearing_Items ? MARKET_ITEMS_MAX : MARKET_UNITS_MAX))
        return "units: a lot has 1 to 64, or to 32 under the clearing \"items\"";
    if (posted->reserve > MARKET_AMOUNT_MAX)
        return "reserve: an amount is at most 2^40";
    if (posted->reverse && clearing >= market_clearing_Fund)
        return "reverse: a fund or a pool has no reverse lots";
    return NULL;
}

const char *market_entries_rule(const struct market_entries *entries)
{
    if (entries->n > MARKET_ENTRIES_MAX)
        return "entries: a bid has at most 16";
    for (size_t i = 0; i < entries->n; i++)
        if (entries->v[i].amount > MARKET_AMOUNT_MAX)
            return "entries: an amount is at most 2^40";
    return NULL;
}

const char *market_record_rule(const struct market_record *r)
{
    const struct market_cleared *c = &r->cleared;
    const char *rule = market_lot_rule(r->clearing, &r->posted);
    bool pool = r->clearing == market_clearing_Pool;

    if (r->clearing > market_clearing_Pool)
        return "clearing: there is no such clearing";
    if (r->bound == 0 || r->bound > MARKET_AMOUNT_MAX)
        return "bound: bound must be 1 to 2^40";
    if (c->bids.n > MARKET_BIDS_MAX)
        return "bids: a lot has at most 128";
    for (size_t i = 0; i < c->bids.n && rule == NULL; i++) {
        if (pool && (c->matched.n != c->bids.n || c->matched.v[i] > market_merit(SOCIETY_BPS)))
            return "matched: a pool records a merit of 0 to 20000 for each bid";
        if (mk_peer_eq(&c->bids.v[i].peer, &r->posted.poster))
            return "poster: the poster may not bid on its own lot";
        rule = market_entries_rule(&c->bids.v[i].entries);
    }
    return rule;
}
