/* merge.c - the tables of best_bid.h, and which level wins. */
#include "best-bid/best_bid.h"

MK_SEQ_DEFINE(best_bid_feeds, coa_oracle_source, COA_ORACLE_SOURCES_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(best_bid_content, "BestBidContent", BEST_BID_CONTENT_TABLE)
MK_STRUCT_DEFINE(best_bid_level, "Best", BEST_BID_LEVEL_TABLE)
MK_OPTION_DEFINE(best_bid_opt_level, best_bid_level)
MK_STRUCT_DEFINE(best_bid, "BestBid", BEST_BID_TABLE)
MK_STRUCT_DEFINE(best_bid_top, "Top", BEST_BID_TOP_TABLE)
MK_SEQ_DEFINE(best_bid_tops, best_bid_top, COA_ORACLE_SOURCES_MAX, 0)

static void merge_side(struct best_bid_opt_level *best, const struct best_bid_opt_level *offer,
                       bool highest)
{
    const struct best_bid_level *a = &offer->v, *b = &best->v;

    if (offer->some && (!best->some || (a->price == b->price ? a->size > b->size
                                                             : (a->price > b->price) == highest)))
        *best = *offer;
}

struct best_bid best_bid_merge(const struct best_bid_content *c, const struct best_bid_top *tops)
{
    struct best_bid best = {
        .pair = {c->base, c->quote}, .scale = c->scale, .size_scale = c->size_scale};

    for (size_t i = 0; i < c->feeds.n; i++)
        if (tops[i].timestamp_ms > best.timestamp_ms)
            best.timestamp_ms = tops[i].timestamp_ms;
    for (size_t i = 0; i < c->feeds.n; i++) {
        if (tops[i].timestamp_ms == 0 || best.timestamp_ms - tops[i].timestamp_ms > c->max_age_ms)
            continue;
        merge_side(&best.bid, &tops[i].bid, true);
        merge_side(&best.ask, &tops[i].ask, false);
        best.feeds++;
    }
    best.stale = best.feeds < c->feeds.n;
    return best;
}
