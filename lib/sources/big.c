/* big.c - schoolbook arithmetic on 512 bits, without allocation. No input is secret. */
#include "sources/ratio.h"

#define LIMBS SOURCES_BIG_LIMBS
#define LIMB_BITS 64u

struct sources_big sources_big_of(mk_u128_d n)
{
    return (struct sources_big){.limb = {(uint64_t)n, (uint64_t)(n >> LIMB_BITS)}};
}

struct sources_big sources_big_of_bytes(const uint8_t *p, size_t n)
{
    struct sources_big r = {.overflow = n > sizeof r.limb};

    for (size_t i = 0; i < n && !r.overflow; i++)
        r.limb[i / 8] |= (uint64_t)p[n - 1 - i] << (i % 8 * 8);
    return r;
}

mk_u128_d sources_big_low(struct sources_big a)
{
    return (mk_u128_d)a.limb[1] << LIMB_BITS | a.limb[0];
}

static unsigned big_limbs(const struct sources_big *a)
{
    unsigned n = LIMBS;

    while (n > 0 && a->limb[n - 1] == 0)
        n--;
    return n;
}

unsigned sources_big_bits(struct sources_big a)
{
    unsigned n = big_limbs(&a);

    return n == 0 ? 0 : n * LIMB_BITS - (unsigned)__builtin_clzll(a.limb[n - 1]);
}

int sources_big_cmp(struct sources_big a, struct sources_big b)
{
    for (unsigned i = LIMBS; i-- > 0;)
        if (a.limb[i] != b.limb[i])
            return a.limb[i] < b.limb[i] ? -1 : 1;
    return 0;
}

struct sources_big sources_big_add(struct sources_big a, struct sources_big b)
{
    mk_u128_d carry = 0;

    for (unsigned i = 0; i < LIMBS; i++) {
        carry += (mk_u128_d)a.limb[i] + b.limb[i];
        a.limb[i] = (uint64_t)carry;
        carry >>= LIMB_BITS;
    }
    a.overflow |= b.overflow || carry != 0;
    return a;
}

struct sources_big sources_big_sub(struct sources_big a, struct sources_big b)
{
    bool borrow = false;

    for (unsigned i = 0; i < LIMBS; i++) {
        mk_u128_d taken = (mk_u128_d)b.limb[i] + borrow;

        borrow = a.limb[i] < taken;
        a.limb[i] -= (uint64_t)taken;
    }
    a.overflow |= b.overflow || borrow;
    return a;
}

struct sources_big sources_big_mul(struct sources_big a, struct sources_big b)
{
    unsigned n_a = big_limbs(&a), n_b = big_limbs(&b);
    struct sources_big r = {.overflow = a.overflow || b.overflow || n_a + n_b > LIMBS + 1};

    for (unsigned i = 0; i < n_a && !r.overflow; i++) {
        mk_u128_d carry = 0;

        for (unsigned k = 0; k < n_b; k++) {
            carry += (mk_u128_d)a.limb[i] * b.limb[k] + r.limb[i + k];
            r.limb[i + k] = (uint64_t)carry;
            carry >>= LIMB_BITS;
        }
        if (i + n_b < LIMBS)
            r.limb[i + n_b] = (uint64_t)carry;
        else
            r.overflow = carry != 0;
    }
    return r;
}

struct sources_big sources_big_shl(struct sources_big a, unsigned bits)
{
    struct sources_big power = {.overflow = bits >= LIMBS * LIMB_BITS};

    if (!power.overflow)
        power.limb[bits / LIMB_BITS] = 1ull << bits % LIMB_BITS;
    return sources_big_mul(a, power);
}

struct sources_big sources_big_shr(struct sources_big a, unsigned bits)
{
    struct sources_big r = {.overflow = a.overflow};

    for (unsigned from = bits / LIMB_BITS, to = 0; from < LIMBS; from++, to++) {
        mk_u128_d above = from + 1 < LIMBS ? a.limb[from + 1] : 0;

        r.limb[to] = (uint64_t)((above << LIMB_BITS | a.limb[from]) >> bits % LIMB_BITS);
    }
    return r;
}

struct sources_big sources_big_div(struct sources_big a, struct sources_big b)
{
    unsigned bits_a = sources_big_bits(a), bits_b = sources_big_bits(b);
    struct sources_big r = {.overflow = a.overflow || b.overflow || bits_b == 0};

    if (r.overflow || bits_a < bits_b)
        return r;
    if (bits_a <= 2 * LIMB_BITS) /* nearly every price of an exchange */
        return sources_big_of(sources_big_low(a) / sources_big_low(b));
    b = sources_big_shl(b, bits_a - bits_b);
    for (unsigned bit = bits_a - bits_b + 1; bit-- > 0; b = sources_big_shr(b, 1)) {
        if (sources_big_cmp(a, b) >= 0) {
            a = sources_big_sub(a, b);
            r.limb[bit / LIMB_BITS] |= 1ull << bit % LIMB_BITS;
        }
    }
    return r;
}

struct sources_big sources_big_scale(struct sources_big a, unsigned exponent)
{
    while (exponent > 0 && !a.overflow) {
        uint64_t power = 1;

        for (; exponent > 0 && power <= UINT64_MAX / 10; exponent--)
            power *= 10;
        a = sources_big_mul(a, sources_big_of(power));
    }
    return a;
}
