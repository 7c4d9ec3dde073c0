/* Slices, buffers, arenas, hex, UTF-8, faults. */
#include "unit.h"

#include <mosaik/display.h>
#include <mosaik/files.h>
#include <mosaik/refusal.h>
#include <mosaik/world.h>

static void test_hex(void **state)
{
    uint8_t out[2] = {7, 7};

    (void)state;
    assert_int_equal(mk_unhex(out, 2, "aBcD", 4), 0);
    unit_assert_hex(out, 2, "abcd");
    assert_int_equal(mk_unhex(out, 2, "abc", 3), MK_EMALFORMED);
    assert_int_equal(mk_unhex(out, 2, "abcdef", 6), MK_EMALFORMED);
    assert_int_equal(mk_unhex(out, 2, "0x12", 4), MK_EMALFORMED);
    assert_int_equal(mk_unhex(out, 2, "12 4", 4), MK_EMALFORMED);
    unit_assert_hex(out, 2, "abcd"); /* untouched by failures */
}

static void test_utf8(void **state)
{
    static const char *const good[] = {"",
                                       "abc",
                                       "\xce\xb1",
                                       "\xe2\x82\xac",
                                       "\xf0\x9f\x98\x80",
                                       "\xf4\x8f\xbf\xbf",
                                       "\xed\x9f\xbf",
                                       "\xee\x80\x80"};
    static const char *const bad[] = {"\x80",
                                      "\xc0\xaf",
                                      "\xc1\xbf",
                                      "\xe0\x9f\xbf",
                                      "\xed\xa0\x80",
                                      "\xf0\x8f\xbf\xbf",
                                      "\xf4\x90\x80\x80",
                                      "\xf5\x80\x80\x80",
                                      "\xff",
                                      "a\xce",
                                      "\xe2\x82",
                                      "\xe2\x28\xa1"};

    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++)
        assert_true(mk_utf8_valid(good[i], strlen(good[i])));
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_false(mk_utf8_valid(bad[i], strlen(bad[i])));
}

static void test_slices(void **state)
{
    (void)state;
    assert_true(mk_str_eq(MK_STR("ab"), mk_str_of("ab")));
    assert_false(mk_str_is(MK_STR("ab"), "abc"));
    assert_true(mk_bytes_cmp(MK_BYTES("a", 1), MK_BYTES("ab", 2)) < 0);
    assert_true(mk_bytes_cmp(MK_BYTES("b", 1), MK_BYTES("ab", 2)) > 0);
    assert_int_equal(mk_bytes_cmp(MK_BYTES("ab", 2), MK_BYTES("ab", 2)), 0);
    assert_true(mk_bytes_cmp((struct mk_bytes){0}, MK_BYTES("a", 1)) < 0);
    assert_true(mk_bytes_eq((struct mk_bytes){0}, MK_BYTES("a", 0)));
}

static void test_buf(void **state)
{
    struct mk_buf b = {0};

    (void)state;
    for (unsigned i = 0; i < 1000; i++)
        mk_buf_put_u8(&b, (uint8_t)i);
    mk_buf_drop_front(&b, 998);
    assert_int_equal(b.n, 2);
    assert_int_equal(b.p[1], 999 & 255);
    mk_buf_clear(&b);
    mk_buf_put_u32le(&b, 0x01020304);
    mk_buf_put_u64le(&b, 5);
    unit_assert_hex(b.p, b.n, "040302010500000000000000");
    mk_buf_clear(&b);
    mk_buf_printf(&b, "%d-%s", 7, "x");
    assert_true(mk_bytes_eq(mk_buf_bytes(&b), MK_BYTES("7-x", 3)));
    mk_buf_done(&b);
    assert_null(b.p);
}

static void test_arena(void **state)
{
    struct mk_arena a = {0};
    struct mk_str s;

    (void)state;
    for (size_t n = 0; n < 3000; n += 7) {
        uint8_t *p = mk_arena_take(&a, n);

        assert_int_equal((uintptr_t)p % 16, 0);
        for (size_t i = 0; i < n; i++)
            assert_int_equal(p[i], 0);
        memset(p, 0xff, n);
    }
    s = mk_arena_str(&a, MK_STR("name"));
    assert_string_equal(s.p, "name");
    assert_non_null(mk_arena_take(&a, 1000000));
    mk_arena_done(&a);
    assert_int_equal(a.used, 0);
}

static void test_fault(void **state)
{
    struct mk_fault f;
    char longer[600];

    (void)state;
    assert_int_equal(mk_fault(&f, MK_EINVALID, "a\nb\x1b[31m%c", 0x7f), MK_EINVALID);
    assert_string_equal(f.text, "a?b?[31m?");
    memset(longer, 'x', sizeof longer - 1);
    longer[sizeof longer - 1] = '\0';
    mk_fault(&f, MK_EINVALID, "%s", longer);
    assert_int_equal(strlen(f.text), MK_FAULT_MAX - 1);
    assert_int_equal(mk_fault(NULL, MK_EIO, "x"), MK_EIO);
    assert_string_equal(mk_strerror(MK_ENOTLEADER), "not the leader");
    assert_string_equal(mk_strerror(-999), "unknown error");
}

static void test_a_rule_is_the_whole_name_before_the_colon(void **state)
{
    (void)state;
    assert_true(mk_fault_is(&(struct mk_fault){"full: 64 bids"}, MK_RULE_FULL));
    assert_false(mk_fault_is(&(struct mk_fault){"name: \"full: \" is taken"}, MK_RULE_FULL));
    assert_false(mk_fault_is(&(struct mk_fault){"fullness: 3"}, MK_RULE_FULL));
    assert_false(mk_fault_is(&(struct mk_fault){"full"}, MK_RULE_FULL));
    assert_false(mk_fault_is(&(struct mk_fault){""}, MK_RULE_FULL));
    assert_false(mk_fault_is(NULL, MK_RULE_FULL));
}

static void test_scanning(void **state)
{
    struct mk_str s = mk_str_trim(MK_STR(" \tto:a,, b,\r\n"));

    (void)state;
    assert_false(mk_str_starts((struct mk_str){"to:", 2}, "to:"));
    assert_false(mk_str_skip(&s, "to;"));
    assert_true(mk_str_skip(&s, "to:"));
    assert_true(mk_str_is(mk_str_cut(&s, ','), "a"));
    assert_true(mk_str_is(mk_str_cut(&s, ','), ""));
    assert_true(mk_str_is(mk_str_cut(&s, ','), " b"));
    assert_non_null(s.p);
    assert_true(mk_str_is(mk_str_cut(&s, ','), ""));
    assert_null(s.p);
    assert_int_equal(mk_str_trim(MK_STR("  ")).n, 0);
}

static void test_numbers(void **state)
{
    static const char *const bad[] = {"", "-1", "+1", " 1", "1x", "18446744073709551616"};
    uint64_t v;

    (void)state;
    assert_int_equal(mk_str_u64(&v, MK_STR("18446744073709551615"), UINT64_MAX), 0);
    assert_int_equal(v, UINT64_MAX);
    assert_int_equal(mk_str_u64(&v, MK_STR("05"), 5), 0);
    assert_int_equal(mk_str_u64(&v, MK_STR("6"), 5), MK_EMALFORMED);
    for (size_t i = 0; i < MK_COUNT(bad); i++)
        assert_int_equal(mk_str_u64(&v, mk_str_of(bad[i]), UINT64_MAX), MK_EMALFORMED);
    assert_int_equal(v, 5);
    assert_int_equal(mk_min(2, UINT64_MAX), 2);
    assert_int_equal(mk_max(2, UINT64_MAX), UINT64_MAX);
    assert_int_equal(mk_add_sat(2, 3), 5);
    assert_int_equal(mk_add_sat(2, UINT64_MAX - 1), UINT64_MAX);
    assert_int_equal(mk_sub_sat(3, 2), 1);
    assert_int_equal(mk_sub_sat(2, 3), 0);
}

static void test_texts(void **state)
{
    const struct {
        uint8_t b[2];
    } pair = {{0xab, 1}};
    struct mk_arena a = {0};
    struct mk_buf b = {0};

    (void)state;
    assert_string_equal(MK_HEX(&pair), "ab01");
    assert_string_equal(mk_arena_hex(&a, pair.b, 1), "ab");
    assert_string_equal(mk_buf_text(&b), "");
    mk_buf_put_hex(&b, pair.b, 2);
    mk_buf_put_u8(&b, '!');
    assert_string_equal(mk_buf_text(&b), "ab01!");
    assert_int_equal(mk_str_bytes(mk_buf_str(&b)).n, 5);
    assert_true(mk_str_is(mk_bytes_str(mk_arena_keep_bytes(&a, &b)), "ab01!"));
    assert_null(b.p);
    assert_string_equal(mk_files_beside(&a, "d/e/file", MK_STR("x")), "d/e/x");
    assert_string_equal(mk_files_beside(&a, "d/file", MK_STR("/x")), "/x");
    assert_string_equal(mk_files_beside(&a, "file", MK_STR("x")), "x");
    mk_arena_done(&a);
}

static void test_list_is_emptied_while_visited(void **state)
{
    struct digit {
        int value;
        struct mk_list node;
    } v[] = {{.value = 1}, {.value = 2}, {.value = 3}};
    struct mk_list head;
    int seen = 0;

    (void)state;
    mk_list_init(&head);
    for (size_t i = 0; i < MK_COUNT(v); i++)
        mk_list_add_tail(&head, &v[i].node);
    mk_list_each_of (struct digit, d, &head, node) {
        mk_list_del(&d->node);
        seen = 10 * seen + d->value;
    }
    mk_list_each_of (const struct digit, d, &head, node)
        seen += d->value;
    assert_int_equal(seen, 123);
    assert_null(mk_list_after(&head, &head, 0));
}

static void assert_displayed(const char *text, const char *braces, const char *json)
{
    struct mk_arena arena = {0};
    struct mk_buf out = {0};

    assert_string_equal(mk_display_text(&arena, mk_str_of(text)).p, braces);
    mk_display_put(&out, mk_str_of(text), MK_DISPLAY_JSON);
    assert_string_equal(mk_buf_text(&out), json);
    mk_buf_done(&out);
    mk_arena_done(&arena);
}

static void test_display(void **state)
{
    (void)state;
    assert_displayed("", "", "");
    assert_displayed("\t\u20ac\n", "\t\u20ac\n", "\t\u20ac\n");
    assert_displayed("\r\x1b\xc2\x9b.", "\\u{d}\\u{1b}\\u{9b}.", "\\u000d\\u001b\\u009b.");
    assert_displayed("\U000e0041", "\\u{e0041}", "\\udb40\\udc41");
    assert_displayed("r\xe9s", "r\\u{fffd}s", "r\\ufffds");
    assert_displayed("\u200dx\u200d\u200d", "\\u{200d}x\u200d\\u{200d}", "\\u200dx\u200d\\u200d");
    assert_true(mk_display_is_unsafe(0x202e) && mk_display_is_unsafe(0x2066));
    assert_false(mk_display_is_unsafe(0x202f) || mk_display_is_unsafe(0x5d0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hex),
        cmocka_unit_test(test_utf8),
        cmocka_unit_test(test_slices),
        cmocka_unit_test(test_buf),
        cmocka_unit_test(test_arena),
        cmocka_unit_test(test_fault),
        cmocka_unit_test(test_scanning),
        cmocka_unit_test(test_numbers),
        cmocka_unit_test(test_texts),
        cmocka_unit_test(test_list_is_emptied_while_visited),
        cmocka_unit_test(test_display),
        cmocka_unit_test(test_a_rule_is_the_whole_name_before_the_colon),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
