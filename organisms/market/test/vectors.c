/* vectors.c - the section `clearing` of society.json. */
#include "span/test/observers/vectors.h"

#include "market/market.h"

#include <stdlib.h>

static int clearing_by_peer(const void *x, const void *y)
{
    return mk_peer_cmp(x, y);
}

static struct market_bids clearing_bids(struct judge *j, json_t *c)
{
    size_t n = vectors_count(j, c, "bids", MARKET_BIDS_MAX);
    struct market_bid *bids = mk_arena_take(judge_arena(j), (n + 1) * sizeof *bids);

    for (size_t i = 0; i < n; i++) {
        json_t *bid = judge_item(j, c, "bids", i);

        vectors_count(j, bid, "1", MARKET_ENTRIES_MAX);
        bids[i] = *(const struct market_bid *)judge_datum(j, bid, NULL, &market_bid_type);
    }
    qsort(bids, n, sizeof *bids, clearing_by_peer);
    return (struct market_bids){bids, n};
}

static void clearing_auction(struct judge *j, json_t *c, uint8_t clearing)
{
    struct market_record r = {*judge_id(j, c, "lot"), clearing,
                              .cleared.bids = clearing_bids(j, c)};

    r.posted.units = (uint16_t)vectors_positive(
        j, c, "units", clearing == market_clearing_Items ? MARKET_ITEMS_MAX : MARKET_UNITS_MAX);
    r.posted.reserve = judge_unsigned(j, c, "reserve", MARKET_AMOUNT_MAX);
    r.posted.reverse = json_is_true(judge_at(j, c, "reverse"));
    market_clear(&r, judge_arena(j));
    judge_same_id(j, c, "draw", r.cleared.draw);
    vectors_count(j, c, "awards", r.cleared.awards.n);
    for (size_t i = 0; i < r.cleared.awards.n; i++) {
        const struct market_award *got = &r.cleared.awards.v[i];
        json_t *award = judge_item(j, c, "awards", i);

        judge_same_bytes(j, award, "0", MK_ID_BYTES(&got->peer));
        judge_same_integer(j, award, "1", got->item);
        judge_same_integer(j, award, "2", got->quantity);
        judge_same_integer(j, award, "3", got->pays);
    }
}

#define AUCTION_SECTION(name, clearing)                     \
    static void clearing_##name(struct judge *j, json_t *c) \
    {                                                       \
        clearing_auction(j, c, clearing);                   \
    }                                                       \
    JUDGE_SECTION("clearing." #name, NULL, clearing_##name)
AUCTION_SECTION(first, market_clearing_First)
AUCTION_SECTION(second, market_clearing_Uniform)
AUCTION_SECTION(uniform, market_clearing_Uniform)
AUCTION_SECTION(packages, market_clearing_Packages)
AUCTION_SECTION(items, market_clearing_Items)
AUCTION_SECTION(match, market_clearing_Match)

static void clearing_fund(struct judge *j, json_t *c)
{
    struct market_record r = {.clearing = market_clearing_Fund,
                              .cleared.bids = clearing_bids(j, c)};

    r.bound = vectors_positive(j, c, "bound", MARKET_AMOUNT_MAX);
    r.posted.units = (uint16_t)vectors_positive(j, c, "projects", MARKET_UNITS_MAX);
    r.posted.reserve = judge_unsigned(j, c, "budget", MARKET_AMOUNT_MAX);
    market_clear(&r, judge_arena(j));
    vectors_same(j, c, "matched", r.cleared.matched.v, r.cleared.matched.n);
}
JUDGE_SECTION("clearing.fund", NULL, clearing_fund)

static void clearing_pool(struct judge *j, json_t *c)
{
    size_t n;
    uint64_t *amounts = vectors_numbers(j, c, "stakes", MARKET_BIDS_MAX, &n),
             merits[MARKET_BIDS_MAX];

    vectors_count(j, c, "scores", n);
    for (size_t i = 0; i < n; i++)
        merits[i] = market_merit((int64_t)judge_integer(j, judge_item(j, c, "scores", i), NULL));
    market_pool(amounts, merits, n, judge_unsigned(j, c, "budget", MARKET_AMOUNT_MAX));
    vectors_same(j, c, "paid", amounts, n);
}
JUDGE_SECTION("clearing.pool", NULL, clearing_pool)
