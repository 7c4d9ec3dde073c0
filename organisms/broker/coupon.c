/* coupon.c - see coupon.h. The names follow RFC 9497, sections 2.2 and 3.3. */
#include "broker/coupon.h"
#include "threshold/threshold.h"

#include <string.h>

#define GROUP (&mk_ristretto255)
#define CONTEXT "OPRFV1-\x01-ristretto255-SHA512"
#define SHA512_LEN 64u
#define SHA512_BLOCK 128u

/* The proof shows that z = k·m, where the public key is k·G. t2 and t3 are its commitments. */
struct statement {
    struct mk_point m, z, t2, t3;
};

static void coupon_put_u16be(struct mk_buf *out, size_t n)
{
    mk_buf_put_u8(out, (uint8_t)(n >> 8));
    mk_buf_put_u8(out, (uint8_t)n);
}

static void coupon_put_sized(struct mk_buf *out, const void *p, size_t n)
{
    coupon_put_u16be(out, n);
    mk_buf_put(out, p, n);
}

static void coupon_put_point(struct mk_buf *out, const struct mk_point *p)
{
    coupon_put_u16be(out, sizeof(struct mk_b32));
    mk_point_encode(GROUP, mk_buf_grow(out, sizeof(struct mk_b32)), p);
}

/* expand_message_xmd of RFC 9380, for one block of output. */
static void coupon_expand(uint8_t ret[SHA512_LEN], struct mk_bytes message, const char *dst)
{
    struct mk_buf in = {0};

    memset(mk_buf_grow(&in, SHA512_BLOCK), 0, SHA512_BLOCK);
    mk_buf_put(&in, message.p, message.n);
    coupon_put_u16be(&in, SHA512_LEN);
    for (uint8_t block = 0; block < 2; block++) {
        mk_buf_put_u8(&in, block);
        mk_buf_put_str(&in, dst);
        mk_buf_put_u8(&in, (uint8_t)strlen(dst));
        mk_sha512(ret, mk_buf_bytes(&in));
        mk_buf_clear(&in);
        mk_buf_put(&in, ret, SHA512_LEN);
    }
    mk_buf_wipe(&in);
}

/* Ends a transcript with its label, and frees it. */
static struct mk_scalar coupon_hash_to_scalar(struct mk_buf *transcript, const char *label)
{
    uint8_t wide[SHA512_LEN];
    struct mk_scalar k;

    mk_buf_put_str(transcript, label);
    coupon_expand(wide, mk_buf_bytes(transcript), "HashToScalar-" CONTEXT);
    mk_scalar_reduce(GROUP, &k, MK_BYTES(wide, sizeof wide));
    mk_buf_done(transcript);
    return k;
}

/* k·p, encoded; p NULL is the base point. */
static struct mk_b32 coupon_multiply(const struct mk_scalar *k, const struct mk_point *p)
{
    struct mk_point product;
    struct mk_b32 encoded;

    mk_point_mul(GROUP, &product, k, p);
    mk_point_encode(GROUP, encoded.b, &product);
    return encoded;
}

static void coupon_add_multiple(struct mk_point *sum, const struct mk_scalar *k,
                                const struct mk_point *p)
{
    struct mk_point product;

    mk_point_mul(GROUP, &product, k, p);
    mk_point_add(GROUP, sum, sum, &product);
}

static struct mk_b16 coupon_word(const struct mk_b16 *seed, struct mk_b32 element)
{
    uint8_t output[SHA512_LEN];
    struct mk_buf in = {0};
    struct mk_b16 word;

    coupon_put_sized(&in, seed, sizeof *seed);
    coupon_put_sized(&in, &element, sizeof element);
    mk_buf_put_str(&in, "Finalize");
    mk_sha512(output, mk_buf_bytes(&in));
    memcpy(word.b, output, sizeof word.b);
    mk_buf_wipe(&in);
    return word;
}

struct mk_b32 broker_coupon_blind(const struct mk_b16 *seed, const struct mk_scalar *blind)
{
    uint8_t wide[SHA512_LEN];
    struct mk_point element;

    coupon_expand(wide, MK_BYTES(seed->b, sizeof seed->b), "HashToGroup-" CONTEXT);
    mk_point_of_hash(GROUP, &element, MK_BYTES(wide, sizeof wide), NULL);
    return coupon_multiply(blind, &element);
}

int broker_coupon_finalize(struct broker_coupon *ret, const struct mk_b16 *seed,
                           const struct mk_scalar *blind, const struct mk_b32 *evaluated)
{
    struct mk_scalar inverse = {{1}};
    struct mk_point element;

    if (mk_point_decode(GROUP, &element, evaluated->b) != 0)
        return MK_EMALFORMED;
    mk_scalar_do(GROUP, &inverse, &inverse, '/', blind);
    *ret = (struct broker_coupon){*seed, coupon_word(seed, coupon_multiply(&inverse, &element))};
    mk_wipe(&inverse, sizeof inverse);
    return 0;
}

bool broker_coupon_valid(const struct mk_scalar *secret, const struct broker_coupon *coupon)
{
    struct mk_b16 word = coupon_word(&coupon->seed, broker_coupon_blind(&coupon->seed, secret));

    return mk_secret_eq(&word, &coupon->word, sizeof word);
}

/* --- the mint's proof ------------------------------------------------------------------------- */

struct mk_b32 broker_mint_public(const struct mk_scalar *secret)
{
    return coupon_multiply(secret, NULL);
}

bool broker_points_valid(struct broker_points points)
{
    struct mk_point p;

    for (size_t i = 0; i < points.n; i++)
        if (mk_point_decode(GROUP, &p, points.v[i].b) != 0)
            return false;
    return true;
}

/* Folds a batch into m and z. False: one of its points does not decode. */
static bool coupon_composites(struct statement *ret, const struct mk_b32 *key,
                              struct broker_points blinded, const struct mk_b32 *evaluated)
{
    uint8_t seed[SHA512_LEN];
    struct mk_buf in = {0};

    memset(ret, 0, sizeof *ret);
    coupon_put_sized(&in, key, sizeof *key);
    coupon_put_sized(&in, "Seed-" CONTEXT, strlen("Seed-" CONTEXT));
    mk_sha512(seed, mk_buf_bytes(&in));
    mk_buf_done(&in);
    for (size_t i = 0; i < blinded.n; i++) {
        struct mk_scalar weight;
        struct mk_point c, d;

        if (mk_point_decode(GROUP, &c, blinded.v[i].b) != 0 ||
            mk_point_decode(GROUP, &d, evaluated[i].b) != 0)
            return false;
        coupon_put_sized(&in, seed, sizeof seed);
        coupon_put_u16be(&in, i);
        coupon_put_sized(&in, &blinded.v[i], sizeof blinded.v[i]);
        coupon_put_sized(&in, &evaluated[i], sizeof evaluated[i]);
        weight = coupon_hash_to_scalar(&in, "Composite");
        coupon_add_multiple(&ret->m, &weight, &c);
        coupon_add_multiple(&ret->z, &weight, &d);
    }
    return true;
}

static struct mk_scalar coupon_challenge(const struct mk_b32 *key, const struct statement *s)
{
    struct mk_buf in = {0};

    coupon_put_sized(&in, key, sizeof *key);
    coupon_put_point(&in, &s->m);
    coupon_put_point(&in, &s->z);
    coupon_put_point(&in, &s->t2);
    coupon_put_point(&in, &s->t3);
    return coupon_hash_to_scalar(&in, "Challenge");
}

int broker_mint_evaluate(const struct mk_scalar *secret, struct mk_b32 *ret_evaluated,
                         struct mk_signature *ret_proof, struct broker_points blinded,
                         const struct mk_scalar *nonce)
{
    const struct mk_b32 key = broker_mint_public(secret);
    struct statement proven;
    struct mk_scalar c, s;
    struct mk_point p;

    for (size_t i = 0; i < blinded.n; i++) {
        if (mk_point_decode(GROUP, &p, blinded.v[i].b) != 0)
            return MK_EMALFORMED;
        ret_evaluated[i] = coupon_multiply(secret, &p);
    }
    if (!coupon_composites(&proven, &key, blinded, ret_evaluated))
        return MK_EMALFORMED;
    mk_point_mul(GROUP, &proven.t2, nonce, NULL);
    mk_point_mul(GROUP, &proven.t3, nonce, &proven.m);
    c = coupon_challenge(&key, &proven);
    mk_scalar_do(GROUP, &s, &c, '*', secret);
    mk_scalar_do(GROUP, &s, nonce, '-', &s);
    mk_scalar_encode(GROUP, ret_proof->b, &c);
    mk_scalar_encode(GROUP, ret_proof->b + sizeof c.b, &s);
    return 0;
}

bool broker_mint_verify(const struct mk_b32 *key, struct broker_points blinded,
                        const struct broker_mint *mint)
{
    struct mk_scalar c, s, expected;
    struct statement claimed;
    struct mk_point key_point;

    if (blinded.n != mint->evaluated.n || mk_point_decode(GROUP, &key_point, key->b) != 0 ||
        mk_scalar_decode(GROUP, &c, mint->proof.b) != 0 ||
        mk_scalar_decode(GROUP, &s, mint->proof.b + sizeof c.b) != 0 ||
        !coupon_composites(&claimed, key, blinded, mint->evaluated.v))
        return false;
    coupon_add_multiple(&claimed.t2, &s, NULL);
    coupon_add_multiple(&claimed.t2, &c, &key_point);
    coupon_add_multiple(&claimed.t3, &s, &claimed.m);
    coupon_add_multiple(&claimed.t3, &c, &claimed.z);
    expected = coupon_challenge(key, &claimed);
    return memcmp(&expected, &c, sizeof c) == 0;
}
