/* cmd_collection.c - `coalition collection get|list|watch|write FILE COMPONENT SHAPE NAME ...`: a
 * collection of any shape, for operators.
 *
 * One entry is read with a proof, except for a Vec's element: its identity in the
 * store is a label, not its index, so the element at an index is read from a verified copy of the
 * whole (docs/explanation/collections.md). */
#include "agent.h"
#include "collection.h"
#include "trace.h"

#include <mosaik/map.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct collection_input {
    struct words words; /* verb, FILE, COMPONENT, SHAPE, NAME, the rest */
    struct reach reach;
    struct surface_words surface;
    uint64_t count, reaches;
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
        {"reaches", 0, "VERSION", "list, and get of a vec: wait for this version or a later one",
         .number = &in->reaches, .max = UINT64_MAX},
        {"count", 'n', "N", "watch: exit after N changes", .number = &in->count, .min = 1,
         .max = UINT32_MAX},
        OPTIONS_IDENTITY(&in->reach),
        OPTION_EXPECT(&in->reach),
        OPTION_AGE(&in->reach),
        OPTION_THROUGH(&in->reach),
        OPTION_TRACE(&in->reach),
        OPTION_TIMEOUT(&in->reach, "the committee"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "get FILE COMPONENT SHAPE NAME [KEY|INDEX|ELEMENT]\nlist FILE COMPONENT SHAPE "
                 "NAME\nwatch FILE COMPONENT SHAPE NAME\nwrite FILE COMPONENT SHAPE NAME "
                 "WRITE...\ntxn FILE COMPONENT [--if ...] [--then ...] [--else ...]\nlease "
                 "grant|keep-alive|ttl|revoke|list FILE COMPONENT ...\nlock FILE COMPONENT SHAPE "
                 "NAME [KEY] [-- COMMAND...]",
        .options = options,
        .json = "Print JSON: one object, or one per change",
        .verbs =
            (const char *const[]){"get", "list", "watch", "write", "txn", "lease", "lock", NULL},
        .most = WORDS_ANY,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->words.n > 0 && collection_has_own_parser(in->words.v[0]))
        wrong_usage("put the options after `%s`", in->words.v[0]);
    if (in->words.n > 0 && in->words.n < 5 && strcmp(in->words.v[0], "get") == 0)
        wrong_usage("an argument is missing: expected get FILE COMPONENT SHAPE NAME; `coalition "
                    "get FILE KEY --map NAME` reads a map with fewer words");
    expect_words(&in->words, 5, WORDS_MAX,
                 "get, list, watch or write, then FILE COMPONENT SHAPE NAME");
}

static bool collection_verb_is(const struct collection_input *in, const char *verb)
{
    return strcmp(in->words.v[0], verb) == 0;
}

static int collection_declare(const struct collection_input *in, const struct component *c,
                              struct mk_surface_spec *ret)
{
    int status = surface_declare(ret, c, in->words.v + WORD_SHAPE, &in->surface);

    if (status == 0 && ret->kind == MK_SURFACE_STREAM && !collection_verb_is(in, "write"))
        return complain(
            STATUS_USAGE,
            "a stream is read with `coalition get --stream`, which replaces stream tail");
    return status;
}

/* --- entries ----------------------------------------------------------------------------- */

/** One line, or one object: of an entry of a list when `into` is given. */
static void collection_print_entry(json_t *taken, bool json, json_t *into)
{
    const char *key;
    json_t *value;
    bool first = true;

    if (into != NULL) {
        json_array_append_new(into, taken);
        return;
    }
    if (json) {
        print_json(taken);
        flush_output();
        return;
    }
    json_object_foreach(taken, key, value)
    {
        printf("%s", first ? "" : " ");
        print_value(value);
        first = false;
    }
    printf("\n");
    json_decref(taken);
    flush_output();
}

static void collection_print_view(const struct mk_surface_spec *spec, const struct mk_view *v,
                                  bool json, json_t *into)
{
    struct collection_cursor cursor = {0};
    struct collection_entry e;

    while (collection_next(v, &cursor, &e))
        collection_print_entry(collection_entry_json(spec, &e), json, into);
}

/* --- get ----------------------------------------------------------------------------------- */

static int collection_get_at(struct mk_bond *bond, const struct mk_surface_spec *spec,
                             const struct collection_input *in)
{
    struct mk_fault fault = {{0}};
    struct mk_collection *c;
    struct collection_entry e;
    uint64_t index;
    int rv;

    if (parse_u64(&index, in->words.v[WORD_ARGUMENTS], UINT64_MAX) != 0)
        return complain(STATUS_USAGE, "%s: no index", in->words.v[WORD_ARGUMENTS]);
    mk_collection_open(bond, &c, spec, NULL, NULL);
    rv = mk_collection_wait(c, in->reaches, left_until(in->deadline), &fault);
    if (rv == 0)
        rv = collection_entry_at(mk_collection_view(c), index, &e, &fault);
    if (rv == 0)
        collection_print_entry(collection_entry_json(spec, &e), in->words.json, NULL);
    mk_collection_close(c);
    return complain_of(rv, &fault);
}

int collection_lookup_status(int rv, const char *what, const struct mk_fault *fault)
{
    if (rv == MK_ENOTFOUND)
        return complain(STATUS_CHECK, "%s: not there, and the committee proved it", what);
    return complain_of(rv, fault);
}

static int collection_get_proven(struct agent *a, struct mk_bond *bond,
                                 const struct mk_surface_spec *spec,
                                 const struct collection_input *in)
{
    struct mk_bytes key, value;
    struct mk_fault fault = {{0}};
    struct collection_entry e;
    int rv = collection_key_parse(&key, spec, in->words.v[WORD_ARGUMENTS], &a->arena);

    if (rv != 0)
        return rv;
    if (spec->kind == MK_SURFACE_QUEUE) /* with the priority, which comes before the value */
        rv = mk_map_lookup_wait(bond, spec, key, in->reach.max_age_ms, left_until(in->deadline),
                                &value, &a->arena, &fault);
    else
        rv = mk_collection_lookup_wait(bond, spec, key, in->reach.max_age_ms,
                                       left_until(in->deadline), &value, &a->arena, &fault);
    if (rv != 0)
        return collection_lookup_status(
            rv, collection_is_single(spec->kind) ? spec->name : in->words.v[WORD_ARGUMENTS],
            &fault);
    e = collection_entry_of(spec, key, value);
    collection_print_entry(collection_entry_json(spec, &e), in->words.json, NULL);
    return 0;
}

/* --- list and watch -------------------------------------------------------------------------- */

static int collection_list(struct mk_bond *bond, const struct mk_surface_spec *spec,
                           const struct collection_input *in)
{
    struct mk_fault fault = {{0}};
    struct mk_collection *c;
    json_t *entries = in->words.json ? json_array() : NULL;
    int rv;

    mk_collection_open(bond, &c, spec, NULL, NULL);
    rv = mk_collection_wait(c, in->reaches, left_until(in->deadline), &fault);
    if (rv == 0)
        collection_print_view(spec, mk_collection_view(c), in->words.json, entries);
    if (rv == 0 && entries != NULL)
        print_json(json_pack("{s:O, s:I, s:I}", "entries", entries, "version",
                             (json_int_t)mk_collection_version(c), "time_ms",
                             (json_int_t)mk_collection_time_ms(c)));
    json_decref(entries);
    mk_collection_close(c);
    return complain_of(rv, &fault);
}

bool collection_watch_take(struct collection_watch *w)
{
    if (w->count > 0 && w->n == w->count)
        return false;
    if (++w->n == w->count)
        mk_loop_stop(w->loop);
    return true;
}

void collection_watch_end(struct collection_watch *w, int status, const struct mk_fault *fault)
{
    w->status = status;
    if (fault != NULL)
        w->fault = *fault;
    mk_loop_stop(w->loop);
}

int collection_watch_run(struct collection_watch *w)
{
    mk_loop_stop_on_signal(w->loop);
    mk_loop_run(w->loop);
    return complain_of(w->status, &w->fault);
}

/** Prints all entries at each certified version, which suits a small collection. */
static void collection_show(struct mk_collection *c)
{
    struct collection_watch *w = mk_collection_owner(c);
    uint64_t version = mk_collection_version(c);

    if (!collection_watch_take(w))
        return;
    if (w->json) {
        json_t *entries = json_array();

        collection_print_view(w->spec, mk_collection_view(c), true, entries);
        print_json(json_pack("{s:I, s:o}", "version", (json_int_t)version, "entries", entries));
    } else {
        printf("version %" PRIu64 ", %zu entries\n", version, mk_view_count(mk_collection_view(c)));
        collection_print_view(w->spec, mk_collection_view(c), false, NULL);
    }
    flush_output();
}

static void collection_updated(struct mk_collection *c, uint64_t version)
{
    (void)version;
    collection_show(c);
}

static void collection_ended(struct mk_collection *c, int status, const struct mk_fault *fault)
{
    collection_watch_end(mk_collection_owner(c), status, fault);
}

static int collection_watch(struct agent *a, struct mk_bond *bond,
                            const struct mk_surface_spec *spec, const struct collection_input *in)
{
    static const struct mk_collection_cbs cbs = {
        .synced = collection_show, .updated = collection_updated, .ended = collection_ended};
    struct collection_watch w = {spec, a->loop, in->count, in->words.json};
    int status;
    struct mk_collection *c;

    mk_collection_open(bond, &c, spec, &cbs, &w);
    status = collection_watch_run(&w);
    if (w.status == 0)
        mk_collection_close(c);
    return status;
}

/* --- write ----------------------------------------------------------------------------------- */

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

/** Words that get takes beside the name. */
static int collection_check_words(const struct collection_input *in,
                                  const struct mk_surface_spec *spec)
{
    unsigned wanted = collection_verb_is(in, "get") && !collection_is_single(spec->kind)
                          ? WORD_ARGUMENTS + 1
                          : WORD_ARGUMENTS;

    if (in->surface.lease != 0 && !collection_verb_is(in, "write"))
        return complain(STATUS_USAGE, "--lease is an option of write");
    if (collection_verb_is(in, "write") || in->words.n == wanted)
        return 0;
    return complain(STATUS_USAGE, "%s of a %s takes %s", in->words.v[0],
                    mk_surface_kind_name(spec->kind),
                    wanted == WORD_ARGUMENTS       ? "nothing beside its name"
                    : spec->kind == MK_SURFACE_VEC ? "an index"
                    : spec->kind == MK_SURFACE_SET ? "an element"
                                                   : "a key");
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
    rv = collection_verb_is(&in, "write") ? agent_open(&a, in.words.v[1], &in.reach)
                                          : agent_open_to_read(&a, in.words.v[1], &in.reach);
    if (rv == 0)
        rv = agent_find(&a, in.words.v[2], &c);
    if (rv == 0 && collection_verb_is(&in, "write"))
        rv = surface_check_writable(&c);
    if (rv == 0)
        rv = collection_declare(&in, &c, &spec);
    if (rv == 0)
        rv = collection_check_words(&in, &spec);
    if (rv == 0)
        rv = agent_bond_by(&a, in.words.v[2], &in.deadline, &c, &bond);
    if (rv == 0 && collection_verb_is(&in, "get"))
        rv = spec.kind == MK_SURFACE_VEC ? collection_get_at(bond, &spec, &in)
                                         : collection_get_proven(&a, bond, &spec, &in);
    else if (rv == 0 && collection_verb_is(&in, "list"))
        rv = collection_list(bond, &spec, &in);
    else if (rv == 0 && collection_verb_is(&in, "watch"))
        rv = collection_watch(&a, bond, &spec, &in);
    else if (rv == 0)
        rv = collection_write_one(&a, bond, &spec, &in);
    agent_close(&a);
    return rv;
}
