/* cmd_map.c - `coalition map get|list|watch FILE COMPONENT MAP [KEY]`: any map whose types this
 * build knows. Keys are given and printed as the hex of their encoding. */
#include "agent.h"
#include "collection.h"
#include "names.h"

#include <mosaik/map.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct map_input {
    struct words words; /* get, list or watch; FILE, COMPONENT, MAP, KEY */
    struct reach reach;
    uint64_t count;
};

static void map_parse(struct map_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"count", 'n', "N", "watch: exit after N changes", .number = &in->count, .min = 1,
         .max = UINT32_MAX},
        OPTIONS_IDENTITY(&in->reach),
        OPTION_EXPECT(&in->reach),
        OPTION_AGE(&in->reach),
        OPTION_THROUGH(&in->reach),
        OPTION_TIMEOUT(&in->reach, "the committee"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "get FILE COMPONENT MAP KEY\nlist FILE COMPONENT MAP\nwatch FILE COMPONENT MAP",
        .options = options,
        .json = "Print JSON: one object, or one per change",
        .verbs = (const char *const[]){"get", "list", "watch", NULL},
        .least = 4,
        .most = 5,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (in->words.n == 4 && strcmp(in->words.v[0], "get") == 0)
        wrong_usage("KEY is missing: give the hex of its encoding");
}

static json_t *map_entry_json(const struct mk_surface_spec *spec, struct mk_bytes key,
                              struct mk_bytes value)
{
    return json_pack("{s:o, s:o?}", "key", json_hex(key.p, key.n), "value",
                     value.p != NULL ? datum_json(spec->value, value) : NULL);
}

static void map_print_entry(const struct mk_surface_spec *spec, struct mk_bytes key,
                            struct mk_bytes value, bool json)
{
    json_t *o = map_entry_json(spec, key, value);

    if (json) {
        print_json(o);
    } else {
        printf("%s ", text_at(o, "key"));
        print_value(json_object_get(o, "value"));
        names_print_of("  # ", spec->key, key);
        putchar('\n');
        json_decref(o);
    }
    flush_output();
}

static void map_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                        uint64_t version)
{
    struct collection_watch *w = mk_map_owner(m);

    (void)version;
    if (collection_watch_take(w))
        map_print_entry(w->spec, key, value, w->json);
}

static void map_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    collection_watch_end(mk_map_owner(m), status, fault);
}

static int map_watch(struct agent *a, struct mk_bond *bond, const struct mk_surface_spec *spec,
                     const struct map_input *in)
{
    static const struct mk_map_cbs cbs = {.changed = map_changed, .ended = map_ended};
    struct collection_watch w = {spec, a->loop, in->count, in->words.json};
    int status;
    struct mk_map *m;

    mk_map_open(bond, &m, spec, &cbs, &w);
    status = collection_watch_run(&w);
    if (w.status == 0)
        mk_map_close(m);
    return status;
}

static int map_list(struct mk_bond *bond, const struct mk_surface_spec *spec,
                    const struct map_input *in)
{
    struct mk_fault fault = {{0}};
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    json_t *entries = json_array();
    struct mk_map *m;
    int rv;

    mk_map_open(bond, &m, spec, NULL, NULL);
    rv = mk_map_wait(m, in->reach.max_age_ms, in->reach.timeout_ms, &fault);
    while (rv == 0 && mk_map_each(m, &cursor, &key, &value)) {
        if (in->words.json)
            json_array_append_new(entries, map_entry_json(spec, key, value));
        else
            map_print_entry(spec, key, value, false);
    }
    if (rv == 0 && in->words.json)
        print_json(
            json_pack("{s:O, s:I}", "entries", entries, "version", (json_int_t)mk_map_version(m)));
    json_decref(entries);
    mk_map_close(m);
    return complain_of(rv, &fault);
}

static int map_get(struct agent *a, struct mk_bond *bond, const struct mk_surface_spec *spec,
                   const struct map_input *in)
{
    uint8_t key[MK_KEY_MAX];
    struct mk_bytes value;
    struct mk_fault fault = {{0}};
    size_t n;
    int rv;

    n = strlen(in->words.v[4]) / 2;
    if (n > sizeof key || mk_unhex(key, n, in->words.v[4], strlen(in->words.v[4])) != 0)
        return complain(
            STATUS_USAGE,
            "%s: expected hex, two digits per byte; `coalition get` takes a key as text",
            in->words.v[4]);
    rv = mk_map_lookup_wait(bond, spec, MK_BYTES(key, n), in->reach.max_age_ms,
                            in->reach.timeout_ms, &value, &a->arena, &fault);
    if (rv != 0)
        return collection_lookup_status(rv, in->words.v[4], &fault);
    map_print_entry(spec, MK_BYTES(key, n), value, in->words.json);
    return 0;
}

int cmd_map(int argc, char **argv)
{
    struct map_input in = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    const struct mk_surface_spec *spec = NULL;
    struct component c;
    struct mk_bond *bond;
    struct agent a;
    uint64_t deadline;
    int rv;

    map_parse(&in, argc, argv);
    deadline = deadline_in(in.reach.timeout_ms);
    rv = agent_open_to_read(&a, in.words.v[1], &in.reach);
    if (rv == 0)
        rv = agent_find(&a, in.words.v[2], &c);
    if (rv == 0)
        rv = agent_surface(&c, in.words.v[3], MK_SURFACE_MAP, &spec);
    if (rv == 0)
        rv = agent_bond_by(&a, in.words.v[2], &deadline, &c, &bond);
    in.reach.timeout_ms = left_until(deadline);
    if (rv == 0 && strcmp(in.words.v[0], "get") == 0)
        rv = map_get(&a, bond, spec, &in);
    else if (rv == 0 && strcmp(in.words.v[0], "list") == 0)
        rv = map_list(bond, spec, &in);
    else if (rv == 0)
        rv = map_watch(&a, bond, spec, &in);
    agent_close(&a);
    return rv;
}
