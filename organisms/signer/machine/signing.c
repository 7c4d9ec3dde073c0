/* signing.c - the public arithmetic of one bound job, whatever the scheme. */
#include "signer/machine/machine.h"

#include <string.h>

static void signing_begin_frost(struct signer_signing *s, const struct signer_job *job)
{
    size_t length = mk_point_len(s->key->suite);
    const uint8_t *pair = job->material.p;

    THRESHOLD_EACH (i, job->bound) {
        if (mk_point_decode(s->key->suite, &s->pairs[i].hiding, pair) != 0 ||
            mk_point_decode(s->key->suite, &s->pairs[i].binding, pair + length) != 0)
            s->garbled |= THRESHOLD_ONE(i);
        pair += 2 * length;
    }
    threshold_frost_begin(s->key->frost, &s->session, s->key->encoded, mk_buf_bytes(&s->message),
                          job->bound, s->pairs);
}

static struct signer_signing *signing_new(const struct signer_key *k, const struct signer_job *job)
{
    struct signer_signing *s = mk_alloc(sizeof *s);

    s->key = k;
    signer_message(k, &s->message, job->request.body);
    return s;
}

struct signer_signing *signer_signing_new(const struct signer_key *k, const struct signer_job *job)
{
    struct signer_signing *s = signing_new(k, job);

    if (k->frost != NULL)
        signing_begin_frost(s, job);
    else if (k->bls == NULL)
        memcpy(&s->presignature, job->material.p, sizeof s->presignature);
    return s;
}

struct signer_signing *signer_signing_new_own(const struct signer_key *k,
                                              const struct signer_job *job, unsigned holder,
                                              const struct threshold_nonce *nonce)
{
    struct signer_signing *s = signing_new(k, job);

    s->garbled =
        threshold_frost_begin_own(k->frost, &s->session, k->encoded, mk_buf_bytes(&s->message),
                                  job->bound, job->material.p, holder, nonce);
    return s;
}

struct signer_signing *signer_signing_new_stated(const struct signer_key *k,
                                                 const struct signer_job *job,
                                                 const uint8_t *commitment)
{
    struct signer_signing *s = signing_new(k, job);

    s->session = (struct threshold_session){.frost = k->frost, .signers = job->bound};
    memcpy(s->session.commitment, commitment, mk_point_len(k->suite));
    return s;
}

void signer_signing_free(struct signer_signing *s)
{
    if (s != NULL)
        mk_buf_done(&s->message);
    mk_free(s);
}

void signer_signing_combine(const struct signer_signing *s, struct mk_buf *out,
                            struct signer_partials partials)
{
    struct mk_bytes values[THRESHOLD_SLOTS] = {0};
    uint16_t set = 0;

    for (size_t i = 0; i < partials.n; i++) {
        values[partials.v[i].number] = partials.v[i].share;
        set |= THRESHOLD_ONE(partials.v[i].number);
    }
    if (s->key->bls != NULL)
        threshold_bls_combine(s->key->bls, out, set, values);
    else if (s->key->frost != NULL)
        threshold_frost_combine(&s->session, out, values);
    else
        threshold_ecdsa_combine(&s->presignature, out, set, values);
}

static bool signing_may_be_right(const struct signer_signing *s, const struct signer_record *r,
                                 const struct signer_partial *p)
{
    struct mk_point share = signer_public_share(s->key->suite, r, p->number);
    struct mk_scalar scalar;

    if (s->key->bls != NULL)
        return threshold_bls_verify(s->key->bls, &share, mk_buf_bytes(&s->message), p->share) == 0;
    if (s->key->frost != NULL)
        return threshold_frost_check(&s->session, p->number, p->share, &s->pairs[p->number],
                                     &share);
    return threshold_scalar(s->key->suite, &scalar, p->share) == 0;
}

uint16_t signer_signing_culprits(const struct signer_signing *s, const struct signer_record *r,
                                 struct signer_partials partials)
{
    uint16_t culprits = 0;

    for (size_t i = 0; i < partials.n; i++)
        if (!signing_may_be_right(s, r, &partials.v[i]))
            culprits |= THRESHOLD_ONE(partials.v[i].number);
    return culprits;
}

struct threshold_claim signer_signing_claim(const struct signer_signing *s,
                                            const struct signer_record *r, unsigned holder,
                                            struct mk_bytes partial)
{
    return (struct threshold_claim){&s->presignature, s->message.p, holder,
                                    signer_public_share(s->key->suite, r, holder), partial};
}
