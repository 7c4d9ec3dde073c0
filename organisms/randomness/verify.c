/* verify.c - `randomness verify`: checks the sources' proofs again, as the machine did.
 *
 * A proof may cover the previous value, and an external one may rest on rosters that earlier ones
 * showed. So the rounds are checked in order, from the oldest that is retained. */
#include "randomness/internal.h"

#include <inttypes.h>
#include <mosaik/feed.h>

#define VERIFY_REPORT_TABLE(F, S) \
    F(S, mk_u64, round)           \
    F(S, mk_b32, value)           \
    F(S, mk_u64, verified)        \
    F(S, mk_u64, skipped)
MK_STRUCT_DECLARE(randomness_verified, VERIFY_REPORT_TABLE)
MK_STRUCT_DEFINE(randomness_verified, "BeaconVerified", VERIFY_REPORT_TABLE)

int randomness_audit_tick(struct randomness_audit *a, const struct randomness_tick *tick,
                          uint64_t index, struct mk_fault *reterr)
{
    const struct randomness_commit commit = {tick->round, tick->value, tick->proof};
    const struct randomness_position at = {tick->round, a->value, .time_ms = tick->committed_at};
    uint64_t next = a->index > 0 ? a->round + 1 : a->sources.first_round;
    struct mk_fault why = {"the module had no such round open"};

    a->proven = index == a->index + 1; /* after a gap the previous value is unknown */
    if (a->proven && (tick->round < next || a->sources.n == 0 ||
                      randomness_verify(&a->sources, &at, &commit, &a->book, &why) != 0))
        return mk_fault_from(reterr, MK_ESIGNATURE, &why,
                             "round %" PRIu64 " is certified but not proven: %s", tick->round,
                             why.text);
    a->verified += a->proven;
    a->skipped += a->proven ? tick->round - next : 0;
    a->index = index;
    a->round = tick->round;
    a->value = tick->value;
    return 0;
}

static int verify_until(struct randomness_audit *a, struct mk_bond *bond, uint64_t round,
                        uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_feed *feed;
    int rv = mk_feed_open(bond, &feed, &randomness_surfaces[RANDOMNESS_BEACON], NULL, NULL, NULL);

    if (rv != 0)
        return mk_fault(reterr, rv, "beacon: %s", mk_strerror(rv));
    do {
        struct randomness_tick tick;
        struct mk_arena arena = {0};
        struct mk_bytes item;
        uint64_t index;

        rv = mk_feed_next_wait(feed, &item, &index, timeout_ms, &arena, reterr);
        if (rv == 0)
            rv = mk_decode(&tick, &randomness_tick_type, item, NULL, reterr);
        if (rv == 0)
            rv = randomness_audit_tick(a, &tick, index, reterr);
        mk_arena_done(&arena);
    } while (rv == 0 && a->round < round);
    mk_feed_close(feed);
    if (rv == 0 && (!a->proven || a->round != round))
        return mk_fault(reterr, MK_ENOTFOUND, "round %" PRIu64 " %s", round,
                        a->proven ? "has no value" : "or the one before it is not retained");
    return rv;
}

int randomness_command_verify(struct coa_tool *t)
{
    struct randomness_audit a = {0};
    struct coa_start start = {0};
    struct mk_fault fault;
    struct mk_bond *bond;
    uint64_t round = 0;
    int rv, status = coa_tool_value(t, "ROUND", 0, &mk_u64_type, &round);

    t->reports = true;
    if (status == 0)
        status = coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), "randomness", &bond);
    if (status != 0)
        return status;
    rv = coa_module_start(&start, &t->coalition->config, COA_RANDOMNESS, &t->arena, &fault);
    if (rv == 0)
        rv = randomness_sources_init(&a.sources, &start, &fault);
    if (rv == 0)
        rv = verify_until(&a, bond, round, coa_tool_left_ms(t), &fault);
    if (rv == 0)
        coa_tool_say(t, &randomness_verified_type,
                     &(struct randomness_verified){a.round, a.value, a.verified, a.skipped});
    mk_evidence_book_done(&a.book);
    randomness_sources_done(&a.sources);
    return coa_tool_fail(t, rv, &fault);
}
