/* auction.h - the five clearings that award units or items.
 *
 * They all see the same simplified lot: bidders stand in tie order, each amount is the surplus over
 * the reserve, and entries that cannot win are gone. So none of them knows of reserves or of
 * reverse lots. */
#ifndef ORGANISMS_MARKET_AUCTION_H
#define ORGANISMS_MARKET_AUCTION_H

#include "market/market.h"

struct market_bidder {
    struct mk_id tie;
    struct market_entry entries[MARKET_ENTRIES_MAX];
    size_t n_entries;
    struct market_award *award; /* to fill in; `pays` is the price in surplus */
};

struct market_auction {
    struct market_bidder *bidders;
    size_t n;
    unsigned units;
    struct mk_arena *arena;
};

/* auction.c */
void market_auction_first(const struct market_auction *x);
void market_auction_uniform(const struct market_auction *x);
void market_auction_packages(const struct market_auction *x);
void market_auction_match(const struct market_auction *x);
/* assignment.c */
void market_auction_items(const struct market_auction *x);

#endif /* ORGANISMS_MARKET_AUCTION_H */
