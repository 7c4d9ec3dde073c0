/* declared.c - see declared.h. */
#include "organism/declared.h"

#include <internal/growth.h>
#include <jansson.h>

static const char *declared_text(struct organism_declared *o, const char *text)
{
    return mk_arena_str(&o->arena, mk_str_of(text != NULL ? text : "")).p;
}

void organism_declared_init(struct organism_declared *o, const char *type, const char *about,
                            uint16_t revision, coa_rule *rule)
{
    *o = (struct organism_declared){.rule = rule};
    o->author.type = declared_text(o, type);
    o->author.about = declared_text(o, about);
    o->author.revision = revision;
    o->author.start = o->author.timer = o->author.upgrade = rule;
}

void organism_declared_done(struct organism_declared *o)
{
    mk_buf_done(&o->specs);
    mk_buf_done(&o->commands);
    mk_buf_done(&o->queries);
    mk_buf_done(&o->sources);
    mk_buf_done(&o->reports);
    mk_arena_done(&o->arena);
}

/* NULL for no layout, or after a mistake. With ret_key it may be a map's. */
static const struct mk_type *declared_layout(struct organism_declared *o,
                                             const struct mk_type **ret_key, const char *name,
                                             const char *layout)
{
    const struct mk_type *key = NULL, *t = NULL;
    struct mk_fault why;

    if (layout != NULL &&
        mk_type_of_grown_layout(&key, &t, mk_str_of(layout), &o->arena, &why) != 0)
        mk_fault_from(&o->mistake, 0, &why, "the layout of %s, %s: %s", name, why.text, layout);
    if (ret_key != NULL)
        *ret_key = key;
    else if (key != NULL)
        mk_fault(&o->mistake, 0, "the layout of %s must be one type", name);
    return t;
}

static void declared_default(struct organism_declared *o, void *ret, const struct mk_field *f,
                             const json_t *value)
{
    const size_t n = json_dumpb(value, NULL, 0, JSON_ENCODE_ANY);
    char *text = mk_arena_take(&o->arena, n);
    struct mk_fault why;

    json_dumpb(value, text, n, JSON_ENCODE_ANY);
    if (coa_read_json(ret, f->type, f->name, (struct mk_str){text, n}, &o->arena, &why) != 0)
        mk_fault_from(&o->mistake, 0, &why, "the default of %s", why.text);
}

struct coa_form organism_declare_form(struct organism_declared *o, const char *name,
                                      const char *layout, const char *defaults)
{
    struct coa_form form = {declared_layout(o, NULL, name, layout)};
    struct mk_buf needs = {0};
    json_error_t error;
    json_t *given;
    char *value;

    if (form.type == NULL || form.type->kind != MK_KIND_STRUCT)
        return form;
    given = json_loads(defaults != NULL ? defaults : "{}", 0, &error);
    if (given == NULL)
        mk_fault(&o->mistake, 0, "the defaults of %s: %s", name, error.text);
    form.defaults = value = mk_arena_take(&o->arena, form.type->size);
    for (size_t i = 0; i < form.type->n_fields; i++) {
        const struct mk_field *f = &form.type->fields[i];

        if (json_object_get(given, f->name) != NULL)
            declared_default(o, value + f->offset, f, json_object_get(given, f->name));
        else if (f->type->kind != MK_KIND_OPTION)
            mk_buf_printf(&needs, "%s ", f->name);
    }
    form.needs = declared_text(o, mk_buf_text(&needs));
    mk_buf_done(&needs);
    json_decref(given);
    return form;
}

static struct mk_surface_spec declared_spec(struct organism_declared *o, const char *name,
                                            const char *layout)
{
    struct mk_surface_spec s = {.name = declared_text(o, name)};

    s.value = declared_layout(o, &s.key, name, layout);
    s.kind = s.key != NULL ? MK_SURFACE_MAP : MK_SURFACE_STREAM;
    return s;
}

static void declared_add(struct organism_declared *o, struct mk_buf *list, const void *item,
                         size_t size)
{
    if (o->is_used)
        mk_fault(&o->mistake, 0, "the organism was changed after its first use");
    else
        mk_buf_put(list, item, size);
}

void organism_declare_surface(struct organism_declared *o, const char *name, const char *layout,
                              uint16_t since)
{
    struct mk_surface_spec s = declared_spec(o, name, layout);

    s.since = since;
    declared_add(o, &o->specs, &s, sizeof s);
}

void organism_declare_handler(struct organism_declared *o, enum organism_kind kind,
                              const char *name, const char *input, const char *answer,
                              uint16_t since)
{
    const struct coa_handler h = {declared_text(o, name), declared_layout(o, NULL, name, input),
                                  declared_layout(o, NULL, name, answer), o->rule, since};

    declared_add(o, kind == ORGANISM_COMMAND ? &o->commands : &o->queries, &h, sizeof h);
}

void organism_declare_source(struct organism_declared *o, const char *role, const char *name,
                             const char *layout, uint16_t since)
{
    const struct coa_observed s = {declared_text(o, role), declared_spec(o, name, layout), o->rule,
                                   since};

    declared_add(o, &o->sources, &s, sizeof s);
}

void organism_declare_adoption(struct organism_declared *o, uint16_t source_revision,
                               uint16_t since)
{
    struct coa_observed *last;
    struct coa_adoption *all;

    if (o->is_used || o->sources.n == 0) {
        mk_fault(&o->mistake, 0, "an adoption must follow its source");
        return;
    }
    last = (struct coa_observed *)(void *)(o->sources.p + o->sources.n) - 1;
    all = mk_arena_take(&o->arena, (last->n_adopts + 1) * sizeof *all);
    for (unsigned i = 0; i < last->n_adopts; i++)
        all[i] = last->adopts[i];
    all[last->n_adopts++] = (struct coa_adoption){source_revision, since};
    last->adopts = all;
}

void organism_declare_ordered(struct organism_declared *o, bool is_source)
{
    const struct mk_buf *list = is_source ? &o->sources : &o->specs;
    void *end;

    if (o->is_used || list->n == 0) {
        mk_fault(&o->mistake, 0, "a map must be declared before it is made ordered");
        return;
    }
    end = list->p + list->n;
    if (is_source)
        ((struct coa_observed *)end)[-1].surface.kind = MK_SURFACE_ORDERED;
    else
        ((struct mk_surface_spec *)end)[-1].kind = MK_SURFACE_ORDERED;
}

void organism_declare_closed(struct organism_declared *o, uint32_t closure, uint16_t since)
{
    struct mk_surface_spec *last;

    if (o->is_used || o->specs.n == 0) {
        mk_fault(&o->mistake, 0, "a map or stream must be declared before it is closed");
        return;
    }
    last = (struct mk_surface_spec *)(void *)(o->specs.p + o->specs.n) - 1;
    last->closed = (uint8_t)mk_min(closure, UINT8_MAX);
    last->closed_since = since;
}

void organism_declare_report(struct organism_declared *o, const char *command, uint16_t since)
{
    const struct coa_report report = {declared_text(o, command), since}, end = {};

    if (o->reports.n > 0 && !o->is_used)
        o->reports.n -= sizeof end;
    if (command != NULL)
        declared_add(o, &o->reports, &report, sizeof report);
    declared_add(o, &o->reports, &end, sizeof end);
}

int organism_declared_finish(struct organism_declared *o, struct mk_fault *reterr)
{
    struct coa_organism *a = &o->author;

    if (o->mistake.text[0] != '\0')
        return mk_fault_from(reterr, MK_EINVALID, &o->mistake, "%s", o->mistake.text);
    if (o->is_used)
        return 0;
    a->specs = (const void *)o->specs.p;
    a->n_specs = (unsigned)(o->specs.n / sizeof *a->specs);
    a->commands = (const void *)o->commands.p;
    a->n_commands = (unsigned)(o->commands.n / sizeof *a->commands);
    a->queries = (const void *)o->queries.p;
    a->n_queries = (unsigned)(o->queries.n / sizeof *a->queries);
    a->sources = (const void *)o->sources.p;
    a->n_sources = (unsigned)(o->sources.n / sizeof *a->sources);
    a->reports = (const void *)o->reports.p;
    return 0;
}
