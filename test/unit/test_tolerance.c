/* What a roster tolerates, for every size and trust, against counts over all sets of members. */
#include "unit.h"

#include <internal/tolerance.h>

#include <stdio.h>
#include <string.h>

static const char *described(struct mk_buf *out, enum mk_tolerance_form form,
                             const struct mk_tolerance *t, const struct mk_tolerance *before)
{
    mk_buf_clear(out);
    mk_tolerance_describe(out, form, t, before);
    return mk_buf_text(out);
}

/* The fewest members that the first q share with any q of n. */
static size_t least_overlap(size_t n, size_t q)
{
    size_t least = q;

    for (unsigned set = 0; set < 1u << n; set++)
        if ((size_t)__builtin_popcount(set) == q)
            least = mk_min(least, (size_t)__builtin_popcount(set & ((1u << q) - 1)));
    return least;
}

static void check_texts(const struct mk_tolerance *t)
{
    struct mk_buf text = {0};
    char expected[200];

    snprintf(expected, sizeof expected, "%zu of %zu sign, it takes %zu to forge and %zu to fork",
             t->quorum, t->members, t->to_forge, t->to_fork);
    assert_non_null(strstr(described(&text, MK_TOLERANCE_BRIEF, t, NULL), expected));
    described(&text, MK_TOLERANCE_SENTENCES, t, NULL);
    snprintf(expected, sizeof expected, "%zu must sign, so %zu may be down", t->quorum, t->spare);
    assert_int_equal(strstr(mk_buf_text(&text), expected) != NULL, t->spare > 0);
    snprintf(
        expected, sizeof expected,
        "It takes %zu dishonest hosts to forge data, %zu to show two histories, and %zu to stop",
        t->to_forge, t->to_fork, t->to_stop);
    assert_non_null(strstr(
        mk_buf_text(&text),
        t->to_forge > 1 ? expected : "one host alone can forge data, show two histories or stop"));
    assert_int_equal(strstr(mk_buf_text(&text), "a fourth host") != NULL,
                     t->members == 3 && t->rule != MK_TRUST_ALL);
    mk_buf_done(&text);
}

static void test_every_size_and_trust(void **state)
{
    static const size_t majority[] = {1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 8, 8};
    static const size_t two_thirds[] = {1, 2, 2, 3, 4, 4, 5, 6, 6, 7, 8, 8, 9, 10, 10};
    static const size_t to_stop[] = {1, 1, 1, 2, 2, 2, 3, 3, 3, 4, 4, 4, 5, 5, 5};
    static const size_t half[] = {1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 8};

    (void)state;
    assert_int_equal(MK_COUNT(majority), MK_ROSTER_MAX);
    for (unsigned rule = MK_TRUST_ALL; rule <= MK_TRUST_TWO_THIRDS; rule++) {
        for (size_t n = 1; n <= MK_ROSTER_MAX; n++) {
            const struct mk_tolerance t = mk_tolerance_of(rule, n);

            assert_int_equal(t.quorum,
                             rule == MK_TRUST_TWO_THIRDS ? two_thirds[n - 1] : majority[n - 1]);
            assert_int_equal(t.spare, n - t.quorum);
            assert_int_equal(t.to_forge, rule == MK_TRUST_ALL ? 1 : half[n - 1]);
            assert_int_equal(t.to_fork, rule == MK_TRUST_ALL ? 1 : least_overlap(n, t.quorum));
            assert_int_equal(t.to_stop, rule == MK_TRUST_TWO_THIRDS ? to_stop[n - 1]
                                        : n == 2                    ? 1
                                                                    : t.to_fork);
            check_texts(&t);
        }
    }
}

/* After a raise, readers still accept a majority. They rely on its having an honest signer. */
static void test_a_majority_is_as_hard_to_corrupt_as_two_thirds_to_fork(void **state)
{
    (void)state;
    for (size_t n = MK_TRUST_MEMBERS_MIN; n <= MK_ROSTER_MAX; n++)
        assert_true(mk_tolerance_of(MK_TRUST_MAJORITY, n).quorum >=
                    mk_tolerance_of(MK_TRUST_TWO_THIRDS, n).to_fork);
}

static void test_a_change_warns_of_each_loss_and_no_other(void **state)
{
    struct mk_buf text = {0};

    (void)state;
    for (unsigned rule = MK_TRUST_ALL; rule <= MK_TRUST_TWO_THIRDS; rule++) {
        for (size_t i = 0; i < (size_t)MK_ROSTER_MAX * MK_ROSTER_MAX; i++) {
            const struct mk_tolerance now = mk_tolerance_of(rule, 1 + i / MK_ROSTER_MAX);
            const struct mk_tolerance next = mk_tolerance_of(rule, 1 + i % MK_ROSTER_MAX);
            const char *said = described(&text, MK_TOLERANCE_WARNINGS, &next, &now);

            assert_int_equal(strstr(said, "can fork") != NULL, next.to_fork < now.to_fork);
            assert_int_equal(strstr(said, "can forge") != NULL, next.to_forge < now.to_forge);
            assert_int_equal(strstr(said, "can spare") != NULL, next.spare < now.spare);
            assert_int_equal(mk_tolerance_wants_raise(&now, &next),
                             rule == MK_TRUST_MAJORITY &&
                                 (next.members == 5 || next.members >= 7) &&
                                 (now.members <= 4 || now.members == 6 ||
                                  (now.members % 2 == 0 && next.members % 2 == 1)));
        }
    }
    mk_buf_done(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_size_and_trust),
        cmocka_unit_test(test_a_majority_is_as_hard_to_corrupt_as_two_thirds_to_fork),
        cmocka_unit_test(test_a_change_warns_of_each_loss_and_no_other),
    };

    return cmocka_run_group_tests_name("tolerance", tests, NULL, NULL);
}
