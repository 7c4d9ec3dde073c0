/* searcher.h - what a searcher or a market maker says in public: its constitution, its surfaces
 * and the commands that write them (spec/searcher.md). policy.h is for those who write strategies.
 */
#ifndef ORGANISMS_SEARCHER_H
#define ORGANISMS_SEARCHER_H

#include "agent/life.h"
#include "lattice/lattice.h"
#include "span/lattices.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SEARCHER_BPS 10000u
#define SEARCHER_GAIN_LIMIT ((mk_i128_d)1 << 96) /* a slot's gain or loss is below it */

#define SEARCHER_KIND_TABLE(F, S)        \
    F(S, Searcher, 0, mk_unit, searcher) \
    F(S, MarketMaker, 1, mk_unit, market_maker)
MK_ENUM_DECLARE(searcher_kind, SEARCHER_KIND_TABLE)
#define SEARCHER_MODEL_TABLE(F, S) \
    F(S, mk_text, family)          \
    F(S, mk_id, weights)           \
    F(S, mk_u64, seed)             \
    F(S, mk_u16, temperature_bps)
MK_STRUCT_DECLARE(searcher_model, SEARCHER_MODEL_TABLE)
#define SEARCHER_SUCCESSOR_TABLE(F, S)      \
    F(S, Operator, 0, mk_unit, by_operator) \
    F(S, Adopted, 1, mk_unit, adopted)
MK_ENUM_DECLARE(searcher_successor, SEARCHER_SUCCESSOR_TABLE)
#define SEARCHER_CONTENT_TABLE(F, S)                                 \
    F(S, searcher_kind, kind)                                        \
    F(S, mk_id, lattice) /* its stable id */                         \
    F(S, mk_u64, chain_id)                                           \
    F(S, lattice_source, unseal)                                     \
    F(S, lattice_source, offer)                                      \
    F(S, lattice_source, tally)                                      \
    F(S, coa_text_id, mission)                                       \
    F(S, searcher_model, model)                                      \
    F(S, mk_u128, loss) /* wei that it may lose within loss_slots */ \
    F(S, mk_u32, loss_slots)                                         \
    F(S, mk_u16, experiment_bps)                                     \
    F(S, mk_u32, least) /* slots with a bid that a verdict needs */  \
    F(S, mk_u16, margin_bps)                                         \
    F(S, searcher_successor, successor)                              \
    F(S, mk_opt_id, stance)
MK_STRUCT_DECLARE(searcher_content, SEARCHER_CONTENT_TABLE)

/* --- surfaces --------------------------------------------------------------------------------- */

#define SEARCHER_OBSERVATION_TABLE(F, S)                    \
    F(S, mk_u64, slot)                                      \
    F(S, lattice_hash, parent)                              \
    F(S, mk_id, view) /* H(the line that the policy got) */ \
    F(S, mk_opt_evidence_pointer, pool)
MK_STRUCT_DECLARE(searcher_observation, SEARCHER_OBSERVATION_TABLE)

/** The version of an intent that is no bid: `bid` and `bundle` are the hash of a shuffled order. */
#define SEARCHER_SHUFFLED UINT32_MAX
#define SEARCHER_INTENT_TABLE(F, S)              \
    F(S, mk_u64, slot)                           \
    F(S, mk_id, bid)                             \
    F(S, mk_id, bundle) /* zero: a withdrawal */ \
    F(S, mk_u64, version)
MK_STRUCT_DECLARE(searcher_intent, SEARCHER_INTENT_TABLE)

#define SEARCHER_RESULT_TABLE(F, S)     \
    F(S, Landed, 0, mk_unit, landed)    \
    F(S, Outbid, 1, mk_unit, outbid)    \
    F(S, LeftOut, 2, mk_unit, left_out) \
    F(S, Failed, 3, mk_unit, failed)    \
    F(S, Reorged, 4, mk_unit, reorged)  \
    F(S, Shadow, 5, mk_unit, shadow)
MK_ENUM_DECLARE(searcher_result, SEARCHER_RESULT_TABLE)
#define SEARCHER_RESULTS (searcher_result_Shadow + 1)
#define SEARCHER_REPORT_TABLE(F, S)                                                   \
    F(S, mk_u64, slot)                                                                \
    F(S, searcher_result, result)                                                     \
    F(S, mk_u128, offered) /* this and the next are the winner's, whoever that was */ \
    F(S, mk_u128, price)                                                              \
    F(S, mk_i128, gain)                                                               \
    F(S, mk_bool, final)                                                              \
    F(S, mk_opt_evidence_pointer, outcome)                                            \
    F(S, mk_opt_evidence_pointer, refund)
MK_STRUCT_DECLARE(searcher_report, SEARCHER_REPORT_TABLE)
MK_SEQ_DECLARE(searcher_reports, searcher_report)

#define SEARCHER_BUDGET_TABLE(F, S) \
    F(S, mk_u128, operating)        \
    F(S, mk_u128, experiment)       \
    F(S, mk_id, request) /* of the last Spend */
MK_STRUCT_DECLARE(searcher_budget, SEARCHER_BUDGET_TABLE)

#define SEARCHER_EXPERIMENT_TABLE(F, S)                 \
    F(S, mk_u64, seq)                                   \
    F(S, mk_id, candidate) /* its deployment */         \
    F(S, mk_u64, from)                                  \
    F(S, mk_u64, to) /* inclusive */                    \
    F(S, mk_u128, own)                                  \
    F(S, mk_u128, other)                                \
    F(S, mk_u32, slots) /* in which either had a bid */ \
    F(S, agent_verdict, verdict)                        \
    F(S, mk_evidence_pointer, last) /* an observation of the candidate, at or after `to` */
MK_STRUCT_DECLARE(searcher_experiment, SEARCHER_EXPERIMENT_TABLE)

#define SEARCHER_QUOTE_TABLE(F, S)                                \
    F(S, mk_u64, seq)                                             \
    F(S, lattice_address, gives)                                  \
    F(S, lattice_address, takes)                                  \
    F(S, mk_u128, most)  /* units of `gives` */                   \
    F(S, mk_u128, price) /* units of `takes`, for all of those */ \
    F(S, mk_u64, until)  /* unix seconds */                       \
    F(S, mk_u64, nonce)                                           \
    F(S, lattice_ecdsa, signature)
MK_STRUCT_DECLARE(searcher_quote, SEARCHER_QUOTE_TABLE)
#define SEARCHER_FILL_TABLE(F, S) \
    F(S, mk_u64, nonce)           \
    F(S, mk_u128, gave)           \
    F(S, mk_u128, took)           \
    F(S, mk_u64, number)          \
    F(S, lattice_hash, tx)
MK_STRUCT_DECLARE(searcher_fill, SEARCHER_FILL_TABLE)

enum {
    SEARCHER_OBSERVATIONS,
    SEARCHER_INTENTS,
    SEARCHER_OUTCOMES,
    SEARCHER_BUDGET,
    SEARCHER_EXPERIMENTS,
    SEARCHER_QUOTES,
    SEARCHER_FILLS,
    SEARCHER_SURFACES
};
extern const struct mk_surface_spec searcher_surfaces[SEARCHER_SURFACES];
/** `observations` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface searcher_evidence;

/* --- commands, which only its roster may send, and the query ---------------------------------- */

#define SEARCHER_SPEND_TABLE(F, S) \
    F(S, mk_bool, experiment)      \
    F(S, mk_u128, amount)          \
    F(S, mk_id, request)
MK_STRUCT_DECLARE(searcher_spend, SEARCHER_SPEND_TABLE)
#define SEARCHER_FILLED_TABLE(F, S) \
    F(S, searcher_fill, fill)       \
    F(S, mk_u64, log) /* the event's index in its block */
MK_STRUCT_DECLARE(searcher_filled, SEARCHER_FILLED_TABLE)
/** Its key in `fills`. */
struct mk_id searcher_fill_key(const struct searcher_filled *f);
#define SEARCHER_COMMAND_TABLE(F, S)                \
    F(S, Observe, 0, searcher_observation, observe) \
    F(S, Intend, 1, searcher_intent, intend)        \
    F(S, Report, 2, searcher_report, report)        \
    F(S, Spend, 3, searcher_spend, spend)           \
    F(S, Judge, 4, searcher_experiment, judge)      \
    F(S, Quote, 5, searcher_quote, quote)           \
    F(S, Fill, 6, searcher_filled, fill)
MK_ENUM_DECLARE(searcher_command, SEARCHER_COMMAND_TABLE)

/** The answer to any query: the newest value of each surface, or zeros, and some totals. */
#define SEARCHER_SUMMARY_TABLE(F, S)                              \
    F(S, mk_u64, slots) /* that were observed */                  \
    F(S, searcher_observation, observation)                       \
    F(S, searcher_intent, intent)                                 \
    F(S, searcher_budget, budget)                                 \
    F(S, searcher_experiment, experiment)                         \
    F(S, searcher_quote, quote)                                   \
    F(S, searcher_fill, fill)                                     \
    F(S, mk_u64, landed)      /* reports that say so */           \
    F(S, mk_i128, gain)       /* of all reports, final or not */  \
    F(S, mk_u64, first_nonce) /* the lowest that it has quoted */ \
    F(S, mk_u64, unreported)  /* the block of the first fill since the last report */
MK_STRUCT_DECLARE(searcher_summary, SEARCHER_SUMMARY_TABLE)

/** A gain, divided between the two parts of a budget. */
struct searcher_budget searcher_split(evm_wei gain, uint16_t experiment_bps);
/** The verdict on an experiment's `own`, `other` and `slots`. */
enum agent_verdict_tag searcher_verdict(const struct searcher_experiment *e, uint32_t least,
                                        uint16_t margin_bps);

extern const struct coa_service searcher_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SEARCHER_H */
