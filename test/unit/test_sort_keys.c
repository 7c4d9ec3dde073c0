/* test_sort_keys.c - the sort keys of ordered maps, and ranges of them. */
#include "unit.h"

#include <coalition/service.h>
#include <mosaik/range.h>

static struct mk_arena arena;

static const struct mk_type *type_of(const char *layout)
{
    const struct mk_type *t = NULL;

    assert_int_equal(mk_type_of_layout(NULL, &t, mk_str_of(layout), &arena, NULL), 0);
    return t;
}

static struct mk_sort_key from_json(const char *layout, const char *json, bool partial)
{
    struct mk_sort_key k;
    struct mk_fault fault;

    if (mk_sort_key_of_json(&k, type_of(layout), mk_str_of(json), partial, &fault) != 0)
        fail_msg("%s as %s: %s", json, layout, fault.text);
    return k;
}

static void assert_sort_key(struct mk_sort_key k, const char *hex)
{
    uint8_t expected[MK_SORT_KEY_MAX];

    assert_int_equal(mk_unhex(expected, strlen(hex) / 2, hex, strlen(hex)), 0);
    assert_true(mk_bytes_eq(MK_BYTES(k.b, k.n), MK_BYTES(expected, strlen(hex) / 2)));
}

/* These are in spec/identity.md, "Ordered maps". */
static void test_vectors(void **state)
{
    (void)state;
    assert_sort_key(from_json("u32", "300", false), "0000012c");
    assert_sort_key(from_json("i16", "-2", false), "7ffe");
    assert_sort_key(from_json("f32", "-1.0", false), "407fffff");
    assert_sort_key(from_json("bytes", "\"610062\"", false), "6100ff620000");
    assert_sort_key(from_json("*u8", "[7,0]", false), "0107010000");
    assert_sort_key(from_json("K{a:str,b:?u8}", "{\"a\":\"x\",\"b\":5}", false), "7800000105");
}

static void test_order(void **state)
{
    static const char *const rows[][9] = {
        {"u8", "0", "127", "128", "255"},
        {"u64", "0", "127", "128", "255", "256", "16384", "\"18446744073709551615\""},
        {"u128", "1", "\"18446744073709551616\"", "\"340282366920938463463374607431768211455\""},
        {"i8", "-128", "-1", "0", "127"},
        {"i64", "\"-9223372036854775808\"", "-129", "-1", "0", "1", "64"},
        {"i128", "\"-170141183460469231731687303715884105728\"", "-1", "0", "1"},
        {"f64", "-1e300", "-1.5", "-0.0", "0.0", "1e-300", "2.5"},
        {"bool", "false", "true"},
        {"str", "\"\"", "\"a\"", "\"aa\"", "\"ab\"", "\"b\"", "\"\xc3\xa9\""},
        {"bytes", "\"\"", "\"00\"", "\"0000\"", "\"00ff\"", "\"01\"", "\"ff\"", "\"ff00\""},
        {"?u16", "null", "0", "300"},
        {"*u16", "[]", "[0]", "[0,0]", "[0,300]", "[1]"},
        {"K{a:str,b:i32}", "{\"a\":\"a\",\"b\":-1}", "{\"a\":\"a\",\"b\":9}",
         "{\"a\":\"ab\",\"b\":-5}"},
    };

    (void)state;
    for (size_t r = 0; r < MK_COUNT(rows); r++) {
        for (size_t i = 2; rows[r][i] != NULL; i++) {
            const struct mk_sort_key a = from_json(rows[r][0], rows[r][i - 1], false);
            const struct mk_sort_key b = from_json(rows[r][0], rows[r][i], false);

            /* They differ before either ends, so neither starts with the other. */
            if (memcmp(a.b, b.b, mk_min(a.n, b.n)) >= 0)
                fail_msg("%s is not below %s", rows[r][i - 1], rows[r][i]);
        }
    }
}

static void test_enum(void **state)
{
    const struct mk_retirement_instant at = {mk_retirement_instant_AtTimestamp,
                                             .u.at_timestamp = {258}};
    const struct mk_type *t = &mk_retirement_instant_type;
    struct mk_sort_key k;

    (void)state;
    assert_int_equal(mk_sort_key_of(&k, t, mk_encode_in(&arena, t, &at), NULL), 0);
    assert_sort_key(k, "000000010000000000000102");
    assert_int_equal(mk_sort_key_of(&k, t, MK_BYTES("\x09\x00", 2), NULL), MK_EMALFORMED);
}

static void test_prefixes(void **state)
{
    const char *layout = "K{owner:str,of:{name:str,n:u8},last:u8}";
    struct mk_sort_key k;
    struct mk_fault fault;

    (void)state;
    assert_sort_key(from_json(layout, "{}", false), "");
    assert_sort_key(from_json(layout, "{\"owner\":\"a\"}", false), "610000");
    assert_sort_key(from_json(layout, "{\"owner\":\"a\"}", true), "61");
    assert_sort_key(from_json(layout, "{\"owner\":\"a\",\"of\":{\"name\":\"b\"}}", true),
                    "61000062");
    assert_sort_key(from_json("u8", "7", true), "07");
    assert_int_equal(
        mk_sort_key_of_json(&k, type_of(layout), MK_STR("{\"last\":1}"), false, &fault),
        MK_EMALFORMED);
    assert_non_null(strstr(fault.text, "owner"));
    assert_int_equal(
        mk_sort_key_of_json(&k, type_of(layout), MK_STR("{\"ownr\":1}"), false, &fault),
        MK_EMALFORMED);
}

static void test_refused_keys(void **state)
{
    static const struct {
        const char *layout, *key;
        size_t n;
    } bad[] = {{"u64", "", 0},          {"u64", "\x80\x00", 2}, {"u16", "\xff\xff\x04", 3},
               {"u8", "ab", 2},         {"bool", "\x02", 1},    {"str", "\x01\xff", 2},
               {"str", "\x02z", 2},     {"*u8", "\x7f\x01", 2}, {"K{a:u8,b:u8}", "a", 1},
               {"str", "\x81\x00z", 3}, {"id", "short", 5}};
    static const uint8_t zeros[MK_SORT_KEY_MAX];
    struct mk_bytes longest = MK_BYTES(zeros, MK_SORT_KEY_MAX / 2 - 1);
    struct mk_sort_key k;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(bad); i++)
        assert_int_equal(
            mk_sort_key_of(&k, type_of(bad[i].layout), MK_BYTES(bad[i].key, bad[i].n), NULL),
            MK_EMALFORMED);
    assert_int_equal(
        mk_sort_key_of(&k, &mk_blob_type, mk_encode_in(&arena, &mk_blob_type, &longest), NULL), 0);
    assert_int_equal(k.n, MK_SORT_KEY_MAX);
    longest.n++;
    assert_int_equal(
        mk_sort_key_of(&k, &mk_blob_type, mk_encode_in(&arena, &mk_blob_type, &longest), NULL),
        MK_ELIMIT);
}

/* Every cut by every prefix of one or two of these bytes, against every key of two. */
static void test_cuts(void **state)
{
    static const uint8_t some[] = {0, 1, 0xfe, 0xff};

    (void)state;
    for (unsigned i = 0; i < 3 * 16 * 16; i++) {
        const struct mk_sort_key prefix = {i / 256, {some[i % 4], some[i / 4 % 4]}};
        const struct mk_sort_key key = {2, {some[i / 16 % 4], some[i / 64 % 4]}};
        const int order = memcmp(key.b, prefix.b, prefix.n);
        const bool kept[] = {[MK_RANGE_PREFIX] = order == 0,
                             [MK_RANGE_FROM] = order >= 0,
                             [MK_RANGE_AFTER] = order > 0,
                             [MK_RANGE_THROUGH] = order <= 0,
                             [MK_RANGE_BEFORE] = order < 0};

        for (unsigned cut = 0; cut < MK_COUNT(kept); cut++) {
            struct mk_range r = {0};

            mk_range_narrow(&r, (enum mk_range_cut)cut, &prefix, &arena);
            assert_int_equal(mk_range_contains(&r, &key), kept[cut]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vectors),      cmocka_unit_test(test_order),
        cmocka_unit_test(test_enum),         cmocka_unit_test(test_prefixes),
        cmocka_unit_test(test_refused_keys), cmocka_unit_test(test_cuts),
    };
    const int rv = cmocka_run_group_tests(tests, NULL, NULL);

    mk_arena_done(&arena);
    return rv;
}
