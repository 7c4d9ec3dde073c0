/* ratio.h - exact prices: 512-bit integers, decimal texts, and the single rounding to a mantissa.
 *
 * Everything is pure. A function that returns a text returns NULL, or the static rule that its
 * input broke. */
#ifndef ORGANISMS_SOURCES_RATIO_H
#define ORGANISMS_SOURCES_RATIO_H

#include <mosaik/datum.h>

#define SOURCES_BIG_LIMBS 8u
#define SOURCES_PRICE_MAX ((mk_i128_d)1000000000000000 * 1000000000000000 - 1) /* of a mantissa */

/** An unsigned integer. `overflow` is sticky: every result computed from it has it too. */
struct sources_big {
    uint64_t limb[SOURCES_BIG_LIMBS]; /* the least significant first */
    bool overflow;
};
struct sources_big sources_big_of(mk_u128_d n);
/** Of up to 64 big-endian bytes. */
struct sources_big sources_big_of_bytes(const uint8_t *p, size_t n);
/** The lowest 128 bits. */
mk_u128_d sources_big_low(struct sources_big a);
/** The length in bits; 0 for zero. */
unsigned sources_big_bits(struct sources_big a);
int sources_big_cmp(struct sources_big a, struct sources_big b);
struct sources_big sources_big_add(struct sources_big a, struct sources_big b);
struct sources_big sources_big_sub(struct sources_big a, struct sources_big b);
struct sources_big sources_big_mul(struct sources_big a, struct sources_big b);
/** Rounds down. Division by zero overflows. */
struct sources_big sources_big_div(struct sources_big a, struct sources_big b);
struct sources_big sources_big_shl(struct sources_big a, unsigned bits);
struct sources_big sources_big_shr(struct sources_big a, unsigned bits);
/** a times 10^exponent. */
struct sources_big sources_big_scale(struct sources_big a, unsigned exponent);

/** The price p / q. */
struct sources_ratio {
    struct sources_big p, q;
};
/** digits times 10^-decimals. */
struct sources_decimal {
    mk_u128_d digits;
    int decimals;
};

/** Reads "2000.10" or "2.0001e3": no sign, no blanks, up to 38 significant digits. */
[[nodiscard]] const char *sources_decimal_parse(struct sources_decimal *ret, struct mk_str text);
struct sources_ratio sources_decimal_ratio(struct sources_decimal d);
/** The mantissa of a text that needs no rounding at this scale. Zero is allowed. */
const char *sources_decimal_exact(mk_i128_d *ret, struct mk_str text, unsigned scale);
/** The mid price of a book with 0 < bid < ask <= 1.1 bid. */
const char *sources_mid_price(struct sources_ratio *ret, struct mk_str bid, struct mk_str ask);
/** The price or its inverse times 10^scale, rounded half up: 1 to SOURCES_PRICE_MAX. */
const char *sources_mantissa(mk_i128_d *ret, const struct sources_ratio *price, unsigned scale,
                             bool inverse);

#endif /* ORGANISMS_SOURCES_RATIO_H */
