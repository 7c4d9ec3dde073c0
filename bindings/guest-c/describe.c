/* describe.c - reports an organism's definition to `coalition build`, which checks it. */
#include "guest.h"

#include <mosaik/text.h>

#include <string.h>

static const char *describe_text(const char *text)
{
    return text != NULL ? text : "";
}

static void describe_note(const char *text)
{
    wasm_import_log(GUEST_TEXT("note: "));
    wasm_import_log(GUEST_TEXT(text));
    wasm_import_log(GUEST_TEXT("\n"));
}

struct mk_str coa_guest_layout(const struct mk_type *key, const struct mk_type *value,
                               struct mk_arena *a)
{
    struct mk_buf text = {0};

    if (key != NULL) {
        mk_layout_at(&text, key, MK_REVISION_ANY);
        mk_buf_put_u8(&text, '>');
    }
    if (value != NULL)
        mk_layout_at(&text, value, MK_REVISION_ANY);
    return mk_arena_keep(a, &text);
}

/* --- the content ------------------------------------------------------------------------------ */

static bool describe_is_needed(const struct coa_form *form, const char *name)
{
    for (struct mk_str rest = mk_str_of(describe_text(form->needs)); rest.p != NULL;)
        if (mk_str_is(mk_str_cut(&rest, ' '), name))
            return true;
    return false;
}

/* Does a file write it otherwise than its layout says, or is it sorted for the file? */
/* NOLINTNEXTLINE(misc-no-recursion): types are not recursive */
static bool describe_has_notation(const struct mk_type *t)
{
    if (t->kind == MK_KIND_U8)
        return t->n_fields > 0;
    if ((t->flags & (MK_SEQ_SORTED | MK_SEQ_KEYED)) != 0 ||
        (t->kind != MK_KIND_STRUCT && mk_str_starts(mk_str_of(describe_text(t->token)), "coa_")))
        return true;
    for (size_t i = 0; i < t->n_fields; i++)
        if (describe_has_notation(t->fields[i].type))
            return true;
    return t->inner != NULL && describe_has_notation(t->inner);
}

/* A key whose default is not a valid value, such as an empty name, must be stated. */
static struct mk_str describe_defaults(const struct coa_form *form, struct mk_arena *a)
{
    const struct mk_type *t = form->type;
    const char *values = form->defaults != NULL ? form->defaults : mk_arena_take(a, t->size);
    struct mk_buf json = {0};

    mk_buf_put_u8(&json, '{');
    for (size_t i = 0; i < t->n_fields; i++) {
        const struct mk_field *f = &t->fields[i];

        if (describe_has_notation(f->type))
            describe_note(
                mk_arena_printf(a,
                                "hosts know only the layout of the content's key `%s`, so "
                                "a file must give it plain numbers and ids, and sort its "
                                "lists",
                                f->name));
        if (describe_is_needed(form, f->name) ||
            mk_validate(f->type, values + f->offset, NULL) != 0)
            continue;
        mk_buf_printf(&json, "%s\"%s\":", json.n > 1 ? "," : "", f->name);
        mk_print_json(&json, f->type, values + f->offset);
    }
    mk_buf_put_u8(&json, '}');
    return mk_arena_keep(a, &json);
}

static void describe_content(const struct coa_form *form, struct mk_arena *a)
{
    struct mk_str layout, defaults;

    if (form->type == NULL)
        return;
    if (form->type->kind != MK_KIND_STRUCT)
        coa_guest_abort("the content must be a struct");
    if (form->shorten != NULL || form->complete != NULL)
        coa_guest_abort("hosts read a module's content without running its code; remove the "
                        "content's `shorten` and `complete`");
    if (form->check != NULL)
        describe_note("the content's `check` runs just before `start`, not when a file is read; "
                      "try each file with `coalition check organism`");
    layout = coa_guest_layout(NULL, form->type, a);
    defaults = describe_defaults(form, a);
    wasm_import_define_content(GUEST_SPAN(layout), GUEST_SPAN(defaults), form->n_added);
}

/* --- surfaces, handlers and sources ----------------------------------------------------------- */

static struct mk_str describe_surface_layout(const struct mk_surface_spec *s, struct mk_arena *a)
{
    if (s->value == NULL ||
        (s->key != NULL ? !mk_surface_is_map(s->kind) : s->kind != MK_SURFACE_STREAM))
        coa_guest_abort("%s must be a map with a key and a value, or a stream with a value",
                        describe_text(s->name));
    return coa_guest_layout(s->key, s->value, a);
}

static uint32_t describe_flags(const struct mk_surface_spec *s)
{
    return s->kind == MK_SURFACE_ORDERED ? WASM_SURFACE_ORDERED : 0;
}

static void describe_surface(const struct mk_surface_spec *s, struct mk_arena *a)
{
    const struct mk_str layout = describe_surface_layout(s, a);

    if (s->retain_commits != 0 || s->retain_bytes != 0)
        describe_note(mk_arena_printf(a, "in a module, %s retains the default amount of history",
                                      describe_text(s->name)));
    wasm_import_define_surface(GUEST_TEXT(describe_text(s->name)), GUEST_SPAN(layout),
                               s->since | (uint32_t)s->closed << WASM_CLOSED_SHIFT,
                               describe_flags(s) | (uint32_t)s->closed_since << WASM_CLOSED_SHIFT);
}

static void describe_handler(enum wasm_rule_kind kind, const struct coa_handler *h,
                             struct mk_arena *a)
{
    const char *name = describe_text(h->name);
    const struct mk_str input = coa_guest_layout(NULL, h->input, a),
                        answer = coa_guest_layout(NULL, h->answer, a);

    if (h->rule == NULL)
        coa_guest_abort("%s has no rule", name);
    if (kind == WASM_RULE_COMMAND)
        wasm_import_define_command(GUEST_TEXT(name), GUEST_SPAN(input), GUEST_SPAN(answer),
                                   h->since);
    else
        wasm_import_define_query(GUEST_TEXT(name), GUEST_SPAN(input), GUEST_SPAN(answer), h->since);
}

static void describe_source(const struct coa_observed *s, struct mk_arena *a)
{
    const char *name = describe_text(s->surface.name);
    const struct mk_str layout = describe_surface_layout(&s->surface, a);

    if (s->rule == NULL)
        coa_guest_abort("the source %s has no rule", name);
    wasm_import_define_source(GUEST_TEXT(describe_text(s->role)), GUEST_TEXT(name),
                              GUEST_SPAN(layout), s->since, describe_flags(&s->surface));
    for (unsigned i = 0; i < s->n_adopts; i++)
        wasm_import_define_adoption(s->adopts[i].source_revision, s->adopts[i].since);
}

static struct mk_str describe_about(const struct coa_organism *o, struct mk_arena *a)
{
    struct mk_buf text = {0};

    mk_buf_put_str(&text, describe_text(o->about));
    for (const struct coa_description *d = o->descriptions; d != NULL && d->kind != NULL; d++)
        mk_buf_printf(&text, "\x1e%s\t%s\t%s", d->kind, describe_text(d->name),
                      describe_text(d->text));
    return mk_arena_keep(a, &text);
}

void coa_guest_describe(const struct coa_organism *o)
{
    struct mk_arena a = {0};
    const struct mk_str about = describe_about(o, &a);

    wasm_import_define_organism(GUEST_TEXT(describe_text(o->type)), GUEST_SPAN(about), o->revision);
    if (o->driver != NULL || o->settings.type != NULL)
        wasm_import_define_driver();
    describe_content(&o->content, &a);
    for (unsigned i = 0; i < o->n_specs; i++)
        describe_surface(&o->specs[i], &a);
    for (unsigned i = 0; i < o->n_commands; i++)
        describe_handler(WASM_RULE_COMMAND, &o->commands[i], &a);
    for (unsigned i = 0; i < o->n_queries; i++)
        describe_handler(WASM_RULE_QUERY, &o->queries[i], &a);
    for (unsigned i = 0; i < o->n_sources; i++)
        describe_source(&o->sources[i], &a);
    if (o->gap != NULL)
        wasm_import_define_gaps();
    mk_arena_done(&a);
}
