/* proof.c - the proof of a look-up, a page, an answer or a receipt, verified by what a file
 * states (coalition/bind.h). */
#include <coalition/bind.h>
#include <coalition/service.h>
#include <internal/proof_types.h>
#include <mosaik/query.h>
#include <mosaik/range_read.h>
#include <mosaik/receipt.h>

static int proof_component(struct coa_component *ret, struct mk_bytes proof,
                           const struct coa_coalition_file *f, struct mk_arena *arena,
                           struct mk_fault *reterr)
{
    char hex[MK_ID_HEX];
    struct mk_proof p;
    int rv = mk_proof_decode_origin(&p, proof, arena, reterr);

    if (rv == 0 && coa_file_component(ret, f, mk_id_hex(&p.stable_id, hex), arena, NULL) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "it is for a component that the file does not name, %s", hex);
    return rv;
}

/* Where the file declares the surfaces, a name must mean what the judge reads there. */
static int proof_check_declared(const struct mk_surface_spec *s, const struct mk_id *stable_id,
                                struct coa_surfaces declared, struct mk_fault *reterr)
{
    struct mk_id proven = mk_surface_id(s, stable_id);

    for (size_t i = 0; i < declared.n; i++) {
        struct mk_id id = coa_surface_id_of(&declared.v[i], stable_id);

        if (mk_id_eq(&id, &proven))
            return 0;
    }
    if (declared.n == 0)
        return 0;
    return mk_fault(reterr, MK_EREFUSED, "the file declares no %s \"%s\" with these types",
                    mk_surface_kind_name(s->kind), s->name);
}

/* The file's types for the surface that the proof names, if that one can grow; else NULL. */
static const struct mk_surface_spec *
proof_grown_surface(struct mk_bytes proof, struct coa_surfaces declared, struct mk_arena *arena)
{
    struct mk_surface_spec spec;
    struct mk_proof p;

    if (mk_proof_decode_origin(&p, proof, arena, NULL) != 0)
        return NULL;
    for (size_t i = 0; i < declared.n; i++) {
        if (declared.v[i].grown.n > 0 && mk_str_eq(p.surface, declared.v[i].name) &&
            coa_surface_spec(&spec, &declared.v[i], arena, NULL) == 0)
            return mk_arena_copy(arena, &spec, sizeof spec);
    }
    return NULL;
}

int coa_proof_check(struct mk_proven *ret, struct mk_bytes proof,
                    const struct coa_coalition_file *f, const char *component,
                    const struct mk_proof_rules *rules, struct mk_arena *arena,
                    struct mk_fault *reterr)
{
    struct coa_component c;
    struct mk_proven proven;
    int rv = component != NULL ? coa_file_component(&c, f, component, arena, reterr)
                               : proof_component(&c, proof, f, arena, reterr);

    if (rv == 0)
        rv = mk_proof_check_as(&proven, proof, &c.reference, rules,
                               proof_grown_surface(proof, c.surfaces, arena), arena, reterr);
    if (rv == 0)
        rv = proof_check_declared(&proven.surface, &proven.stable_id, c.surfaces, reterr);
    if (rv == 0)
        *ret = proven;
    return rv;
}

int coa_page_proof_check(struct mk_proven_page *ret, struct mk_bytes proof,
                         const struct coa_coalition_file *f, const char *component,
                         const struct mk_page_rules *rules, struct mk_arena *arena,
                         struct mk_fault *reterr)
{
    const struct mk_surface_spec *grown;
    struct coa_component c;
    struct mk_proven_page proven;
    int rv = component != NULL ? coa_file_component(&c, f, component, arena, reterr)
                               : proof_component(&c, proof, f, arena, reterr);

    if (rv == 0)
        rv = mk_page_proof_check(&proven, proof, &c.reference, rules, arena, reterr);
    if (rv == 0)
        rv = proof_check_declared(&proven.surface, &proven.stable_id, c.surfaces, reterr);
    if (rv != 0)
        return rv;
    grown = proof_grown_surface(proof, c.surfaces, arena);
    if (grown != NULL)
        proven.surface.value = grown->value;
    *ret = proven;
    return 0;
}

int coa_query_proof_check(struct mk_proven_answer *ret, struct mk_bytes proof,
                          const struct coa_coalition_file *f, const char *component,
                          const struct mk_query_rules *rules, struct mk_arena *arena,
                          struct mk_fault *reterr)
{
    struct coa_component c;
    const int rv = component != NULL ? coa_file_component(&c, f, component, arena, reterr)
                                     : proof_component(&c, proof, f, arena, reterr);

    return rv != 0 ? rv : mk_query_proof_check(ret, proof, &c.reference, rules, arena, reterr);
}

int coa_receipt_proof_check(struct mk_proven_receipt *ret, struct mk_bytes proof,
                            const struct coa_coalition_file *f, const char *component,
                            const struct mk_receipt_rules *rules, struct mk_arena *arena,
                            struct mk_fault *reterr)
{
    struct coa_component c;
    const int rv = component != NULL ? coa_file_component(&c, f, component, arena, reterr)
                                     : proof_component(&c, proof, f, arena, reterr);

    return rv != 0 ? rv : mk_receipt_proof_check(ret, proof, &c.reference, rules, arena, reterr);
}
