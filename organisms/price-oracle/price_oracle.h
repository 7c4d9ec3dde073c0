/* price_oracle.h - a committee that agrees on one PriceTick for each pair and round.
 *
 * Each member signs and commits the quotes that it sees. The machine takes the median over members
 * for each source, drops outliers among the sources, and publishes the result on the stream
 * "base/quote". Consumers read it with price_feed_surface() and price_feed_next_wait(). See
 * README.md. */
#ifndef ORGANISMS_PRICE_ORACLE_PRICE_ORACLE_H
#define ORGANISMS_PRICE_ORACLE_PRICE_ORACLE_H

#include "price-feed/price_feed.h"
#include "sources/sources.h"

#ifdef __cplusplus
extern "C" {
#endif

#define PRICE_ORACLE_PAIRS_MAX 63u
#define PRICE_ORACLE_PAIR_SOURCES_MAX 15u
#define PRICE_ORACLE_SOURCES_MAX 512u /* of all pairs, numbered from 0 in the content's order */
#define PRICE_ORACLE_BPS 10000
#define PRICE_ORACLE_OBSERVATION_TAG "oracle.obs.v1"

/* --- content --- */

#define PRICE_ORACLE_SOURCE_TABLE(F, S) \
    F(S, sources_from, from)            \
    F(S, mk_bool, inverse)              \
    F(S, mk_u32, max_age_ms)
MK_STRUCT_DECLARE(price_oracle_source, PRICE_ORACLE_SOURCE_TABLE)
MK_SEQ_DECLARE(price_oracle_sources, price_oracle_source)
MK_SEQ_DECLARE(price_oracle_weights, mk_u32)
#define PRICE_ORACLE_FILTER_TABLE(F, S) \
    F(S, mk_u16, k)                     \
    F(S, mk_u16, floor_bps)
MK_STRUCT_DECLARE(price_oracle_filter, PRICE_ORACLE_FILTER_TABLE)
#define PRICE_ORACLE_POLICY_TABLE(F, S)                           \
    F(S, WeightedMedian, 0, price_oracle_filter, weighted_median) \
    F(S, Vwap, 1, price_oracle_filter, vwap)
MK_ENUM_DECLARE(price_oracle_policy, PRICE_ORACLE_POLICY_TABLE)
#define PRICE_ORACLE_PAIR_TABLE(F, S)   \
    F(S, mk_name, base)                 \
    F(S, mk_name, quote)                \
    F(S, mk_u8, scale)                  \
    F(S, mk_u16, every)                 \
    F(S, price_oracle_policy, policy)   \
    F(S, mk_u8, min_sources)            \
    F(S, mk_u8, fresh_sources)          \
    F(S, price_oracle_weights, weights) \
    F(S, price_oracle_sources, sources)
MK_STRUCT_DECLARE(price_oracle_pair, PRICE_ORACLE_PAIR_TABLE)
MK_SEQ_DECLARE(price_oracle_pairs, price_oracle_pair)
#define PRICE_ORACLE_EVM_TABLE(F, S) \
    F(S, mk_u16, deviation_bps)      \
    F(S, mk_u32, heartbeat_ms)
MK_STRUCT_DECLARE(price_oracle_evm, PRICE_ORACLE_EVM_TABLE)
MK_OPTION_DECLARE(price_oracle_opt_evm, price_oracle_evm)
#define PRICE_ORACLE_CONTENT_TABLE(F, S) \
    F(S, mk_u32, cadence_ms)             \
    F(S, mk_u8, seen_by)                 \
    F(S, price_oracle_pairs, pairs)      \
    F(S, price_oracle_opt_evm, evm)
MK_STRUCT_DECLARE(price_oracle_content, PRICE_ORACLE_CONTENT_TABLE)

/** H(pc(source)). */
struct mk_id price_oracle_source_id(const struct price_oracle_source *s);
/** The hash of all pairs with their sources, without weights and policies. */
struct mk_id price_oracle_catalog_digest(const struct price_oracle_content *c);
/** Finds the sources behind a tick, as a bit for each of the pair's sources. 0: no subset fits its
 * digest. */
unsigned price_oracle_tick_sources(const struct price_oracle_pair *pair,
                                   const struct price_tick *t);

/* --- commands --- */

#define PRICE_ORACLE_QUOTE_TABLE(F, S) \
    F(S, mk_u16, source)               \
    F(S, mk_i128, price)               \
    F(S, mk_u32, age_ms)
MK_STRUCT_DECLARE(price_oracle_quote, PRICE_ORACLE_QUOTE_TABLE)
MK_SEQ_DECLARE(price_oracle_quotes, price_oracle_quote)
/** The signature covers the tag, the deployment and the encoding of the other fields. */
#define PRICE_ORACLE_OBSERVATION_TABLE(F, S) \
    F(S, mk_u64, round)                      \
    F(S, mk_id, evidence)                    \
    F(S, price_oracle_quotes, quotes)        \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(price_oracle_observation, PRICE_ORACLE_OBSERVATION_TABLE)
#define PRICE_ORACLE_OBSERVE_TABLE(F, S) F(S, price_oracle_observation, observation)
MK_STRUCT_DECLARE(price_oracle_observe, PRICE_ORACLE_OBSERVE_TABLE)
#define PRICE_ORACLE_CLOSE_TABLE(F, S) F(S, mk_u64, round)
MK_STRUCT_DECLARE(price_oracle_close, PRICE_ORACLE_CLOSE_TABLE)
#define PRICE_ORACLE_VOUCH_TABLE(F, S) \
    F(S, mk_u16, pair)                 \
    F(S, mk_u64, seq)                  \
    F(S, mk_signature, signature)      \
    F(S, mk_u8, v)
MK_STRUCT_DECLARE(price_oracle_vouch, PRICE_ORACLE_VOUCH_TABLE)
/** What the policy gave for a pair. `counted` and `quoted` have a bit for each of its sources. */
#define PRICE_ORACLE_PRICE_TABLE(F, S) \
    F(S, mk_u16, pair)                 \
    F(S, mk_i128, price)               \
    F(S, mk_i128, confidence)          \
    F(S, mk_u32, counted)              \
    F(S, mk_u32, quoted)               \
    F(S, mk_bool, stale)
MK_STRUCT_DECLARE(price_oracle_price, PRICE_ORACLE_PRICE_TABLE)
MK_SEQ_DECLARE(price_oracle_prices, price_oracle_price)
/** From revision 1: a round of a committee of one, without the quotes behind it. */
#define PRICE_ORACLE_PUBLISH_TABLE(F, S) \
    F(S, mk_u64, round)                  \
    F(S, price_oracle_prices, prices)
MK_STRUCT_DECLARE(price_oracle_publish, PRICE_ORACLE_PUBLISH_TABLE)
#define PRICE_ORACLE_COMMAND_TABLE(F, S)            \
    F(S, Observe, 0, price_oracle_observe, observe) \
    F(S, Close, 1, price_oracle_close, close)       \
    F(S, Vouch, 2, price_oracle_vouch, vouch)       \
    F(S, Publish, 3, price_oracle_publish, publish)
MK_ENUM_DECLARE(price_oracle_command, PRICE_ORACLE_COMMAND_TABLE)

/* --- reports for EVM chains --- */

/** r and s, and v, of a member's secp256k1 signature over price_oracle_evm_digest(). */
#define PRICE_ORACLE_VOUCHER_TABLE(F, S) \
    F(S, mk_peer, peer)                  \
    F(S, mk_signature, signature)        \
    F(S, mk_u8, v)
MK_STRUCT_DECLARE(price_oracle_voucher, PRICE_ORACLE_VOUCHER_TABLE)
MK_SEQ_DECLARE(price_oracle_vouchers, price_oracle_voucher)
#define PRICE_ORACLE_REPORT_TABLE(F, S) \
    F(S, price_tick, tick)              \
    F(S, price_oracle_vouchers, vouchers)
MK_STRUCT_DECLARE(price_oracle_report, PRICE_ORACLE_REPORT_TABLE)

/** The map from "base/quote" to the report of the pair's last due tick. */
extern const struct mk_surface_spec price_oracle_reports_spec;
/** What members sign for a tick. surface is the id of the pair's stream. */
void price_oracle_evm_digest(uint8_t ret[32], const struct mk_id *surface,
                             const struct mk_id *deployment, const struct price_tick *t);
/** Does the tick get a report? last is the pair's previous report, or NULL. */
bool price_oracle_report_due(const struct price_oracle_evm *rule, const struct price_tick *t,
                             const struct price_tick *last);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_PRICE_ORACLE_PRICE_ORACLE_H */
