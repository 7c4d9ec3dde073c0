/* test_grown.c - rules and calls of an organism in C whose types have grown, on one replica. */
#include "unit.h"

#include "organism/growth.h"
#include "organism/testing.h"

#include <internal/description.h>
#include <mosaik/text.h>

#define KIND(F, S)                 \
    F(S, Plain, 0, mk_unit, plain) \
    F(S, Gift, 1, mk_unit, gift, .since = 1)
MK_ENUM_DECLARE(kind, KIND)
MK_ENUM_DEFINE(kind, "Kind", KIND)
MK_OPTION_DECLARE(opt_u8, mk_u8)
MK_OPTION_DEFINE(opt_u8, mk_u8)
#define ITEM(F, S) \
    F(S, mk_u8, n) \
    F(S, opt_u8, extra, .since = 2)
COA_STRUCT(item, "Item", ITEM)

enum { ITEMS };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, "items", &kind_type, &item_type}};

enum { ECHO, STORE };
enum { NEW_KEY, NEW_FIELD, NEW_ANSWER };
static const struct item with_extra = {1, {true, 7}};
static struct mk_fault fault;

static int grown_echo(struct coa_context *c, const void *input)
{
    return coa_answer(c, input);
}

static int grown_store(struct coa_context *c, const void *input)
{
    const struct item *step = input;
    const struct kind key = {step->n == NEW_KEY ? kind_Gift : kind_Plain};

    assert_false(coa_get(c, ITEMS, &(struct kind){kind_Gift}, NULL) && c->revision == 0);
    coa_set(c, ITEMS, &key, step->n == NEW_FIELD ? &with_extra : step);
    return coa_answer(c, step->n == NEW_ANSWER ? &with_extra : step);
}

static const struct coa_handler commands[] = {{"Echo", &item_type, &item_type, grown_echo},
                                              {"Store", &item_type, &item_type, grown_store}};
static const struct coa_organism organism = {
    .type = "grown", .revision = 2, COA_SURFACES(surfaces), COA_COMMANDS(commands)};

static void test_each_addition_can_be_used_from_its_own_revision(void **state)
{
    static const char *const texts[] = {"Gift came with revision 1", "extra came with revision 2",
                                        "extra came with revision 2"};
    struct coa_test *t;

    (void)state;
    for (uint16_t revision = 0; revision <= 2; revision++) {
        assert_int_equal(coa_test_open(&t, &organism, NULL, revision, &fault), 0);
        for (unsigned step = NEW_KEY; step <= NEW_ANSWER; step++) {
            const bool early = revision < (step == NEW_KEY ? 1 : 2);

            assert_int_equal(
                coa_test_execute(t, NULL, "ann", STORE, &(struct item){(uint8_t)step}, &fault),
                early ? MK_EINVALID : 0);
            assert_true(!early || strstr(fault.text, texts[step]) != NULL);
        }
        assert_int_equal(coa_count(coa_test_state(t), ITEMS), revision);
        coa_test_close(t);
    }
}

/* The answer in hex, or the refusal. */
static void grown_expect(struct coa_test *t, uint32_t tag, struct mk_str arguments,
                         const char *expected)
{
    const struct mk_peer sender = coa_test_peer("ann");
    struct mk_buf call = {0};
    struct mk_bytes answer;

    mk_put_varint(&call, tag);
    mk_buf_put(&call, arguments.p, arguments.n);
    if (mk_solo_execute(t->solo, &answer, &sender, mk_buf_bytes(&call), &fault) == 0)
        mk_hex(fault.text, answer.p, answer.n);
    assert_string_equal(fault.text, expected);
    mk_buf_done(&call);
}

static void test_only_a_caller_who_asks_gets_the_added_fields(void **state)
{
    static const char unfit[] = "command: the arguments do not fit its layout";
    const struct mk_str extra = MK_STR("\1\xfe\2\2\1\7");
    struct coa_test *t;

    (void)state;
    assert_int_equal(coa_test_open(&t, &organism, NULL, 1, &fault), 0);
    grown_expect(t, ECHO, extra, unfit);
    grown_expect(t, ECHO + MK_FULL_ANSWER_TAG, MK_STR("\1"),
                 "command: unknown variant at revision 1");
    assert_int_equal(coa_test_upgrade(t, &fault), 0);
    grown_expect(t, ECHO, extra, "01");
    grown_expect(t, ECHO + MK_FULL_ANSWER_TAG, extra, "01fe02020107");
    grown_expect(t, ECHO, MK_STR("\1\xfe\3\2\1\7"), unfit); /* a machine skips nothing */
    coa_test_close(t);
}

/* That of an observer which adopts its source's revision 1 from the start, and 2 from `since`. */
static struct mk_str grown_describe(uint16_t since, uint16_t revision, struct mk_arena *a)
{
    const struct coa_adoption adopts[] = {{1, 0}, {2, since}};
    const struct coa_observed sources[] = {
        {"shop", surfaces[ITEMS], grown_echo, COA_ADOPTS(adopts)}};
    const struct coa_organism observer = {
        .type = "observer", .revision = 4, COA_SURFACES(surfaces), COA_SOURCES(sources)};
    struct mk_buf text = {0};
    struct coa_test *t;

    assert_int_equal(coa_test_open(&t, &observer, NULL, 0, &fault), 0);
    assert_true(mk_description_of(&text, &t->machine->base, revision));
    coa_test_close(t);
    return mk_arena_keep(a, &text);
}

static void test_an_adoption_cannot_move_into_a_revision_in_force(void **state)
{
    struct mk_buf warnings = {0};
    struct mk_arena a = {0};
    const struct mk_str in_force = grown_describe(4, 3, &a);

    (void)state;
    assert_int_equal(mk_description_compare(in_force, grown_describe(4, 4, &a), &warnings, &fault),
                     0);
    assert_int_equal(mk_description_compare(in_force, grown_describe(3, 4, &a), &warnings, &fault),
                     MK_ENOTSUP);
    assert_non_null(strstr(fault.text, "extra"));
    mk_buf_done(&warnings);
    mk_arena_done(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_addition_can_be_used_from_its_own_revision),
        cmocka_unit_test(test_only_a_caller_who_asks_gets_the_added_fields),
        cmocka_unit_test(test_an_adoption_cannot_move_into_a_revision_in_force),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
