/* binding.c - which holders sign a request, and with which nonces.
 *
 * A nonce leaves the stock when it is bound and never returns. A request may be bound several
 * times, so members name the binding and not the request: otherwise an honest partial for an
 * earlier binding could be shown as a wrong one for the present. */
#include "signer/machine/machine.h"

const char *signer_offer_nonces(struct signer_machine *m, struct signer_speaker *s,
                                const struct signer_nonces *w)
{
    size_t length = 2 * mk_point_len(m->key.suite), n = w->pairs.n / length;

    if (m->key.frost == NULL || !s->booted || w->first != s->offered)
        return "nonces: they must continue what this process has offered";
    if (w->pairs.n % length != 0 || n > SIGNER_NONCES_WORD_MAX ||
        s->offered - s->used + n > SIGNER_NONCES_STOCK_MAX)
        return "nonces: at most 128 whole pairs a word, and 1,024 in stock";
    for (size_t i = 0; i < n; i++)
        coa_table_put(&m->pairs, &(struct signer_pair){
                                     s->peer, s->offered++, {w->pairs.p + i * length, length}});
    m->unsettled = true;
    return NULL;
}

struct signer_job *signer_job_bound_as(const struct signer_machine *m, const struct mk_id *binding)
{
    for (size_t i = 0; i < m->jobs.n; i++) {
        struct signer_job *job = coa_table_at(&m->jobs, i);

        if (job->bound != 0 && mk_id_eq(&job->binding, binding))
            return job;
    }
    return NULL;
}

const char *signer_name_absent(struct signer_machine *m, const struct mk_peer *witness,
                               const struct signer_absent *w)
{
    const struct signer_batch *batch = coa_table_find(&m->batches, &w->request);
    const struct signer_job *job = signer_job_bound_as(m, &w->request);
    struct signer_holders h = signer_holders_of(m, signer_roster(m));
    struct signer_topic topic;
    uint16_t awaited, named = 0;

    if (job != NULL && job->disputed.n == 0) {
        awaited = job->bound;
        topic = SIGNER_JOB_TOPIC(job);
    } else if (batch != NULL && batch->step < SIGNER_BATCH_READY) {
        awaited = batch->signers & ~batch->spoken;
        topic = SIGNER_BATCH_TOPIC(batch);
    } else {
        return NULL;
    }
    for (size_t i = 0; i < w->holders.n; i++) {
        if (threshold_has(awaited & h.awake, w->holders.v[i]))
            named |= THRESHOLD_ONE(w->holders.v[i]);
    }
    if (signer_distrusts_members(m))
        named = signer_notices_absent(m, topic, witness, named);
    THRESHOLD_EACH (i, named)
        h.speakers[i]->absent = m->unsettled = true;
    return NULL;
}

uint16_t signer_pick(struct signer_machine *m, uint16_t among)
{
    uint16_t picked = 0;

    if (threshold_count(among) < m->key.content.threshold)
        return 0;
    while (threshold_count(picked) < m->key.content.threshold) {
        m->state.turn = (uint8_t)threshold_next(among, m->state.turn);
        picked |= among & THRESHOLD_ONE(m->state.turn);
    }
    return picked;
}

static uint16_t binding_take_pairs(struct signer_machine *m, struct mk_buf *out, uint16_t among,
                                   const struct signer_holders *h)
{
    uint16_t stocked = 0, picked;

    THRESHOLD_EACH (i, among) {
        if (h->speakers[i]->used < h->speakers[i]->offered)
            stocked |= THRESHOLD_ONE(i);
    }
    picked = signer_pick(m, stocked);
    THRESHOLD_EACH (i, picked) {
        struct signer_pair key = {h->speakers[i]->peer, h->speakers[i]->used++};
        const struct signer_pair *next = coa_table_find(&m->pairs, &key);

        mk_buf_put(out, next->pair.p, next->pair.n);
        coa_table_remove(&m->pairs, &key);
    }
    return picked;
}

void signer_unbind(struct signer_job *job)
{
    job->bound = job->proved = 0;
    job->disputed.n = 0;
}

static void binding_renew(struct signer_machine *m, struct signer_job *job, uint16_t among,
                          const struct signer_holders *h)
{
    struct mk_buf material = {0};

    signer_unbind(job);
    job->bound = m->key.frost != NULL ? binding_take_pairs(m, &material, among, h)
                                      : signer_batches_take(m, &material, among);
    if (job->bound != 0) {
        job->material = mk_buf_bytes(&material);
        job->binding =
            mk_tagged("signer-binding", THRESHOLD_PARTS(MK_ID_BYTES(&job->id),
                                                        THRESHOLD_U16(job->bound), job->material));
        job->bindings++;
        coa_table_put(&m->jobs, job);
    }
    mk_buf_done(&material);
}

static uint16_t binding_attested(const struct signer_machine *m, const struct signer_holders *h,
                                 uint8_t floor)
{
    uint16_t attested = 0;

    THRESHOLD_EACH (i, h->sound) {
        if (h->levels[i] >= floor && h->levels[i] >= m->key.content.level)
            attested |= THRESHOLD_ONE(i);
    }
    return attested;
}

static struct mk_str binding_why_not(const struct signer_machine *m, const struct signer_job *job,
                                     const struct signer_holders *h)
{
    if (job->rule.n > 0)
        return job->rule;
    if (threshold_count(h->sound) < m->key.content.threshold)
        return MK_STR("holders: too few are on the roster and not at fault");
    return MK_STR("floor: too few holders are attested at that level");
}

void signer_bind(struct signer_machine *m, struct signer_job *job, const struct signer_holders *h)
{
    uint16_t able = binding_attested(m, h, job->request.floor) & ~job->declined;
    uint16_t may_stay =
        job->disputed.n > 0 ? able : able & h->awake; /* absence is no way out of a proof */

    if (threshold_count(able) < m->key.content.threshold) {
        signer_job_fail(m, job, binding_why_not(m, job, h), h->faulty);
    } else if (m->key.bls != NULL) {
        job->bound = able;
        job->binding = job->id;
    } else if (job->bound == 0 || (job->bound & ~may_stay) != 0) {
        binding_renew(m, job, able & h->awake, h);
    }
}

void signer_release(struct signer_machine *m, uint16_t holders)
{
    for (size_t i = 0; i < m->jobs.n; i++) {
        struct signer_job *job = coa_table_at(&m->jobs, i);

        if ((job->bound & holders) != 0)
            signer_unbind(job);
    }
    signer_batches_drop(m, holders);
    m->unsettled = true;
}

void signer_release_booted(struct signer_machine *m, const struct mk_peer *peer)
{
    uint16_t holder = THRESHOLD_ONE(signer_holder_number(m, peer));

    for (size_t i = 0; i < m->jobs.n; i++) {
        struct signer_job *job = coa_table_at(&m->jobs, i);

        if ((job->bound & holder) != 0)
            signer_job_rebooted(m, job, peer);
    }
    signer_batches_drop(m, holder);
    m->unsettled = true;
}

void signer_settle(struct signer_machine *m)
{
    struct signer_holders h;
    struct signer_job **jobs;

    if (!m->unsettled)
        return;
    h = signer_holders_of(m, signer_roster(m));
    signer_batches_drop(m, (uint16_t)~h.awake);
    jobs = signer_jobs_in_order(m);
    for (size_t i = 0; jobs[i] != NULL; i++)
        signer_bind(m, jobs[i], &h);
    mk_free(jobs);
    if (m->key.content.scheme == signer_scheme_FrostEcdsaSecp256k1 && m->key.content.key.n > 0)
        signer_batches_restock(m, binding_attested(m, &h, 0) & h.awake);
    m->unsettled = false;
}
