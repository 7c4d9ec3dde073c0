/* definition.c - checks an author's definition and builds its service. */
#include "organism/closed.h"
#include "organism/driver.h"
#include "organism/growth.h"
#include "organism/guest.h"
#include "organism/reports.h"

#include <internal/about.h>
#include <mosaik/text.h>

#include <string.h>

#define HANDLERS_MAX 1024u
#define TYPE_MAX 40u

const struct mk_type organism_empty_type = {.kind = MK_KIND_STRUCT, .name = "Empty", .size = 1};

static int definition_check_surfaces(const struct coa_organism *o, struct mk_fault *reterr)
{
    if (o->n_specs == 0 || o->n_specs > ORGANISM_SURFACES_MAX)
        return mk_fault(reterr, MK_EINVALID, "an organism has 1 to %u maps and streams",
                        ORGANISM_SURFACES_MAX);
    for (unsigned i = 0; i < o->n_specs; i++) {
        const struct mk_surface_spec *s = &o->specs[i];
        const struct mk_str name = mk_str_of(s->name != NULL ? s->name : "");
        struct mk_fault why;

        if (mk_validate(&mk_name_type, &name, NULL) != 0)
            return mk_fault(reterr, MK_EINVALID, "surface %u has no valid name", i);
        if (s->value == NULL ||
            (s->key != NULL ? !mk_surface_is_map(s->kind) : s->kind != MK_SURFACE_STREAM))
            return mk_fault(reterr, MK_EINVALID,
                            "%s must be a map with a key and a value, or a stream with a value",
                            s->name);
        if (s->kind == MK_SURFACE_ORDERED && mk_sort_key_type_check(s->key, &why) != 0)
            return mk_fault_from(reterr, MK_EINVALID, &why, "%s: %s", s->name, why.text);
        if (s->since > o->revision)
            return mk_fault(reterr, MK_EINVALID, "%s has since = %u; raise the revision to that",
                            s->name, s->since);
        for (unsigned k = 0; k < i; k++) {
            if (mk_str_is(name, o->specs[k].name))
                return mk_fault(reterr, MK_EINVALID, "two surfaces are named %s", s->name);
            if (o->specs[k].since > s->since)
                return mk_fault(reterr, MK_EINVALID, "%s is newer than %s, so it must come later",
                                o->specs[k].name, s->name);
        }
    }
    return 0;
}

static bool definition_is_name(const char *name, char separator)
{
    if (name == NULL)
        return false;
    for (const char *p = name; *p != '\0'; p++) {
        const bool letter = (*p >= 'a' && *p <= 'z') || (*p >= 'A' && *p <= 'Z');

        if (!letter && (p == name || !((*p >= '0' && *p <= '9') || *p == '_' || *p == separator)))
            return false;
    }
    return name[0] != '\0';
}

static int definition_check_handlers(const struct coa_handler *v, unsigned n, uint16_t revision,
                                     struct mk_fault *reterr)
{
    if (n > HANDLERS_MAX)
        return mk_fault(reterr, MK_EINVALID, "there are over %u commands or queries", HANDLERS_MAX);
    for (unsigned i = 0; i < n; i++) {
        const struct coa_handler *h = &v[i];

        if (!definition_is_name(h->name, '_'))
            return mk_fault(reterr, MK_EINVALID, "the name \"%s\" is not an ASCII identifier",
                            h->name != NULL ? h->name : "");
        if (h->rule == NULL)
            return mk_fault(reterr, MK_EINVALID, "%s has no rule", h->name);
        if (h->input != NULL && h->input->kind != MK_KIND_STRUCT)
            return mk_fault(reterr, MK_EINVALID, "the input of %s must be a struct", h->name);
        if (h->since > revision)
            return mk_fault(reterr, MK_EINVALID, "%s has since = %u; raise the revision to that",
                            h->name, h->since);
        for (unsigned k = 0; k < i; k++) {
            if (strcmp(v[k].name, h->name) == 0)
                return mk_fault(reterr, MK_EINVALID, "%s is defined twice", h->name);
            if (v[k].since > h->since)
                return mk_fault(reterr, MK_EINVALID, "%s is newer than %s, so it must come later",
                                v[k].name, h->name);
        }
    }
    return 0;
}

static bool definition_has_part(const struct coa_organism *o, const struct coa_description *d)
{
    const struct mk_str name = mk_str_of(d->name != NULL ? d->name : "");
    bool has = false;

    for (unsigned i = 0; strcmp(d->kind, "surface") == 0 && i < o->n_specs; i++)
        has |= mk_str_is(name, o->specs[i].name);
    for (unsigned i = 0; strcmp(d->kind, "command") == 0 && i < o->n_commands; i++)
        has |= mk_str_is(name, o->commands[i].name);
    for (unsigned i = 0; strcmp(d->kind, "query") == 0 && i < o->n_queries; i++)
        has |= mk_str_is(name, o->queries[i].name);
    return has;
}

static int definition_check_descriptions(const struct coa_organism *o, struct mk_fault *reterr)
{
    for (const struct coa_description *d = o->descriptions; d != NULL && d->kind != NULL; d++) {
        if (!definition_has_part(o, d))
            return mk_fault(reterr, MK_EINVALID,
                            "`descriptions` names the %s \"%s\", which does not exist", d->kind,
                            d->name != NULL ? d->name : "");
    }
    return 0;
}

static int definition_check(const struct coa_organism *o, struct mk_fault *reterr)
{
    const struct mk_type *content = organism_type_or_empty(o->content.type);
    int rv;

    if (!definition_is_name(o->type, '-') || strlen(o->type) > TYPE_MAX)
        return mk_fault(reterr, MK_EINVALID,
                        "an organism's type is a letter and up to %u letters, digits, '-' or '_'",
                        TYPE_MAX - 1);
    if (content->kind != MK_KIND_STRUCT ||
        organism_type_or_empty(o->settings.type)->kind != MK_KIND_STRUCT)
        return mk_fault(reterr, MK_EINVALID, "the content and the settings must be structs");
    if (o->content.n_added > content->n_fields)
        return mk_fault(reterr, MK_EINVALID, "the content has fewer fields than were added");
    for (size_t i = 0; i < content->n_fields; i++) {
        const struct mk_str name = mk_str_of(content->fields[i].name);

        if (mk_str_is(name, "type") || mk_str_is(name, "hex") ||
            (organism_began_composite(o) &&
             (mk_str_is(name, "members") || mk_str_is(name, "enrol"))))
            return mk_fault(reterr, MK_EINVALID, "the content's key `%s` is reserved", name.p);
    }
    rv = definition_check_surfaces(o, reterr);
    if (rv == 0)
        rv = organism_check_closed(o, reterr);
    if (rv == 0)
        rv = definition_check_handlers(o->commands, o->n_commands, o->revision, reterr);
    if (rv == 0)
        rv = definition_check_handlers(o->queries, o->n_queries, o->revision, reterr);
    if (rv == 0)
        rv = definition_check_descriptions(o, reterr);
    if (rv == 0)
        rv = organism_check_reports(o, reterr);
    return rv != 0 ? rv : organism_check_growth(o, reterr);
}

/* The commands or the queries as an enum; NULL: there are none. */
static const struct mk_type *definition_calls(struct organism *o, enum organism_kind kind,
                                              const struct coa_answer **ret_answers)
{
    const size_t offset = _Alignof(max_align_t);
    const bool is_query = kind == ORGANISM_QUERY;
    const unsigned n = is_query ? o->author->n_queries : o->author->n_commands;
    const unsigned all = n + (is_query ? o->author->n_specs : 0);
    struct mk_field *variants = mk_arena_take(&o->arena, (all + 1) * sizeof *variants);
    struct coa_answer *answers = mk_arena_take(&o->arena, (all + 1) * sizeof *answers);
    struct mk_type t = {MK_KIND_ENUM, is_query ? "Query" : "Command", .fields = variants};

    *ret_answers = answers;
    for (unsigned i = 0; i < all; i++) {
        const unsigned index = i < n ? i : ORGANISM_QUERY_OWN + i - n;
        const struct coa_handler *h = organism_handler(o, kind, index);
        const struct mk_type *input = h != NULL && h->input != NULL ? h->input : &mk_unit_type;

        if (h == NULL)
            continue;
        variants[t.n_fields++] =
            (struct mk_field){h->name, input, offset, (is_query ? 0 : o->first_tag) + index};
        t.size = mk_max(t.size, offset + input->size);
        if (h->answer != NULL)
            *answers++ = (struct coa_answer){h->name, h->answer};
    }
    return t.n_fields > 0 ? mk_arena_copy(&o->arena, &t, sizeof t) : NULL;
}

static const char *definition_about(struct mk_arena *a, const struct coa_organism *o,
                                    const struct coa_handler *own_queries)
{
    struct mk_buf text = {0};

    mk_buf_put_str(&text, o->about != NULL ? o->about : "");
    for (const struct coa_description *d = o->descriptions; d != NULL && d->kind != NULL; d++)
        coa_about_put(&text, d->kind, d->name, d->text);
    for (unsigned i = 0; i < o->n_specs; i++) {
        if (own_queries[i].name != NULL)
            coa_about_put(&text, "query", own_queries[i].name,
                          mk_arena_printf(a,
                                          "Your own entries of %s. If there are `more`, ask again "
                                          "with the last key as `after`.",
                                          o->specs[i].name));
    }
    return mk_arena_keep(a, &text).p;
}

static int definition_open_machine(struct mk_machine **ret, const struct coa_start *s,
                                   struct mk_fault *reterr)
{
    const struct organism *o = organism_of(s->service);
    struct mk_machine *m;
    int rv;

    if (o == NULL)
        return mk_fault(reterr, MK_EINVALID, "coa_start.service is not set");
    if (o->guest != NULL && (rv = o->guest->prepare(o->guest, reterr)) != 0)
        return rv;
    m = &organism_machine_new(o, s->content)->base;
    if (o->author->n_sources > 0)
        return organism_observe(o, ret, m, s->content, reterr);
    *ret = m;
    return 0;
}

int coa_organism_define(const struct coa_service **ret, const struct coa_organism *author,
                        struct mk_fault *reterr)
{
    struct organism *o;

    if (definition_check(author, reterr) != 0)
        return MK_EINVALID;
    o = mk_alloc(sizeof *o);
    o->author = author;
    if (organism_define_own_queries(o, reterr) != 0) {
        mk_arena_done(&o->arena);
        mk_free(o);
        return MK_EINVALID;
    }
    o->type_hash = mk_hash(mk_str_bytes(mk_str_of(author->type)));
    o->ops = organism_machine_ops(author);
    o->first_tag = organism_began_composite(author) ? ORGANISM_TAG_COMPOSITE : 0;
    o->service = (struct coa_service){.type = author->type,
                                      .about = definition_about(&o->arena, author, o->own_queries),
                                      .content = author->content,
                                      .settings = author->settings,
                                      .specs = organism_open_surfaces(author, &o->arena),
                                      .n_specs = author->n_specs,
                                      .machine = definition_open_machine,
                                      .driver = organism_driver_open,
                                      .metrics = organism_metrics,
                                      .can_refuse_hosts = true};
    o->service.content.type = organism_type_or_empty(author->content.type);
    o->service.command = definition_calls(o, ORGANISM_COMMAND, &o->service.command_answers);
    o->service.query = definition_calls(o, ORGANISM_QUERY, &o->service.query_answers);
    if (author->n_sources > 0 && organism_compose(o, reterr) != 0) {
        coa_organism_undefine(&o->service);
        return MK_EINVALID;
    }
    *ret = &o->service;
    return 0;
}

void coa_organism_undefine(const struct coa_service *s)
{
    struct organism *o = (struct organism *)organism_of(s);

    if (o != NULL)
        mk_arena_done(&o->arena);
    mk_free(o);
}

const struct organism *organism_of(const struct coa_service *s)
{
    if (s == NULL || s->machine != definition_open_machine)
        return NULL;
    return mk_container_of(s, struct organism, service);
}

/* --- calls ------------------------------------------------------------------------------------ */

const struct coa_handler *organism_handler(const struct organism *o, enum organism_kind kind,
                                           uint64_t index)
{
    if (kind == ORGANISM_COMMAND && index < o->author->n_commands)
        return &o->author->commands[index];
    if (kind == ORGANISM_QUERY && index < o->author->n_queries)
        return &o->author->queries[index];
    if (kind == ORGANISM_QUERY && index - ORGANISM_QUERY_OWN < o->author->n_specs &&
        o->own_queries[index - ORGANISM_QUERY_OWN].name != NULL)
        return &o->own_queries[index - ORGANISM_QUERY_OWN];
    return NULL;
}

int organism_put_call(const struct organism *o, struct mk_buf *out, enum organism_kind kind,
                      unsigned index, uint16_t revision, struct mk_bytes input,
                      struct mk_fault *reterr)
{
    const struct coa_handler *h = organism_handler(o, kind, index);

    if (h == NULL)
        return mk_fault(reterr, MK_EINVALID, "there is no command or query %u", index);
    if (organism_has_full_answer(h, revision))
        index += MK_FULL_ANSWER_TAG;
    mk_put_varint(out, kind == ORGANISM_COMMAND ? o->first_tag + index : index);
    mk_buf_put(out, input.p, input.n);
    return 0;
}

int organism_encode_input(const struct organism *o, struct mk_bytes *ret, enum organism_kind kind,
                          unsigned index, const void *input, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    const struct coa_handler *h = organism_handler(o, kind, index);

    if (h == NULL)
        return mk_fault(reterr, MK_EINVALID, "there is no command or query %u", index);
    if (h->input != NULL && mk_validate(h->input, input, reterr) != 0)
        return MK_EINVALID;
    *ret = h->input != NULL ? mk_encode_in(a, h->input, input) : MK_BYTES(NULL, 0);
    return 0;
}

int organism_decode_answer(const struct coa_handler *h, void *ret, struct mk_bytes answer,
                           struct mk_arena *a, struct mk_fault *reterr)
{
    if (ret == NULL || h->answer == NULL)
        return 0;
    return mk_decode(ret, h->answer, mk_arena_bytes(a, answer), a, reterr);
}
