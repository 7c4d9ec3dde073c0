/* follows.c - may one module follow another (module.h)? Members whose chains differ in length must
 * behave alike until the newer module begins, and the content must keep its bytes. */
#include "wasm/loaded.h"

#include "organism/growth.h"

#include <internal/closed.h>

#include <string.h>

#define FOLLOWS_SHOWN 48 /* bytes of a layout */

struct follows_pair {
    const struct coa_organism *older, *newer;
};

static bool follows_same_type(const struct mk_type *older, const struct mk_type *newer,
                              uint16_t revision)
{
    struct mk_buf a = {0}, b = {0};
    bool same;

    if (older == NULL || newer == NULL)
        return older == newer;
    mk_layout_at(&a, older, revision);
    mk_layout_at(&b, newer, revision);
    same = mk_bytes_eq(mk_buf_bytes(&a), mk_buf_bytes(&b));
    mk_buf_done(&a);
    mk_buf_done(&b);
    return same;
}

static bool follows_same_surface(const struct mk_surface_spec *a, const struct mk_surface_spec *b,
                                 uint16_t revision)
{
    return strcmp(a->name, b->name) == 0 && a->kind == b->kind && a->since == b->since &&
           follows_same_type(a->key, b->key, revision) &&
           follows_same_type(a->value, b->value, revision);
}

static int follows_changed(struct follows_pair p, const char *what, const char *name,
                           struct mk_fault *reterr)
{
    return mk_fault(
        reterr, MK_EINVALID,
        "the new module changes, moves or removes the %s %s of revision %u; it may only "
        "append, with `since` above %u",
        what, name, p.older->revision, p.older->revision);
}

/* Shows both layouts from the field in which they begin to differ. */
static int follows_layout(struct follows_pair p, const char *what, const char *name,
                          const struct mk_type *older, const struct mk_type *newer,
                          struct mk_fault *reterr)
{
    struct mk_buf a = {0}, b = {0};
    size_t from = 0;
    int rv;

    if (older == NULL || newer == NULL)
        return follows_changed(p, what, name, reterr);
    mk_layout_at(&a, older, p.older->revision);
    mk_layout_at(&b, newer, p.older->revision);
    for (size_t i = 0; i < mk_min(a.n, b.n) && a.p[i] == b.p[i]; i++)
        from = a.p[i] == ',' || a.p[i] == '{' || a.p[i] == '(' ? i + 1 : from;
    rv = mk_fault(reterr, MK_EINVALID,
                  "the new module changes the %s %s of revision %u: `%.*s` became `%.*s`; keep "
                  "each field's name, type and place. A new field must be last, optional and "
                  "marked as added (in Python, `AddedIn(%u)`)",
                  what, name, p.older->revision, FOLLOWS_SHOWN, mk_buf_text(&a) + from,
                  FOLLOWS_SHOWN, mk_buf_text(&b) + from, p.newer->revision);
    mk_buf_done(&a);
    mk_buf_done(&b);
    return rv;
}

static int follows_too_early(struct follows_pair p, const char *what, const char *name,
                             struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EINVALID,
                    "the new module adds the %s %s, so that needs `since = %u`", what, name,
                    p.newer->revision);
}

static int follows_surfaces(struct follows_pair p, struct mk_fault *reterr)
{
    const struct mk_surface_spec *a = p.older->specs, *b = p.newer->specs;

    for (unsigned i = 0; i < p.older->n_specs; i++) {
        if (i < p.newer->n_specs && strcmp(a[i].name, b[i].name) == 0 &&
            !follows_same_type(a[i].value, b[i].value, p.older->revision))
            return follows_layout(p, "map or stream", a[i].name, a[i].value, b[i].value, reterr);
        if (i >= p.newer->n_specs || !follows_same_surface(&a[i], &b[i], p.older->revision))
            return follows_changed(p, "map or stream", a[i].name, reterr);
        if (a[i].closed != MK_OPEN && (a[i].closed != b[i].closed ||
                                       mk_closing_revision(&a[i]) != mk_closing_revision(&b[i])))
            return mk_fault(reterr, MK_EINVALID,
                            "%s is closed, and must keep that mark with its revision", a[i].name);
        if (a[i].closed == MK_OPEN && mk_closure_at(&b[i], p.older->revision) != MK_OPEN)
            return mk_fault(reterr, MK_EINVALID,
                            "the new module closes %s, so the mark needs its revision, as in "
                            "`Closed(%u)` or `closed_since = %u`",
                            a[i].name, p.newer->revision, p.newer->revision);
    }
    for (unsigned i = p.older->n_specs; i < p.newer->n_specs; i++)
        if (b[i].since <= p.older->revision)
            return follows_too_early(p, "map or stream", b[i].name, reterr);
    return 0;
}

/* An input that has only added fields is, at the older revision, no input. */
static bool follows_same_input(const struct mk_type *older, const struct mk_type *newer,
                               uint16_t revision)
{
    if (older == NULL && newer != NULL)
        return newer->n_fields == 0 || newer->fields[0].since > revision;
    return follows_same_type(older, newer, revision);
}

static int follows_handlers(struct follows_pair p, bool queries, struct mk_fault *reterr)
{
    const struct coa_handler *a = queries ? p.older->queries : p.older->commands;
    const struct coa_handler *b = queries ? p.newer->queries : p.newer->commands;
    const unsigned n_a = queries ? p.older->n_queries : p.older->n_commands;
    const unsigned n_b = queries ? p.newer->n_queries : p.newer->n_commands;
    const char *what = queries ? "query" : "command";

    for (unsigned i = 0; i < n_a; i++) {
        if (i >= n_b || strcmp(a[i].name, b[i].name) != 0 || a[i].since != b[i].since)
            return follows_changed(p, what, a[i].name, reterr);
        if (!follows_same_input(a[i].input, b[i].input, p.older->revision))
            return follows_layout(p, what, a[i].name, a[i].input, b[i].input, reterr);
        if (!follows_same_type(a[i].answer, b[i].answer, p.older->revision))
            return follows_layout(p, what, a[i].name, a[i].answer, b[i].answer, reterr);
    }
    for (unsigned i = n_a; i < n_b; i++)
        if (b[i].since <= p.older->revision)
            return follows_too_early(p, what, b[i].name, reterr);
    return 0;
}

static bool follows_same_source(const struct coa_observed *a, const struct coa_observed *b,
                                uint16_t revision)
{
    if (strcmp(a->role, b->role) != 0 || a->since != b->since || b->n_adopts < a->n_adopts)
        return false;
    for (unsigned i = 0; i < b->n_adopts; i++)
        if (i < a->n_adopts ? memcmp(&a->adopts[i], &b->adopts[i], sizeof *a->adopts) != 0
                            : b->adopts[i].since <= revision)
            return false;
    return follows_same_surface(&a->surface, &b->surface, organism_adopted(a, revision));
}

static int follows_sources(struct follows_pair p, struct mk_fault *reterr)
{
    const struct coa_observed *a = p.older->sources, *b = p.newer->sources;

    for (unsigned i = 0; i < p.older->n_sources; i++)
        if (i >= p.newer->n_sources || !follows_same_source(&a[i], &b[i], p.older->revision))
            return follows_changed(p, "source", a[i].surface.name, reterr);
    for (unsigned i = p.older->n_sources; i < p.newer->n_sources; i++)
        if (b[i].since <= p.older->revision)
            return follows_too_early(p, "source", b[i].surface.name, reterr);
    return 0;
}

static bool follows_is_needed(const struct coa_form *f, const char *key)
{
    for (struct mk_str rest = mk_str_of(f->needs); rest.p != NULL;)
        if (mk_str_is(mk_str_cut(&rest, ' '), key))
            return true;
    return false;
}

/* A file that leaves a key out is read again with the new default. */
static bool follows_same_key(struct follows_pair p, size_t i, struct mk_arena *arena)
{
    const struct coa_form *x = &p.older->content, *y = &p.newer->content;
    const struct mk_field *a = &x->type->fields[i], *b = &y->type->fields[i];

    if (strcmp(a->name, b->name) != 0 || !follows_same_type(a->type, b->type, p.older->revision))
        return false;
    return follows_is_needed(x, a->name) ||
           (!follows_is_needed(y, a->name) &&
            mk_bytes_eq(mk_encode_in(arena, a->type, (const char *)x->defaults + a->offset),
                        mk_encode_in(arena, b->type, (const char *)y->defaults + b->offset)));
}

static int follows_content(struct follows_pair p, struct mk_fault *reterr)
{
    const struct mk_type *a = organism_type_or_empty(p.older->content.type);
    const struct mk_type *b = organism_type_or_empty(p.newer->content.type);
    struct mk_arena arena = {0};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < a->n_fields; i++)
        if (i >= b->n_fields || !follows_same_key(p, i, &arena))
            rv = follows_changed(p, "content's key or default", a->fields[i].name, reterr);
    for (size_t i = a->n_fields; rv == 0 && i < b->n_fields; i++)
        if (follows_is_needed(&p.newer->content, b->fields[i].name))
            rv = mk_fault(reterr, MK_EINVALID, "the content's new key %s needs a default",
                          b->fields[i].name);
    if (rv == 0 && a->n_fields - p.older->content.n_added != b->n_fields - p.newer->content.n_added)
        rv = mk_fault(reterr, MK_EINVALID,
                      "the new module must mark each key that it adds to the content as added");
    mk_arena_done(&arena);
    return rv;
}

int wasm_module_follows(const struct wasm_module *older, const struct wasm_module *newer,
                        struct mk_fault *reterr)
{
    const struct follows_pair p = {&wasm_loaded_of(older)->declared.author,
                                   &wasm_loaded_of(newer)->declared.author};
    int rv;

    if (strcmp(p.older->type, p.newer->type) != 0)
        return mk_fault(reterr, MK_EINVALID, "the new module is of the type %s, not %s",
                        p.newer->type, p.older->type);
    if (p.newer->revision <= p.older->revision)
        return mk_fault(reterr, MK_EINVALID, "the new module has revision %u; raise it above %u",
                        p.newer->revision, p.older->revision);
    rv = follows_content(p, reterr);
    if (rv == 0)
        rv = follows_surfaces(p, reterr);
    if (rv == 0)
        rv = follows_handlers(p, /* queries= */ false, reterr);
    if (rv == 0)
        rv = follows_handlers(p, /* queries= */ true, reterr);
    return rv != 0 ? rv : follows_sources(p, reterr);
}
