/* almanac.h - Almanac, the coalition's shared tick: Stream<AlmanacTick>, surface `ticks`
 * (spec/services.md, "Almanac").
 *
 * Ticks are numbered without gaps or repeats. The number is what others rely on; the clock readings
 * in a tick are signed by committee members, and are advice.
 *
 * A program follows the ticks with mk_feed_open() on almanac_surfaces[0]. A machine that counts in
 * ticks takes them as evidence (mosaik/evidence.h) of almanac_evidence. */
#ifndef ORGANISMS_ALMANAC_H
#define ORGANISMS_ALMANAC_H

#include "kit/ticks.h"

#include <coalition/modules.h>
#include <mosaik/evidence.h>

#ifdef __cplusplus
extern "C" {
#endif

#define ALMANAC_RETAINED 65536u /* the newest ticks, which can be looked up */

/* --- ticks ------------------------------------------------------------------------------------ */

#define ALMANAC_OBSERVATION_TAG "almanac.obs.v1"
/** u64le seq || u64le unix_ms. */
struct mk_b16 almanac_observation_record(uint64_t seq, uint64_t unix_ms);
/** The observation that this key makes of a tick. */
struct almanac_observation almanac_observe(const struct mk_key *key, const struct mk_id *module_id,
                                           uint64_t seq, uint64_t unix_ms);
/** 0, or MK_ESIGNATURE. */
MK_NODISCARD int almanac_observation_verify(const struct almanac_observation *o,
                                            const struct mk_id *module_id, uint64_t seq);

/** What even a dishonest majority cannot forge: the stream's item at `index` must have the number
 * that follows from first_seq, and each observation its signature. 0, or MK_ECONFLICT with the
 * rule. */
MK_NODISCARD int almanac_tick_check(const struct almanac_tick *t, uint64_t index,
                                    uint64_t first_seq, const struct mk_id *module_id,
                                    struct mk_fault *reterr);

/** When a tick happened, in unix ms. time_ms is the greatest median up to this tick, so it never
 * goes back; look-ups use it. */
#define ALMANAC_BRACKET_TABLE(F, S)                \
    F(S, mk_u64, seq)                              \
    F(S, mk_u64, time_ms)                          \
    F(S, mk_u64, min_ms)                           \
    F(S, mk_u64, median_ms) /* the lower median */ \
    F(S, mk_u64, max_ms)
MK_STRUCT_DECLARE(almanac_bracket, ALMANAC_BRACKET_TABLE)
/** The bracket of a decoded tick. previous_ms: time_ms of the tick before it, or 0. */
struct almanac_bracket almanac_bracket_of(const struct almanac_tick *t, uint64_t previous_ms);

/* --- commands and queries --------------------------------------------------------------------- */

#define ALMANAC_OPEN_MAX 64u /* rounds that are open at once */
MK_SEQ_DECLARE(almanac_readings, almanac_observation)
/** Adds observations to the rounds seq, seq + 1, ... The first observation opens a round; a
 * majority of the roster closes it, once those before it are closed. */
#define ALMANAC_REPORT_TABLE(F, S)                                                  \
    F(S, mk_u64, seq)                                                               \
    F(S, mk_u64, due_ms) /* when the last of them was planned, for later leaders */ \
    F(S, almanac_readings, readings)
MK_STRUCT_DECLARE(almanac_report, ALMANAC_REPORT_TABLE)

/** Tick adds its observations and closes the oldest round with those that there are. */
#define ALMANAC_COMMAND_TABLE(F, S)   \
    F(S, Tick, 0, almanac_tick, tick) \
    F(S, Observe, 1, almanac_report, observe)
MK_ENUM_DECLARE(almanac_command, ALMANAC_COMMAND_TABLE)

/** Each is answered with pc(AlmanacBracket): of the newest tick, of the tick with that seq, or of
 * the first tick whose time is at or after unix_ms. */
#define ALMANAC_QUERY_TABLE(F, S)             \
    F(S, Latest, 0, mk_unit, latest)          \
    F(S, Bracket, 1, mk_at_sequence, bracket) \
    F(S, AtOrAfter, 2, mk_at_timestamp, at_or_after)
MK_ENUM_DECLARE(almanac_query, ALMANAC_QUERY_TABLE)

/** Asks the committee with a linearizable read; blocks. One member answers, without a certificate.
 * MK_ENOTFOUND: the tick has not happened yet, or is no longer retained; reterr says which. Other
 * errors as mk_query_wait(). */
int almanac_query_wait(struct mk_bond *b, struct almanac_bracket *ret,
                       const struct almanac_query *q, uint32_t timeout_ms, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_ALMANAC_H */
