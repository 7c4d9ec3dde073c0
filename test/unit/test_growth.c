/* Layouts that gain fields and variants (internal/growth.h): exact bytes, what is refused, and
 * random layouts against a model of old readers. */
#include <coalition/service.h>
#include <internal/calls.h>
#include <internal/growth.h>
#include <mosaik/text.h>

#include "../fuzz/targets.h"
#include "unit.h"

#include <stdlib.h>

#define SEEDS 3000u
#define ORDER "Order{items:*{n:u8,note@1:?str},gift@1:?bool,coupon@3:?{code:u8,cap@2:?u8}}"

static struct mk_arena arena;

void fuzz_broken(const char *what, const char *file, int line)
{
    fail_msg("%s:%d: %s", file, line, what);
    abort();
}

static const struct mk_type *type_of(struct mk_str layout)
{
    const struct mk_type *t = NULL;

    assert_int_equal(mk_type_of_grown_layout(NULL, &t, layout, &arena, NULL), 0);
    return t;
}

static const struct mk_type *type_at(const struct mk_type *t, uint16_t revision)
{
    struct mk_buf layout = {0};

    mk_layout_at(&layout, t, revision);
    return type_of(mk_arena_keep(&arena, &layout));
}

static struct mk_bytes unhex(const char *hex)
{
    const size_t n = strlen(hex) / 2;
    uint8_t *p = mk_arena_take(&arena, n + 1);

    assert_int_equal(mk_unhex(p, n, hex, 2 * n), 0);
    return MK_BYTES(p, n);
}

static void expect_bytes(const char *json, const char *hex)
{
    const struct mk_type *t = type_of(MK_STR(ORDER));
    void *value = mk_arena_take(&arena, t->size);
    struct mk_bytes bytes;

    assert_int_equal(coa_read_json(value, t, "order", mk_str_of(json), &arena, NULL), 0);
    bytes = mk_encode_in(&arena, t, value);
    assert_string_equal(mk_arena_hex(&arena, bytes.p, bytes.n), hex);
}

/* The examples of docs/spec/identity.md. */
static void test_added_fields_follow_the_first_encoding(void **state)
{
    const struct mk_id grown = mk_schema_digest(type_of(MK_STR(ORDER)));
    const struct mk_id first = mk_hash(mk_str_bytes(MK_STR("Order{items:*{n:u8}}")));

    (void)state;
    assert_true(mk_id_eq(&grown, &first));
    expect_bytes("{\"items\":[{\"n\":5},{\"n\":6}]}", "020506");
    expect_bytes("{\"items\":[{\"n\":5},{\"n\":6,\"note\":\"a\"}]}", "020506fe01050001016100");
    expect_bytes("{\"items\":[],\"gift\":true,\"coupon\":{\"code\":7,\"cap\":9}}",
                 "00fe01020101030401070109");
    mk_arena_done(&arena);
}

static void test_a_second_spelling_is_rejected(void **state)
{
    static const char *const wrong[] = {"00fe",                   /* no section */
                                        "00fe010100",             /* all absent */
                                        "00fe0100",               /* empty */
                                        "00fe00020101",           /* revision 0 */
                                        "00fe0103010100",         /* too long */
                                        "00fe0103",               /* cut off */
                                        "00fe8100020101",         /* not the shortest number */
                                        "00fe0102010101020101",   /* twice */
                                        "00fe030301070001020101", /* out of order */
                                        "00fe02020101", /* of a revision that added nothing here */
                                        "00fd01020101",
                                        "0000"};
    const struct mk_type *t = type_of(MK_STR(ORDER));
    void *value = mk_arena_take(&arena, t->size);

    (void)state;
    for (size_t i = 0; i < MK_COUNT(wrong); i++) {
        assert_int_equal(mk_decode(value, t, unhex(wrong[i]), &arena, NULL), MK_EMALFORMED);
        assert_int_equal(mk_decode_known(value, t, unhex(wrong[i]), &arena, NULL), MK_EMALFORMED);
    }
    assert_int_equal(mk_decode(value, t, unhex("00fe040100"), &arena, NULL), MK_EMALFORMED);
    assert_int_equal(mk_decode_known(value, t, unhex("00fe040100"), &arena, NULL), 0);
    mk_arena_done(&arena);
}

/* Services put this text into refusals, which are replicated. */
static void test_other_types_reject_a_trailer_as_any_other_rest(void **state)
{
    struct mk_fault fault;
    struct mk_opt_id value;

    (void)state;
    assert_int_equal(mk_decode(&value, &mk_opt_id_type, unhex("00fe01020101"), NULL, &fault),
                     MK_EMALFORMED);
    assert_string_equal(fault.text, "offset 1, field value: bytes after the end of the value");
    assert_int_equal(mk_type_of_layout(NULL, NULL, MK_STR(ORDER), &arena, NULL), MK_EMALFORMED);
    mk_arena_done(&arena);
}

static void test_places_that_cannot_grow_are_explained(void **state)
{
    static const char *const wrong[][2] = {
        {"A{n:u8,m@1:u8}", "m must be optional"},
        {"A{n:u8,m@1:?u8,k:u8}", "m is newer than k"},
        {"A(X=0,Y@2=1,Z@1=2)", "Y is newer than Z"},
        {"*A{m@1:?u8}", "m is the first of its type"},
        {"A(X@1=0)", "X is the first of its type"},
        {"K{n:u8,m@1:?u8}>u8", "keys, content and settings can gain only variants"},
        {"A{n:u8,m@0:?u8}", "from 1 to 65535"},
        {"A{n:u8,m@65536:?u8}", "from 1 to 65535"}};
    struct mk_type sorted = *type_of(MK_STR("*A{n:u8,m@1:?u8}"));
    struct mk_buf many = {0};
    struct mk_fault fault;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(wrong); i++) {
        assert_int_equal(
            mk_type_of_grown_layout(NULL, NULL, mk_str_of(wrong[i][0]), &arena, &fault),
            MK_EMALFORMED);
        assert_non_null(strstr(fault.text, wrong[i][1]));
    }
    sorted.flags = MK_SEQ_KEYED;
    assert_int_equal(mk_growth_check(&sorted, MK_GROWTH_VALUE, &fault), 0);
    sorted.flags = MK_SEQ_SORTED;
    assert_int_equal(mk_growth_check(&sorted, MK_GROWTH_VALUE, &fault), MK_EINVALID);
    assert_non_null(strstr(fault.text, "sorted list"));
    mk_buf_put_str(&many, "A{n:u8");
    for (unsigned i = 1; i <= MK_GROWTHS_MAX + 1; i++)
        mk_buf_printf(&many, ",m%u@%u:?u8", i, i);
    mk_buf_put_u8(&many, '}');
    assert_int_equal(
        mk_type_of_grown_layout(NULL, NULL, mk_arena_keep(&arena, &many), &arena, &fault),
        MK_EMALFORMED);
    assert_non_null(strstr(fault.text, "at most 64 revisions"));
    mk_arena_done(&arena);
}

static void test_a_mandate_does_not_allow_arguments_that_came_later(void **state)
{
    const struct mk_type *t = type_of(MK_STR("Pay{to:u8,memo@1:?u8,from@2:?u8}"));
    const struct coa_call then = {"Pay", .outer_tag = -1, .arguments = type_at(t, 1)};
    const struct coa_call other = {"Pay", .outer_tag = -1,
                                   .arguments = type_of(MK_STR("Pay{to:u16}"))};
    const struct mk_id pin = coa_call_pin(&then, &MK_ZERO_ID),
                       wrong = coa_call_pin(&other, &MK_ZERO_ID);
    struct coa_call now = {"Pay", .outer_tag = -1, .arguments = t};
    const struct mk_str later = MK_STR("{\"to\":1,\"from\":2}");
    struct mk_fault fault;
    struct mk_bytes sent;

    (void)state;
    assert_int_equal(coa_call_encode(&now, &sent, later, &arena, NULL), 0);
    assert_false(coa_call_take_pin(&now, &MK_ZERO_ID, &wrong));
    assert_true(coa_call_take_pin(&now, &MK_ZERO_ID, &pin));
    assert_string_equal(coa_call_signature(&now, &arena), "Pay {to:u8,memo@1:?u8}");
    assert_int_equal(coa_call_encode(&now, &sent, MK_STR("{\"to\":1,\"memo\":2}"), &arena, NULL),
                     0);
    assert_int_equal(coa_call_encode(&now, &sent, later, &arena, &fault), MK_EMALFORMED);
    assert_non_null(strstr(fault.text, "from was added after"));
    mk_arena_done(&arena);
}

/* --- random layouts --------------------------------------------------------------------------- */

static json_t *json_of(const struct mk_type *t, const void *value)
{
    struct mk_buf text = {0};
    json_t *json;

    mk_print_json(&text, t, value);
    json = json_loadb((const char *)text.p, text.n, JSON_DECODE_ANY, NULL);
    mk_buf_done(&text);
    return json;
}

static bool is_later(const char *name, unsigned revision)
{
    return strlen(name) == 4 && name[2] == '_' && (unsigned)(name[3] - '0') > revision;
}

/* What a reader of that revision should see, by the names alone; given. NULL: a later variant. */
/* NOLINTNEXTLINE(misc-no-recursion): the layouts are shallow */
static json_t *model(json_t *value, unsigned revision)
{
    json_t *seen = json_is_array(value) ? json_array() : json_object(), *part;
    bool known = !json_is_string(value) || !is_later(json_string_value(value), revision);
    const char *name;
    size_t i;

    json_array_foreach(value, i, part) known &=
        json_array_append_new(seen, model(part, revision)) == 0;
    json_object_foreach(value, name, part)
    {
        if (is_later(name, revision))
            known &= name[0] != 'V';
        else
            known &= json_object_set_new(seen, name, model(part, revision)) == 0;
    }
    name = json_object_iter_key(json_object_iter(seen));
    part = !json_is_array(value) && !json_is_object(value) ? json_incref(value) : json_incref(seen);
    /* A variant whose fields all came later has no payload yet. */
    if (name != NULL && name[0] == 'V' && json_object_size(json_object_get(seen, name)) == 0) {
        json_decref(part);
        part = json_string(name);
    }
    json_decref(seen);
    if (known)
        return part;
    json_decref(part);
    return NULL;
}

enum { SAME, SKIPPED, LATER_VARIANT };

static unsigned check_old_reader(const struct mk_type *t, const void *value, struct mk_bytes bytes,
                                 uint16_t revision)
{
    const struct mk_type *old = type_at(t, revision);
    void *read = mk_arena_take(&arena, old->size);
    json_t *whole = json_of(t, value), *expected = model(whole, revision), *seen;
    const bool uses_later = mk_value_after(t, value, revision) != NULL;
    struct mk_fault fault = {{0}};

    json_decref(whole);
    assert_int_equal(mk_decode(read, old, bytes, &arena, NULL) != 0, uses_later);
    assert_int_equal(mk_decode_known(read, old, bytes, &arena, &fault) == 0, expected != NULL);
    if (expected == NULL) {
        assert_true(mk_is_later_variant(&fault));
        return LATER_VARIANT;
    }
    seen = json_of(old, read);
    assert_true(json_equal(seen, expected));
    json_decref(seen);
    json_decref(expected);
    assert_int_equal(mk_bytes_eq(mk_encode_in(&arena, old, read), bytes), !uses_later);
    return uses_later ? SKIPPED : SAME;
}

static void test_random_layouts_have_one_encoding_that_old_readers_follow(void **state)
{
    unsigned outcomes[3] = {0};

    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct fuzz_random r = {seed};
        struct mk_buf input = {0};
        const struct mk_type *t;
        struct mk_str rest;
        void *value;

        fuzz_make_growth(&r, &input);
        assert_true(fuzz_growth(input.p, input.n));
        rest = mk_buf_str(&input);
        t = type_of(mk_str_cut(&rest, '\n'));
        value = mk_arena_take(&arena, t->size);
        assert_int_equal(mk_decode(value, t, mk_str_bytes(rest), &arena, NULL), 0);
        for (uint16_t revision = 0; revision < 4; revision++)
            outcomes[check_old_reader(t, value, mk_str_bytes(rest), revision)]++;
        for (unsigned i = 0; i < 3; i++) {
            input.p[input.n - 1 - fuzz_below(&r, rest.n)] = (uint8_t)fuzz_below(&r, 5);
            fuzz_growth(input.p, input.n);
        }
        mk_buf_done(&input);
        mk_arena_done(&arena);
    }
    for (size_t i = 0; i < MK_COUNT(outcomes); i++)
        assert_true(outcomes[i] > SEEDS / 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_added_fields_follow_the_first_encoding),
        cmocka_unit_test(test_a_second_spelling_is_rejected),
        cmocka_unit_test(test_other_types_reject_a_trailer_as_any_other_rest),
        cmocka_unit_test(test_places_that_cannot_grow_are_explained),
        cmocka_unit_test(test_a_mandate_does_not_allow_arguments_that_came_later),
        cmocka_unit_test(test_random_layouts_have_one_encoding_that_old_readers_follow),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
