/* snapshot.c - a snapshot may come from another member, so the numbers and lengths that index
 * anything are checked before the machine or its driver uses them. */
#include "signer/machine/machine.h"

static bool snapshot_within(uint16_t set, size_t n)
{
    return (set & ~THRESHOLD_ALL(n)) == 0;
}

static bool snapshot_records_fit(const struct signer_machine *m)
{
    for (size_t i = 0; i < m->records.n; i++) {
        const struct signer_kept_record *kept = coa_table_at(&m->records, i);

        if (kept->role != SIGNER_DRAFT &&
            !signer_record_valid(&m->key, &kept->record, &kept->deployment))
            return false;
    }
    return true;
}

static bool snapshot_ceremony_fits(const struct signer_machine *m)
{
    const struct signer_attempt *a = &m->state.attempt;
    const struct signer_record *dealers =
        signer_record_of(m, a->kind == THRESHOLD_CARRY ? SIGNER_SOURCE : SIGNER_CURRENT);
    bool reshares = a->kind == THRESHOLD_RESHARE || a->kind == THRESHOLD_CARRY;
    size_t n = m->key.content.committee_size;
    struct threshold_deal deals[THRESHOLD_SLOTS];

    if (!a->running)
        return m->seats.n == 0 && m->deals.n == 0 && signer_record_of(m, SIGNER_DRAFT) == NULL;
    if (a->kind > THRESHOLD_IMPORT || m->seats.n != n || (reshares && dealers == NULL) ||
        !snapshot_within(a->dealt | m->paging.dealt, reshares ? dealers->holders.n : n) ||
        a->complainer > n ||
        (a->complainer != 0 && !threshold_has(a->dealt | m->paging.dealt, a->accused)))
        return false;
    signer_ceremony_deals(m, deals);
    THRESHOLD_EACH (i, a->dealt) {
        if (deals[i].commitments.n != m->key.k * mk_point_len(m->key.suite) ||
            deals[i].shares.n != n * (THRESHOLD_SCALAR_LEN + THRESHOLD_BOX_MORE))
            return false;
    }
    return true;
}

static bool snapshot_job_fits(const struct signer_machine *m, const struct signer_job *job,
                              size_t n)
{
    size_t material = m->key.bls != NULL ? 0 : sizeof(struct threshold_presignature);
    struct mk_buf message = {0};
    bool fits = signer_message(&m->key, &message, job->request.body) == NULL;

    mk_buf_done(&message);
    if (m->key.frost != NULL)
        material = threshold_count(job->bound) * 2 * mk_point_len(m->key.suite);
    return fits && snapshot_within(job->bound, n) &&
           (job->bound == 0 || job->material.n == material) &&
           (job->disputed.n == 0 || m->key.content.scheme == signer_scheme_FrostEcdsaSecp256k1);
}

static bool snapshot_batch_fits(const struct signer_machine *m, const struct signer_batch *b,
                                size_t n)
{
    struct threshold_batch course;
    bool needs_nonces = b->step == THRESHOLD_PRESIGN_STEPS;

    if (!snapshot_within(b->signers, n) ||
        threshold_count(b->signers) != m->key.content.threshold || b->step == 0 ||
        b->step > SIGNER_BATCH_SPOILT || b->used >= THRESHOLD_BATCH_MAX || b->complainer > n)
        return false;
    signer_batch_view(m, &course, b);
    for (unsigned step = 1; step <= THRESHOLD_PRESIGN_STEPS; step++) {
        THRESHOLD_EACH (i, b->signers) {
            size_t length = course.said[step - 1][i].n;
            bool spoken = b->step != SIGNER_BATCH_SPOILT &&
                          step < b->step + (unsigned)threshold_has(b->spoken, i);

            if ((spoken || length > 0) && length != threshold_presign_len(&course, step))
                return false;
            needs_nonces |= step == THRESHOLD_PRESIGN_STEPS && length > 0;
        }
    }
    return !needs_nonces ||
           b->nonces.n == THRESHOLD_BATCH_MAX * sizeof(struct threshold_ecdsa_nonce);
}

static bool snapshot_nonces_fit(const struct signer_machine *m, const struct signer_speaker *s)
{
    for (uint64_t number = s->used; number < s->offered; number++) {
        const struct signer_pair *p =
            coa_table_find(&m->pairs, &(struct signer_pair){s->peer, number});

        if (p == NULL || p->pair.n != 2 * mk_point_len(m->key.suite))
            return false;
    }
    return s->used <= s->offered;
}

void signer_snapshot(const struct mk_machine *base, struct mk_buf *out)
{
    if (base->revision >= SIGNER_REVISION_DISTRUST)
        coa_table_save(&SIGNER_MACHINE_OF(base)->notices, out);
    society_machine_snapshot(base, out);
}

static int snapshot_load(struct mk_machine *base, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct coa_table *notices = &SIGNER_MACHINE_OF(base)->notices;
    struct mk_reader in = {snapshot.p, snapshot.n};

    coa_table_clear(notices);
    if (base->revision >= SIGNER_REVISION_DISTRUST)
        coa_table_load(notices, &in);
    if (in.failed)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: the state of signer is damaged");
    return society_machine_restore(base, MK_BYTES(in.p, in.n), reterr);
}

int signer_restore(struct mk_machine *base, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    const struct signer_machine *m = SIGNER_MACHINE_OF(base);
    int rv = snapshot_load(base, snapshot, reterr);
    const struct signer_record *r = signer_record_of(m, SIGNER_CURRENT);
    const struct signer_chain *chain = signer_context_of(m).chain;
    bool fits = rv == 0 && (chain == NULL || signer_chain_check(chain) == NULL) &&
                snapshot_records_fit(m) && snapshot_ceremony_fits(m) && signer_pages_fit(m) &&
                m->state.turn < THRESHOLD_SLOTS;

    for (size_t i = 0; fits && i < m->jobs.n; i++)
        fits = r != NULL && snapshot_job_fits(m, coa_table_at(&m->jobs, i), r->holders.n);
    for (size_t i = 0; fits && i < m->batches.n; i++)
        fits = r != NULL && snapshot_batch_fits(m, coa_table_at(&m->batches, i), r->holders.n);
    for (size_t i = 0; fits && i < m->speakers.n; i++)
        fits = snapshot_nonces_fit(m, coa_table_at(&m->speakers, i));
    return fits || rv != 0 ? rv
                           : mk_fault(reterr, MK_EMALFORMED,
                                      "snapshot: the signer's rows contradict each other");
}
