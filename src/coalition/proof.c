/* proof.c - the proof of a look-up, judged by what a file states (coalition/bind.h). */
#include <coalition/bind.h>
#include <coalition/service.h>
#include <internal/proof_types.h>

static int proof_component(struct coa_component *ret, struct mk_bytes proof,
                           const struct coa_coalition_file *f, struct mk_arena *arena,
                           struct mk_fault *reterr)
{
    char hex[MK_ID_HEX];
    struct mk_proof p;
    int rv = mk_proof_decode(&p, proof, arena, reterr);

    if (rv == 0 && coa_file_component(ret, f, mk_id_hex(&p.stable_id, hex), arena, NULL) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "it is for a component that the file does not name, %s", hex);
    return rv;
}

/* Where the file declares the surfaces, a name must mean what the judge reads there. */
static bool proof_is_declared(const struct mk_proven *p, struct coa_surfaces declared)
{
    struct mk_id proven = mk_surface_id(&p->surface, &p->stable_id);

    for (size_t i = 0; i < declared.n; i++) {
        struct mk_id id = coa_surface_id_of(&declared.v[i], &p->stable_id);

        if (mk_id_eq(&id, &proven))
            return true;
    }
    return declared.n == 0;
}

/* The file's types for the surface that the proof names, if that one can grow; else NULL. */
static const struct mk_surface_spec *
proof_grown_surface(struct mk_bytes proof, struct coa_surfaces declared, struct mk_arena *arena)
{
    struct mk_surface_spec spec;
    struct mk_proof p;

    if (mk_proof_decode(&p, proof, arena, NULL) != 0)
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
    if (rv != 0)
        return rv;
    if (!proof_is_declared(&proven, c.surfaces))
        return mk_fault(reterr, MK_EREFUSED, "the file declares no %s \"%s\" with these types",
                        mk_surface_kind_name(proven.surface.kind), proven.surface.name);
    *ret = proven;
    return 0;
}
