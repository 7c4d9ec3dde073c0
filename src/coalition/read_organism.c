/* read_organism.c - the organism file (docs/reference/files.md).
 *
 * First the fields are read as written into `struct input`, each with its place (read_...); then
 * they are judged together and become the config (check_..., take_...): the content by its type,
 * surfaces, what it spans. So a complaint names line and rule, and an error that involves several
 * fields (a source that is not spanned, two pairs alike) is found whatever their order. What the
 * config folds is sorted here, since files need not be. */
#include <coalition/service.h>

#include "coalition/content.h"
#include "coalition/duplicates.h"
#include "coalition/feeds.h"
#include "coalition/form.h"
#include "coalition/neutral.h"
#include "coalition/published.h"
#include "coalition/referenced.h"
#include "coalition/unpinned.h"

#include <internal/access.h>
#include <internal/calls.h>
#include <internal/code_key.h>
#include <internal/growth.h>
#include <mosaik/text.h>

#include <stdlib.h>
#include <string.h>

struct span_input {
    struct mk_str role, name; /* a label alone for a lattice */
    struct mk_id stable_id;
    struct mk_opt_id content_hash;
    struct toml_place at;
};
struct spans {
    struct span_input *v;
    size_t n;
};
struct span {
    struct spans lattices, organisms;
};

struct content_input {
    struct coa_tree *table; /* NULL: no [content] */
    struct mk_str type;
    struct mk_bytes hex;
};

struct surface_input {
    struct coa_surface surface;
    uint64_t capacity;
    struct toml_place at;
    struct toml_place kind_at, layout_at;
};
struct surface_inputs {
    struct surface_input *v;
    size_t n;
};

struct placed_acl {
    struct mk_acl_composition v;
    struct toml_place at;
};

struct organism_input {
    struct mk_str name;
    struct mk_opt_id network;
    struct placed_acl acl;
    struct coa_notes notes;
    struct content_input content;
    struct span span;
    struct surface_inputs surfaces;
    struct coa_publish publish;
    struct coa_contacts peers;
};

/* --- values ---------------------------------------------------------------------- */

static int organism_read_span_id(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 void *ret)
{
    struct span_input *s = ret;

    s->at = n->at;
    return coa_read_id(r, n, f, &s->stable_id);
}

static const struct field organism_lattice_fields[] = {
    {"name", coa_read_name, offsetof(struct span_input, name), false},
    {"role", coa_read_name, offsetof(struct span_input, role), false},
    {"stable_id", organism_read_span_id, 0, true},
    {"content_hash", coa_read_opt_id, offsetof(struct span_input, content_hash), false},
};
static const struct rows organism_lattice_rows = {"[[span.lattice]]", sizeof(struct span_input),
                                                  FIELDS(organism_lattice_fields)};

static const struct field organism_file_fields[] = {
    {"role", coa_read_name, offsetof(struct span_input, role), true},
    {"stable_id", organism_read_span_id, 0, true},
    {"content_hash", coa_read_opt_id, offsetof(struct span_input, content_hash), false},
};
static const struct rows organism_file_rows = {"[[span.organism]]", sizeof(struct span_input),
                                               FIELDS(organism_file_fields)};

static int organism_read_span(struct reader *r, const struct coa_tree *n, const struct field *f,
                              void *ret)
{
    static const struct field fields[] = {
        {"lattice", coa_read_rows, offsetof(struct span, lattices), .max = COA_MEMBERS_MAX,
         .rows = &organism_lattice_rows},
        {"organism", coa_read_rows, offsetof(struct span, organisms), .max = COA_MEMBERS_MAX,
         .rows = &organism_file_rows},
    };

    (void)f;
    return coa_read_table(r, n, "[span]", FIELDS(fields), ret);
}

/* --- content ------------------------------------------------------------------------ */

/* A key's value, which then leaves the table: what remains are the fields of the content. */
static bool organism_take_key(struct coa_tree *table, const char *key, struct coa_tree *ret)
{
    struct coa_tree *n = coa_tree_key(table, mk_str_of(key));

    if (n == NULL)
        return false;
    *ret = *n;
    coa_tree_drop(table, n);
    return true;
}

static int organism_read_content(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 void *ret)
{
    static const struct field hex = {.max = COA_CONTENT_MAX};
    struct content_input *c = ret;
    struct coa_tree type, bytes;
    bool has_type, has_hex;
    int rv = coa_read_expect(r, n, TOML_TABLE);

    (void)f;
    if (rv != 0)
        return rv;
    c->table = mk_arena_copy(r->arena, n, sizeof *n);
    has_type = organism_take_key(c->table, "type", &type);
    has_hex = organism_take_key(c->table, "hex", &bytes);
    if (has_hex && (has_type || c->table->n > 0))
        return coa_reader_fail(r, n->at,
                               "[content] has both hex and a type or fields; keep one of them");
    if (!has_hex && !has_type)
        return coa_reader_fail(
            r, n->at,
            "[content] has neither type nor hex; state one, or leave the table out "
            "for an empty content");
    return has_hex ? coa_read_hex(r, &bytes, &hex, &c->hex)
                   : coa_read_name(r, &type, NULL, &c->type);
}

/* Whom a content observes, its file spans. */
static int organism_check_spanned(struct reader *r, const struct mk_buf *spanned,
                                  const struct coa_organism_refs *span)
{
    const struct reader_spanned *v = (const struct reader_spanned *)(const void *)spanned->p;

    for (size_t i = 0; i < spanned->n / sizeof *v; i++) {
        size_t k = 0;

        while (k < span->n && !mk_id_eq(&span->v[k].stable_id, &v[i].stable_id))
            k++;
        if (k == span->n)
            return coa_reader_fail(r, v[i].at, "the source %s is not in [[span.organism]]",
                                   MK_HEX(&v[i].stable_id));
    }
    return 0;
}

/* A module's content belongs in the coalition file. */
static bool organism_kind_matches(const struct coa_service *s)
{
    enum coa_module_kind kind;

    return s != NULL && s->type != NULL && s->content.type != NULL &&
           coa_module_kind_of(&kind, mk_str_of(s->type)) != 0;
}

static const struct coa_service *const *organism_services_of(const struct reader *r)
{
    if (r->loader == NULL || r->loader->load != coa_service_load)
        return coa_feeds;
    return mk_container_of(r->loader, struct coa_service_loader, loader)->services;
}

int coa_content_read(struct reader *r, const void **ret, struct mk_bytes *ret_bytes,
                     struct coa_tree *table, const struct coa_service *service,
                     const struct coa_organism_config *config)
{
    void *value = mk_arena_take(r->arena, service->content.type->size);
    struct mk_buf bytes = {0}, spanned = {0};
    struct mk_fault rule;
    int rv;

    r->spanned = &spanned;
    rv = coa_form_read(r, table, &service->content, "[content]", value);
    if (rv == 0)
        rv = organism_check_spanned(r, &spanned, &config->organisms);
    if (rv == 0 && service->check_span != NULL && service->check_span(value, config, &rule) != 0)
        rv = coa_reader_fail(r, table->at, "%s", rule.text);
    if (rv == 0 && service->warning != NULL && service->warning(value) != NULL)
        coa_reader_warn(r, table->at, "%s", service->warning(value));
    if (rv == 0)
        coa_form_encode(&bytes, &service->content, value);
    if (bytes.n > COA_CONTENT_MAX)
        rv = coa_reader_fail(r, table->at, "[content] has %zu bytes; at most %u are allowed",
                             bytes.n, COA_CONTENT_MAX);
    *ret = value;
    *ret_bytes = mk_arena_bytes(r->arena, mk_buf_bytes(&bytes));
    r->spanned = NULL;
    mk_buf_done(&bytes);
    mk_buf_done(&spanned);
    return rv;
}

static int organism_take_typed(struct reader *r, const struct content_input *in,
                               struct coa_organism_file *f)
{
    f->service = coa_service_of(organism_services_of(r), in->type);
    if (!organism_kind_matches(f->service))
        return coa_reader_fail_for(
            r, in->table->at, MK_CAUSE_UNKNOWN_CONTENT,
            "unknown content type \"%s\"; `coalition services` lists the types, "
            "and any other content is given as hex%s",
            in->type.p, coa_code_hint(in->table));
    for (unsigned i = 0; f->service->needed_keys != NULL && i < 32; i++) {
        const char *key = f->service->needed_keys[i].key;

        if (key == NULL)
            break;
        if (coa_tree_key(in->table, mk_str_of(key)) == NULL)
            f->omitted_keys |= 1u << i;
    }
    return coa_content_read(r, &f->content, &f->config.content, in->table, f->service, &f->config);
}

/* A type that this build has may still be unreadable, if a later release has added a key to it. */
static int organism_take_native(struct reader *r, const struct organism_input *in,
                                struct coa_organism_file *f)
{
    const int rv = organism_take_typed(r, &in->content, f);
    const bool known = organism_kind_matches(f->service);
    struct mk_fault why;
    const int neutral = rv != 0 ? coa_neutral_take(f, !known, &why) : MK_ENOTFOUND;

    if (neutral == 0 && known)
        coa_reader_warn(r, in->content.table->at,
                        "this build's %s cannot read the content, so only its published layouts "
                        "are used: %s",
                        in->content.type.p, r->reterr != NULL ? r->reterr->text : "it differs");
    if (neutral == MK_EMALFORMED && !known)
        return coa_reader_fail_for(
            r, in->content.table->at, MK_CAUSE_UNKNOWN_CONTENT,
            "unknown content type \"%s\", and its neutral form %s; to change a setting, compose "
            "the file again with --set KEY=VALUE; otherwise ask its operator for it",
            in->content.type.p, why.text);
    if (neutral == MK_ENOTFOUND && !known && r->for_pins && coa_neutral_take_content(f) == 0)
        return 0;
    /* A file with an operator was usually composed, and then had the line. */
    if (neutral == MK_ENOTFOUND && !known && in->notes.operator.some &&
        coa_code_hint(in->content.table)[0] == '\0')
        return coa_reader_fail_for(r, in->content.table->at, MK_CAUSE_UNKNOWN_CONTENT,
                                   "unknown content type \"%s\", and the line `# neutral-form:` is "
                                   "missing; if a tool has dropped the file's comments, get the "
                                   "original. `coalition services` lists the types",
                                   in->content.type.p);
    return neutral == 0 ? 0 : rv;
}

static int organism_take_content(struct reader *r, const struct organism_input *in,
                                 struct coa_organism_file *f)
{
    const struct content_input *c = &in->content;
    int rv;

    f->config.content = c->hex;
    f->content_type = c->type;
    if (c->type.p == NULL)
        return 0;
    rv = coa_code_take(r, f, c->table, coa_service_of(organism_services_of(r), c->type));
    if (rv != MK_ENOTFOUND)
        return rv;
    rv = organism_take_native(r, in, f);
    if (rv == 0 && coa_code_of(NULL, f->config.content)) /* it would have a module's fingerprint */
        return coa_reader_fail(
            r, c->table->at,
            "[content] has the bytes of a WebAssembly module's content, but does "
            "not name that module; get the file again from its operator");
    return rv;
}

/* --- surfaces ------------------------------------------------------------------------- */

static int organism_read_surfaces(struct reader *r, const struct coa_tree *n, const struct field *f,
                                  void *ret)
{
    static const struct field fields[] = {
        {"kind", coa_read_name, offsetof(struct surface_input, surface.kind), true},
        {"name", coa_read_name, offsetof(struct surface_input, surface.name), true},
        {"layout", coa_read_text, offsetof(struct surface_input, surface.layout), false, 1, 65536},
        {"capacity", coa_read_u64, offsetof(struct surface_input, capacity), false, 1, INT64_MAX},
    };
    struct surface_inputs *s = ret;
    void *v = NULL;
    int rv;

    (void)f;
    rv = coa_read_tables(r, n, "[[surface]]", COA_PAIRS_MAX, FIELDS(fields), sizeof *s->v, &v,
                         &s->n);
    s->v = v;
    for (size_t i = 0; i < s->n && rv == 0; i++) {
        const struct coa_tree *table = &n->children[i];
        const struct coa_tree *kind = coa_tree_key(table, mk_str_of("kind"));
        const struct coa_tree *layout = coa_tree_key(table, mk_str_of("layout"));

        s->v[i].at = table->at;
        s->v[i].kind_at = (kind != NULL ? kind : table)->at;
        s->v[i].layout_at = (layout != NULL ? layout : table)->at;
    }
    return rv;
}

static int organism_check_surface(struct reader *r, const struct surface_input *in,
                                  struct mk_surface_spec *ret)
{
    const struct coa_surface *s = &in->surface;
    bool wants_two =
        mk_str_is(s->kind, "map") || mk_str_is(s->kind, "ordered") || mk_str_is(s->kind, "queue");
    const char *example = wants_two ? "layout = \"str>u64\"" : "layout = \"str\"";
    struct mk_fault rule;

    if (!coa_surface_kind_known(s->kind))
        return coa_reader_fail(r, in->kind_at,
                               "unknown surface kind \"%s\"; expected one of stream, map, vec, "
                               "set, cell, once, queue, ordered",
                               s->kind.p);
    if (s->layout.p == NULL)
        return coa_reader_fail(r, in->at, "[[surface]] has no layout; state its types, as in %s",
                               example);
    if (coa_surface_spec(ret, s, r->arena, &rule) != 0)
        return coa_reader_fail(
            r, in->layout_at,
            "the layout of %s is not canonical: %s; write it without spaces, as "
            "in %s, from str, bytes, bool, u8 to u128, i8 to i128, f32, f64, id, "
            "peer, ?T, *T, Name{field:T}",
            s->name.p, rule.text, example);
    if ((ret->key != NULL) != wants_two)
        return coa_reader_fail(r, in->layout_at, "the layout of %s must have %s, as in %s",
                               s->name.p, wants_two ? "two types, K>V" : "one type", example);
    if (in->capacity > 0 && ret->kind != MK_SURFACE_QUEUE)
        return coa_reader_fail(r, in->at, "%s is a %s; only a queue has a capacity", s->name.p,
                               s->kind.p);
    ret->capacity = in->capacity;
    return 0;
}

static struct mk_str organism_layout_at(const struct mk_surface_spec *s, uint16_t revision,
                                        struct mk_arena *a)
{
    struct mk_buf layout = {0};

    if (s->key != NULL) {
        mk_layout_at(&layout, s->key, revision);
        mk_buf_put_u8(&layout, '>');
    }
    mk_layout_at(&layout, s->value, revision);
    return mk_arena_keep(a, &layout);
}

size_t coa_content_surfaces(struct coa_surface *ret, const struct coa_organism_file *f,
                            struct mk_arena *a)
{
    struct mk_surface_spec *specs = mk_arena_take(a, MK_SURFACES_MAX * sizeof *specs);
    size_t n = coa_service_surfaces(coa_organism_interface(f), specs, f->content, a);

    for (size_t i = 0; i < n; i++) {
        const struct mk_surface_spec *s = &specs[i];

        ret[i] = (struct coa_surface){mk_str_of(mk_surface_kind_name(s->kind)), mk_str_of(s->name),
                                      organism_layout_at(s, 0, a)};
        if (((s->value->flags | (s->key != NULL ? s->key->flags : 0)) & MK_TYPE_OPEN) != 0)
            ret[i].grown = organism_layout_at(s, MK_REVISION_ANY, a);
    }
    return n;
}

static int organism_take_surfaces(struct reader *r, const struct surface_inputs *in,
                                  struct coa_organism_file *f)
{
    struct coa_surface *v = mk_arena_take(r->arena, (MK_SURFACES_MAX + in->n) * sizeof *v);
    struct mk_surface_spec *declared = mk_arena_take(r->arena, in->n * sizeof *declared);
    size_t n = coa_content_surfaces(v, f, r->arena);

    for (size_t i = 0; i < in->n; i++) {
        int rv = organism_check_surface(r, &in->v[i], &declared[i]);

        if (rv != 0)
            return rv;
        for (size_t k = 0; k < n; k++) {
            if (mk_str_eq(v[k].name, in->v[i].surface.name))
                return coa_reader_fail(r, in->v[i].at,
                                       "a surface named %s already exists; names are distinct",
                                       in->v[i].surface.name.p);
        }
        v[n++] = in->v[i].surface;
    }
    f->surfaces = (struct coa_surfaces){v, n};
    f->declared = declared;
    f->n_declared = (unsigned)in->n;
    return 0;
}

/* Surfaces without a content are collections, and collections need a surface. */
static int organism_take_collections(struct reader *r, const struct content_input *in,
                                     struct coa_organism_file *f)
{
    if (in->table == NULL && f->n_declared > 0)
        f->service = coa_service_of(organism_services_of(r), MK_STR("collections"));
    if (in->type.p == NULL || !mk_str_is(in->type, "collections") || f->n_declared > 0 ||
        coa_code_of(NULL, f->config.content))
        return 0;
    return coa_reader_fail(r, in->table->at,
                           "collections need a surface; add [[surface]] with kind = \"map\", "
                           "name = \"notes\", layout = \"str>str\"");
}

/* --- the file -------------------------------------------------------------------------- */

static int organism_read_acl(struct reader *r, const struct coa_tree *n, const struct field *f,
                             void *ret)
{
    struct placed_acl *acl = ret;

    acl->at = n->at;
    return coa_read_acl(r, n, f, &acl->v);
}

static const struct field organism_top_fields[] = {
    {"schema_version", coa_read_schema_version, 0, false},
    {"kind", coa_read_kind, 0, false, COA_FILE_ORGANISM},
    {"name", coa_read_name, offsetof(struct organism_input, name), true},
    {"network", coa_read_network, offsetof(struct organism_input, network), false},
    {"acl", organism_read_acl, offsetof(struct organism_input, acl), false},
    {"content", organism_read_content, offsetof(struct organism_input, content), false},
    {"span", organism_read_span, offsetof(struct organism_input, span), false},
    {"surface", organism_read_surfaces, offsetof(struct organism_input, surfaces), false},
    {"publish", coa_read_publish, offsetof(struct organism_input, publish), false},
    {"peers", coa_read_contacts, offsetof(struct organism_input, peers), false},
    NOTES_FIELDS(struct organism_input),
    PUBLIC_FIELD(struct organism_input),
    {"partial_pins", coa_read_partial_pins, 0, false},
    {"life", coa_read_ignore, 0, false}, /* read by the process that runs an agent */
};

/* These two keys have one possible value, so the complaint can give the whole line. */
static int organism_check_heading(struct reader *r, const struct coa_tree *root)
{
    static const char *const lines[][2] = {{"schema_version", "1"}, {"kind", "\"organism\""}};

    for (size_t i = 0; i < MK_COUNT(lines); i++) {
        if (coa_tree_key(root, mk_str_of(lines[i][0])) == NULL)
            return coa_reader_fail(r, root->at,
                                   "the organism file has no %s; it must be stated, above the "
                                   "first table: %s = %s",
                                   lines[i][0], lines[i][0], lines[i][1]);
    }
    return 0;
}

static int organism_take_span(struct reader *r, const struct span *in,
                              struct coa_organism_config *c)
{
    size_t n = in->lattices.n + in->organisms.n, earlier, later;
    struct coa_lattice_ref *l = mk_arena_take(r->arena, in->lattices.n * sizeof *l);
    struct coa_organism_ref *o = mk_arena_take(r->arena, in->organisms.n * sizeof *o);
    struct mk_id *ids = mk_arena_take(r->arena, n * sizeof *ids);

    for (size_t i = 0; i < in->lattices.n; i++) {
        const struct span_input *s = &in->lattices.v[i];
        struct mk_str label = s->name.p != NULL ? s->name : s->role;

        l[i] = (struct coa_lattice_ref){label.p != NULL ? label : MK_STR("lattice"), s->stable_id,
                                        s->content_hash};
        ids[i] = s->stable_id;
    }
    for (size_t i = 0; i < in->organisms.n; i++) {
        const struct span_input *s = &in->organisms.v[i];

        o[i] = (struct coa_organism_ref){s->role, s->stable_id, s->content_hash};
        ids[in->lattices.n + i] = s->stable_id;
    }
    c->lattices = (struct coa_lattice_refs){l, in->lattices.n};
    c->organisms = (struct coa_organism_refs){o, in->organisms.n};
    if (coa_duplicates_find(ids, n, &earlier, &later))
        return coa_reader_fail(
            r,
            later < in->lattices.n ? in->lattices.v[later].at
                                   : in->organisms.v[later - in->lattices.n].at,
            "this stable_id, or its member id, appears twice in the span; list each member once");
    return 0;
}

/* Without its layouts the map cannot be checked here. Such a file starts no member. */
static int organism_check_acl_map(struct reader *r, const struct organism_input *in,
                                  const struct coa_organism_file *f)
{
    const struct mk_str *name = mk_acl_map(&f->config.acl);
    struct mk_fault rule;

    if (name == NULL)
        return 0;
    if (mk_acl_check(&f->config.acl, &rule) != 0)
        return coa_reader_fail(r, in->acl.at, "acl: %s", rule.text);
    if (f->surfaces.n == 0 && coa_organism_interface(f) == NULL)
        return 0;
    for (size_t i = 0; i < f->surfaces.n; i++) {
        const struct coa_surface *s = &f->surfaces.v[i];

        if (!mk_str_eq(s->name, *name))
            continue;
        if ((mk_str_is(s->kind, "map") || mk_str_is(s->kind, "ordered")) &&
            mk_str_starts(s->layout, "peer>"))
            return 0;
        return coa_reader_fail(r, in->acl.at,
                               "the clause map: %s must be a map whose key is a peer id, but its "
                               "kind is %s and its layout %.80s",
                               name->p, s->kind.p, s->layout.p);
    }
    return coa_reader_fail(r, in->acl.at,
                           "the clause map: the organism has no map %s; name one of its maps whose "
                           "key is a peer id",
                           name->p);
}

static int organism_take_all(struct reader *r, const struct organism_input *in,
                             struct coa_organism_file *f)
{
    int rv;

    f->config.name = in->name;
    f->network = in->network.some ? in->network.v : MK_UNIVERSE;
    f->config.network = mk_arena_copy(r->arena, &f->network, sizeof f->network);
    f->config.acl = in->acl.v;
    f->notes = in->notes;
    f->publish = in->publish;
    f->peers = in->peers;
    rv = organism_take_span(r, &in->span, &f->config);
    if (rv == 0)
        rv = organism_take_content(r, in, f);
    if (rv == 0)
        rv = organism_take_surfaces(r, &in->surfaces, f);
    if (rv == 0)
        rv = organism_take_collections(r, &in->content, f);
    if (rv == 0)
        rv = organism_check_acl_map(r, in, f);
    if (rv == 0 && in->content.table != NULL)
        coa_reader_warn_unverified(r, in->content.table->at, f);
    return rv;
}

int coa_organism_file_parse(struct coa_organism_file *ret, const char *name, struct mk_bytes bytes,
                            struct mk_fault *reterr)
{
    return coa_organism_file_read(ret, name, bytes, NULL, reterr);
}

static int organism_read(struct coa_organism_file *ret, struct reader r, struct mk_bytes bytes)
{
    struct mk_fault *reterr = r.reterr;
    const char *name = r.file;
    struct published handshake;
    struct coa_tree root;
    struct organism_input *in;
    int rv;

    *ret = (struct coa_organism_file){0};
    r.arena = &ret->arena;
    in = mk_arena_take(r.arena, sizeof *in);
    rv = coa_published_open(&handshake, name, &bytes, &r.loader, reterr);
    ret->text = mk_arena_bytes(r.arena, bytes);
    if (rv == 0)
        rv = coa_toml_parse(&root, name, bytes, r.arena, reterr);
    if (rv == 0)
        rv = coa_reader_no_coalition(&r, &root, "organism");
    if (rv == 0)
        rv = coa_read_table(&r, &root, "the organism file", FIELDS(organism_top_fields), in);
    if (rv == 0)
        rv = organism_check_heading(&r, &root);
    if (rv == 0)
        rv = organism_take_all(&r, in, ret);
    if (rv == 0 && coa_tree_key(&root, MK_STR("life")) != NULL &&
        (!mk_str_is(in->content.type, "agent") || coa_code_of(NULL, ret->config.content)))
        rv = coa_reader_fail(&r, coa_tree_key(&root, MK_STR("life"))->at,
                             "only an agent has [life]");
    if (rv == 0 && coa_published_of(r.loader) != NULL) {
        struct coa_organism_ids ids;

        coa_organism_file_ids(ret, &ids);
        ret->notes.ancestry =
            coa_published_ancestry(coa_published_of(r.loader), &ids.organism_id, r.arena);
        rv = coa_published_check(&handshake, name, "organism_id", &ids.organism_id, reterr);
    }
    coa_published_close(&handshake);
    coa_reader_done(&r, &ret->warnings, &ret->foreign);
    if (rv != 0)
        coa_organism_file_done(ret);
    return rv;
}

int coa_organism_file_read(struct coa_organism_file *ret, const char *name, struct mk_bytes bytes,
                           struct coa_loader *loader, struct mk_fault *reterr)
{
    const struct reader r = {
        .file = name, .reterr = reterr, .own = COA_OWN_FORBIDDEN, .loader = loader};

    return organism_read(ret, r, bytes);
}

int coa_organism_file_read_for_pins(struct coa_organism_file *ret, const char *name,
                                    struct mk_bytes bytes, struct coa_loader *loader,
                                    struct mk_fault *reterr)
{
    const struct reader r = {.file = name,
                             .reterr = reterr,
                             .own = COA_OWN_FORBIDDEN,
                             .loader = loader,
                             .for_pins = true};

    return organism_read(ret, r, bytes);
}

void coa_organism_file_done(struct coa_organism_file *f)
{
    mk_arena_done(&f->arena);
    *f = (struct coa_organism_file){0};
}

void coa_organism_file_ids(const struct coa_organism_file *f, struct coa_organism_ids *ret)
{
    struct coa_start s = {
        .content = f->content, .encoded = f->config.content, .organism = &f->config};

    coa_organism_derive(&f->config, ret, NULL);
    if (f->service == NULL || f->service->derive == NULL)
        return;
    s.stable_id = ret->stable_id;
    s.deployment = ret->organism_id;
    f->service->derive(ret, &s);
    ret->committee = mk_derive(&ret->organism_id, MK_STR("committee"));
    ret->private_network = mk_derive(&ret->organism_id, MK_STR("private"));
}

bool coa_organism_first_roster(const struct coa_organism_file *f, const struct mk_id *organism_id,
                               struct mk_roster *ret, struct mk_arena *arena)
{
    return coa_roster_of(&f->notes.committee, organism_id, ret, arena);
}
