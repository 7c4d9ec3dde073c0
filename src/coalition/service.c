/* service.c - finding services and types by their names, and the types with their own notation in
 * files (coalition/service.h). */
#include <coalition/service.h>
#include <internal/growth.h>

#include <mosaik/standing.h>

const struct mk_type coa_ms_type = {
    .kind = MK_KIND_U64, .size = sizeof(uint64_t), .token = "coa_ms"};
const struct mk_type coa_text_id_type = {
    .kind = MK_KIND_ID, .size = sizeof(struct mk_id), .token = "coa_text_id"};
const struct mk_type coa_spanned_type = {
    .kind = MK_KIND_ID, .size = sizeof(struct mk_id), .token = "coa_spanned"};

int coa_service_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                     struct mk_fault *reterr)
{
    const struct coa_service_loader *s = mk_container_of(l, struct coa_service_loader, loader);

    if (s->files.load == NULL)
        return mk_fault(reterr, MK_ENOTSUP, "%s: this loader reads no files", path);
    return s->files.load(l, path, ret, reterr);
}

const struct coa_service *coa_service_of(const struct coa_service *const *services,
                                         struct mk_str type)
{
    for (; services != NULL && *services != NULL; services++) {
        if ((*services)->type != NULL && mk_str_is(type, (*services)->type))
            return *services;
    }
    return NULL;
}

unsigned coa_service_surfaces(const struct coa_service *s,
                              struct mk_surface_spec ret[MK_SURFACES_MAX], const void *content,
                              struct mk_arena *a)
{
    if (s == NULL)
        return 0;
    for (unsigned i = 0; i < s->n_specs; i++)
        ret[i] = s->specs[i];
    return s->surfaces != NULL ? s->surfaces(content, ret, a) : s->n_specs;
}

const struct mk_type *coa_service_type(const struct coa_service *s, size_t i)
{
    for (unsigned k = 0; k < 2 * s->n_specs; k++) {
        const struct mk_type *t = k % 2 == 0 ? s->specs[k / 2].key : s->specs[k / 2].value;

        if (t != NULL && t->name != NULL && i-- == 0)
            return t;
    }
    return s->values != NULL ? s->values[i] : NULL;
}

int coa_type_of(const struct mk_type **ret, const struct coa_service *const *services,
                struct mk_str text, struct mk_arena *a, struct mk_fault *reterr)
{
    static const struct {
        const char *name;
        const struct mk_type *type;
    } types[] = {{"bytes", &mk_blob_type},
                 {"member_id", &mk_member_id_type},
                 {"Score", &mk_score_type},
                 {"Settlement", &mk_settlement_type}};
    const struct mk_type *key, *t;

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (mk_str_is(text, types[i].name)) {
            *ret = types[i].type;
            return 0;
        }
    }
    if (mk_str_is(text, "AtlasCard"))
        text = MK_STR("MemberCard");
    for (; services != NULL && *services != NULL; services++) {
        for (size_t i = 0; (t = coa_service_type(*services, i)) != NULL; i++) {
            if (t->name != NULL && mk_str_is(text, t->name)) {
                *ret = t;
                return 0;
            }
        }
    }
    if (mk_type_of_layout(&key, ret, text, a, reterr) != 0)
        return MK_EMALFORMED;
    return key == NULL ? 0 : mk_fault(reterr, MK_EMALFORMED, "these are two types; name one");
}

/* A text that this build cannot read, or that is of another surface, leaves the first layout. */
static void service_take_grown(struct mk_surface_spec *io, struct mk_str layout, struct mk_arena *a)
{
    const struct mk_id first = mk_surface_schema(io);
    struct mk_surface_spec grown = *io;

    if (mk_type_of_grown_layout(&grown.key, &grown.value, layout, a, NULL) == 0 &&
        (grown.key != NULL) == (io->key != NULL)) {
        const struct mk_id schema = mk_surface_schema(&grown);

        if (mk_id_eq(&schema, &first))
            *io = grown;
    }
    mk_surface_open(io, a);
}

int coa_surface_spec(struct mk_surface_spec *ret, const struct coa_surface *s, struct mk_arena *a,
                     struct mk_fault *reterr)
{
    struct mk_surface_spec spec = {.kind = MK_SURFACE_STREAM};

    while (spec.kind <= MK_SURFACE_ORDERED && !mk_str_is(s->kind, mk_surface_kind_name(spec.kind)))
        spec.kind++;
    if (spec.kind > MK_SURFACE_ORDERED)
        return mk_fault(reterr, MK_EMALFORMED, "%.*s is not a kind of surface", (int)s->kind.n,
                        s->kind.p);
    if (mk_type_of_layout(&spec.key, &spec.value, s->layout, a, reterr) != 0)
        return MK_EMALFORMED;
    if (s->grown.n > 0 && (spec.key != NULL) == mk_surface_is_map(spec.kind))
        service_take_grown(&spec, s->grown, a);
    spec.name = mk_arena_str(a, s->name).p;
    *ret = spec;
    return 0;
}

void coa_organism_start(struct coa_start *io, const struct coa_organism_file *f)
{
    struct coa_organism_ids ids;

    coa_organism_file_ids(f, &ids);
    io->service = f->service;
    io->content = f->content;
    io->encoded = f->config.content;
    io->stable_id = ids.stable_id;
    io->deployment = ids.organism_id;
    io->organism = &f->config;
    io->declared = f->declared;
    io->n_declared = f->n_declared;
}

int coa_module_start(struct coa_start *io, const struct coa_coalition_config *c,
                     enum coa_module_kind kind, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct coa_module_config *body = coa_module_body(c, kind);
    const struct mk_type *type = coa_module_content_type(kind);
    void *content = mk_arena_take(a, type->size);
    struct coa_coalition_ids ids;

    if (body == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "the coalition ships no %s", coa_module_name(kind));
    coa_coalition_derive(c, &ids, NULL);
    io->content = content;
    io->encoded = body->content;
    io->stable_id = ids.modules[kind].module_root;
    io->deployment = ids.modules[kind].module_id;
    return mk_decode(content, type, body->content, a, reterr);
}
