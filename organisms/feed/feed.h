/* feed.h - outside data as a certified stream: records of a URL, a command or a file, or the
 * order book of an exchange. A feed proves what one member was served, not that it is true. */
#ifndef ORGANISMS_FEED_FEED_H
#define ORGANISMS_FEED_FEED_H

#include "price-feed/price_feed.h"
#include "sources/sources.h"

#ifdef __cplusplus
extern "C" {
#endif

#define FEED_BODY_MAX 60000u /* bytes of a body that a record holds */
#define FEED_SIGNATURE_MAX 4096u
#define FEED_LEVELS_MAX 500u /* of one side */

/** `signature` names the response header that becomes upstream_signature. */
#define FEED_RECORDS_TABLE(F, S) \
    F(S, mk_name, surface)       \
    F(S, mk_bool, keep_body)     \
    F(S, sources_opt_text, signature)
MK_STRUCT_DECLARE(feed_records, FEED_RECORDS_TABLE)
#define FEED_MARKET_TABLE(F, S) \
    F(S, mk_name, base)         \
    F(S, mk_name, quote)        \
    F(S, mk_u8, scale)          \
    F(S, mk_u8, size_scale)     \
    F(S, mk_u16, levels)
MK_STRUCT_DECLARE(feed_market, FEED_MARKET_TABLE)
#define FEED_DATUM_TABLE(F, S)            \
    F(S, Record, 0, feed_records, record) \
    F(S, Depth, 1, feed_market, depth)
MK_ENUM_DECLARE(feed_datum, FEED_DATUM_TABLE)
#define FEED_CONTENT_TABLE(F, S) \
    F(S, sources_from, from)     \
    F(S, mk_u32, interval_ms)    \
    F(S, feed_datum, datum)
MK_STRUCT_DECLARE(feed_content, FEED_CONTENT_TABLE)

MK_BLOB_DECLARE(feed_body)
MK_OPTION_DECLARE(feed_opt_body, feed_body)
MK_BLOB_DECLARE(feed_signature)
MK_OPTION_DECLARE(feed_opt_signature, feed_signature)
/** evidence is H(body as received). status is HTTP's, and 0 for a command or a file. */
#define FEED_RECORD_TABLE(F, S)                  \
    F(S, mk_u64, timestamp_ms)                   \
    F(S, mk_u16, status)                         \
    F(S, mk_id, evidence)                        \
    F(S, feed_opt_body, body)                    \
    F(S, feed_opt_signature, upstream_signature) \
    F(S, mk_u64, seq)
MK_STRUCT_DECLARE(feed_record, FEED_RECORD_TABLE)

#define FEED_LEVEL_TABLE(F, S) \
    F(S, mk_i128, price)       \
    F(S, mk_i128, size)
MK_STRUCT_DECLARE(feed_level, FEED_LEVEL_TABLE)
MK_SEQ_DECLARE(feed_levels, feed_level)
#define FEED_INSTANT_TABLE(F, S) \
    F(S, mk_id, almanac)         \
    F(S, mk_u64, tick)
MK_STRUCT_DECLARE(feed_instant, FEED_INSTANT_TABLE)
MK_OPTION_DECLARE(feed_opt_instant, feed_instant)
/** The best level of each side comes first. */
#define FEED_DEPTH_TABLE(F, S)                   \
    F(S, mk_u64, timestamp_ms)                   \
    F(S, mk_name, venue)                         \
    F(S, price_pair, pair)                       \
    F(S, mk_u8, scale)                           \
    F(S, mk_u8, size_scale)                      \
    F(S, feed_levels, bids)                      \
    F(S, feed_levels, asks)                      \
    F(S, feed_opt_instant, tick)                 \
    F(S, mk_id, evidence)                        \
    F(S, feed_opt_signature, upstream_signature) \
    F(S, mk_u64, seq)
MK_STRUCT_DECLARE(feed_depth, FEED_DEPTH_TABLE)

/** What the leading member commits. The machine sets `seq`. */
#define FEED_COMMAND_TABLE(F, S)         \
    F(S, Record, 0, feed_record, record) \
    F(S, Depth, 1, feed_depth, depth)
MK_ENUM_DECLARE(feed_command, FEED_COMMAND_TABLE)

/** The stream of a feed; its name is lent from a. */
struct mk_surface_spec feed_surface(const struct feed_datum *datum, struct mk_arena *a);
/** NULL, or the rule that a market's names or scales break. */
const char *feed_market_rule(const struct feed_market *m);
/** NULL, or the rule that a snapshot of this market breaks. */
const char *feed_depth_rule(const struct feed_depth *d, const struct feed_market *m);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_FEED_FEED_H */
