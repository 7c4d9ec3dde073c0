/* numbers.c - see numbers.h. */
#include "kit/numbers.h"

#include <internal/libc.h>
#include <mosaik/values.h>
#include <stdlib.h>

#define SCHEMA_VERSION 1
#define LOG_BITS 16u  /* of a logarithm's fraction */
#define KEEP_BITS 32u /* of an exponent's fraction, and of SOCIETY_ONE */
#define MANTISSA_BITS 63u

/* 2^(-1/2), 2^(-1/4), ... in units of 2^-63. Each is the integer square root of the one before. */
static const uint64_t numbers_roots[KEEP_BITS] = {
    0x5a827999fcef3242, 0x6ba27e656b4eb57a, 0x75606373ee921c97, 0x7a92be8a92436616,
    0x7d41d96db915019d, 0x7e9f06067a4360ba, 0x7f4f08ae3dc7c425, 0x7fa765aca88f6452,
    0x7fd3ab290e46d768, 0x7fe9d3a8e07bf085, 0x7ff4e9597bed93aa, 0x7ffa748dff8dc61e,
    0x7ffd3a3f50020331, 0x7ffe9d1dbc0a75a9, 0x7fff4e8e6306ed58, 0x7fffa74712c3cdfc,
    0x7fffd3a381b1fa28, 0x7fffe9d1beed0189, 0x7ffff4e8defb81d7, 0x7ffffa746f5f012e,
    0x7ffffd3a37a7d0a7, 0x7ffffe9d1bd1fc57, 0x7fffff4e8de8832c, 0x7fffffa746f422d6,
    0x7fffffd3a37a09bb, 0x7fffffe9d1bd02f1, 0x7ffffff4e8de80fd, 0x7ffffffa746f405f,
    0x7ffffffd3a37a027, 0x7ffffffe9d1bd011, 0x7fffffff4e8de808, 0x7fffffffa746f403,
};

unsigned society_bits(uint64_t x)
{
    return x == 0 ? 0 : 64 - (unsigned)__builtin_clzll(x);
}

uint64_t society_isqrt(mk_u128_d x)
{
    unsigned bits =
        x > UINT64_MAX ? 64 + society_bits((uint64_t)(x >> 64)) : society_bits((uint64_t)x);
    uint64_t root = 0;

    for (unsigned bit = (bits + 1) / 2; bit-- > 0;) {
        uint64_t trial = root | 1ull << bit;

        if ((mk_u128_d)trial * trial <= x)
            root = trial;
    }
    return root;
}

uint32_t society_log2q(uint64_t x)
{
    uint32_t result = society_bits(x | 1) - 1;
    uint64_t mantissa = x << (MANTISSA_BITS - result);

    for (unsigned i = 0; i < LOG_BITS; i++) {
        mk_u128_d square = (mk_u128_d)mantissa * mantissa >> MANTISSA_BITS;
        unsigned carry = square > UINT64_MAX;

        mantissa = (uint64_t)(square >> carry);
        result = 2 * result + carry;
    }
    return result;
}

uint64_t society_keep(uint64_t elapsed, uint64_t half_life)
{
    uint64_t halvings = elapsed / half_life, left = 1ull << MANTISSA_BITS;
    uint32_t fraction = (uint32_t)(((mk_u128_d)(elapsed % half_life) << KEEP_BITS) / half_life);

    if (halvings >= KEEP_BITS)
        return 0;
    for (unsigned i = 0; fraction != 0; i++, fraction <<= 1)
        if (fraction >> (KEEP_BITS - 1) != 0)
            left = (uint64_t)((mk_u128_d)left * numbers_roots[i] >> MANTISSA_BITS);
    return left >> (MANTISSA_BITS - KEEP_BITS + halvings);
}

mk_i128_d society_fade(mk_i128_d value, uint64_t elapsed, uint64_t half_life)
{
    mk_u128_d size = value < 0 ? -(mk_u128_d)value : (mk_u128_d)value;

    if (size != 0)
        size = size * society_keep(elapsed, half_life) >> KEEP_BITS;
    return value < 0 ? -(mk_i128_d)size : (mk_i128_d)size;
}

void society_split(uint64_t *ret, uint64_t total, const uint64_t *weights, size_t n)
{
    mk_u128_d sum = 0, prefix = 0;
    uint64_t handed_out = 0;

    for (size_t i = 0; i < n; i++)
        sum += weights[i];
    for (size_t i = 0; i < n; i++) {
        prefix += weights[i];
        ret[i] = sum > 0 ? (uint64_t)(total * prefix / sum) - handed_out : 0;
        handed_out += ret[i];
    }
}

static int numbers_by_value(const void *x, const void *y)
{
    const struct society_weighted *a = x, *b = y;

    return (a->value > b->value) - (a->value < b->value);
}

bool society_median(uint64_t *ret, struct society_weighted *v, size_t n)
{
    mk_u128_d sum = 0, prefix = 0;

    for (size_t i = 0; i < n; i++)
        sum += v[i].weight;
    if (sum == 0)
        return false;
    mk_sort(v, n, sizeof *v, numbers_by_value);
    for (; 2 * prefix < sum; v++) {
        prefix += v->weight;
        *ret = v->value;
    }
    return true;
}

struct mk_id society_tie(const struct mk_id *draw, const uint8_t who[32])
{
    return mk_hash_value("tie|", draw, &mk_b32_type, who);
}

struct mk_id society_posted_id(const char *tag, const struct mk_id *organism,
                               const struct mk_peer *author, uint64_t nonce)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, tag);
    mk_hasher_put(&h, &(uint8_t){SCHEMA_VERSION}, 1);
    mk_hasher_put(&h, organism, sizeof *organism);
    mk_hasher_put(&h, author, sizeof *author);
    mk_hasher_put_u64le(&h, nonce);
    return mk_hasher_end(&h);
}
