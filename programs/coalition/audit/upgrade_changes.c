/* upgrade_changes.c - compares the changes of a run with the state before it (upgrade.h). Only a
 * key's last change counts, and none that leaves it as it was. */
#include "organism/growth.h"
#include "upgrade.h"

enum changes_effect { EFFECT_ADDED, EFFECT_CHANGED, EFFECT_REMOVED, EFFECTS };
static const char *const effect_names[EFFECTS] = {"added", "changed", "removed"};

struct changes_tally {
    uint64_t count[EFFECTS];
    json_t *examples;
};

/* NULL for bytes that are absent. */
static json_t *changes_decode(const struct mk_type *t, const struct mk_bytes *bytes)
{
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    const void *value;
    json_t *json;

    if (t == NULL || bytes == NULL)
        return NULL;
    value = mk_decode_in(&arena, t, *bytes);
    if (value != NULL)
        mk_print_json(&text, t, value);
    json = json_loadb(mk_buf_text(&text), text.n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (json == NULL) /* such as a number that jansson cannot hold */
        json = value != NULL ? json_text(mk_buf_str(&text)) : json_hex(bytes->p, bytes->n);
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return json;
}

static void changes_note(struct changes_tally *tally, enum changes_effect effect, json_t *key,
                         json_t *before, json_t *after)
{
    json_array_append_new(tally->examples,
                          json_pack("{s:s, s:o*, s:o*, s:o*}", "change", effect_names[effect],
                                    "key", key, "before", before, "after", after));
}

static void changes_count_surface(struct changes_tally *tally, struct organism_run *r,
                                  const struct organism_change *c, uint64_t examples)
{
    const struct mk_surface_spec *spec = &r->changes.specs[c->surface];
    const bool is_entry = c->kind != ORGANISM_APPEND, has = c->kind != ORGANISM_DELETE;
    struct mk_bytes before = {0};
    enum changes_effect effect;
    bool had;

    if (is_entry && !organism_changes_is_last(&r->changes, c))
        return;
    had = is_entry && organism_changes_stored(&r->changes, c->surface, c->key, &before);
    if (had == has && (!has || mk_bytes_cmp(before, c->value) == 0))
        return;
    effect = !had ? EFFECT_ADDED : has ? EFFECT_CHANGED : EFFECT_REMOVED;
    if (tally->count[effect]++ < examples)
        changes_note(tally, effect, changes_decode(spec->key, &c->key),
                     changes_decode(spec->value, had ? &before : NULL),
                     changes_decode(spec->value, has ? &c->value : NULL));
}

static json_t *changes_time(uint64_t ms)
{
    struct mk_buf bytes = {0};
    json_t *json;

    if (ms == COA_NEVER)
        return NULL;
    mk_put_varint(&bytes, ms);
    json = changes_decode(&mk_u64_type, &(struct mk_bytes){bytes.p, bytes.n});
    mk_buf_done(&bytes);
    return json;
}

static void changes_count_timers(struct changes_tally *tally, const struct organism_run *r,
                                 uint64_t examples)
{
    struct organism_timers now;

    /* A cancelled timer would leave this table, so it stands there at time 0. */
    organism_timers_init(&now);
    for (const struct organism_change *c = r->changes.first; c != NULL; c = c->next) {
        if (c->kind == ORGANISM_SET_TIMER)
            organism_timers_set(&now, c->key, c->at_ms == COA_NEVER ? 0 : c->at_ms);
    }
    for (const struct organism_change *c = r->changes.first; c != NULL; c = c->next) {
        uint64_t before, after;
        enum changes_effect effect;

        if (c->kind != ORGANISM_SET_TIMER || !organism_timers_has(&now, c->key))
            continue;
        before = organism_timers_time(&r->machine->timers, c->key);
        after = organism_timers_time(&now, c->key);
        after = after == 0 ? COA_NEVER : after;
        organism_timers_set(&now, c->key, COA_NEVER);
        effect = before == COA_NEVER  ? EFFECT_ADDED
                 : after != COA_NEVER ? EFFECT_CHANGED
                                      : EFFECT_REMOVED;
        if (before != after && tally->count[effect]++ < examples)
            changes_note(tally, effect, json_text(mk_bytes_str(c->key)), changes_time(before),
                         changes_time(after));
    }
    organism_timers_clear(&now);
}

static json_t *changes_json(json_t *o, const struct changes_tally *tally)
{
    for (unsigned i = 0; i < EFFECTS; i++)
        mk_json_u64(o, effect_names[i], tally->count[i]);
    json_object_set_new(o, "examples", tally->examples);
    return o;
}

static bool changes_grows(const struct mk_type *t, uint16_t revision)
{
    const struct mk_field *newest = mk_type_newest_at(t, revision);

    return newest != NULL && newest->since == revision;
}

static void changes_list_answers(json_t *names, const struct coa_handler *v, unsigned n,
                                 uint16_t revision)
{
    for (unsigned i = 0; i < n; i++)
        if (v[i].since < revision && changes_grows(v[i].answer, revision))
            json_array_append_new(names, json_string(v[i].name));
}

/* The earlier surfaces and calls whose values or answers gain fields or variants. */
static json_t *changes_grown(const struct coa_organism *o, uint16_t revision)
{
    json_t *names = json_array();

    for (const struct mk_surface_spec *s = o->specs; s < o->specs + o->n_specs; s++)
        if (s->since < revision &&
            (changes_grows(s->key, revision) || changes_grows(s->value, revision)))
            json_array_append_new(names, json_string(s->name));
    changes_list_answers(names, o->commands, o->n_commands, revision);
    changes_list_answers(names, o->queries, o->n_queries, revision);
    return names;
}

void upgrade_changes_put(json_t *result, struct organism_run *r, uint64_t examples)
{
    const struct coa_organism *o = r->machine->organism->author;
    struct changes_tally tallies[ORGANISM_SURFACES_MAX] = {{{0}}};
    struct changes_tally timers = {.examples = json_array()};
    json_t *surfaces = json_array();
    unsigned n = 0;

    for (; n < o->n_specs && o->specs[n].since <= r->context.revision; n++)
        tallies[n].examples = json_array();
    for (const struct organism_change *c = r->changes.first; c != NULL; c = c->next) {
        if (c->kind != ORGANISM_SET_TIMER)
            changes_count_surface(&tallies[c->surface], r, c, examples);
    }
    changes_count_timers(&timers, r, examples);
    for (unsigned i = 0; i < n; i++) {
        json_t *named = json_pack("{s:s, s:s}", "kind", mk_surface_kind_name(o->specs[i].kind),
                                  "name", o->specs[i].name);

        json_array_append_new(surfaces, changes_json(named, &tallies[i]));
    }
    json_object_set_new(result, "surfaces", surfaces);
    json_object_set_new(result, "grown",
                        changes_grown(r->machine->organism->author, r->context.revision));
    json_object_set_new(result, "timers", changes_json(json_object(), &timers));
}
