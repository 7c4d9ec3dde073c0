/* consumer.c - reading the module from outside. */
#include "randomness/randomness.h"
#include "typed.h"

#include <inttypes.h>
#include <mosaik/feed.h>

int randomness_position_wait(struct mk_bond *b, struct randomness_position *ret,
                             uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct typed_call call = {&mk_unit_type, &(struct mk_unit){0}, &randomness_position_type,
                                    ret};

    return coa_typed_query(b, call, timeout_ms, reterr);
}

int randomness_tick_wait(struct mk_bond *b, struct randomness_tick *ret, uint64_t round,
                         uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr)
{
    struct randomness_tick tick = {0};
    struct mk_arena scratch = {0};
    struct mk_feed *feed;
    struct mk_bytes item;
    uint64_t index = 0, before;
    int rv = mk_feed_open(b, &feed, &randomness_surfaces[RANDOMNESS_BEACON], NULL, NULL, NULL);

    if (rv != 0)
        return mk_fault(reterr, rv, "beacon: %s", mk_strerror(rv));
    do {
        mk_arena_done(&scratch);
        before = index;
        rv = mk_feed_next_wait(feed, &item, &index, timeout_ms, &scratch, reterr);
        if (rv == 0)
            rv = mk_decode(&tick, &randomness_tick_type, item, NULL, reterr);
    } while (rv == 0 && tick.round < round);
    if (rv == 0 && tick.round > round)
        rv = mk_fault(reterr, MK_ENOTFOUND,
                      "round %" PRIu64 " %s; the next with a value is %" PRIu64, round,
                      index == before + 1 ? "was skipped" : "is not retained", tick.round);
    if (rv == 0) {
        *ret = tick;
        ret->proof.p = mk_arena_copy(a, tick.proof.p, tick.proof.n);
    }
    mk_arena_done(&scratch);
    mk_feed_close(feed);
    return rv;
}

uint64_t randomness_below(const struct mk_id *draw, uint64_t bound)
{
    mk_u128_d rest = 0;

    for (size_t i = sizeof draw->b; i-- > 0;)
        rest = (rest << 8 | draw->b[i]) % bound;
    return (uint64_t)rest;
}
