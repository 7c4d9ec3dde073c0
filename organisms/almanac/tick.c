/* tick.c - the types of Almanac, and what a reader does with them. */
#include "almanac/internal.h"
#include "typed.h"

#include <mosaik/crypto.h>

#include <inttypes.h>

MK_STRUCT_DEFINE(almanac_bracket, "AlmanacBracket", ALMANAC_BRACKET_TABLE)
MK_SEQ_DEFINE(almanac_readings, almanac_observation, ALMANAC_OPEN_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(almanac_report, "AlmanacReport", ALMANAC_REPORT_TABLE)
MK_ENUM_DEFINE(almanac_command, "AlmanacCommand", ALMANAC_COMMAND_TABLE)
MK_ENUM_DEFINE(almanac_query, "AlmanacQuery", ALMANAC_QUERY_TABLE)

struct mk_b16 almanac_observation_record(uint64_t seq, uint64_t unix_ms)
{
    struct mk_b16 record;

    for (unsigned i = 0; i < sizeof seq; i++) {
        record.b[i] = (uint8_t)(seq >> 8 * i);
        record.b[sizeof seq + i] = (uint8_t)(unix_ms >> 8 * i);
    }
    return record;
}

struct almanac_observation almanac_observe(const struct mk_key *key, const struct mk_id *module_id,
                                           uint64_t seq, uint64_t unix_ms)
{
    struct almanac_observation o = {.peer = key->peer, .unix_ms = unix_ms};
    struct mk_b16 record = almanac_observation_record(seq, unix_ms);
    struct mk_buf message = {0};

    mk_buf_put_str(&message, ALMANAC_OBSERVATION_TAG);
    mk_buf_put(&message, module_id->b, sizeof module_id->b);
    mk_buf_put(&message, record.b, sizeof record.b);
    mk_sign(key, mk_buf_bytes(&message), &o.signature);
    mk_buf_done(&message);
    return o;
}

int almanac_observation_verify(const struct almanac_observation *o, const struct mk_id *module_id,
                               uint64_t seq)
{
    struct mk_b16 record = almanac_observation_record(seq, o->unix_ms);

    return mk_verify_record(&o->peer, ALMANAC_OBSERVATION_TAG, module_id, MK_ID_BYTES(&record),
                            &o->signature);
}

int almanac_tick_check(const struct almanac_tick *t, uint64_t index, uint64_t first_seq,
                       const struct mk_id *module_id, struct mk_fault *reterr)
{
    if (t->seq != first_seq + index - 1)
        return mk_fault(reterr, MK_ECONFLICT,
                        "the committee is dishonest: it certified tick %" PRIu64
                        " in place of %" PRIu64,
                        t->seq, first_seq + index - 1);
    for (size_t i = 0; i < t->observed_at.n; i++) {
        if (almanac_observation_verify(&t->observed_at.v[i], module_id, t->seq) != 0)
            return mk_fault(reterr, MK_ECONFLICT,
                            "the committee is dishonest: tick %" PRIu64 " has a forged observation",
                            t->seq);
    }
    return 0;
}

struct almanac_bracket almanac_bracket_of(const struct almanac_tick *t, uint64_t previous_ms)
{
    uint64_t sorted[MK_ROSTER_MAX] = {0}, median;
    size_t n = t->observed_at.n;

    for (size_t i = 0; i < n; i++) {
        uint64_t ms = t->observed_at.v[i].unix_ms;
        size_t at = i;

        for (; at > 0 && sorted[at - 1] > ms; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = ms;
    }
    median = sorted[(n - 1) / 2];
    return (struct almanac_bracket){.seq = t->seq,
                                    .time_ms = median > previous_ms ? median : previous_ms,
                                    .min_ms = sorted[0],
                                    .median_ms = median,
                                    .max_ms = sorted[n - 1]};
}

void almanac_tick_print(struct mk_buf *out, const struct almanac_tick *t)
{
    struct almanac_bracket b = almanac_bracket_of(t, 0);

    mk_buf_printf(out, "tick %" PRIu64 " at %" PRIu64, t->seq, b.median_ms);
    if (t->observed_at.n == 1)
        mk_buf_put_str(out, " (one clock)");
    else
        mk_buf_printf(out, " (%zu clocks within %" PRIu64 " ms)", t->observed_at.n,
                      b.max_ms - b.min_ms);
}

int almanac_query_wait(struct mk_bond *b, struct almanac_bracket *ret,
                       const struct almanac_query *q, uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct typed_call call = {&almanac_query_type, q, &almanac_bracket_type, ret};

    return coa_typed_query(b, call, timeout_ms, reterr);
}
