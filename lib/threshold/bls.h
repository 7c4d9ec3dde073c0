/* bls.h - BLS signatures on BLS12-381. A share signs like a whole key, and
 * threshold_interpolate_points() combines such partials. */
#ifndef ORGANISMS_THRESHOLD_BLS_H
#define ORGANISMS_THRESHOLD_BLS_H

#include "threshold/threshold.h"

#ifdef __cplusplus
extern "C" {
#endif

/** A ciphersuite. */
struct threshold_bls {
    const struct mk_suite *keys, *signatures;
    const char *dst;
};
/** Signatures on G1 and on G2 in the basic scheme, and on G2 as Ethereum has them. */
extern const struct threshold_bls threshold_bls_g1, threshold_bls_g2, threshold_bls_ethereum;

/** Appends the signature of a key, or the partial of a share. */
void threshold_bls_sign(const struct threshold_bls *b, struct mk_buf *out,
                        const struct mk_scalar *secret, struct mk_bytes message);
/** Verifies a signature under a key, or a partial under a public share. MK_EMALFORMED: it is no
 * point of the group; MK_ESIGNATURE. */
MK_NODISCARD int threshold_bls_verify(const struct threshold_bls *b, const struct mk_point *key,
                                      struct mk_bytes message, struct mk_bytes signature);
/** Appends what the set's partials (by holder) combine to, unverified. MK_EMALFORMED. */
int threshold_bls_combine(const struct threshold_bls *b, struct mk_buf *out, uint16_t set,
                          const struct mk_bytes *partials);
/** Are all n signatures of one message right, each under its key? It costs one verification and a
 * few additions for each. hashed is the message's mk_point_of_hash(). seed must be unknown to those
 * who made the signatures: wrong ones then pass with a chance of 2^-63. */
MK_NODISCARD bool threshold_bls_verify_all(const struct threshold_bls *b,
                                           const struct mk_point *hashed,
                                           const struct mk_point *keys,
                                           const struct mk_point *signatures, size_t n,
                                           const uint8_t seed[32]);

#ifdef __cplusplus
}
#endif

#endif
