/* Login tokens, and the time series behind the charts. */
#include "node/trends.h"
#include <mosaik/page.h>

#include "../unit/unit.h"

#include <stdio.h>

#define DAY_MS 86400000u
#define GAP (-1)

static void test_token(void **state)
{
    char token[MK_PAGE_TOKEN_TEXT];
    struct mk_key key, other;

    (void)state;
    mk_key_from_seed(&key, (uint8_t[32]){1});
    mk_key_from_seed(&other, (uint8_t[32]){2});
    mk_page_token(&key, 1000, token);
    assert_int_equal(mk_page_token_check(&key, mk_str_of(token), 999), 0);
    assert_int_equal(mk_page_token_check(&key, mk_str_of(token), 1000), MK_ESTALE);
    assert_int_equal(mk_page_token_check(&other, mk_str_of(token), 999), MK_ESIGNATURE);
    for (size_t i = 0; token[i] != '\0'; i++) {
        char digit = token[i];

        assert_int_equal(mk_page_token_check(&key, (struct mk_str){token, i}, 0), MK_EMALFORMED);
        token[i] = digit == '0' ? '1' : '0';
        assert_int_equal(mk_page_token_check(&key, mk_str_of(token), 0), MK_ESIGNATURE);
        token[i] = digit;
    }
}

/** The point so many steps before now, rounded. */
static int point(const struct mk_trends *s, const char *name, const char *range, uint64_t now_ms,
                 unsigned age)
{
    json_t *all = mk_trends_json(s, mk_str_of(range), now_ms);
    json_t *p = json_array_get(json_object_get(json_object_get(all, "series"), name),
                               MK_TREND_POINTS - 1 - age);
    int value = json_is_real(p) ? (int)(json_real_value(p) + 0.5) : GAP;

    json_decref(all);
    return value;
}

static void test_two_days(void **state)
{
    const uint64_t end = 2 * DAY_MS, spike = end - DAY_MS / 2;
    struct mk_trends s = {0};

    (void)state;
    for (uint64_t ms = 0; ms <= end; ms += MK_TREND_STEP_MS) {
        mk_trends_put(&s, "rate", MK_TREND_RATE, ms, 7 * ms / 1000);
        mk_trends_put(&s, "peak", MK_TREND_PEAK, ms, ms == spike || ms < DAY_MS ? 90 : 3);
    }
    for (unsigned age = 0; age < MK_TREND_POINTS; age++) {
        assert_int_equal(point(&s, "rate", "5m", end, age), 7);
        assert_int_equal(point(&s, "rate", "24h", end, age), 7);
        assert_int_equal(point(&s, "peak", "1h", end, age), 3);
        assert_int_equal(point(&s, "peak", "24h", end, age), age == MK_TREND_POINTS / 2 ? 90 : 3);
        assert_int_equal(point(&s, "peak", "1h", end + DAY_MS, age), GAP);
    }
    assert_null(mk_trends_json(&s, MK_STR("7d"), end));
    mk_trends_done(&s);
}

static void test_counter_begins_anew(void **state)
{
    static const int counts[] = {5000, 5010, 4, 10}, rates[] = {GAP, 5, GAP, 3};
    struct mk_trends s = {0};

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        mk_trends_put(&s, "rate", MK_TREND_RATE, i * MK_TREND_STEP_MS, (uint64_t)counts[i]);
        assert_int_equal(point(&s, "rate", "5m", i * MK_TREND_STEP_MS, 0), rates[i]);
    }
    mk_trends_done(&s);
}

static void test_full(void **state)
{
    char name[MK_TREND_NAME_MAX];
    struct mk_trends s = {0};

    (void)state;
    for (unsigned i = 0; i <= MK_TRENDS_MAX; i++) {
        snprintf(name, sizeof name, "%u", i);
        mk_trends_put(&s, name, MK_TREND_PEAK, 0, 9);
    }
    assert_int_equal(point(&s, name, "5m", 0, 0), GAP);
    mk_trends_put(&s, name, MK_TREND_PEAK, 400000, 1);
    assert_int_equal(point(&s, name, "24h", 400000, 0), 1);
    mk_trends_done(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_token),
        cmocka_unit_test(test_two_days),
        cmocka_unit_test(test_counter_begins_anew),
        cmocka_unit_test(test_full),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
