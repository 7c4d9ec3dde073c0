/* A series applies its commands in order and once, whatever the log holds (state/series.h). */
#include "state/sessions.h"
#include "state_bed.h"

#include <internal/levels.h>
#include <internal/series.h>

#define SERIES UINT64_C(0x7000)

static int at(struct bed *b, uint64_t place)
{
    const uint64_t slot = place == 0 ? 0 : 1 + place % MK_SERIES_WINDOW;

    return execute(b, SERIES | slot, MK_SERIES_NUMBER + place, place == 0 ? "" : "a=1", 0);
}

static bool runs(struct bed *b, uint64_t place)
{
    (void)at(b, place);
    return !b->last.refused && !b->last.repeated;
}

static void pass_time(struct bed *b, uint64_t ms)
{
    advance(b, 0, ms, 0);
    advance(b, 1, ms, 0);
}

static struct bed *opened(void)
{
    struct bed *b = bed_new();

    found(b);
    pass_time(b, 1000);
    assert_int_equal(at(b, 0), MK_EUNKNOWN); /* as in older releases */
    for (uint16_t level = 2; level <= MK_PROTOCOL_SERIES; level++)
        apply(b, &(struct mk_logged){.tag = mk_logged_Level, .u.level.protocol = level}, 0);
    assert_int_equal(at(b, 1), MK_EUNKNOWN);
    assert_int_equal(at(b, 0), MK_EEXISTS);
    return b;
}

static void only_the_next_place_runs(void **state)
{
    struct bed *b = opened();
    struct mk_buf image = {0};

    (void)state;
    assert_int_equal(at(b, 2), MK_EFULL);
    assert_true(runs(b, 1));
    assert_false(runs(b, 1));
    assert_true(b->last.repeated);
    assert_int_equal(at(b, 0), MK_EUNKNOWN);
    assert_int_equal(execute(b, SERIES | 999, MK_SERIES_NUMBER + 1, "a=1", 0), MK_EUNKNOWN);
    assert_int_equal(execute(b, SERIES, MK_SERIES_NUMBER + 2, "a=1", 0), MK_EUNKNOWN);

    mk_state_snapshot(b->s, &image);
    mk_state_free(b->s);
    b->s = state_of(b);
    assert_int_equal(mk_state_restore(b->s, mk_buf_bytes(&image), NULL), 0);
    assert_int_equal(at(b, 3), MK_EFULL);
    for (uint64_t place = 2; place <= MK_SERIES_WINDOW + 1; place++)
        assert_true(runs(b, place));
    assert_int_equal(at(b, 1), MK_EUNKNOWN);
    assert_false(runs(b, 2));
    assert_true(b->last.repeated);
    mk_buf_done(&image);
    bed_free(b);
}

static void nothing_runs_once_the_series_is_forgotten(void **state)
{
    struct bed *b = opened();

    (void)state;
    assert_true(runs(b, 1));
    for (uint64_t step = 1; step <= 20; step++)
        pass_time(b, step * MK_SESSION_LIFE_MS / 6);
    assert_int_equal(at(b, 1), MK_EUNKNOWN);
    assert_int_equal(at(b, 2), MK_EUNKNOWN);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_next_place_runs),
        cmocka_unit_test(nothing_runs_once_the_series_is_forgotten),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
