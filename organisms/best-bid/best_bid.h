/* best_bid.h - the best bid and ask over several feeds of order books, each with its evidence. */
#ifndef ORGANISMS_BEST_BID_BEST_BID_H
#define ORGANISMS_BEST_BID_BEST_BID_H

#include "feed/feed.h"

#ifdef __cplusplus
extern "C" {
#endif

/** In the file's order, which breaks ties. */
MK_SEQ_DECLARE(best_bid_feeds, coa_oracle_source)
#define BEST_BID_CONTENT_TABLE(F, S) \
    F(S, mk_name, base)              \
    F(S, mk_name, quote)             \
    F(S, mk_u8, scale)               \
    F(S, mk_u8, size_scale)          \
    F(S, mk_u32, max_age_ms)         \
    F(S, best_bid_feeds, feeds)
MK_STRUCT_DECLARE(best_bid_content, BEST_BID_CONTENT_TABLE)

#define BEST_BID_LEVEL_TABLE(F, S) \
    F(S, mk_i128, price)           \
    F(S, mk_i128, size)            \
    F(S, mk_evidence_pointer, evidence)
MK_STRUCT_DECLARE(best_bid_level, BEST_BID_LEVEL_TABLE)
MK_OPTION_DECLARE(best_bid_opt_level, best_bid_level)
/** `feeds` is how many counted. Venues may cross, so the bid may be above the ask. */
#define BEST_BID_TABLE(F, S)      \
    F(S, mk_u64, timestamp_ms)    \
    F(S, price_pair, pair)        \
    F(S, mk_u8, scale)            \
    F(S, mk_u8, size_scale)       \
    F(S, best_bid_opt_level, bid) \
    F(S, best_bid_opt_level, ask) \
    F(S, mk_u8, feeds)            \
    F(S, mk_bool, stale)          \
    F(S, mk_u64, seq)
MK_STRUCT_DECLARE(best_bid, BEST_BID_TABLE)

/** The top of a feed's last snapshot. Its time is 0 until there is one. */
#define BEST_BID_TOP_TABLE(F, S)  \
    F(S, mk_u64, timestamp_ms)    \
    F(S, best_bid_opt_level, bid) \
    F(S, best_bid_opt_level, ask)
MK_STRUCT_DECLARE(best_bid_top, BEST_BID_TOP_TABLE)
MK_SEQ_DECLARE(best_bid_tops, best_bid_top)

/** Merges one top for each feed of the content. The result lacks its seq. */
struct best_bid best_bid_merge(const struct best_bid_content *c, const struct best_bid_top *tops);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BEST_BID_BEST_BID_H */
