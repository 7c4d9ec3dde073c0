/* arithmetic.c - threshold arithmetic beside the libraries that it is made of.
 *
 * Prints NAME=microseconds of CPU time. All operations take turns, and each reports its median.
 * Points are decoded beforehand, on both sides, except the signature of a verification. */
#include "measure.h"

#include "randomness/drand.h"
#include "threshold/ecdsa.h"
#include "threshold/frost.h"

#include <blst.h>
#include <secp256k1.h>
#include <secp256k1_ecdh.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define T 3u
#define TURNS 31u
#define SLICE_US 1000.0
#define MUST(holds) ((holds) ? (void)0 : measure_fail(#holds))

static const struct mk_scalar share = {"a share, below every order here"};
static const struct mk_bytes message = {share.b, sizeof share.b};
static struct mk_buf out;

/* --- FROST: every holder has the same share, which is then also the key ----------------------- */

static struct frost {
    const struct threshold_frost *suite;
    struct threshold_nonce nonces[THRESHOLD_SLOTS];
    struct threshold_pair pairs[THRESHOLD_SLOTS];
    struct mk_bytes partials[THRESHOLD_SLOTS];
    uint8_t key[MK_POINT_LEN_MAX];
} ed25519 = {&threshold_frost_ed25519}, secp = {&threshold_frost_secp256k1};

static struct mk_bytes keep_output(void)
{
    struct mk_bytes kept = mk_buf_bytes(&out);

    out = (struct mk_buf){0};
    return kept;
}

static void frost_sign(const struct frost *f, unsigned i)
{
    struct threshold_nonce nonce = f->nonces[i];
    struct threshold_session session;

    threshold_frost_begin(f->suite, &session, f->key, message, THRESHOLD_ALL(T), f->pairs);
    threshold_frost_sign(&session, &out, i, &share, &nonce);
}

static void frost_partial(void *f)
{
    frost_sign(f, 1);
}

static void frost_combine(void *arg)
{
    const struct frost *f = arg;
    struct threshold_session session;

    threshold_frost_begin(f->suite, &session, f->key, message, THRESHOLD_ALL(T), f->pairs);
    threshold_frost_combine(&session, &out, f->partials);
    if (f == &ed25519) /* mk_verify() would remember this signature from the last turn */
        MUST(crypto_sign_verify_detached(out.p, message.p, message.n, f->key) == 0);
    else
        MUST(threshold_frost_verify(f->suite, f->key, message, mk_buf_bytes(&out)) == 0);
}

static void frost_decode(void *arg)
{
    const struct frost *f = arg;
    struct mk_point p;

    MUST(mk_point_decode(f->suite->suite, &p, f->key) == 0);
}

static void frost_prepare(struct frost *f)
{
    struct mk_point key;

    mk_point_mul(f->suite->suite, &key, &share, NULL);
    mk_point_encode(f->suite->suite, f->key, &key);
    for (uint8_t i = 1; i <= T; i++)
        threshold_frost_nonce(f->suite, &f->nonces[i], &f->pairs[i], (uint8_t[64]){i, [32] = i + T},
                              &share);
    for (unsigned i = 1; i <= T; i++) {
        frost_sign(f, i);
        f->partials[i] = keep_output();
    }
}

static void sodium_multiply(void *point)
{
    MUST(crypto_scalarmult_ed25519_noclamp(mk_buf_grow(&out, 32), share.b, point) == 0);
}

/* --- ECDSA ------------------------------------------------------------------------------------ */

static struct ecdsa {
    struct threshold_batch batch;
    struct threshold_presecret secrets[THRESHOLD_SLOTS][THRESHOLD_BATCH_MAX];
    struct threshold_presignature presignature;
    secp256k1_context *context;
    secp256k1_pubkey key;
    secp256k1_ecdsa_signature signature;
} ecdsa = {{.signers = THRESHOLD_ALL(T), .items = THRESHOLD_BATCH_MAX}};

static void ecdsa_step(struct ecdsa *e, unsigned step, uint8_t i)
{
    const uint8_t seed[32] = {i};

    if (step == 1)
        threshold_presign_step1(&e->batch, &out, i, seed);
    else if (step == 2)
        MUST(threshold_presign_step2(&e->batch, &out, e->secrets[i], i, seed, share.b) == 0);
    else
        threshold_presign_step3(&e->batch, &out, e->secrets[i]);
}

static void ecdsa_batch(void *arg)
{
    struct ecdsa *e = arg;

    for (unsigned step = 1; step <= THRESHOLD_PRESIGN_STEPS; step++)
        ecdsa_step(e, step, 1);
    MUST(threshold_presign_check2(&e->batch, &out) && threshold_presign_check3(&e->batch));
}

static void ecdsa_partial(void *arg)
{
    struct ecdsa *e = arg;
    struct threshold_presecret secret = e->secrets[1][0];

    threshold_ecdsa_sign(&e->presignature, &out, message.p, &share, &secret);
}

static void ecdsa_prepare(struct ecdsa *e)
{
    for (unsigned i = 1; i <= T; i++)
        mk_x25519(e->batch.kex[i].b, share.b, NULL);
    for (unsigned step = 1; step <= THRESHOLD_PRESIGN_STEPS; step++) {
        for (uint8_t i = 1; i <= T; i++) {
            ecdsa_step(e, step, i);
            e->batch.said[step - 1][i] = keep_output();
        }
        if (step == 2 && threshold_presign_check2(&e->batch, &out))
            e->batch.nonces = keep_output();
    }
    threshold_presignature(&e->batch, &e->presignature, 0);
    e->context = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
    MUST(secp256k1_ec_pubkey_create(e->context, &e->key, share.b));
    MUST(secp256k1_ecdsa_sign(e->context, &e->signature, message.p, share.b, NULL, NULL));
}

static void libsecp_verify(void *arg)
{
    const struct ecdsa *e = arg;

    MUST(secp256k1_ecdsa_verify(e->context, &e->signature, message.p, &e->key));
}

/* ECDH is that library's constant-time multiplication. */
static void libsecp_multiply(void *arg)
{
    const struct ecdsa *e = arg;

    MUST(secp256k1_ecdh(e->context, mk_buf_grow(&out, 32), &e->key, share.b, NULL, NULL));
}

/* --- BLS, with signatures on G2 --------------------------------------------------------------- */

static struct bls {
    struct randomness_drand drand;
    struct randomness_bls_proof proof;
    struct mk_b32 message;
    struct mk_point partials[THRESHOLD_SLOTS];
    blst_p1_affine key;
    blst_p2 point;
} bls = {{&threshold_bls_g2}};

static void bls_partial(void *arg)
{
    threshold_bls_sign(&threshold_bls_g2, &out, &share, MK_ID_BYTES(&((struct bls *)arg)->message));
}

static void bls_verify(void *arg)
{
    const struct bls *b = arg;

    MUST(threshold_bls_verify(&threshold_bls_g2, &b->drand.key, MK_ID_BYTES(&b->message),
                              b->proof.signature) == 0);
}

static void bls_round(void *arg)
{
    const struct bls *b = arg;
    struct mk_b32 value;

    MUST(randomness_drand_verify(&b->drand, &value, 1, &b->proof, NULL) == 0);
}

/* Holders 1 to 5 would have whole coefficients, which is cheaper. */
static void bls_combine(void *arg)
{
    struct mk_point sum;

    threshold_interpolate_points(&mk_bls_g2, &sum,
                                 THRESHOLD_ALL(7) & ~THRESHOLD_ONE(3) & ~THRESHOLD_ONE(6),
                                 ((struct bls *)arg)->partials, 0);
}

/* What a client cannot spare for one of many signatures: three partials and a key are decoded, and
 * the signature is encoded. Adding, and the batch's one verification, count as nothing. */
static void bls_batch_item(void *arg)
{
    const struct bls *b = arg;
    uint8_t key[MK_POINT_LEN_MAX];
    struct mk_point point;

    blst_p1_affine_compress(key, &b->key);
    MUST(mk_point_decode(&mk_bls_g1, &point, key) == 0);
    for (unsigned i = 0; i < T; i++)
        MUST(mk_point_decode(&mk_bls_g2, &point, b->proof.signature.p) == 0);
    threshold_put_point(&mk_bls_g2, &out, &b->partials[1]);
}

static void libblst_multiply(void *arg)
{
    struct bls *b = arg;

    blst_sign_pk_in_g1(&b->point, &b->point, (const blst_scalar *)&share);
}

static void libblst_sign(void *arg)
{
    const char *dst = threshold_bls_g2.dst;
    struct bls *b = arg;

    blst_hash_to_g2(&b->point, b->message.b, sizeof b->message, (const byte *)dst, strlen(dst),
                    NULL, 0);
    libblst_multiply(b);
    blst_p2_compress(mk_buf_grow(&out, MK_POINT_LEN_MAX), &b->point);
}

static void libblst_verify(void *arg)
{
    const char *dst = threshold_bls_g2.dst;
    const struct bls *b = arg;
    blst_p2_affine signature;

    blst_p2_uncompress(&signature, b->proof.signature.p);
    MUST(blst_core_verify_pk_in_g1(&b->key, &signature, true, b->message.b, sizeof b->message,
                                   (const byte *)dst, strlen(dst), NULL, 0) == BLST_SUCCESS);
}

static void bls_prepare(struct bls *b)
{
    uint8_t key[MK_POINT_LEN_MAX];

    b->message = randomness_drand_message(1, MK_BYTES(NULL, 0));
    bls_partial(b);
    b->proof.signature = keep_output();
    mk_point_mul(&mk_bls_g1, &b->drand.key, &share, NULL);
    mk_point_encode(&mk_bls_g1, key, &b->drand.key);
    blst_p1_uncompress(&b->key, key);
    for (uint8_t i = 0; i < THRESHOLD_SLOTS; i++)
        mk_point_of_hash(&mk_bls_g2, &b->partials[i], MK_BYTES(&i, 1), threshold_bls_g2.dst);
}

static struct operation {
    const char *name;
    void (*run)(void *arg);
    void *arg;
    double us[TURNS];
} operations[] = {
    {"ed25519_partial", frost_partial, &ed25519},
    {"ed25519_combine", frost_combine, &ed25519},
    {"ed25519_decode", frost_decode, &ed25519},
    {"ed25519_multiply", sodium_multiply, ed25519.key},
    {"secp256k1_partial", frost_partial, &secp},
    {"secp256k1_combine", frost_combine, &secp},
    {"secp256k1_multiply", libsecp_multiply, &ecdsa},
    {"secp256k1_verify", libsecp_verify, &ecdsa},
    {"ecdsa_partial", ecdsa_partial, &ecdsa},
    {"ecdsa_batch", ecdsa_batch, &ecdsa},
    {"bls_partial", bls_partial, &bls},
    {"blst_sign", libblst_sign, &bls},
    {"bls_verify", bls_verify, &bls},
    {"drand_verify", bls_round, &bls},
    {"blst_verify", libblst_verify, &bls},
    {"bls_combine", bls_combine, &bls},
    {"bls_batch_item", bls_batch_item, &bls},
    {"blst_multiply", libblst_multiply, &bls},
    {0},
};

static double slice_us(const struct operation *o)
{
    double began = measure_cpu_us(0), took = 0;
    unsigned calls = 0;

    for (; took < SLICE_US; calls++) {
        mk_buf_clear(&out);
        o->run(o->arg);
        took = measure_cpu_us(0) - began;
    }
    return took / calls;
}

int main(void)
{
    frost_prepare(&ed25519);
    frost_prepare(&secp);
    ecdsa_prepare(&ecdsa);
    bls_prepare(&bls);
    for (unsigned turn = 0; turn < TURNS; turn++)
        for (struct operation *o = operations; o->name != NULL; o++)
            o->us[turn] = slice_us(o);
    for (struct operation *o = operations; o->name != NULL; o++)
        printf("%s=%.2f\n", o->name, measure_percentile(o->us, TURNS, 0.5));
    return 0;
}
