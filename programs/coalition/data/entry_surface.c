/* entry_surface.c - which surface `coalition get`, `put` or `del` means, and which options of `get`
 * apply to it. */
#include "code_origin.h"
#include "entry.h"
#include "known_services.h"
#include "project.h"

#include <coalition/service.h>
#include <internal/calls.h>

#include <string.h>

/** The surfaces among which a command chooses. */
enum entry_class { ENTRY_MAPS, ENTRY_COLLECTIONS, ENTRY_STREAMS, ENTRY_ANY };

struct entry_search {
    enum entry_class among;
    const char *name; /* NULL: any */
    size_t found;
    struct mk_buf choices; /* the options that name each surface of the class */
};

static bool entry_class_has(enum entry_class among, enum mk_surface_kind kind)
{
    if (among == ENTRY_MAPS)
        return mk_surface_is_map(kind);
    return among == ENTRY_ANY || (among == ENTRY_STREAMS) == (kind == MK_SURFACE_STREAM);
}

static void entry_choose(struct entry_call *c, const struct component *k,
                         const struct mk_surface_spec *spec)
{
    c->spec = spec;
    c->label = k->reference.label;
    c->service = k->is_module
                     ? coa_service_of(coa_known_services(), mk_str_of(coa_module_name(k->kind)))
                     : coa_organism_interface(k->organism);
    mk_id_hex(&k->reference.stable_id, c->stable_id);
}

static void entry_search(struct entry_call *c, struct entry_search *io, const struct component *v,
                         size_t n)
{
    for (const struct component *k = v; k < v + n; k++) {
        for (const struct mk_surface_spec *s = k->surfaces; s < k->surfaces + k->n_surfaces; s++) {
            if (!entry_class_has(io->among, s->kind))
                continue;
            if (io->name == NULL && strcmp(s->name, CODE_MAP_NAME) == 0 &&
                organism_is_coded(k->organism))
                continue; /* it is read only by name */
            mk_buf_printf(&io->choices, "%s--%s %s", io->choices.n > 0 ? ", " : "",
                          mk_surface_is_map(s->kind)     ? "map"
                          : s->kind == MK_SURFACE_STREAM ? "stream"
                                                         : "collection",
                          s->name);
            if (n > 1)
                mk_buf_printf(&io->choices, " --component %.*s", (int)k->reference.label.n,
                              k->reference.label.p);
            if (io->name != NULL && strcmp(io->name, s->name) != 0)
                continue;
            io->found++;
            entry_choose(c, k, s);
        }
    }
}

/** As `collection write` names a surface: the file's own, or else one with the given types. */
static int entry_describe(struct entry_call *c, const struct component *v, size_t n)
{
    if (n != 1)
        return complain(STATUS_USAGE, "--shape needs --component, since %s has several",
                        c->words.v[0]);
    entry_choose(c, v, &c->described);
    return surface_declare(&c->described, v, (const char *const[]){c->shape, c->collection},
                           &c->types);
}

static int entry_refuse_choice(const struct entry_call *c, struct entry_search *s)
{
    static const char *const nouns[] = {"map", "collection", "stream", "surface"};
    const char *file = c->words.v[0], *noun = nouns[s->among];
    const char *undeclared = s->among == ENTRY_COLLECTIONS && s->found == 0
                                 ? "; for one that the file does not declare, add --shape"
                                 : "";

    if (s->found == 0 && c->reads)
        project_switch_for_layouts();
    if (s->choices.n == 0)
        return complain(
            STATUS_USAGE, "%s declares no %s%s%s", c->component != NULL ? c->component : file, noun,
            c->reads ? "" : "; `coalition collection write` changes the other shapes", undeclared);
    return complain(STATUS_USAGE, "%s has %s %s%s%s; choose one: %s", file,
                    s->found == 0 ? "no such" : "several", noun, s->found == 0 ? "" : "s",
                    undeclared, mk_buf_text(&s->choices));
}

static struct entry_search entry_search_of(const struct entry_call *c)
{
    if (c->stream != NULL)
        return (struct entry_search){ENTRY_STREAMS, c->stream};
    if (c->collection != NULL)
        return (struct entry_search){ENTRY_COLLECTIONS, c->collection};
    return (struct entry_search){ENTRY_MAPS, c->map};
}

int entry_find_surface(struct entry_call *c)
{
    struct entry_search s = entry_search_of(c);
    struct component named, *v = &named;
    size_t n = 1;
    int status = c->component != NULL ? agent_find(&c->agent, c->component, &named) : 0;

    if (status != 0)
        return status;
    if (c->component == NULL) {
        agent_fetch_all(&c->agent, c->agent.fetch_ms);
        n = agent_components(&c->agent, &v);
    }
    if (c->shape != NULL)
        return entry_describe(c, v, n);
    entry_search(c, &s, v, n);
    /* A file's only map needs no name, whatever other surfaces it has. */
    if (c->reads && s.name == NULL && s.found == 0) {
        s.among = ENTRY_ANY;
        entry_search(c, &s, v, n);
    }
    /* A component that is not covered has no surfaces, which agent_find() explains. */
    for (size_t i = 0; status == 0 && s.choices.n == 0 && c->agent.pin != COA_PIN_NONE && i < n;
         i++)
        status = agent_find(&c->agent, MK_HEX(&v[i].reference.stable_id), &named);
    /* Nor has one whose config could not be fetched, which agent_surface() explains. */
    if (status == 0 && n == 1 && !v->is_module && v->organism == NULL && v->n_surfaces == 0 &&
        s.among != ENTRY_COLLECTIONS)
        status = agent_surface(v, "", MK_SURFACE_MAP, &c->spec);
    /* A map's name may have been meant for another shape, so the complaint lists those too. */
    if (status == 0 && c->reads && s.among == ENTRY_MAPS && s.choices.n == 0) {
        struct entry_search others = {ENTRY_ANY};

        entry_search(c, &others, v, n);
        s.choices = others.choices;
    }
    if (status == 0 && s.found != 1)
        status = entry_refuse_choice(c, &s);
    mk_buf_done(&s.choices);
    return status;
}

static const char *entry_range_option(const struct entry_call *c)
{
    return c->keys.prefix != NULL ? "--prefix" : key_range_needs_order(&c->keys);
}

/** One of the given options that such a surface never takes; or NULL. */
static const char *entry_foreign_option(const struct entry_call *c, enum mk_surface_kind kind)
{
    const bool is_map = mk_surface_is_map(kind), is_stream = kind == MK_SURFACE_STREAM;
    const struct {
        const char *name;
        bool given, fits;
    } options[] = {
        {entry_range_option(c), key_range_is_given(&c->keys), is_map},
        {"--csv", c->csv, is_map},
        {"--code", c->code, is_map},
        {"--proof", c->proof != NULL, !is_stream && kind != MK_SURFACE_VEC},
        {"--oldest", c->oldest, is_stream},
        {"--max-age", c->reach.max_age_ms > 0, !is_stream},
        {"--reaches", c->reaches > 0, !is_stream},
        {"--snapshots", c->snapshots, !is_stream},
        {"--null", c->null, !is_stream},
        {"KEY", c->words.n > 1, !is_stream && !collection_is_single(kind)},
    };

    for (size_t i = 0; i < MK_COUNT(options); i++) {
        if (options[i].given && !options[i].fits)
            return options[i].name;
    }
    return NULL;
}

static int entry_check_watch(const struct entry_call *c, enum mk_surface_kind kind)
{
    if (c->proof != NULL || c->reach.max_age_ms > 0)
        return complain(STATUS_USAGE, "--watch takes neither --proof nor --max-age");
    if (key_range_needs_order(&c->keys) != NULL || c->reaches > 0)
        return complain(STATUS_USAGE, "--watch takes no %s",
                        c->reaches > 0 ? "--reaches" : key_range_needs_order(&c->keys));
    if ((c->snapshots || !mk_surface_is_map(kind)) && (c->words.n > 1 || c->null))
        return complain(STATUS_USAGE, "this prints all entries at each version; leave out %s",
                        c->null ? "--null" : "KEY");
    return 0;
}

int entry_check_options(const struct entry_call *c, enum mk_surface_kind kind)
{
    const char *foreign = entry_foreign_option(c, kind);

    if (foreign != NULL)
        return complain(STATUS_USAGE, "%s does not apply to a %s; leave it out", foreign,
                        mk_surface_is_map(kind) ? "map" : mk_surface_kind_name(kind));
    if (c->words.n > 1 && key_range_is_given(&c->keys))
        return complain(STATUS_USAGE, "give a KEY or %s, not both", entry_range_option(c));
    if (c->code && (c->watch || c->words.n == 1))
        return complain(STATUS_USAGE, "--code needs a KEY, and does not go with --watch");
    if (c->watch)
        return entry_check_watch(c, kind);
    if (kind == MK_SURFACE_STREAM && c->stream == NULL)
        return complain(STATUS_USAGE, "%s has only a stream; follow it with --stream %s",
                        c->words.v[0], c->spec->name);
    if (kind != MK_SURFACE_STREAM && (c->count > 0 || c->snapshots))
        return complain(STATUS_USAGE, "%s needs --watch", c->snapshots ? "--snapshots" : "--count");
    return 0;
}
