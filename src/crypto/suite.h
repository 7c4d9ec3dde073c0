/* suite.h - what a group of prime order supplies; suite.c makes the rest of crypto.h from it. */
#ifndef CRYPTO_SUITE_H
#define CRYPTO_SUITE_H

#include <mosaik/crypto.h>

/** The scalars. Both functions take constant time, and ret may be a or b. */
struct mk_scalar_field {
    struct mk_scalar minus_one; /* the order less 1 */
    bool big_endian;            /* on the wire */
    void (*add)(uint8_t *ret, const uint8_t *a, const uint8_t *b);
    void (*mul)(uint8_t *ret, const uint8_t *a, const uint8_t *b);
    void (*reduce)(uint8_t *ret, const uint8_t *wide); /* of 64 bytes; may be NULL */
};

/** A point that is a result comes in as all zero, the identity, and is none of the arguments. */
struct mk_suite {
    size_t point_len;
    const struct mk_scalar_field *scalars;
    bool (*decode)(struct mk_point *ret, const uint8_t *b);
    void (*encode)(uint8_t *ret, const struct mk_point *p);
    void (*add)(struct mk_point *ret, const struct mk_point *a, const struct mk_point *b);
    void (*mul)(struct mk_point *ret, const struct mk_scalar *k, const struct mk_point *p);
    void (*negate)(struct mk_point *io); /* never of an all-zero point */
    bool (*of_hash)(struct mk_point *ret, struct mk_bytes x, const char *dst); /* may be NULL */
    /* May be NULL. True only if b decodes; after false, decode() and mul() decide. */
    bool (*decode_mul)(struct mk_point *ret, const struct mk_scalar *k, const uint8_t *b);
};

/** The other byte order; ret is not b. */
static inline void mk_scalar_reverse(uint8_t ret[32], const uint8_t b[32])
{
    for (size_t i = 0; i < 32; i++)
        ret[i] = b[31 - i];
}

#endif
