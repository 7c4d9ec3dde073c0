/* growth.c - what a type or a value has gained in later revisions (internal/growth.h). */
#include <internal/growth.h>

#include "codec/scalar.h"

#include <string.h>

/* NOLINTBEGIN(misc-no-recursion): types are not recursive */

static bool growth_has_inner(const struct mk_type *t)
{
    return t->kind == MK_KIND_OPTION || t->kind == MK_KIND_SEQ;
}

/* The names of a u8 are in `fields` too, but are no part of its layout. */
static size_t growth_n_parts(const struct mk_type *t)
{
    return t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM ? t->n_fields : 0;
}

static const struct mk_field *growth_newer(const struct mk_field *a, const struct mk_field *b)
{
    return b != NULL && b->since > (a != NULL ? a->since : 0) ? b : a;
}

const struct mk_field *mk_type_newest_at(const struct mk_type *t, uint16_t revision)
{
    const struct mk_field *newest = NULL;

    if (t == NULL)
        return NULL;
    if (growth_has_inner(t))
        return mk_type_newest_at(t->inner, revision);
    for (size_t i = 0; i < growth_n_parts(t); i++) {
        const struct mk_field *f = &t->fields[i];

        if (f->since <= revision)
            newest = growth_newer(growth_newer(newest, f), mk_type_newest_at(f->type, revision));
    }
    return newest;
}

const struct mk_field *mk_type_newest(const struct mk_type *t)
{
    return mk_type_newest_at(t, MK_REVISION_ANY);
}

uint16_t mk_type_grown_at(const struct mk_type *t, uint16_t revision)
{
    uint16_t last = 0;

    if (growth_has_inner(t))
        return mk_type_grown_at(t->inner, revision);
    for (size_t i = 0; i < growth_n_parts(t); i++) {
        const struct mk_field *f = &t->fields[i];
        const uint16_t inner = f->since <= revision ? mk_type_grown_at(f->type, revision) : 0;

        if (t->kind == MK_KIND_STRUCT && f->since <= revision && f->since > last)
            last = f->since;
        if (inner > last)
            last = inner;
    }
    return last;
}

const struct mk_type *mk_type_open(const struct mk_type *t, struct mk_arena *a)
{
    const struct mk_type *core = t;
    struct mk_type *open;

    while (core != NULL && growth_has_inner(core))
        core = core->inner;
    if (core == NULL || growth_n_parts(core) == 0)
        return t;
    open = mk_arena_copy(a, t, sizeof *t);
    open->flags |= MK_TYPE_OPEN;
    return open;
}

void mk_surface_open(struct mk_surface_spec *io, struct mk_arena *a)
{
    io->key = mk_type_open(io->key, a);
    io->value = mk_type_open(io->value, a);
}

const struct mk_field *mk_value_after(const struct mk_type *t, const void *value, uint16_t revision)
{
    const struct mk_ids *seq = value; /* all seqs have this shape */
    const struct mk_field *found = NULL;
    const uint8_t *p = value;

    if (t->kind == MK_KIND_OPTION && *(const bool *)value)
        return mk_value_after(t->inner, p + t->offset, revision);
    if (t->kind == MK_KIND_ENUM) {
        const struct mk_field *v = mk_variant_of(t, *(const uint32_t *)value);

        return v->since > revision ? v : mk_value_after(v->type, p + v->offset, revision);
    }
    for (size_t i = 0; t->kind == MK_KIND_SEQ && i < seq->n && found == NULL; i++)
        found = mk_value_after(t->inner, (const uint8_t *)seq->v + i * t->inner->size, revision);
    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields && found == NULL; i++) {
        const struct mk_field *f = &t->fields[i];

        if (f->since > revision && *(const bool *)(p + f->offset))
            return f;
        found = mk_value_after(f->type, p + f->offset, revision);
    }
    return found;
}

/* --- where a type can grow -------------------------------------------------------------------- */

static int growth_check_part(const struct mk_type *t, const struct mk_field *f, const char *fixed,
                             struct mk_fault *reterr)
{
    const bool is_added_field = t->kind == MK_KIND_STRUCT && f->since > 0;

    if (f > t->fields && f[-1].since > f->since)
        return mk_fault(reterr, MK_EINVALID, "%s is newer than %s, so it must come later",
                        f[-1].name, f->name);
    if (is_added_field && fixed != NULL)
        return mk_fault(reterr, MK_EINVALID, "the field %s cannot be added: %s", f->name, fixed);
    if (is_added_field && f->type->kind != MK_KIND_OPTION)
        return mk_fault(reterr, MK_EINVALID,
                        "the added field %s must be optional, because older values lack it",
                        f->name);
    return 0;
}

/* `fixed` says why no field can be added here, or is NULL. */
static int growth_check(const struct mk_type *t, const char *fixed, bool may_be_empty,
                        struct mk_fault *reterr)
{
    static const char ordered[] = "it would change the order of a sorted list";
    int rv = 0;

    if (t->kind == MK_KIND_SEQ && (t->flags & MK_SEQ_KEYED) != 0)
        rv = growth_check(t->inner->fields[0].type, ordered, false, reterr);
    if (rv == 0 && growth_has_inner(t))
        return growth_check(t->inner, (t->flags & MK_SEQ_SORTED) != 0 ? ordered : fixed, false,
                            reterr);
    for (size_t i = 0; i < growth_n_parts(t) && rv == 0; i++) {
        rv = growth_check_part(t, &t->fields[i], fixed, reterr);
        if (rv == 0)
            rv = growth_check(t->fields[i].type, fixed, t->kind == MK_KIND_ENUM, reterr);
    }
    if (rv == 0 && growth_n_parts(t) > 0 && t->fields[0].since > 0 && !may_be_empty)
        return mk_fault(reterr, MK_EINVALID,
                        "%s is the first of its type, so it is no addition; mark only what the "
                        "type gained after its first use",
                        t->fields[0].name);
    return rv;
}

/* NOLINTEND(misc-no-recursion) */

int mk_growth_check(const struct mk_type *t, enum mk_growth_place place, struct mk_fault *reterr)
{
    const char *fixed =
        place == MK_GROWTH_FIXED ? "keys, content and settings can gain only variants" : NULL;
    unsigned n = 0;

    if (growth_check(t, fixed, place == MK_GROWTH_ARGUMENTS && t->kind == MK_KIND_STRUCT, reterr) !=
        0)
        return MK_EINVALID;
    /* Each section of a trailer costs one pass over the value. */
    for (uint16_t r = mk_type_grown_at(t, MK_REVISION_ANY); r > 0; r = mk_type_grown_at(t, r - 1))
        if (++n > MK_GROWTHS_MAX)
            return mk_fault(reterr, MK_EINVALID, "at most %u revisions can add fields to one type",
                            MK_GROWTHS_MAX);
    return 0;
}
