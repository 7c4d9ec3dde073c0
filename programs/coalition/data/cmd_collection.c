/* cmd_collection.c - `coalition collection write FILE COMPONENT SHAPE NAME ...`: changes a
 * collection of any shape. */
#include "agent.h"
#include "collection.h"
#include "trace.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct collection_input {
    struct words words; /* verb, FILE, COMPONENT, SHAPE, NAME, the rest */
    struct reach reach;
    struct surface_words surface;
    uint64_t deadline;
};

enum { WORD_SHAPE = 3, WORD_NAME, WORD_ARGUMENTS };

/* These verbs have parsers of their own, which get the line only if the verb comes first. */
static bool collection_has_own_parser(const char *verb)
{
    return strcmp(verb, "txn") == 0 || strcmp(verb, "lease") == 0 || strcmp(verb, "lock") == 0;
}

static void collection_parse(struct collection_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        OPTIONS_TYPES(&in->surface),
        OPTION_LEASE(&in->surface.lease),
        {"capacity", 0, "N", "The capacity of a bounded queue", .number = &in->surface.capacity,
         .min = 1, .max = UINT64_MAX},
        OPTIONS_IDENTITY(&in->reach),
        OPTION_EXPECT(&in->reach),
        OPTION_THROUGH(&in->reach),
        OPTION_TRACE(&in->reach),
        OPTION_TIMEOUT(&in->reach, "the committee"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "write FILE COMPONENT SHAPE NAME "
                 "WRITE...\ntxn FILE COMPONENT [--if ...] [--then ...] [--else ...]\nlease "
                 "grant|keep-alive|ttl|revoke|list FILE COMPONENT ...\nlock FILE COMPONENT SHAPE "
                 "NAME [KEY] [-- COMMAND...]",
        .options = options,
        .json = JSON_ONE,
        .verbs = (const char *const[]){"write", "txn", "lease", "lock", NULL},
        .most = WORDS_ANY,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->words.n > 0 && collection_has_own_parser(in->words.v[0]))
        wrong_usage("put the options after `%s`", in->words.v[0]);
    expect_words(&in->words, 5, WORDS_MAX, "write FILE COMPONENT SHAPE NAME WRITE...");
}

static int collection_write_one(struct agent *a, struct mk_bond *bond,
                                const struct mk_surface_spec *spec,
                                const struct collection_input *in)
{
    struct mk_fault fault = {{0}};
    struct mk_written written;
    json_t *course;
    struct mk_op op;
    int rv =
        op_parse(&op, spec, in->words.v + WORD_ARGUMENTS, in->words.n - WORD_ARGUMENTS, &a->arena);

    if (rv != 0)
        return rv;
    trace_begin(bond, &in->reach, left_until(in->deadline));
    rv = write_leased(bond, spec, &op, in->surface.lease, left_until(in->deadline), &written,
                      &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    course = trace_end(bond, &in->reach, left_until(in->deadline));
    if (!in->words.json) {
        printf("version %" PRIu64 "%s\n", written.version, written.changed ? "" : ", unchanged");
        trace_print(course);
        json_decref(course);
        return 0;
    }
    print_json(json_pack("{s:I, s:b, s:o*}", "version", (json_int_t)written.version, "changed",
                         written.changed, "trace", course));
    return 0;
}

int cmd_collection(int argc, char **argv)
{
    struct collection_input in = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    struct mk_surface_spec spec;
    struct component c;
    struct mk_bond *bond;
    struct agent a;
    int rv;

    collection_parse(&in, argc, argv);
    complain_at_stage(WRITE_UNSENT);
    in.deadline = deadline_in(in.reach.timeout_ms);
    rv = agent_open(&a, in.words.v[1], &in.reach);
    if (rv == 0)
        rv = agent_find(&a, in.words.v[2], &c);
    if (rv == 0)
        rv = surface_check_writable(&c);
    if (rv == 0)
        rv = surface_declare(&spec, &c, in.words.v + WORD_SHAPE, &in.surface);
    if (rv == 0)
        rv = agent_bond_by(&a, in.words.v[2], &in.deadline, &c, &bond);
    if (rv == 0)
        rv = collection_write_one(&a, bond, &spec, &in);
    agent_close(&a);
    return rv;
}
