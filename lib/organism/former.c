/* former.c - see former.h. Former members can still sign for their epoch, and only the change that
 * ended it shows that. */
#include "organism/former.h"

#include "organism/provenance.h"

#include <internal/bond_hosts.h>
#include <internal/proof_types.h>
#include <mosaik/text.h>

struct former_check {
    struct mk_env *loop;
    struct coa_component component;
    struct mk_fault warning;
    struct mk_arena arena;
};

static int former_check_one(struct former_check *c, struct mk_bytes proof, struct mk_fault *reterr)
{
    struct mk_fault warning;
    const int rv = mk_proof_check_stored(c->loop, &warning, proof, &c->component.reference, reterr);

    if (warning.text[0] != '\0')
        c->warning = warning;
    return rv;
}

static int former_check_code(struct former_check *c, struct mk_bytes proof, struct mk_fault *reterr)
{
    const struct mk_excerpt_proof *commit;
    struct mk_buf encoded = {0};
    struct mk_proof origin;
    struct coa_code_proof p;
    int rv = organism_code_proof_decode(&p, proof, &c->arena, reterr);

    if (rv == 0)
        rv = former_check_one(c, p.period, reterr);
    if (rv == 0 && p.value.some)
        rv = former_check_one(c, p.value.v, reterr);
    if (rv == 0)
        rv = mk_proof_decode(&origin, p.period, &c->arena, reterr);
    if (rv != 0 || !p.commit.some)
        return rv;
    commit = mk_decode_in(&c->arena, &mk_excerpt_proof_type, p.commit.v.proof);
    origin.record = commit->record;
    origin.chain = commit->chain;
    origin.certificate = commit->certificate;
    mk_proof_encode(&encoded, &origin);
    return former_check_one(c, mk_arena_keep_bytes(&c->arena, &encoded), reterr);
}

int organism_refuse_former(struct mk_fault *ret_warning, struct mk_bytes proof,
                           const struct coa_coalition_file *f, const struct mk_id *stable_id,
                           struct mk_fault *reterr)
{
    struct former_check c = {0};
    int rv = coa_file_component(&c.component, f, MK_HEX(stable_id), &c.arena, reterr);

    if (rv == 0)
        rv = mk_loop_open(&c.loop, NULL, reterr);
    if (rv == 0)
        rv = organism_is_code_proof(proof) ? former_check_code(&c, proof, reterr)
                                           : former_check_one(&c, proof, reterr);
    if (rv == 0 && ret_warning != NULL)
        *ret_warning = c.warning;
    mk_loop_free(c.loop);
    mk_arena_done(&c.arena);
    return rv;
}
