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

int threshold_bls_verify(const struct threshold_bls *b, const struct mk_point *key,
                         struct mk_bytes message, struct mk_bytes signature)
{
    struct mk_point hashed, point;

    if (threshold_points(b->signatures, &point, 1, signature) != 0 ||
        mk_point_of_hash(b->signatures, &hashed, message, b->dst) != 0)
        return MK_EMALFORMED;
    if (b->signatures == &mk_bls_g1)
        return mk_pairings_equal(&point, NULL, &hashed, key) ? 0 : MK_ESIGNATURE;
    return mk_pairings_equal(NULL, &point, key, &hashed) ? 0 : MK_ESIGNATURE;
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
