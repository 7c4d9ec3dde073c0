/* ecdsa.c - signing with a presignature, and the proof that a partial was right (ecdsa.h).
 *
 * A partial is s = h (a/w + d) + r (a/w) x + e. Its holder proves that it knows a, rho, x and z
 * with
 *
 *     A = a G + rho H,   W = a R,   X = x G,   P = x A,   Z = z H,
 *
 * where Z = h (A/w + D) + (r/w) P + E - s G has no part in G exactly if s is right. */
#include "threshold/ecdsa.h"

#include <internal/assert.h>

#include <string.h>

#define SECP (&mk_secp256k1)

/* The public factors of a partial. */
struct ecdsa_factors {
    struct mk_scalar h, h_over_w, r_over_w;
};

static struct mk_scalar ecdsa_number(const uint8_t *big_endian)
{
    struct mk_scalar k;

    threshold_reduce_big_endian(SECP, &k, MK_BYTES(big_endian, THRESHOLD_SCALAR_LEN));
    return k;
}

static struct ecdsa_factors ecdsa_factors(const struct threshold_presignature *p,
                                          const uint8_t *digest)
{
    struct mk_scalar r = ecdsa_number(p->nonce.r + 1), inverse = ecdsa_number(p->nonce.inverse);
    struct ecdsa_factors f = {.h = ecdsa_number(digest)};

    mk_scalar_do(SECP, &f.h_over_w, &f.h, '*', &inverse);
    mk_scalar_do(SECP, &f.r_over_w, &r, '*', &inverse);
    return f;
}

/* The formula of a partial. With the blinding factors in place of a, d and e it gives z. */
static void ecdsa_formula(struct mk_scalar *ret, const struct ecdsa_factors *f,
                          const struct mk_scalar *x, const struct mk_scalar *a,
                          const struct mk_scalar *d, const struct mk_scalar *e)
{
    *ret = f->h_over_w;
    threshold_add_product(SECP, ret, &f->r_over_w, x);
    mk_scalar_do(SECP, ret, ret, '*', a);
    threshold_add_product(SECP, ret, &f->h, d);
    mk_scalar_do(SECP, ret, ret, '+', e);
}

void threshold_ecdsa_sign(const struct threshold_presignature *p, struct mk_buf *out,
                          const uint8_t digest[32], const struct mk_scalar *share,
                          struct threshold_presecret *secret)
{
    struct ecdsa_factors f = ecdsa_factors(p, digest);
    struct mk_scalar partial;

    ecdsa_formula(&partial, &f, share, &secret->a, &secret->d, &secret->e);
    mk_wipe(&secret->k, sizeof secret->k);
    mk_wipe(&secret->b, sizeof secret->b);
    mk_wipe(&secret->d, sizeof secret->d);
    mk_wipe(&secret->e, sizeof secret->e);
    threshold_put_scalar(SECP, out, &partial);
}

/* The order is odd, so 2 s is odd exactly if it wraps. */
static bool ecdsa_is_high(const struct mk_scalar *s)
{
    struct mk_scalar twice;

    mk_scalar_do(SECP, &twice, s, '+', s);
    return twice.b[0] & 1;
}

int threshold_ecdsa_combine(const struct threshold_presignature *p, struct mk_buf *out,
                            uint16_t signers, const struct mk_bytes *partials)
{
    struct mk_scalar values[THRESHOLD_SLOTS] = {0}, s;
    bool odd = p->nonce.r[0] != THRESHOLD_SEC1_EVEN;

    THRESHOLD_EACH (i, signers) {
        if (threshold_scalar(SECP, &values[i], partials[i]) != 0)
            return MK_EMALFORMED;
    }
    threshold_interpolate(SECP, &s, signers, values);
    if (ecdsa_is_high(&s)) {
        threshold_negate(SECP, &s);
        odd = !odd;
    }
    mk_buf_put(out, p->nonce.r + 1, THRESHOLD_SCALAR_LEN); /* above the order once in 2^128 */
    threshold_put_scalar(SECP, out, &s);
    mk_buf_put_u8(out, odd);
    return 0;
}

/* s R - r X = h G, which checks the recovery id too and needs no inversion. */
int threshold_ecdsa_verify(const struct mk_point *key, const uint8_t digest[32],
                           struct mk_bytes signature)
{
    struct mk_reader in = {signature.p, signature.n, signature.n != THRESHOLD_ECDSA_LEN};
    struct mk_scalar r, s, h = ecdsa_number(digest);
    uint8_t encoded[THRESHOLD_SEC1_LEN], odd;
    struct mk_point sum;

    threshold_read_scalar(SECP, &in, &r);
    threshold_read_scalar(SECP, &in, &s);
    odd = mk_read_u8(&in);
    if (in.failed || odd > 1 || ecdsa_is_high(&s) || memcmp(s.b, MK_ZERO_ID.b, sizeof s.b) == 0)
        return MK_ESIGNATURE;
    encoded[0] = THRESHOLD_SEC1_EVEN + odd;
    memcpy(encoded + 1, signature.p, THRESHOLD_SCALAR_LEN);
    if (mk_point_decode(SECP, &sum, encoded) != 0)
        return MK_ESIGNATURE;
    mk_point_mul(SECP, &sum, &s, &sum);
    threshold_negate(SECP, &r);
    threshold_add_multiple(SECP, &sum, &r, key);
    return threshold_is_logarithm(SECP, &h, &sum) ? 0 : MK_ESIGNATURE;
}

/* --- the proof -------------------------------------------------------------------------------- */

enum { SECRET_A, SECRET_RHO, SECRET_X, SECRET_Z, SECRETS };
enum { IMAGE_A, IMAGE_W, IMAGE_X, IMAGE_P, IMAGE_Z, IMAGES };

/* The right sides of the five equations, for any values of the secrets. */
static void ecdsa_images(const struct threshold_claim *c, struct mk_point ret[IMAGES],
                         const struct mk_scalar values[SECRETS], const struct mk_point *a)
{
    struct mk_point h = threshold_second_generator(), r = {{0}};

    MK_MUST(mk_point_decode(SECP, &r, c->presignature->nonce.r));
    mk_point_mul(SECP, &ret[IMAGE_A], &values[SECRET_A], NULL);
    threshold_add_multiple(SECP, &ret[IMAGE_A], &values[SECRET_RHO], &h);
    mk_point_mul(SECP, &ret[IMAGE_W], &values[SECRET_A], &r);
    mk_point_mul(SECP, &ret[IMAGE_X], &values[SECRET_X], NULL);
    mk_point_mul(SECP, &ret[IMAGE_P], &values[SECRET_X], a != NULL ? a : &ret[IMAGE_A]);
    mk_point_mul(SECP, &ret[IMAGE_Z], &values[SECRET_Z], &h);
}

/* Completes the left sides, of which A and P are given. */
static bool ecdsa_statement(const struct threshold_claim *c, struct mk_point io[IMAGES])
{
    const struct threshold_ecdsa_witness *witness = &c->presignature->witnesses[c->holder];
    struct ecdsa_factors f = ecdsa_factors(c->presignature, c->digest);
    struct mk_point d, *z = &io[IMAGE_Z];
    struct mk_scalar s;

    if (threshold_scalar(SECP, &s, c->partial) != 0 || mk_point_decode(SECP, &d, witness->d) != 0 ||
        mk_point_decode(SECP, z, witness->e) != 0 ||
        mk_point_decode(SECP, &io[IMAGE_W], witness->w) != 0)
        return false;
    io[IMAGE_X] = c->public_share;
    threshold_negate(SECP, &s);
    threshold_add_multiple(SECP, z, &f.h_over_w, &io[IMAGE_A]);
    threshold_add_multiple(SECP, z, &f.h, &d);
    threshold_add_multiple(SECP, z, &f.r_over_w, &io[IMAGE_P]);
    threshold_add_multiple(SECP, z, &s, NULL);
    return true;
}

static struct mk_scalar ecdsa_challenge(const struct threshold_claim *c,
                                        const struct mk_point statement[IMAGES],
                                        const struct mk_point commitments[IMAGES])
{
    static const unsigned order[IMAGES] = {IMAGE_A, IMAGE_P, IMAGE_X, IMAGE_W, IMAGE_Z};
    struct mk_bytes parts[THRESHOLD_PARTS_MAX] = {MK_ID_BYTES(&c->presignature->context),
                                                  THRESHOLD_U16(c->holder),
                                                  {c->presignature->nonce.r, THRESHOLD_SEC1_LEN}};
    uint8_t encoded[2 * IMAGES][THRESHOLD_SEC1_LEN];
    struct mk_scalar challenge;
    size_t n = 3;

    for (unsigned i = 0; i < 2 * IMAGES; i++) {
        mk_point_encode(SECP, encoded[i],
                        i < IMAGES ? &statement[order[i]] : &commitments[i - IMAGES]);
        parts[n++] = MK_BYTES(encoded[i], THRESHOLD_SEC1_LEN);
    }
    threshold_hash(SECP, &challenge, "signer-proof", parts, n);
    return challenge;
}

static void ecdsa_proof_nonce(const struct threshold_claim *c, struct mk_scalar *ret,
                              const uint8_t *seed, unsigned number)
{
    const uint8_t which[] = {(uint8_t)number, (uint8_t)c->holder, 0};
    struct mk_scalar h = ecdsa_number(c->digest);

    mk_scalar_encode(SECP, h.b, &h);
    threshold_hash(SECP, ret, "signer-proof-nonce",
                   THRESHOLD_PARTS({seed, 32}, MK_ID_BYTES(&c->presignature->context),
                                   {which, sizeof which},
                                   {c->presignature->nonce.r, THRESHOLD_SEC1_LEN}, MK_ID_BYTES(&h),
                                   c->partial));
}

void threshold_ecdsa_prove(const struct threshold_claim *c, struct mk_buf *out,
                           const struct mk_scalar *share, const struct threshold_presecret *secret,
                           const uint8_t seed[32])
{
    struct mk_scalar secrets[SECRETS] = {[SECRET_A] = secret->a, [SECRET_X] = *share};
    struct ecdsa_factors f = ecdsa_factors(c->presignature, c->digest);
    struct mk_point statement[IMAGES], commitments[IMAGES];
    struct mk_scalar responses[SECRETS], challenge;

    ecdsa_proof_nonce(c, &secrets[SECRET_RHO], seed, 0);
    ecdsa_formula(&secrets[SECRET_Z], &f, share, &secrets[SECRET_RHO], &secret->g, &secret->f);
    for (unsigned i = 0; i < SECRETS; i++)
        ecdsa_proof_nonce(c, &responses[i], seed, 1 + i);
    ecdsa_images(c, statement, secrets, NULL);
    ecdsa_statement(c, statement);
    ecdsa_images(c, commitments, responses, &statement[IMAGE_A]);
    challenge = ecdsa_challenge(c, statement, commitments);
    threshold_put_point(SECP, out, &statement[IMAGE_A]);
    threshold_put_point(SECP, out, &statement[IMAGE_P]);
    threshold_put_scalar(SECP, out, &challenge);
    for (unsigned i = 0; i < SECRETS; i++) {
        threshold_add_product(SECP, &responses[i], &challenge, &secrets[i]);
        threshold_put_scalar(SECP, out, &responses[i]);
    }
    mk_wipe(secrets, sizeof secrets);
}

bool threshold_ecdsa_check(const struct threshold_claim *c, struct mk_bytes proof)
{
    struct mk_scalar responses[SECRETS], challenge, negated, expected;
    struct mk_point statement[IMAGES], commitments[IMAGES];
    struct mk_reader in = {proof.p, proof.n, false};

    threshold_read_point(SECP, &in, &statement[IMAGE_A]);
    threshold_read_point(SECP, &in, &statement[IMAGE_P]);
    threshold_read_scalar(SECP, &in, &challenge);
    for (unsigned i = 0; i < SECRETS; i++)
        threshold_read_scalar(SECP, &in, &responses[i]);
    if (in.failed || in.n != 0 || !ecdsa_statement(c, statement))
        return false;
    negated = challenge;
    threshold_negate(SECP, &negated);
    ecdsa_images(c, commitments, responses, &statement[IMAGE_A]);
    for (unsigned i = 0; i < IMAGES; i++)
        threshold_add_multiple(SECP, &commitments[i], &negated, &statement[i]);
    expected = ecdsa_challenge(c, statement, commitments);
    return memcmp(expected.b, challenge.b, sizeof expected.b) == 0;
}
