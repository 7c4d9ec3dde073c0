/* proof.c - a commit is proven by a certified head at or after it and the links between:
 * hashing them onto the commit must lead to the head's commit hash. Many commands end
 * under one certificate, so one that is known already is not verified again. */
#include "reader/proof.h"

#include "collections/surface.h"

static int proof_check_one(struct mk_reader_memory *memory, const struct mk_commit_ref *ref,
                           const struct mk_commit_proof *p, struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    struct mk_id hash = ref->commit;

    if (!mk_id_eq(&p->commit.surface, &ref->surface) || p->commit.index != ref->index ||
        !mk_id_eq(&p->commit.commit, &ref->commit))
        return mk_fault(reterr, MK_ESIGNATURE, "a proof of another commit");
    if (!mk_id_eq(&head->surface, &ref->surface) || head->index < ref->index ||
        head->index - ref->index != p->between.n)
        return mk_fault(reterr, MK_ESIGNATURE, "a proof that does not reach its certificate");
    for (size_t i = 0; i < p->between.n; i++) {
        if (mk_id_is_zero(&p->between.v[i].digest))
            return mk_fault(reterr, MK_EUNKNOWN, "committed, but the proof is no longer retained");
        hash = mk_commit_hash(&hash, ref->index + 1 + i, &p->between.v[i].digest,
                              &p->between.v[i].payload);
    }
    if (!mk_id_eq(&hash, &head->commit))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "the commit does not add up to the certified head of index %llu",
                        (unsigned long long)head->index);
    return mk_reader_believes(memory, &p->certificate, reterr);
}

int mk_commit_proofs_check(struct mk_reader_memory *memory, const struct mk_outcome *outcome,
                           const struct mk_commit_proofs *proofs, struct mk_fault *reterr)
{
    int rv = 0;

    if (proofs->n == 0 && outcome->commits.n > 0)
        return mk_fault(reterr, MK_EUNKNOWN, "committed, but its proof is too long to be sent");
    if (proofs->n != outcome->commits.n)
        return mk_fault(reterr, MK_ESIGNATURE, "proofs of %zu of %zu commits", proofs->n,
                        outcome->commits.n);
    for (size_t i = 0; i < proofs->n && rv == 0; i++)
        rv = proof_check_one(memory, &outcome->commits.v[i], &proofs->v[i], reterr);
    return rv;
}
