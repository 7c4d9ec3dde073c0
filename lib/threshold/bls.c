/* bls.c - see bls.h. */
#include "threshold/bls.h"

const struct threshold_bls threshold_bls_g1 = {&mk_bls_g2, &mk_bls_g1,
                                               "BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_"};
const struct threshold_bls threshold_bls_g2 = {&mk_bls_g1, &mk_bls_g2,
                                               "BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_NUL_"};
const struct threshold_bls threshold_bls_ethereum = {&mk_bls_g1, &mk_bls_g2,
                                                     "BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_"};

void threshold_bls_sign(const struct threshold_bls *b, struct mk_buf *out,
                        const struct mk_scalar *secret, struct mk_bytes message)
{
    struct mk_point p = {{0}};

    mk_point_of_hash(b->signatures, &p, message, b->dst);
    mk_point_mul(b->signatures, &p, secret, &p);
    threshold_put_point(b->signatures, out, &p);
}

static bool bls_holds(const struct threshold_bls *b, const struct mk_point *hashed,
                      const struct mk_point *key, const struct mk_point *signature)
{
    return b->signatures == &mk_bls_g1 ? mk_pairings_equal(signature, NULL, hashed, key)
                                       : mk_pairings_equal(NULL, signature, key, hashed);
}

int threshold_bls_verify(const struct threshold_bls *b, const struct mk_point *key,
                         struct mk_bytes message, struct mk_bytes signature)
{
    struct mk_point hashed, point;

    if (threshold_points(b->signatures, &point, 1, signature) != 0 ||
        mk_point_of_hash(b->signatures, &hashed, message, b->dst) != 0)
        return MK_EMALFORMED;
    return bls_holds(b, &hashed, key, &point) ? 0 : MK_ESIGNATURE;
}

/* Without random factors, the errors of two signatures could cancel. */
bool threshold_bls_verify_all(const struct threshold_bls *b, const struct mk_point *hashed,
                              const struct mk_point *keys, const struct mk_point *signatures,
                              size_t n, const uint8_t seed[32])
{
    struct mk_point key, signature;
    uint64_t *factors;

    if (n <= 1)
        return n == 0 || bls_holds(b, hashed, keys, signatures);
    factors = mk_alloc(n * sizeof *factors);
    for (uint64_t i = 0; i < n; i++) {
        struct mk_id random =
            mk_tagged("bls-batch", THRESHOLD_PARTS({seed, 32}, {(const uint8_t *)&i, sizeof i}));

        factors[i] = mk_read_u64le(&(struct mk_reader){random.b, sizeof random.b, false}) | 1;
    }
    threshold_sum_points(b->keys, &key, keys, factors, n);
    threshold_sum_points(b->signatures, &signature, signatures, factors, n);
    mk_free(factors);
    return bls_holds(b, hashed, &key, &signature);
}

int threshold_bls_combine(const struct threshold_bls *b, struct mk_buf *out, uint16_t set,
                          const struct mk_bytes *partials)
{
    struct mk_point points[THRESHOLD_SLOTS] = {0}, signature;

    THRESHOLD_EACH (i, set) {
        if (threshold_points(b->signatures, &points[i], 1, partials[i]) != 0)
            return MK_EMALFORMED;
    }
    threshold_interpolate_points(b->signatures, &signature, set, points, 0);
    threshold_put_point(b->signatures, out, &signature);
    return 0;
}
