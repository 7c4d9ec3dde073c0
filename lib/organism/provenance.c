/* provenance.c - verifies a proof of which module wrote a result (provenance.h). */
#include "organism/provenance.h"

#include <internal/code_key.h>
#include <internal/proof_types.h>

#include <inttypes.h>

MK_BLOB_DEFINE(coa_code_lookup, MK_PROOF_MAX)
MK_OPTION_DEFINE(coa_code_opt_lookup, coa_code_lookup)
MK_OPTION_DEFINE(coa_code_opt_commit, mk_excerpt)
MK_STRUCT_DEFINE(coa_code_proof, "CodeProof", CODE_PROOF_TABLE)

bool organism_is_coded(const struct coa_organism_file *f)
{
    return f != NULL && coa_code_of(NULL, f->config.content);
}

uint64_t coa_code_boundary_commits(const struct coa_code_boundary *b, const char *surface)
{
    for (size_t i = 0; i < b->positions.n; i++)
        if (mk_str_is(b->positions.v[i].surface, surface))
            return b->positions.v[i].commits;
    return 0;
}

bool coa_code_period_is_first(const struct coa_code_period *p, const char *surface)
{
    return p->number == 0 && coa_code_boundary_commits(&p->began, surface) == 0;
}

struct mk_bytes coa_code_insertion(struct mk_bytes key, struct mk_bytes value, struct mk_arena *a)
{
    return mk_encode_in(a, &mk_map_op_type,
                        &(struct mk_map_op){mk_map_op_Insert, .u.insert = {key, value}});
}

/* --- decoding --------------------------------------------------------------------------------- */

bool organism_is_code_proof(struct mk_bytes proof)
{
    struct mk_arena a = {0};
    const bool is = mk_proof_unwrap(&proof, CODE_PROOF_MAGIC, &a, NULL) == 0;

    mk_arena_done(&a);
    return is;
}

int organism_code_proof_decode(struct coa_code_proof *ret, struct mk_bytes proof,
                               struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    int rv = mk_proof_unwrap(&proof, CODE_PROOF_MAGIC, a, reterr);

    if (rv != 0)
        return rv;
    rv = mk_decode(ret, &coa_code_proof_type, proof, a, &why);
    return rv == 0 ? 0
                   : mk_fault_from(reterr, rv, &why, "the proof is damaged or cut off: %.300s",
                                   why.text);
}

/* --- verifying -------------------------------------------------------------------------------- */

static int provenance_verify_value(struct code_origin *io, struct mk_bytes lookup,
                                   const struct mk_reference *anchor, struct mk_arena *a,
                                   struct mk_fault *reterr)
{
    const struct mk_proof_rules rules = {&io->surface};
    struct mk_proven value;
    const int rv = mk_proof_check_as(&value, lookup, anchor, &rules, &io->surface, a, reterr);

    if (rv != 0)
        return rv;
    if (!value.present)
        return mk_fault(reterr, MK_EREFUSED, "its key is absent, so no module wrote it");
    io->deployment = value.deployment;
    io->key = value.key;
    io->value = value.value;
    io->version = value.version;
    io->time_ms = value.time_ms;
    return 0;
}

/* *ret_time_ms is that of the certificate which covers the commit. */
static int provenance_verify_commit(struct code_origin *io, uint64_t *ret_time_ms,
                                    const struct mk_excerpt *e, const struct mk_reference *anchor,
                                    struct mk_arena *a, struct mk_fault *reterr)
{
    const int rv = mk_excerpt_check(e, &io->surface, anchor, reterr);
    const struct mk_excerpt_proof *p;

    if (rv != 0)
        return rv;
    if (e->items.n != 1)
        return mk_fault(reterr, MK_EMALFORMED, "it must have exactly one commit");
    p = mk_decode_in(a, &mk_excerpt_proof_type, e->proof);
    *ret_time_ms = p->certificate.head.time_ms;
    io->written = e->first;
    if (io->surface.kind == MK_SURFACE_STREAM) {
        io->deployment = e->deployment;
        io->value = e->items.v[0];
        io->version = e->first;
        io->time_ms = *ret_time_ms;
    } else if (!mk_id_eq(&e->deployment, &io->deployment) || e->first > io->version ||
               !mk_bytes_eq(e->items.v[0], coa_code_insertion(io->key, io->value, a))) {
        return mk_fault(reterr, MK_EREFUSED, "its commit did not write this value");
    }
    return 0;
}

/* A period that is still open says nothing about what came after the code map was read. Modules
 * begin only when machine time moves, so an equal time is late enough. */
static int provenance_verify_period(struct code_origin *io, struct mk_bytes lookup,
                                    uint64_t result_ms, const struct mk_reference *anchor,
                                    struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_proof_rules rules = {&organism_code_spec};
    const uint64_t commit = io->written != 0 ? io->written : io->version;
    const struct coa_code_period *period;
    const struct coa_code_entry *e;
    struct mk_proven map;
    const int rv = mk_proof_check(&map, lookup, anchor, &rules, a, reterr);

    if (rv != 0)
        return rv;
    e = map.present ? mk_decode_in(a, &coa_code_entry_type, map.value) : NULL;
    if (e == NULL || e->tag != coa_code_entry_Period)
        return mk_fault(reterr, MK_EREFUSED, "its entry of the code map names no module");
    if (!mk_id_eq(&map.deployment, &io->deployment))
        return mk_fault(reterr, MK_EREFUSED, "its code map is of another deployment");
    period = &e->u.period;
    if (commit <= coa_code_boundary_commits(&period->began, io->surface.name) ||
        (period->ended.some &&
         commit > coa_code_boundary_commits(&period->ended.v, io->surface.name)))
        return mk_fault(reterr, MK_EREFUSED, "its module was not in force at commit %" PRIu64,
                        commit);
    if (!period->ended.some && map.time_ms < result_ms)
        return mk_fault(reterr, MK_ESTALE,
                        "its code map was read before the result, so it may miss an upgrade");
    io->period = *period;
    io->exact = io->written != 0 || coa_code_period_is_first(period, io->surface.name);
    return 0;
}

int organism_code_proof_verify(struct code_origin *ret, const struct coa_code_proof *p,
                               const struct mk_surface_spec *surface,
                               const struct mk_reference *anchor,
                               const struct mk_proof_rules *rules, struct mk_arena *a,
                               struct mk_fault *reterr)
{
    struct code_origin o = {.stable_id = anchor->stable_id, .surface = *surface};
    uint64_t result_ms;
    int rv = 0;

    if (!mk_str_is(p->surface, surface->name) || mk_str_is(p->surface, CODE_MAP_NAME))
        return mk_fault(reterr, MK_EREFUSED, "it is for another surface");
    if (p->value.some != mk_surface_is_map(surface->kind) || (!p->value.some && !p->commit.some))
        return mk_fault(reterr, MK_EMALFORMED, "it has no result of that kind of surface");
    if (p->value.some)
        rv = provenance_verify_value(&o, p->value.v, anchor, a, reterr);
    result_ms = o.time_ms;
    if (rv == 0 && p->commit.some)
        rv = provenance_verify_commit(&o, &result_ms, &p->commit.v, anchor, a, reterr);
    if (rv == 0)
        rv = provenance_verify_period(&o, p->period, result_ms, anchor, a, reterr);
    if (rv == 0 && rules != NULL && rules->max_age_ms > 0 &&
        mk_sub_sat(rules->now_ms, o.time_ms) > rules->max_age_ms)
        rv = mk_fault(reterr, MK_ESTALE, "its certificate is %" PRIu64 " s old",
                      (uint64_t)((rules->now_ms - o.time_ms) / COA_SECOND_MS));
    if (rv == 0)
        *ret = o;
    return rv;
}

static int provenance_declared(struct mk_surface_spec *ret, const struct coa_component *c,
                               struct mk_str name, struct mk_arena *a, struct mk_fault *reterr)
{
    if (c->organism == NULL && !c->is_module)
        return mk_fault(reterr, MK_EINVALID, "it lacks the organism's own file or handshake");
    if (!organism_is_coded(c->organism))
        return mk_fault(reterr, MK_EREFUSED, CODE_NATIVE_TEXT);
    for (size_t i = 0; i < c->surfaces.n; i++)
        if (mk_bytes_eq(mk_str_bytes(c->surfaces.v[i].name), mk_str_bytes(name)))
            return coa_surface_spec(ret, &c->surfaces.v[i], a, reterr);
    return mk_fault(reterr, MK_EREFUSED,
                    "the file does not declare its surface; if an upgrade added that, get a newer "
                    "handshake");
}

int organism_code_proof_check(struct code_origin *ret, struct mk_bytes proof,
                              const struct coa_coalition_file *f, const char *component,
                              const struct mk_proof_rules *rules, struct mk_arena *a,
                              struct mk_fault *reterr)
{
    struct mk_surface_spec surface = {.name = ""};
    struct coa_component c;
    struct coa_code_proof p;
    struct mk_proof map;
    int rv = organism_code_proof_decode(&p, proof, a, reterr);

    if (rv == 0)
        rv = mk_proof_decode(&map, p.period, a, reterr);
    if (rv == 0 && component != NULL)
        rv = coa_file_component(&c, f, component, a, reterr);
    else if (rv == 0 && coa_file_component(&c, f, MK_HEX(&map.stable_id), a, NULL) != 0)
        rv = mk_fault(reterr, MK_EREFUSED, "it is for a component that the file does not have");
    if (rv == 0)
        rv = provenance_declared(&surface, &c, p.surface, a, reterr);
    return rv != 0 ? rv
                   : organism_code_proof_verify(ret, &p, &surface, &c.reference, rules, a, reterr);
}
