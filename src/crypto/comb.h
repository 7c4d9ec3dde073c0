/* comb.h - multiples of a fixed point of edwards25519, from a table (the comb method).
 *
 * Results are exact for every point of the curve, also outside the subgroup of prime order. The
 * time depends on the inputs, so none of them may be secret. */
#ifndef CRYPTO_COMB_H
#define CRYPTO_COMB_H

#include <stdint.h>

struct mk_comb;

/** The table of an encoded point: 15 KiB, given (mk_free). NULL: the point is not on the curve. */
struct mk_comb *mk_comb_new(const uint8_t point[32]);
/** The encoding of [s]P - [k]Q. The scalars are any little-endian integers. */
void mk_comb_difference(uint8_t ret[32], const uint8_t s[32], const struct mk_comb *p,
                        const uint8_t k[32], const struct mk_comb *q);

#endif
