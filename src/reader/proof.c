/* proof.c - a commit is proven by a certified head at or after it and the links between:
 * hashing them onto the commit must lead to the head's commit hash. Many commands end
 * under one certificate, so one that is known already is not verified again. */
#include "reader/proof.h"

#include "collections/surface.h"
#include "state/state.h"

#define PIECES_COMMITS_MAX ((size_t)MK_SURFACES_MAX * MK_COMMITS_MAX)

static void proof_note(struct mk_buf *proven, const struct mk_commit_ref *ref)
{
    if (proven != NULL)
        mk_buf_put(proven, ref, sizeof *ref);
}

static int proof_check_one(struct mk_reader_memory *memory, struct mk_buf *proven,
                           const struct mk_commit_ref *ref, const struct mk_commit_proof *p,
                           struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    struct mk_commit_ref at = *ref;

    if (!mk_id_eq(&p->commit.surface, &ref->surface) || p->commit.index != ref->index ||
        !mk_id_eq(&p->commit.commit, &ref->commit))
        return mk_fault(reterr, MK_ESIGNATURE, "a proof of another commit");
    if (!mk_id_eq(&head->surface, &ref->surface) || head->index < ref->index ||
        head->index - ref->index != p->between.n)
        return mk_fault(reterr, MK_ESIGNATURE, "a proof that does not reach its certificate");
    proof_note(proven, &at);
    for (size_t i = 0; i < p->between.n; i++) {
        if (mk_id_is_zero(&p->between.v[i].digest))
            return mk_fault(reterr, MK_EUNKNOWN, "committed, but the proof is no longer retained");
        at.commit = mk_commit_hash(&at.commit, ++at.index, &p->between.v[i].digest,
                                   &p->between.v[i].payload);
        proof_note(proven, &at);
    }
    if (!mk_id_eq(&at.commit, &head->commit))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "the commit does not add up to the certified head of index %llu",
                        (unsigned long long)head->index);
    return mk_reader_believes(memory, &p->certificate, reterr);
}

static int proof_check_all(struct mk_reader_memory *memory, struct mk_buf *proven,
                           const struct mk_outcome *outcome, const struct mk_commit_proofs *proofs,
                           struct mk_fault *reterr)
{
    int rv = 0;

    if (proofs->n == 0 && outcome->commits.n > 0)
        return mk_fault(reterr, MK_EUNKNOWN,
                        "committed, but its proof is too long to be sent; do not send it again");
    if (proofs->n != outcome->commits.n)
        return mk_fault(reterr, MK_ESIGNATURE, "proofs of %zu of %zu commits", proofs->n,
                        outcome->commits.n);
    for (size_t i = 0; i < proofs->n && rv == 0; i++)
        rv = proof_check_one(memory, proven, &outcome->commits.v[i], &proofs->v[i], reterr);
    return rv;
}

int mk_commit_proofs_check(struct mk_reader_memory *memory, const struct mk_outcome *outcome,
                           const struct mk_commit_proofs *proofs, struct mk_fault *reterr)
{
    return proof_check_all(memory, NULL, outcome, proofs, reterr);
}

int mk_commit_proofs_learn(struct mk_reader_memory *memory, struct mk_buf *proven,
                           const struct mk_outcome *outcome, const struct mk_commit_proofs *proofs,
                           struct mk_fault *reterr)
{
    int rv;

    mk_buf_clear(proven);
    rv = proof_check_all(memory, proven, outcome, proofs, reterr);
    if (rv != 0)
        mk_buf_clear(proven);
    return rv;
}

static bool proof_covers(const struct mk_buf *proven, const struct mk_commit_ref *ref)
{
    const struct mk_commit_ref *v = (const void *)proven->p;

    for (size_t i = 0; i < proven->n / sizeof *v; i++)
        if (v[i].index == ref->index && mk_id_eq(&v[i].surface, &ref->surface))
            return mk_id_eq(&v[i].commit, &ref->commit);
    return false;
}

int mk_commit_proofs_cover(struct mk_reader_memory *memory, const struct mk_buf *proven,
                           const struct mk_outcome *outcome, struct mk_fault *reterr)
{
    const struct mk_certificate *a, *b;
    struct mk_peers guilty;

    if (mk_reader_conflict(memory, &a, &b, &guilty))
        return mk_reader_accept(memory, a, reterr); /* which describes the conflict */
    for (size_t i = 0; i < outcome->commits.n; i++)
        if (!proof_covers(proven, &outcome->commits.v[i]))
            return mk_fault(reterr, MK_ENOTFOUND, "an answer that the last proof does not cover");
    return 0;
}

void mk_proof_pieces_done(struct mk_proof_pieces *p)
{
    mk_buf_done(&p->commits);
    *p = (struct mk_proof_pieces){0};
}

static int proof_add_piece(struct mk_reader_memory *memory, struct mk_proof_pieces *p,
                           const struct mk_commit_proof *piece, struct mk_fault *reterr)
{
    const struct mk_head *head = &piece->certificate.head;
    struct mk_commit_ref *at = &p->at;
    int rv;

    if (p->commits.n >= PIECES_COMMITS_MAX * sizeof *at)
        return mk_fault(reterr, MK_ESIGNATURE, "more pieces than any proof has");
    if (p->commits.n == p->proven) {
        *at = piece->commit;
        proof_note(&p->commits, at);
    }
    for (size_t i = 0; i < piece->between.n; i++) {
        at->commit = mk_commit_hash(&at->commit, ++at->index, &piece->between.v[i].digest,
                                    &piece->between.v[i].payload);
        if (p->commits.n - p->proven < MK_COMMITS_MAX * sizeof *at)
            proof_note(&p->commits, at);
    }
    if (at->index < head->index)
        return 0;
    if (at->index != head->index || !mk_id_eq(&at->surface, &head->surface) ||
        !mk_id_eq(&at->commit, &head->commit))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "the pieces do not add up to the certified head of index %llu",
                        (unsigned long long)head->index);
    rv = mk_reader_believes(memory, &piece->certificate, reterr);
    if (rv == 0)
        p->proven = p->commits.n;
    return rv;
}

int mk_proof_pieces_add(struct mk_reader_memory *memory, struct mk_proof_pieces *p,
                        const struct mk_commit_proof *piece, struct mk_fault *reterr)
{
    const int rv = proof_add_piece(memory, p, piece, reterr);

    if (rv != 0)
        mk_proof_pieces_done(p);
    return rv;
}

int mk_proof_pieces_cover(struct mk_reader_memory *memory, struct mk_proof_pieces *p,
                          const struct mk_outcome *outcome, struct mk_fault *reterr)
{
    const int rv = mk_commit_proofs_cover(
        memory, &(struct mk_buf){.p = p->commits.p, .n = p->proven}, outcome, reterr);

    mk_proof_pieces_done(p);
    return rv;
}
