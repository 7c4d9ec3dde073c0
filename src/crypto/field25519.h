/* field25519.h - the integers modulo p = 2^255 - 19, for public values only (comb.c).
 *
 * An element is the sum of v[i] * 2^(51 i). It has *size* n if no limb exceeds n * (2^51 + 2^13).
 * Nothing overflows while callers keep to the sizes below. A result may be one of the inputs. */
#ifndef CRYPTO_FIELD25519_H
#define CRYPTO_FIELD25519_H

#include <stdint.h>

#define MK_FE_LIMBS 5u
#define MK_FE_BITS 51u
#define MK_FE_MASK ((UINT64_C(1) << MK_FE_BITS) - 1)

struct mk_fe {
    uint64_t v[MK_FE_LIMBS];
};

/** The sizes add up. */
static inline void mk_fe_add(struct mk_fe *ret, const struct mk_fe *a, const struct mk_fe *b)
{
    *ret = (struct mk_fe){{a->v[0] + b->v[0], a->v[1] + b->v[1], a->v[2] + b->v[2],
                           a->v[3] + b->v[3], a->v[4] + b->v[4]}};
}

/** a + 4p - b, for b of size 3 at most. The result's size is that of a, plus 4. */
static inline void mk_fe_sub(struct mk_fe *ret, const struct mk_fe *a, const struct mk_fe *b)
{
    const uint64_t low = 4 * (MK_FE_MASK - 18), high = 4 * MK_FE_MASK;

    *ret =
        (struct mk_fe){{a->v[0] + low - b->v[0], a->v[1] + high - b->v[1], a->v[2] + high - b->v[2],
                        a->v[3] + high - b->v[3], a->v[4] + high - b->v[4]}};
}

/* These take sizes up to 7, and give size 1. */
void mk_fe_mul(struct mk_fe *ret, const struct mk_fe *a, const struct mk_fe *b);
void mk_fe_square(struct mk_fe *ret, const struct mk_fe *a);
/** The inverse of 0 is 0. */
void mk_fe_invert(struct mk_fe *ret, const struct mk_fe *a);
/** a^((p - 5) / 8), from which square roots are made. */
void mk_fe_root_power(struct mk_fe *ret, const struct mk_fe *a);
/** Little-endian; the top bit is ignored. */
void mk_fe_decode(struct mk_fe *ret, const uint8_t b[32]);
/** The remainder below p. */
void mk_fe_encode(uint8_t ret[32], const struct mk_fe *a);

#endif
