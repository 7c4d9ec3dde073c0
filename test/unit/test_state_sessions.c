/* test_state_sessions.c - how long a state remembers answers, and which sessions it evicts. */
#include "state/sessions.h"
#include "state_bed.h"

#include <internal/levels.h>

static void a_session_keeps_its_last_answer_for_an_hour(void **state)
{
    struct bed *b = bed_new();

    (void)state;
    found(b);
    for (unsigned i = 0; i < 2; i++)
        advance(b, i, 1000, 0);
    assert_int_equal(execute(b, 7, 1, "set a 1", 0), 0);
    assert_int_equal(b->last.changed, 1);
    assert_int_equal(execute(b, 7, 1, "set a 1", 0), 0);
    assert_true(b->last.repeated);
    assert_int_equal(b->last.changed, 0);
    assert_int_equal(execute(b, 7, 3, "set a 3", 0), 0); /* numbers may skip */
    assert_int_equal(execute(b, 7, 2, "set a 2", 0), MK_EUNKNOWN);
    for (unsigned i = 0; i < 2; i++)
        advance(b, i, 1000 + HOUR - 1, 0);
    assert_int_equal(execute(b, 7, 3, "set a 3", 0), 0);
    for (unsigned i = 0; i < 2; i++)
        advance(b, i, 1000 + HOUR, 0);
    assert_int_equal(execute(b, 7, 3, "set a 3", 0), MK_EUNKNOWN);
    assert_int_equal(mk_state_surfaces(b->s)->v[0].index, 2);
    bed_free(b);
}

/* The first Advance after a rest only moves the median to another reading from before the rest. */
static void a_session_outlasts_a_rest_that_ends_in_two_steps(void **state)
{
    struct bed *b = bed_new();

    (void)state;
    found(b);
    for (uint16_t level = 2; level <= 3; level++)
        apply(b, &(struct mk_logged){.tag = mk_logged_Level, .u.level.protocol = level}, 0);
    for (unsigned i = 0; i < 3; i++)
        advance(b, i, 1000 + 10 * i, 0);
    assert_int_equal(execute(b, 7, 1, "set a 1", 0), 0);
    for (unsigned i = 0; i < 3; i++)
        advance(b, i, 5 * HOUR, 0);
    assert_int_equal(execute(b, 7, 1, "set a 1", 0), 0);
    assert_true(b->last.repeated);
    for (unsigned i = 0; i < 3; i++)
        advance(b, i, 6 * HOUR, 0);
    assert_int_equal(execute(b, 7, 2, "set a 2", 0), MK_EUNKNOWN);
    bed_free(b);
}

static void a_refusal_is_kept_too_and_unchanged_makes_no_commit(void **state)
{
    struct bed *b = bed_new();

    (void)state;
    found(b);
    assert_int_equal(execute(b, 1, 1, "nonsense", 0), MK_EREFUSED);
    assert_int_equal(execute(b, 1, 1, "nonsense", 0), MK_EREFUSED);
    assert_true(b->last.repeated);
    assert_int_equal(execute(b, 1, 2, "set a 1", 0), 0);
    assert_int_equal(execute(b, 1, 3, "set a 1", 0), 0);
    assert_int_equal(b->last.changed, 0);
    assert_int_equal(mk_state_surfaces(b->s)->v[0].index, 1);
    bed_free(b);
}

static void too_many_sessions_forget_the_least_recently_used(void **state)
{
    struct bed *b = bed_new();

    (void)state;
    found(b);
    for (uint64_t i = 1; i <= 65536; i++)
        assert_int_equal(execute(b, i, 1, "tick 1", 0), 0);
    assert_int_equal(execute(b, 1, 2, "tick 1", 0), 0); /* the oldest is used again */
    assert_int_equal(execute(b, 70000, 1, "tick 1", 0), 0);
    assert_int_equal(execute(b, 2, 2, "tick 1", 0), MK_EUNKNOWN); /* the next oldest went */
    assert_int_equal(execute(b, 1, 2, "tick 1", 0), 0);
    assert_true(b->last.repeated);
    bed_free(b);
}

static void a_peer_of_many_sessions_loses_its_own(void **state)
{
    struct mk_sessions s;
    struct mk_peer victim = {{1}}, greedy = {{2}};
    struct mk_bytes kept;

    (void)state;
    mk_sessions_init(&s, 1);
    mk_sessions_keep(&s, &victim, 7, 1, 1000, MK_BYTES("x", 1));
    for (uint64_t i = 0; i < UINT64_C(2) * MK_SESSIONS_MAX; i++) {
        mk_sessions_keep(&s, &greedy, i, 1, 1000, MK_BYTES("y", 1));
        mk_sessions_trim(&s, MK_PROTOCOL_SESSIONS);
    }
    assert_int_equal(s.table.n, MK_SESSIONS_MAX);
    assert_int_equal(mk_sessions_look(&s, &victim, 7, 1, &kept), MK_SESSION_REPEATED);
    assert_int_equal(mk_sessions_look(&s, &greedy, 2, 2, &kept), MK_SESSION_UNKNOWN);
    mk_sessions_done(&s);
}

static void advance_all(struct bed *b, uint64_t ms)
{
    for (unsigned i = 0; i < 3; i++)
        advance(b, i, ms, 0);
}

/* A writer that is no member has lost its session 1. */
static struct bed *bed_after_eviction(uint16_t newest)
{
    struct bed *b = bed_new();

    found(b);
    for (uint16_t level = 2; level <= newest; level++)
        apply(b, &(struct mk_logged){.tag = mk_logged_Level, .u.level.protocol = level}, 0);
    advance_all(b, 1000);
    b->sender = (struct mk_peer){{1}};
    for (uint64_t i = 1; i <= MK_SESSIONS_MAX + 1; i++)
        assert_int_equal(execute(b, i, 1, "set a 1", 0), 0);
    return b;
}

static void an_evicted_session_stays_unknown_after_a_snapshot_and_a_rest(void **state)
{
    struct bed *b = bed_after_eviction(MK_PROTOCOL_EVICTIONS);
    const struct mk_id before = mk_state_hash(b->s);
    struct mk_buf image = {0};
    struct mk_id after;

    (void)state;
    mk_state_snapshot(b->s, &image);
    mk_state_free(b->s);
    b->s = state_of(b);
    assert_int_equal(mk_state_restore(b->s, mk_buf_bytes(&image), NULL), 0);
    after = mk_state_hash(b->s);
    assert_true(mk_id_eq(&before, &after));
    advance_all(b, 5 * HOUR);
    advance_all(b, 5 * HOUR + MK_SESSION_IDLE_NS / MK_MS);
    assert_int_equal(execute(b, 1, 1, "set a 1", 0), MK_EUNKNOWN);
    mk_buf_done(&image);
    bed_free(b);
}

static void an_older_log_replays_evictions_as_it_was_applied(void **state)
{
    struct bed *b = bed_after_eviction(MK_PROTOCOL_EVICTIONS - 1);

    (void)state;
    assert_int_equal(execute(b, 1, 1, "set a 1", 0), 0);
    assert_false(b->last.repeated);
    bed_free(b);
}

static void a_flood_of_sessions_waits_until_its_evicted_ones_expire(void **state)
{
    struct bed *b = bed_after_eviction(MK_PROTOCOL_EVICTIONS);
    const struct mk_peer flooder = b->sender;
    uint64_t next = MK_SESSIONS_MAX + 2;

    (void)state;
    while (next < UINT64_C(2) * MK_SESSIONS_MAX && execute(b, next, 1, "set a 1", 0) == 0)
        next++;
    assert_int_equal(execute(b, next, 1, "set a 1", 0), MK_EFULL);
    assert_int_equal(execute(b, next - 1, 2, "set a 1", 0), 0);
    b->sender = (struct mk_peer){{2}};
    assert_int_equal(execute(b, 1, 1, "set a 1", 0), 0);
    b->sender = flooder;
    while (mk_state_waits_for(b->s) < HOUR)
        advance_all(b, mk_state_waits_for(b->s));
    assert_in_range(mk_state_time_ms(b->s), MK_SESSION_RETRIED_MS, MK_SESSION_RETRIED_MS + 60000);
    assert_int_equal(execute(b, next, 1, "set a 1", 0), 0);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_session_keeps_its_last_answer_for_an_hour),
        cmocka_unit_test(a_session_outlasts_a_rest_that_ends_in_two_steps),
        cmocka_unit_test(a_refusal_is_kept_too_and_unchanged_makes_no_commit),
        cmocka_unit_test(too_many_sessions_forget_the_least_recently_used),
        cmocka_unit_test(a_peer_of_many_sessions_loses_its_own),
        cmocka_unit_test(an_evicted_session_stays_unknown_after_a_snapshot_and_a_rest),
        cmocka_unit_test(an_older_log_replays_evictions_as_it_was_applied),
        cmocka_unit_test(a_flood_of_sessions_waits_until_its_evicted_ones_expire),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
