/* feed.h - outside data as a certified stream: records of a URL, a command or a file, the
 * order book of an exchange, or the logs or pending transactions of an EVM chain. A feed proves
 * what one member was served, not that it is true. */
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
#define FEED_TOPICS_MAX 4u
#define FEED_DEPTH_BLOCKS 64u /* how far back a reorganisation is noticed */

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
/** `events` are signatures such as "Sync(uint112,uint112)". An empty list takes all. */
MK_SEQ_DECLARE(feed_texts, mk_text)
#define FEED_FILTER_TABLE(F, S) \
    F(S, mk_u64, chain_id)      \
    F(S, feed_texts, addresses) \
    F(S, feed_texts, events)
MK_STRUCT_DECLARE(feed_filter, FEED_FILTER_TABLE)
#define FEED_MEMPOOL_TABLE(F, S) F(S, mk_u64, chain_id)
MK_STRUCT_DECLARE(feed_mempool, FEED_MEMPOOL_TABLE)
#define FEED_DATUM_TABLE(F, S)            \
    F(S, Record, 0, feed_records, record) \
    F(S, Depth, 1, feed_market, depth)    \
    F(S, Logs, 2, feed_filter, logs)      \
    F(S, Pending, 3, feed_mempool, pending)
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

MK_SEQ_DECLARE(feed_topics, mk_b32)
#define FEED_LOG_TABLE(F, S)               \
    F(S, mk_u64, index) /* in its block */ \
    F(S, mk_b32, tx)                       \
    F(S, mk_member_id, address)            \
    F(S, feed_topics, topics)              \
    F(S, feed_body, data)
MK_STRUCT_DECLARE(feed_log, FEED_LOG_TABLE)
MK_SEQ_DECLARE(feed_logs, feed_log)
/** The logs of a block, in parts from 0 if they are many. An item that is `removed` has none, and
 * retracts all parts of that block. */
#define FEED_BLOCK_TABLE(F, S)                                                              \
    F(S, mk_u64, timestamp_ms)                                                              \
    F(S, mk_u64, number)                                                                    \
    F(S, mk_b32, hash)                                                                      \
    F(S, mk_u32, part)                                                                      \
    F(S, mk_bool, removed)                                                                  \
    F(S, mk_u64, previous) /* the seq of the newest earlier item that still stands, or 0 */ \
    F(S, feed_logs, logs)                                                                   \
    F(S, mk_u64, seq)
MK_STRUCT_DECLARE(feed_block, FEED_BLOCK_TABLE)
/** A signed transaction that was in the node's pool. hash is the Keccak of raw. */
#define FEED_PENDING_TABLE(F, S) \
    F(S, mk_u64, timestamp_ms)   \
    F(S, mk_b32, hash)           \
    F(S, feed_body, raw)         \
    F(S, mk_u64, seq)
MK_STRUCT_DECLARE(feed_pending, FEED_PENDING_TABLE)

/** What the leading member commits. The machine sets `seq` and `previous`. */
#define FEED_COMMAND_TABLE(F, S)         \
    F(S, Record, 0, feed_record, record) \
    F(S, Depth, 1, feed_depth, depth)    \
    F(S, Logs, 2, feed_block, logs)      \
    F(S, Pending, 3, feed_pending, pending)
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
