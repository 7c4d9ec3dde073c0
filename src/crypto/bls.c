/* bls.c - the two groups of BLS12-381 and their pairing, on blst.
 *
 * A struct mk_point holds one of blst's projective points. blst decodes any point of the curve, so
 * the subgroup is checked here. */
#include "crypto/suite.h"

#include <mosaik/pairing.h>

#include <blst.h>
#include <string.h>

_Static_assert(sizeof(blst_p2) <= sizeof(struct mk_point), "a point of G2 fits");

#define BLS_P(n, point) ((blst_p##n *)(point)->opaque)

/* What these two return says only whether the result is zero. */
static void bls_scalar_add(uint8_t *ret, const uint8_t *a, const uint8_t *b)
{
    blst_sk_add_n_check((blst_scalar *)ret, (const blst_scalar *)a, (const blst_scalar *)b);
}

static void bls_scalar_mul(uint8_t *ret, const uint8_t *a, const uint8_t *b)
{
    blst_sk_mul_n_check((blst_scalar *)ret, (const blst_scalar *)a, (const blst_scalar *)b);
}

static const struct mk_scalar_field bls_scalars = {
    .minus_one = {{0x00, 0x00, 0x00, 0x00, 0xff, 0xff, 0xff, 0xff, 0xfe, 0x5b, 0xfe,
                   0xff, 0x02, 0xa4, 0xbd, 0x53, 0x05, 0xd8, 0xa1, 0x09, 0x08, 0xd8,
                   0x39, 0x33, 0x48, 0x7d, 0x9d, 0x29, 0x53, 0xa7, 0xed, 0x73}},
    .big_endian = true,
    .add = bls_scalar_add,
    .mul = bls_scalar_mul,
};

/* blst's functions for G1 and G2 differ by the number alone. Its multiplication for secret scalars
 * is called signing, and is named after the other group, where the key would be. */
#define BLS_GROUP(N, other)                                                                  \
    static bool bls_decode##N(struct mk_point *ret, const uint8_t *b)                        \
    {                                                                                        \
        blst_p##N##_affine p;                                                                \
                                                                                             \
        if (blst_p##N##_uncompress(&p, b) != BLST_SUCCESS || blst_p##N##_affine_is_inf(&p))  \
            return false;                                                                    \
        blst_p##N##_from_affine(BLS_P(N, ret), &p);                                          \
        return blst_p##N##_affine_in_g##N(&p);                                               \
    }                                                                                        \
    static void bls_encode##N(uint8_t *ret, const struct mk_point *p)                        \
    {                                                                                        \
        blst_p##N##_compress(ret, BLS_P(N, p));                                              \
    }                                                                                        \
    static void bls_add##N(struct mk_point *ret, const struct mk_point *a,                   \
                           const struct mk_point *b)                                         \
    {                                                                                        \
        blst_p##N##_add_or_double(BLS_P(N, ret), BLS_P(N, a), BLS_P(N, b));                  \
    }                                                                                        \
    static void bls_mul##N(struct mk_point *ret, const struct mk_scalar *k,                  \
                           const struct mk_point *p)                                         \
    {                                                                                        \
        blst_sign_pk_in_g##other(BLS_P(N, ret), p ? BLS_P(N, p) : blst_p##N##_generator(),   \
                                 (const blst_scalar *)k);                                    \
    }                                                                                        \
    static void bls_negate##N(struct mk_point *io)                                           \
    {                                                                                        \
        blst_p##N##_cneg(BLS_P(N, io), true);                                                \
    }                                                                                        \
    static bool bls_of_hash##N(struct mk_point *ret, struct mk_bytes x, const char *dst)     \
    {                                                                                        \
        if (dst == NULL || dst[0] == 0)                                                      \
            return false;                                                                    \
        blst_hash_to_g##N(BLS_P(N, ret), x.p, x.n, (const byte *)dst, strlen(dst), NULL, 0); \
        return true;                                                                         \
    }                                                                                        \
    const struct mk_suite mk_bls_g##N = {                                                    \
        .point_len = 48 * N,                                                                 \
        .scalars = &bls_scalars,                                                             \
        .decode = bls_decode##N,                                                             \
        .encode = bls_encode##N,                                                             \
        .add = bls_add##N,                                                                   \
        .mul = bls_mul##N,                                                                   \
        .negate = bls_negate##N,                                                             \
        .of_hash = bls_of_hash##N,                                                           \
    };

BLS_GROUP(1, 2)
BLS_GROUP(2, 1)

/* False where either is the identity, so that their pairing is 1. */
static bool bls_pair(blst_p1_affine *ret1, blst_p2_affine *ret2, const struct mk_point *g1,
                     const struct mk_point *g2)
{
    blst_p1_to_affine(ret1, g1 != NULL ? BLS_P(1, g1) : blst_p1_generator());
    blst_p2_to_affine(ret2, g2 != NULL ? BLS_P(2, g2) : blst_p2_generator());
    return !blst_p1_affine_is_inf(ret1) && !blst_p2_affine_is_inf(ret2);
}

/* e(-a1, a2) e(b1, b2) = 1, with one Miller loop for both. */
bool mk_pairings_equal(const struct mk_point *a1, const struct mk_point *a2,
                       const struct mk_point *b1, const struct mk_point *b2)
{
    blst_p1_affine p[2];
    blst_p2_affine q[2];
    bool a = bls_pair(&p[0], &q[0], a1, a2), b = bls_pair(&p[1], &q[1], b1, b2);
    blst_fp12 product;

    if (!a || !b)
        return a == b;
    blst_fp_cneg(&p[0].y, &p[0].y, true);
    blst_miller_loop_n(&product, (const blst_p2_affine *[]){q, q + 1},
                       (const blst_p1_affine *[]){p, p + 1}, 2);
    blst_final_exp(&product, &product);
    return blst_fp12_is_one(&product);
}

struct mk_id mk_pairing_hash(const char *tag, const struct mk_point *g1, const struct mk_point *g2)
{
    blst_fp12 value = *blst_fp12_one();
    uint8_t encoded[12 * 48];
    blst_p1_affine p;
    blst_p2_affine q;
    struct mk_id hash;

    if (bls_pair(&p, &q, g1, g2)) {
        blst_miller_loop(&value, &q, &p);
        blst_final_exp(&value, &value);
    }
    blst_bendian_from_fp12(encoded, &value);
    hash = mk_tagged(tag, &MK_BYTES(encoded, sizeof encoded), 1);
    mk_wipe(&p, sizeof p);
    mk_wipe(&q, sizeof q);
    mk_wipe(&value, sizeof value);
    mk_wipe(encoded, sizeof encoded);
    return hash;
}
