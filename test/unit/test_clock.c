/* test_clock.c - the estimate of a committee's time (node/clock.h). */
#include "unit.h"

#include "node/clock.h"

#include <mosaik/world.h>

#define EPOCH_MS 1800000000000ull
#define HOUR_MS 3600000
#define RENEW_MS 5050u

/* A host whose clocks are wrong by so much, at true_ms after the epoch. */
struct host {
    struct mk_estimate estimate;
    uint64_t true_ms;
    int64_t wall_ahead_ms, mono_ppm;
    uint64_t asleep_ms;
};

static uint64_t host_mono_ns(const struct host *h)
{
    return (h->true_ms - h->asleep_ms) * (uint64_t)((int64_t)MK_MS + h->mono_ppm);
}

static uint64_t host_wall_ms(const struct host *h)
{
    return EPOCH_MS + h->true_ms + (uint64_t)h->wall_ahead_ms;
}

static struct mk_time host_read(const struct host *h)
{
    return mk_estimate_read(&h->estimate, host_mono_ns(h), host_wall_ms(h));
}

/* After a pause, a machine time of that age comes. */
static struct mk_time host_hear(struct host *h, uint64_t pause_ms, uint64_t age_ms)
{
    h->true_ms += pause_ms;
    mk_estimate_note(&h->estimate, EPOCH_MS + h->true_ms - age_ms, host_mono_ns(h),
                     host_wall_ms(h));
    return host_read(h);
}

static void test_an_idle_committee_convicts_no_right_clock(void **state)
{
    struct host h = {0};
    struct mk_time t = host_hear(&h, 0, 2 * HOUR_MS);

    (void)state;
    assert_false(t.sure);
    t = host_hear(&h, 300, 2 * HOUR_MS - 6000); /* another member's old time */
    assert_false(t.sure);
    assert_int_equal(t.ahead_ms, 0);
    assert_int_equal(t.ms, host_wall_ms(&h));
    t = host_hear(&h, 700, 20);
    assert_true(t.sure);
    assert_int_equal(t.ms, host_wall_ms(&h));
}

static void test_a_wrong_clock_is_named_and_left_out(void **state)
{
    static const int64_t errors[] = {2 * HOUR_MS, -2 * HOUR_MS, 30000, -30000, 9000ll * HOUR_MS};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(errors); i++) {
        struct host h = {.wall_ahead_ms = errors[i]};
        struct mk_time t;

        assert_false(host_hear(&h, 0, 5 * HOUR_MS).sure);
        assert_false(host_hear(&h, 1000, 20).sure);
        t = host_hear(&h, RENEW_MS, 20);
        assert_true(t.sure);
        assert_int_equal(t.ms, EPOCH_MS + h.true_ms - 20);
        assert_int_equal(t.ahead_ms - 20, errors[i]);
        h.true_ms += HOUR_MS; /* nothing is followed */
        assert_int_equal(host_read(&h).ms, EPOCH_MS + h.true_ms - 20);
        h.wall_ahead_ms = 0;
        assert_int_equal(host_read(&h).ahead_ms, 0);
    }
}

static void test_a_host_that_slept_keeps_its_wall_clock(void **state)
{
    struct host h = {0};

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        host_hear(&h, RENEW_MS, 20);
    h.true_ms += h.asleep_ms = HOUR_MS;
    assert_false(host_read(&h).sure);
    assert_int_equal(host_read(&h).ms, host_wall_ms(&h));
    assert_true(host_hear(&h, 100, 20).sure);
}

static void test_a_drifting_monotonic_clock_is_corrected(void **state)
{
    (void)state;
    for (int64_t ppm = -100000; ppm <= 100000; ppm += 50000) {
        struct host h = {.mono_ppm = ppm};

        for (unsigned i = 0; i < 20000; i++) {
            const struct mk_time t = host_hear(&h, RENEW_MS, i % 7 * 100);

            assert_true(t.sure);
            assert_in_range(t.least_ms, host_wall_ms(&h) - 1000, host_wall_ms(&h) + 1000);
        }
    }
}

/* It was two hours ahead, and did not count the hour for which it was down. */
static void test_the_estimate_comes_down_to_a_committee_that_lost_time(void **state)
{
    struct host h = {.wall_ahead_ms = -2 * HOUR_MS};
    struct mk_time t;

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        host_hear(&h, RENEW_MS, 20);
    assert_false(host_hear(&h, HOUR_MS + RENEW_MS, HOUR_MS).sure);
    t = host_hear(&h, RENEW_MS, HOUR_MS);
    assert_true(t.sure);
    assert_int_equal(t.ms, EPOCH_MS + h.true_ms - HOUR_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_idle_committee_convicts_no_right_clock),
        cmocka_unit_test(test_a_wrong_clock_is_named_and_left_out),
        cmocka_unit_test(test_a_host_that_slept_keeps_its_wall_clock),
        cmocka_unit_test(test_a_drifting_monotonic_clock_is_corrected),
        cmocka_unit_test(test_the_estimate_comes_down_to_a_committee_that_lost_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
