/* debugged.c - a WebAssembly module for test_debugging.py, which defines TYPE and REVISION. */
#include <coalition/main.h>
#include <coalition/organism.h>

#include <assert.h>
#include <stdio.h>
#include <string.h>

#ifndef TYPE
#define TYPE "debugged"
#define REVISION 0
#endif

#define ACT_TABLE(F, S) \
    F(S, mk_text, what) \
    F(S, mk_u64, n)
COA_STRUCT(act, "Act", ACT_TABLE)

enum { NUMBERS, TEXTS };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_ORDERED, "numbers", &mk_u64_type, &mk_u64_type},
    {MK_SURFACE_ORDERED, "texts", &mk_u64_type, &mk_text_type},
    {MK_SURFACE_STREAM, "items", NULL, &act_type}};

static void debugged_fill(struct coa_context *c, uint64_t n)
{
    for (uint64_t i = 0; i < n; i++) {
        char text[200] = {(char)('a' + i % 26)};

        coa_set(c, NUMBERS, &i, &i);
        coa_set(c, TEXTS, &i, &(struct mk_str){text, sizeof text});
    }
}

static void debugged_scan(struct coa_context *c, unsigned map, bool releases)
{
    struct mk_range_cursor cursor = {0};
    struct mk_str text, first = {0};
    uint64_t key, number;

    while (coa_range_next(c, map, &(struct mk_range){0}, &cursor, &key,
                          map == TEXTS ? (void *)&text : &number)) {
        assert(map == TEXTS ? text.p[0] == (char)('a' + key % 26) : number == key);
        if (releases)
            coa_release_reads(c);
        else if (map == TEXTS && key == 0)
            first = text;
    }
    assert(cursor.count == coa_count(c, map) && (first.n == 0 || first.p[0] == 'a'));
}

static int debugged_act(struct coa_context *c, const void *input)
{
    const struct act *in = input;
    char *null = (char *)c->source;

    if (mk_str_is(in->what, "fill")) {
        debugged_fill(c, in->n);
    } else if (mk_str_is(in->what, "null") || mk_str_is(in->what, "null and refuse")) {
        null[in->n] = 0;
        return mk_str_is(in->what, "null") ? 0 : coa_refuse(c, "no");
    } else if (mk_str_is(in->what, "fail")) {
        return coa_fail(c, (char[]){'#', (char)('a' + in->n), 0});
    } else if (mk_str_is(in->what, "assert")) {
        assert(in->n == 0);
    } else {
        for (uint64_t i = 0; i < in->n; i++) {
            if (mk_str_is(in->what, "numbers"))
                debugged_scan(c, NUMBERS, false);
            else if (mk_str_is(in->what, "keep") || mk_str_is(in->what, "release"))
                debugged_scan(c, TEXTS, mk_str_is(in->what, "release"));
            else
                printf("%.*s", (int)in->what.n, in->what.p);
        }
    }
    return 0;
}

static int debugged_ask(struct coa_context *c, const void *input)
{
    return debugged_act(c, input) != 0 ? MK_EREFUSED : coa_answer(c, &(uint64_t){1});
}

static const struct coa_handler commands[] = {
    {.name = "Act", .input = &act_type, .rule = debugged_act}};
static const struct coa_handler queries[] = {
    {.name = "Ask", .input = &act_type, .answer = &mk_u64_type, .rule = debugged_ask}};
static const struct coa_observed sources[] = {
    {"payer", {MK_SURFACE_STREAM, "items", NULL, &act_type}, debugged_act},
    {"seller", {MK_SURFACE_STREAM, "items", NULL, &act_type}, debugged_act},
    {"later", {MK_SURFACE_STREAM, "items", NULL, &act_type}, debugged_act, .since = 1}};
static const struct coa_organism organism = {.type = TYPE,
                                             .revision = REVISION,
                                             COA_SURFACES(surfaces),
                                             COA_COMMANDS(commands),
                                             COA_QUERIES(queries),
                                             .sources = sources,
                                             .n_sources = 2 + REVISION};

int main(int argc, char **argv)
{
    static const struct coa_service *services[2];

    if (coa_organism_define(&services[0], &organism, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
