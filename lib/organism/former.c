/* former.c - see coalition/signers.h. Former members can still sign for their epoch, and only the
 * change that ended it shows that. */
#include <coalition/signers.h>

#include "organism/provenance.h"

#include <internal/bond_hosts.h>
#include <internal/proof_types.h>
#include <mosaik/text.h>

struct former_check {
    struct mk_env *loop;
    const struct coa_coalition_file *file;
    struct mk_id stable_id;
    struct mk_fault warning;
    struct mk_arena arena;
};

static int former_check_origin(struct former_check *c, const struct mk_proof *p,
                               struct mk_fault *reterr)
{
    struct coa_component component;
    int rv = coa_file_component(&component, c->file, MK_HEX(&p->stable_id), &c->arena, reterr);

    if (rv == 0 && c->loop == NULL)
        rv = mk_loop_open(&c->loop, NULL, reterr);
    c->stable_id = p->stable_id;
    return rv != 0 ? rv
                   : mk_proof_check_stored(c->loop, &c->warning, p, &component.reference, reterr);
}

static int former_check_lookup(struct former_check *c, struct mk_bytes proof,
                               struct mk_fault *reterr)
{
    struct mk_proof p;
    const int rv = mk_proof_decode_origin(&p, proof, &c->arena, reterr);

    return rv != 0 ? rv : former_check_origin(c, &p, reterr);
}

static int former_check_excerpt(struct former_check *c, const struct mk_excerpt *e,
                                struct mk_fault *reterr)
{
    struct mk_excerpt_proof p;
    const int rv = mk_decode(&p, &mk_excerpt_proof_type, e->proof, &c->arena, reterr);

    if (rv != 0)
        return rv;
    return former_check_origin(c,
                               &(struct mk_proof){c->stable_id, .record = p.record,
                                                  .chain = p.chain, .certificate = p.certificate},
                               reterr);
}

static int former_check_code(struct former_check *c, struct mk_bytes proof, struct mk_fault *reterr)
{
    struct coa_code_proof p;
    int rv = organism_code_proof_decode(&p, proof, &c->arena, reterr);

    if (rv == 0)
        rv = former_check_lookup(c, p.period, reterr);
    if (rv == 0 && p.value.some)
        rv = former_check_lookup(c, p.value.v, reterr);
    return rv == 0 && p.commit.some ? former_check_excerpt(c, &p.commit.v, reterr) : rv;
}

static int former_finish(struct former_check *c, struct mk_fault *ret_warning, int rv)
{
    if (rv == 0 && ret_warning != NULL)
        *ret_warning = c->warning;
    mk_loop_free(c->loop);
    mk_arena_done(&c->arena);
    return rv;
}

int coa_proof_check_signers(struct mk_fault *ret_warning, struct mk_bytes proof,
                            const struct coa_coalition_file *f, struct mk_fault *reterr)
{
    struct former_check c = {.file = f};

    return former_finish(&c, ret_warning,
                         organism_is_code_proof(proof) ? former_check_code(&c, proof, reterr)
                                                       : former_check_lookup(&c, proof, reterr));
}

int coa_excerpt_check_signers(struct mk_fault *ret_warning, const struct mk_excerpt *e,
                              const struct coa_coalition_file *f, const struct mk_id *stable_id,
                              struct mk_fault *reterr)
{
    struct former_check c = {.file = f, .stable_id = *stable_id};

    return former_finish(&c, ret_warning, former_check_excerpt(&c, e, reterr));
}
