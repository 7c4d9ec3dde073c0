/* How long a follower waits for a member that is silent, slow, or begins again and again. */
#include "reader/pace.h"
#include "unit.h"

#define PATIENCE (15 * MK_S)

/* The second in which a member that sends so many bytes in each is left; 0: not in an hour. */
static unsigned left_after(struct mk_pace *p, size_t rate, unsigned welcomes, const char *why)
{
    char text[MK_REASON_MAX];

    mk_pace_restart(p, 0);
    for (unsigned i = 0; i < welcomes; i++)
        mk_pace_welcome(p);
    for (unsigned s = 1; s < 3600; s++) {
        if (rate > 0)
            mk_pace_advance(p, s * MK_S, rate);
        if (s * MK_S >= mk_pace_deadline(p, (struct mk_arriving){0}, PATIENCE)) {
            mk_pace_expire(p, text, s * MK_S, (struct mk_arriving){0}, PATIENCE);
            assert_non_null(strstr(text, why));
            return s;
        }
    }
    return 0;
}

static void test_silence_and_trickles(void **state)
{
    struct mk_pace p = {0};

    (void)state;
    assert_int_equal(left_after(&p, MK_PACE_RATE, 1, ""), 0);
    assert_int_equal(left_after(&p, 0, 1, "silent"), 15);
    assert_int_equal(left_after(&p, MK_PACE_RATE, 2, "silent"), 15);
    assert_int_equal(left_after(&p, MK_PACE_RATE / 2, 1, "slow"), 30);
    assert_int_equal(left_after(&p, MK_PACE_RATE / 2, 1, ""), 0);
    for (unsigned i = 0; i < 40; i++)
        assert_in_range(left_after(&p, 1, 1, "slow"), 15, 16);
    assert_int_equal(left_after(&p, MK_PACE_RATE_MIN, 1, ""), 0);
}

static void test_a_part_of_a_message_counts(void **state)
{
    struct mk_arriving part = {(size_t)10 * MK_PACE_RATE, 14 * MK_S};
    struct mk_pace p = {0};

    (void)state;
    assert_int_equal(mk_pace_deadline(&p, part, PATIENCE), 25 * MK_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_silence_and_trickles),
        cmocka_unit_test(test_a_part_of_a_message_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
