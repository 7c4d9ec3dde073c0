/* growth.c - see growth.h.
 *
 * A program must treat every input as the program of the revision in force did, because both may
 * serve in one committee, and because it replays that one's log. So it decodes by the revision in
 * force, never by the newest that its types know. */
#include "organism/growth.h"

/* --- the definition --------------------------------------------------------------------------- */

static int growth_check_type(const struct mk_type *t, enum mk_growth_place place, uint16_t revision,
                             const char *part, const char *name, struct mk_fault *reterr)
{
    const struct mk_field *newest = mk_type_newest(t);
    struct mk_fault why;

    if (newest == NULL)
        return 0;
    if (mk_growth_check(t, place, &why) != 0)
        return mk_fault_from(reterr, MK_EINVALID, &why, "the %s of %s: %s", part, name, why.text);
    if (newest->since > revision)
        return mk_fault(reterr, MK_EINVALID,
                        "the %s of %s: %s has since = %u; raise the revision to that", part, name,
                        newest->name, newest->since);
    return 0;
}

static int growth_check_surface(const struct mk_surface_spec *s, uint16_t revision,
                                struct mk_fault *reterr)
{
    const int rv = growth_check_type(s->key, MK_GROWTH_FIXED, revision, "key", s->name, reterr);

    return rv != 0 ? rv
                   : growth_check_type(s->value, MK_GROWTH_VALUE, revision,
                                       s->key != NULL ? "value" : "item", s->name, reterr);
}

static int growth_check_handlers(const struct coa_handler *v, unsigned n, uint16_t revision,
                                 struct mk_fault *reterr)
{
    int rv = 0;

    for (unsigned i = 0; i < n && rv == 0; i++) {
        rv = growth_check_type(v[i].input, MK_GROWTH_ARGUMENTS, revision, "arguments", v[i].name,
                               reterr);
        if (rv == 0)
            rv = growth_check_type(v[i].answer, MK_GROWTH_VALUE, revision, "answer", v[i].name,
                                   reterr);
    }
    return rv;
}

/* A source's marks count its own revisions, which say nothing of when this committee changed. */
static int growth_check_source(const struct coa_observed *s, uint16_t revision,
                               struct mk_fault *reterr)
{
    const struct mk_type *const types[] = {s->surface.key, s->surface.value};
    struct coa_adoption last = {0};

    for (unsigned i = 0; i < s->n_adopts; last = s->adopts[i++]) {
        if (s->adopts[i].source_revision <= last.source_revision || s->adopts[i].since < last.since)
            return mk_fault(reterr, MK_EINVALID,
                            "%s of %s must adopt its source's revisions in order, from 1",
                            s->surface.name, s->role);
        if (s->adopts[i].since > revision)
            return mk_fault(reterr, MK_EINVALID,
                            "%s of %s adopts a layout since %u; raise the revision to that",
                            s->surface.name, s->role, s->adopts[i].since);
    }
    for (size_t i = 0; i < MK_COUNT(types); i++) {
        const struct mk_field *newest = mk_type_newest(types[i]);

        if (newest != NULL && newest->since > last.source_revision)
            return mk_fault(reterr, MK_EINVALID,
                            "%s of %s gained %s in its source's revision %u; say with `adopts` "
                            "from which revision of this organism the rule sees it",
                            s->surface.name, s->role, newest->name, newest->since);
    }
    return growth_check_surface(&s->surface, MK_REVISION_ANY, reterr);
}

int organism_check_growth(const struct coa_organism *o, struct mk_fault *reterr)
{
    int rv = growth_check_type(o->content.type, MK_GROWTH_FIXED, o->revision, "content", o->type,
                               reterr);

    if (rv == 0)
        rv = growth_check_type(o->settings.type, MK_GROWTH_FIXED, o->revision, "settings", o->type,
                               reterr);
    for (unsigned i = 0; i < o->n_specs && rv == 0; i++)
        rv = growth_check_surface(&o->specs[i], o->revision, reterr);
    if (rv == 0)
        rv = growth_check_handlers(o->commands, o->n_commands, o->revision, reterr);
    if (rv == 0)
        rv = growth_check_handlers(o->queries, o->n_queries, o->revision, reterr);
    for (unsigned i = 0; i < o->n_sources && rv == 0; i++)
        rv = growth_check_source(&o->sources[i], o->revision, reterr);
    return rv;
}

const struct mk_surface_spec *organism_open_surfaces(const struct coa_organism *o,
                                                     struct mk_arena *a)
{
    struct mk_surface_spec *specs = mk_arena_copy(a, o->specs, o->n_specs * sizeof *specs);

    for (unsigned i = 0; i < o->n_specs; i++)
        mk_surface_open(&specs[i], a);
    return specs;
}

uint16_t organism_adopted(const struct coa_observed *s, uint16_t revision)
{
    uint16_t adopted = 0;

    for (unsigned i = 0; i < s->n_adopts && s->adopts[i].since <= revision; i++)
        adopted = s->adopts[i].source_revision;
    return adopted;
}

/* --- a run ------------------------------------------------------------------------------------ */

bool organism_has_full_answer(const struct coa_handler *h, uint16_t revision)
{
    return h != NULL && h->answer != NULL && mk_type_grown_at(h->answer, revision) > 0;
}

const void *organism_run_arguments(struct organism_run *r, const struct coa_handler *h)
{
    const struct mk_type *t = organism_type_or_empty(h->input);
    void *value = mk_arena_take(&r->arena, t->size);

    return mk_decode_at(value, t, r->input, r->context.revision, /* open= */ false, &r->arena,
                        NULL) == 0
               ? value
               : NULL;
}

void organism_run_shorten_answer(struct organism_run *r, const struct coa_handler *h)
{
    struct mk_buf base = {0};

    if (r->result != ORGANISM_OK || r->context.revision == 0)
        return;
    if (organism_has_full_answer(h, r->context.revision)) {
        mk_encode_base(&base, h->answer, mk_decode_in(&r->arena, h->answer, r->answer));
        r->answer = mk_arena_keep_bytes(&r->arena, &base);
    }
}

bool organism_run_may_use(struct organism_run *r, const struct mk_type *t, const void *value)
{
    const uint16_t revision = r->context.revision;
    const struct mk_field *later = revision < r->machine->organism->author->revision
                                       ? mk_value_after(t, value, revision)
                                       : NULL;
    struct mk_fault why;

    if (later == NULL)
        return true;
    mk_fault(&why, 0, "%s came with revision %u, but is used at revision %u", later->name,
             later->since, revision);
    coa_fail(&r->context, why.text);
    return false;
}

/* --- observed commits ------------------------------------------------------------------------- */

/* A key has no trailer, so a key followed by its value is the encoding of a struct of both. */
static struct mk_type growth_entry_type(struct mk_field fields[2], const struct coa_observed *s)
{
    const struct mk_type *key = organism_type_or_empty(s->surface.key);
    const size_t align = _Alignof(max_align_t), at = (key->size + align - 1) / align * align;

    fields[0] = (struct mk_field){"key", key, 0};
    fields[1] = (struct mk_field){"value", s->surface.value, at};
    return (struct mk_type){MK_KIND_STRUCT, "Entry", at + s->surface.value->size, .fields = fields,
                            .n_fields = 2};
}

int organism_trim_entry(struct mk_bytes *ret, const struct coa_observed *s, uint16_t revision,
                        struct mk_bytes entry, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_field fields[2];
    const struct mk_type t = growth_entry_type(fields, s);
    void *decoded = mk_arena_take(a, t.size);
    const int rv = mk_decode_at(decoded, &t, entry, organism_adopted(s, revision), /* open= */ true,
                                a, reterr);

    if (rv == 0)
        *ret = mk_encoded_len(&t, decoded) == entry.n ? entry : mk_encode_in(a, &t, decoded);
    return rv;
}

const void *organism_run_commit_value(struct organism_run *r, const struct coa_observed *s,
                                      bool trim)
{
    const uint16_t revision = r->context.revision;
    struct mk_field fields[2];
    const struct mk_type t = growth_entry_type(fields, s);
    char *decoded = mk_arena_take(&r->arena, t.size);

    if (trim && organism_trim_entry(&r->input, s, revision, r->input, &r->arena, NULL) != 0)
        return NULL;
    if (mk_decode_at(decoded, &t, r->input, organism_adopted(s, revision), /* open= */ false,
                     &r->arena, NULL) != 0)
        return NULL;
    if (s->surface.key != NULL)
        r->context.source_key = decoded;
    return decoded + fields[1].offset;
}
