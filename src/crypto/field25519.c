/* field25519.c - see field25519.h. Since 2^255 = 19, what overflows the top limb returns to the
 * lowest, times 19. */
#include "crypto/field25519.h"

#include <string.h>

#define PRODUCT(a, b) ((__uint128_t)(a) * (b))

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "words are copied as bytes");

/* Limbs of size 7 are below 2^54. So a column is below 77 * 2^108 and its carry below 2^64. The top
 * column has no factor 19: it is below 6 * 2^108, and 19 times its carry is below 2^64 too. */
static inline __attribute__((always_inline)) void field_carry(struct mk_fe *ret, __uint128_t c0,
                                                              __uint128_t c1, __uint128_t c2,
                                                              __uint128_t c3, __uint128_t c4)
{
    uint64_t low;

    c1 += (uint64_t)(c0 >> MK_FE_BITS);
    c2 += (uint64_t)(c1 >> MK_FE_BITS);
    c3 += (uint64_t)(c2 >> MK_FE_BITS);
    c4 += (uint64_t)(c3 >> MK_FE_BITS);
    low = ((uint64_t)c0 & MK_FE_MASK) + 19 * (uint64_t)(c4 >> MK_FE_BITS);
    ret->v[0] = low & MK_FE_MASK;
    ret->v[1] = ((uint64_t)c1 & MK_FE_MASK) + (low >> MK_FE_BITS);
    ret->v[2] = (uint64_t)c2 & MK_FE_MASK;
    ret->v[3] = (uint64_t)c3 & MK_FE_MASK;
    ret->v[4] = (uint64_t)c4 & MK_FE_MASK;
}

void mk_fe_mul(struct mk_fe *ret, const struct mk_fe *a, const struct mk_fe *b)
{
    const uint64_t a0 = a->v[0], a1 = a->v[1], a2 = a->v[2], a3 = a->v[3], a4 = a->v[4];
    const uint64_t b0 = b->v[0], b1 = b->v[1], b2 = b->v[2], b3 = b->v[3], b4 = b->v[4];
    const uint64_t w1 = 19 * b1, w2 = 19 * b2, w3 = 19 * b3, w4 = 19 * b4; /* wrapped around */

    field_carry(
        ret,
        PRODUCT(a0, b0) + PRODUCT(a1, w4) + PRODUCT(a2, w3) + PRODUCT(a3, w2) + PRODUCT(a4, w1),
        PRODUCT(a0, b1) + PRODUCT(a1, b0) + PRODUCT(a2, w4) + PRODUCT(a3, w3) + PRODUCT(a4, w2),
        PRODUCT(a0, b2) + PRODUCT(a1, b1) + PRODUCT(a2, b0) + PRODUCT(a3, w4) + PRODUCT(a4, w3),
        PRODUCT(a0, b3) + PRODUCT(a1, b2) + PRODUCT(a2, b1) + PRODUCT(a3, b0) + PRODUCT(a4, w4),
        PRODUCT(a0, b4) + PRODUCT(a1, b3) + PRODUCT(a2, b2) + PRODUCT(a3, b1) + PRODUCT(a4, b0));
}

void mk_fe_square(struct mk_fe *ret, const struct mk_fe *a)
{
    const uint64_t a0 = a->v[0], a1 = a->v[1], a2 = a->v[2], a3 = a->v[3], a4 = a->v[4];
    const uint64_t w3 = 19 * a3, w4 = 19 * a4;

    field_carry(ret, PRODUCT(a0, a0) + PRODUCT(2 * a1, w4) + PRODUCT(2 * a2, w3),
                PRODUCT(2 * a0, a1) + PRODUCT(2 * a2, w4) + PRODUCT(a3, w3),
                PRODUCT(2 * a0, a2) + PRODUCT(a1, a1) + PRODUCT(2 * a3, w4),
                PRODUCT(2 * a0, a3) + PRODUCT(2 * a1, a2) + PRODUCT(a4, w4),
                PRODUCT(2 * a0, a4) + PRODUCT(2 * a1, a3) + PRODUCT(a2, a2));
}

/* io = io^(2^n) * factor */
static void field_shift_in(struct mk_fe *io, unsigned n, struct mk_fe factor)
{
    for (unsigned i = 0; i < n; i++)
        mk_fe_square(io, io);
    mk_fe_mul(io, io, &factor);
}

/* In binary the exponent is 250 ones and then 01. Each bit of 250 doubles the run of ones. */
void mk_fe_root_power(struct mk_fe *ret, const struct mk_fe *a)
{
    const unsigned ones = 250;
    struct mk_fe power = *a;

    for (int bit = 6; bit >= 0; bit--) {
        field_shift_in(&power, ones >> (bit + 1), power);
        if ((ones >> bit & 1) != 0)
            field_shift_in(&power, 1, *a);
    }
    field_shift_in(&power, 2, *a);
    *ret = power;
}

/* p - 2 has the same bits, and then 011. */
void mk_fe_invert(struct mk_fe *ret, const struct mk_fe *a)
{
    struct mk_fe power;

    mk_fe_root_power(&power, a);
    field_shift_in(&power, 2, *a);
    field_shift_in(&power, 1, *a);
    *ret = power;
}

void mk_fe_decode(struct mk_fe *ret, const uint8_t b[32])
{
    uint64_t w[4];

    memcpy(w, b, sizeof w);
    *ret = (struct mk_fe){{w[0], w[0] >> 51 | w[1] << 13, w[1] >> 38 | w[2] << 26,
                           w[2] >> 25 | w[3] << 39, w[3] >> 12}};
    for (unsigned i = 0; i < MK_FE_LIMBS; i++)
        ret->v[i] &= MK_FE_MASK;
}

/* Leaves io + carry modulo 2^255, in limbs of 51 bits, and returns the quotient. */
static uint64_t field_ripple(struct mk_fe *io, uint64_t carry)
{
    for (unsigned i = 0; i < MK_FE_LIMBS; i++) {
        carry += io->v[i];
        io->v[i] = carry & MK_FE_MASK;
        carry >>= MK_FE_BITS;
    }
    return carry;
}

/* After one ripple, x + wrapped is below 2p. It is at least p exactly if 19 more overflow. */
void mk_fe_encode(uint8_t ret[32], const struct mk_fe *a)
{
    struct mk_fe x = *a;
    const uint64_t wrapped = 19 * field_ripple(&x, 0);
    struct mk_fe trial = x;
    uint64_t w[4];

    field_ripple(&x, wrapped + 19 * field_ripple(&trial, wrapped + 19));
    for (unsigned i = 0; i < 4; i++)
        w[i] = x.v[i] >> 13 * i | x.v[i + 1] << (MK_FE_BITS - 13 * i);
    memcpy(ret, w, sizeof w);
}
