/* test_ranges.c - ordered maps in rules (coalition/organism.h), on one replica. */
#include "unit.h"

#include "organism/script.h"

#include <internal/description.h>

#define ROWS 6u
#define COLUMNS 5u

#define CELL(F, S) F(S, mk_i32, row) F(S, mk_u8, column)
COA_STRUCT(cell, "Cell", CELL)
#define NUMBER(F, S) F(S, mk_u64, n)
COA_STRUCT(number, "Number", NUMBER)

enum { CELLS, TEXTS, PLAIN };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_ORDERED, "cells", &cell_type, &mk_u64_type},
    {MK_SURFACE_ORDERED, "texts", &mk_text_type, &mk_u64_type},
    {MK_SURFACE_MAP, "plain", &mk_u64_type, &mk_u64_type}};

static uint64_t model[ROWS * COLUMNS]; /* in the order of the keys; 0: absent */
static struct mk_fault fault;

static struct cell ranges_cell(uint64_t i)
{
    return (struct cell){((int32_t)(i / COLUMNS) - 3) * 100, (uint8_t)(i % COLUMNS)};
}

static void ranges_change(struct coa_context *c, uint64_t *cells, uint64_t i, uint64_t value)
{
    const struct cell key = ranges_cell(i);

    cells[i] = value;
    if (value == 0)
        coa_delete(c, CELLS, &key);
    else
        coa_set(c, CELLS, &key, &value);
}

/* Reads a random range, and changes the map as it goes. */
static void ranges_compare(struct coa_context *c, uint64_t *cells, uint64_t *random)
{
    const uint64_t form = organism_random(random, 4), at = organism_random(random, MK_COUNT(model));
    const struct cell bound = ranges_cell(at);
    struct mk_range range = {.reverse = organism_random(random, 2) == 0};
    struct mk_range_cursor cursor = {0};
    uint64_t value, n = 0;
    struct cell key;

    range.limit = (uint32_t)organism_random(random, 5);
    if (form > 0)
        coa_range_narrow(c, CELLS, &range,
                         form == 1   ? MK_RANGE_PREFIX
                         : form == 2 ? MK_RANGE_AFTER
                                     : MK_RANGE_THROUGH,
                         &bound, form == 1);
    for (uint64_t k = 0; k < MK_COUNT(model) && (range.limit == 0 || n < range.limit); k++) {
        const uint64_t i = range.reverse ? MK_COUNT(model) - 1 - k : k;
        const bool inside[] = {true, i / COLUMNS == at / COLUMNS, i > at, i <= at};

        if (cells[i] == 0 || !inside[form])
            continue;
        assert_true(coa_range_next(c, CELLS, &range, &cursor, &key, &value));
        assert_true(key.row == ranges_cell(i).row && key.column == ranges_cell(i).column);
        assert_int_equal(value, cells[i]);
        n++;
        if (organism_random(random, 3) == 0)
            ranges_change(c, cells, i, 0);
        if (organism_random(random, 3) == 0)
            ranges_change(c, cells, organism_random(random, MK_COUNT(model)), n);
    }
    assert_false(coa_range_next(c, CELLS, &range, &cursor, &key, &value));
}

/* Makes random changes, and keeps them if its input is odd. */
static int ranges_shuffle(struct coa_context *c, const void *input)
{
    const uint64_t seed = ((const struct number *)input)->n;
    uint64_t random = seed, cells[MK_COUNT(model)], count = 0;

    memcpy(cells, model, sizeof model);
    for (uint64_t left = organism_random(&random, 40); left > 0; left--) {
        const uint64_t i = organism_random(&random, MK_COUNT(model));

        ranges_compare(c, cells, &random);
        ranges_change(c, cells, i, organism_random(&random, 3));
    }
    for (uint64_t i = 0; i < MK_COUNT(model); i++) {
        const struct cell key = ranges_cell(i);

        assert_int_equal(coa_get(c, CELLS, &key, NULL), cells[i] != 0);
        count += cells[i] != 0;
    }
    assert_int_equal(coa_count(c, CELLS), count);
    if (seed % 2 == 0)
        return coa_refuse(c, "even: no");
    memcpy(model, cells, sizeof model);
    return 0;
}

static int ranges_store_text(struct coa_context *c, const void *input)
{
    static char letters[MK_KEY_MAX];
    const struct mk_str key = {memset(letters, 'a', sizeof letters),
                               ((const struct number *)input)->n};

    assert_false(coa_get(c, TEXTS, &key, NULL));
    coa_delete(c, TEXTS, &key);
    coa_set(c, TEXTS, &key, &(uint64_t){1});
    return 0;
}

static int ranges_misuse(struct coa_context *c, const void *input)
{
    const uint64_t n = ((const struct number *)input)->n;
    struct mk_range range = {0};

    if (n == 0)
        coa_next(c, CELLS, &(struct mk_id){{0}}, NULL, NULL);
    if (n == 1)
        coa_range_next(c, PLAIN, &range, &(struct mk_range_cursor){0}, NULL, NULL);
    if (n == 2)
        coa_range_narrow(c, CELLS, &range, MK_RANGE_FROM, &(struct cell){0}, 3);
    return 0;
}

enum { SHUFFLE, STORE_TEXT, MISUSE };
static const struct coa_handler commands[] = {{"Shuffle", &number_type, NULL, ranges_shuffle},
                                              {"StoreText", &number_type, NULL, ranges_store_text},
                                              {"Misuse", &number_type, NULL, ranges_misuse}};
static const struct coa_organism organism = {
    .type = "ranges", COA_SURFACES(surfaces), COA_COMMANDS(commands)};

static int ranges_open(void **state)
{
    return coa_test_open((struct coa_test **)state, &organism, NULL, 0, &fault);
}

static int ranges_close(void **state)
{
    coa_test_close(*state);
    return 0;
}

static int ranges_send(void **state, unsigned command, uint64_t n)
{
    return coa_test_execute(*state, NULL, "ann", command, &(struct number){n}, &fault);
}

static void test_a_rule_sees_its_own_changes(void **state)
{
    for (uint64_t seed = 1; seed < 400; seed++)
        assert_int_equal(ranges_send(state, SHUFFLE, seed), seed % 2 == 0 ? MK_EREFUSED : 0);
}

static void test_a_long_key_is_refused(void **state)
{
    struct mk_str key;

    assert_int_equal(ranges_send(state, STORE_TEXT, MK_SORT_KEY_MAX - 1), MK_EREFUSED);
    assert_string_equal(fault.text, "size: a key of an ordered map has over 512 bytes");
    assert_int_equal(ranges_send(state, STORE_TEXT, MK_SORT_KEY_MAX - 2), 0);
    assert_true(coa_range_next(coa_test_state(*state), TEXTS, &(struct mk_range){0},
                               &(struct mk_range_cursor){0}, &key, NULL));
    assert_int_equal(key.n, MK_SORT_KEY_MAX - 2);
}

static void test_misuse_fails_the_rule(void **state)
{
    static const char *const said[] = {"coa_range_next()", "not an ordered map", "more fields"};

    for (uint64_t n = 0; n < MK_COUNT(said); n++) {
        assert_int_equal(ranges_send(state, MISUSE, n), MK_EINVALID);
        assert_non_null(strstr(fault.text, said[n]));
    }
}

#define COLOUR(F, S) F(S, Red, 0, mk_unit, red) F(S, Blue, 1, mk_unit, blue, .since = 1)
MK_ENUM_DECLARE(colour, COLOUR)
MK_ENUM_DEFINE(colour, "Colour", COLOUR)

static void test_a_key_cannot_grow(void **state)
{
    static const struct mk_surface_spec grown[] = {
        {MK_SURFACE_ORDERED, "colours", &colour_type, &mk_u64_type}};
    static const struct coa_organism o = {.type = "grown", .revision = 1, COA_SURFACES(grown)};
    const struct coa_service *service;

    (void)state;
    assert_int_equal(coa_organism_define(&service, &o, &fault), MK_EINVALID);
    assert_non_null(strstr(fault.text, "cannot add `Blue`"));
}

/* No signature covers a map that a revision added, so only the stored layouts notice this. */
static void test_a_map_cannot_become_ordered(void **state)
{
    struct mk_buf warnings = {0};

    (void)state;
    assert_int_equal(mk_description_compare(MK_STR("revision\t1\nmap\tm\t1\t\tstr>u8\t\n"),
                                            MK_STR("revision\t1\nordered\tm\t1\t\tstr>u8\t\n"),
                                            &warnings, &fault),
                     MK_ENOTSUP);
    assert_non_null(strstr(fault.text, "the map m is now ordered"));
    mk_buf_done(&warnings);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_rule_sees_its_own_changes),
        cmocka_unit_test(test_a_long_key_is_refused),
        cmocka_unit_test(test_misuse_fails_the_rule),
        cmocka_unit_test(test_a_key_cannot_grow),
        cmocka_unit_test(test_a_map_cannot_become_ordered),
    };

    return cmocka_run_group_tests(tests, ranges_open, ranges_close);
}
