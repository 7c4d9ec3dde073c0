/* parsed.c - a file that is read once: what it states, and proofs judged by it (ffi.h). */
#include "ffi/private.h"

#include <coalition/signers.h>
#include <coalition/bind.h>
#include <mosaik/proof.h>

struct mkf_file {
    struct coa_coalition_file file;
};

int mkf_file_new(struct mkf_file **ret, const char *path, char *err)
{
    return mkf_file_new_pinned(ret, path, NULL, err);
}

int mkf_file_new_pinned(struct mkf_file **ret, const char *path, const char *expect, char *err)
{
    struct mkf_file *f = mk_alloc(sizeof *f);
    int rv = mkf_file_open(&f->file, path, expect, err);

    if (rv == 0)
        *ret = f;
    else
        mkf_file_free(f);
    return rv;
}

void mkf_file_free(struct mkf_file *f)
{
    coa_coalition_file_done(&f->file);
    mk_free(f);
}

const struct coa_coalition_file *mkf_parsed(const struct mkf_file *f)
{
    return &f->file;
}

/* --- its components --------------------------------------------------------------------------- */

static void parsed_put_text(struct mk_buf *out, struct mk_str text)
{
    mkf_put_sized(out, mk_str_bytes(text));
}

/** The stable id of the lattice that has this organism. */
static struct mk_opt_id parsed_lattice_of(const struct coa_coalition_file *f,
                                          const struct coa_organism_file *o)
{
    for (size_t i = 0; i <= f->config.lattices.n; i++) {
        const struct coa_lattice_file *l = f->lattice;

        if (i < f->config.lattices.n)
            l = f->lattices != NULL ? f->lattices[i].lattice : NULL;
        for (unsigned k = 0; l != NULL && k < COA_LATTICE_ORGANISMS; k++)
            if (l->organisms[k] == o)
                return (struct mk_opt_id){true, coa_lattice_stable_id(&l->config)};
    }
    return (struct mk_opt_id){0};
}

static void parsed_put_component(struct mk_buf *out, const struct coa_coalition_file *f,
                                 const struct coa_coalition_ids *ids, const struct coa_component *c,
                                 struct mk_arena *arena)
{
    struct mk_opt_id module_fp = {0}, deployment = {0}, content_hash = {0}, lattice = {0};
    struct mk_acl_composition acl = {0};
    struct mk_str service = {0};

    if (c->is_module) {
        module_fp = (struct mk_opt_id){true, ids->modules[c->kind].module_fp};
        deployment = (struct mk_opt_id){true, ids->modules[c->kind].module_id};
        content_hash = (struct mk_opt_id){true, ids->modules[c->kind].content_hash};
        service = mk_str_of(coa_module_name(c->kind));
        acl = coa_module_body(&f->config, c->kind)->acl;
    } else if (c->organism != NULL) {
        struct coa_organism_ids own;

        coa_organism_file_ids(c->organism, &own);
        deployment = (struct mk_opt_id){true, own.organism_id};
        content_hash = (struct mk_opt_id){true, own.content_hash};
        lattice = parsed_lattice_of(f, c->organism);
        service = c->organism->content_type;
        acl = c->organism->config.acl;
    }
    parsed_put_text(out, c->reference.label);
    mk_encode(out, &mk_id_type, &c->reference.stable_id);
    mk_encode(out, &mk_opt_id_type, &module_fp);
    mk_encode(out, &mk_opt_id_type, &deployment);
    mk_encode(out, &mk_opt_id_type, &content_hash);
    mk_encode(out, &mk_opt_id_type, &lattice);
    parsed_put_text(out, service);
    mk_put_varint(out, acl.clauses.n);
    for (size_t i = 0; i < acl.clauses.n; i++) {
        struct mk_bytes clause = mk_encode_in(arena, &mk_acl_clause_type, &acl.clauses.v[i]);

        mkf_put_sized(out, clause);
    }
    mk_put_varint(out, c->surfaces.n);
    for (size_t i = 0; i < c->surfaces.n; i++) {
        parsed_put_text(out, c->surfaces.v[i].kind);
        parsed_put_text(out, c->surfaces.v[i].name);
        parsed_put_text(out, c->surfaces.v[i].layout);
    }
}

void mkf_file_describe(const struct mkf_file *f, struct mkf_bytes *ret)
{
    const struct mk_id fingerprint = coa_file_fingerprint(&f->file);
    struct mk_arena arena = {0};
    struct coa_coalition_ids ids;
    struct mk_buf out = {0};
    struct coa_component *v;
    size_t n;

    coa_coalition_derive(&f->file.config, &ids, NULL);
    n = coa_file_components(&f->file, &ids, &v, &arena);
    mk_encode(&out, &mk_id_type, &fingerprint);
    mk_put_varint(&out, n);
    for (size_t i = 0; i < n; i++)
        parsed_put_component(&out, &f->file, &ids, &v[i], &arena);
    mk_arena_done(&arena);
    *ret = mkf_bytes(mk_buf_bytes(&out));
}

int mkf_file_find(const struct mkf_file *f, const char *component, struct mk_id *ret, char *err)
{
    struct mk_arena arena = {0};
    struct coa_component c;
    int rv = coa_file_component(&c, &f->file, component, &arena, mkf_fault(err));

    if (rv == 0)
        *ret = c.reference.stable_id;
    mk_arena_done(&arena);
    return rv;
}

/* --- proofs ----------------------------------------------------------------------------------- */

int mkf_file_check_entry(const struct mkf_file *f, const uint8_t *proof, size_t n,
                         struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct mk_proven p;
    int rv = coa_proof_check(&p, MK_BYTES(proof, n), &f->file, NULL, NULL, &arena, mkf_fault(err));

    if (rv == 0)
        rv = coa_proof_check_signers(NULL, MK_BYTES(proof, n), &f->file, mkf_fault(err));
    if (rv == 0) {
        const struct mk_id surface = mk_surface_id(&p.surface, &p.stable_id);

        mk_encode(&out, &mk_id_type, &p.stable_id);
        mk_encode(&out, &mk_id_type, &surface);
        mk_encode(&out, &mk_id_type, &p.deployment);
        mk_put_varint(&out, p.version);
        mk_put_varint(&out, p.time_ms);
        mkf_put_sized(&out, p.key);
        mk_encode(&out, &mk_opt_blob_type, &(struct mk_opt_blob){p.present, p.value});
        *ret = mkf_bytes(mk_buf_bytes(&out));
    }
    mk_arena_done(&arena);
    return rv;
}
