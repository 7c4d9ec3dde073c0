/* edwards.c - the suites ed25519 and ristretto255, on libsodium.
 *
 * libsodium computes on encodings, so a struct mk_point holds one. It reports a product that is
 * the identity as an error; here that is a result. */
#include "crypto/edwards.h"

#include "base/assert.h"
#include "crypto/suite.h"

#include <sodium.h>
#include <stdatomic.h>
#include <string.h>

#define EDWARDS_BYTES(point) ((uint8_t *)(point)->opaque)

static const struct mk_scalar_field edwards_scalars = {
    .minus_one = {{0xec, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7,
                   0xa2, 0xde, 0xf9, 0xde, 0x14, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
                   0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x10}},
    .add = crypto_core_ed25519_scalar_add,
    .mul = crypto_core_ed25519_scalar_mul,
    .reduce = crypto_core_ed25519_scalar_reduce,
};

/* --- ed25519 --------------------------------------------------------------------------------- */

const uint8_t mk_edwards_identity[32] = {1};

void mk_edwards_add(uint8_t ret[32], const uint8_t a[32], const uint8_t b[32])
{
    MK_ASSERT(crypto_core_ed25519_add(ret, a, b) == 0);
}

void mk_edwards_mul(uint8_t ret[32], const uint8_t k[32], const uint8_t *p)
{
    if ((p == NULL ? crypto_scalarmult_ed25519_base_noclamp(ret, k)
                   : crypto_scalarmult_ed25519_noclamp(ret, k, p)) != 0)
        memcpy(ret, mk_edwards_identity, 32);
}

void mk_edwards_challenge(uint8_t ret[32], const uint8_t r[32], const uint8_t a[32],
                          struct mk_bytes message)
{
    crypto_hash_sha512_state h;
    uint8_t hash[crypto_hash_sha512_BYTES];

    crypto_hash_sha512_init(&h);
    crypto_hash_sha512_update(&h, r, 32);
    crypto_hash_sha512_update(&h, a, 32);
    crypto_hash_sha512_update(&h, message.p, message.n);
    crypto_hash_sha512_final(&h, hash);
    crypto_core_ed25519_scalar_reduce(ret, hash);
}

/* The lowest bit is kept inverted, so that all zero is the identity. */
static void edwards_store(struct mk_point *ret, const uint8_t *b)
{
    memcpy(ret->opaque, b, 32);
    EDWARDS_BYTES(ret)[0] ^= 1;
}

static void edwards_encode(uint8_t *ret, const struct mk_point *p)
{
    memcpy(ret, p->opaque, 32);
    ret[0] ^= 1;
}

/* Some releases of libsodium accept a point of twice the group's order. */
static bool edwards_library_is_strict(void)
{
    enum { UNKNOWN, STRICT, LAX };
    static atomic_int library;
    uint8_t mixed[32]; /* the base point plus the point of order 2: y = -4/5 */

    if (library == UNKNOWN) {
        memset(mixed, 0x99, sizeof mixed);
        mixed[0] = 0x95;
        library = crypto_core_ed25519_is_valid_point(mixed) == 1 ? LAX : STRICT;
    }
    return library == STRICT;
}

/* Members must agree whatever release each has, so with a lax one the order is checked here. */
static bool edwards_decode(struct mk_point *ret, const uint8_t *b)
{
    uint8_t multiple[32];

    if (crypto_core_ed25519_is_valid_point(b) != 1)
        return false;
    edwards_store(ret, b);
    if (edwards_library_is_strict())
        return true;
    mk_edwards_mul(multiple, edwards_scalars.minus_one.b, b);
    mk_edwards_add(multiple, multiple, b);
    return memcmp(multiple, mk_edwards_identity, 32) == 0;
}

static void edwards_add(struct mk_point *ret, const struct mk_point *a, const struct mk_point *b)
{
    uint8_t sum[32], other[32];

    edwards_encode(sum, a);
    edwards_encode(other, b);
    mk_edwards_add(sum, sum, other);
    edwards_store(ret, sum);
}

static void edwards_mul(struct mk_point *ret, const struct mk_scalar *k, const struct mk_point *p)
{
    uint8_t factor[32], product[32];

    if (p != NULL)
        edwards_encode(factor, p);
    mk_edwards_mul(product, k->b, p != NULL ? factor : NULL);
    edwards_store(ret, product);
}

/* libsodium's multiplication refuses the same points as its check does. */
static bool edwards_decode_mul(struct mk_point *ret, const struct mk_scalar *k, const uint8_t *b)
{
    uint8_t product[32];

    if (!edwards_library_is_strict() || crypto_scalarmult_ed25519_noclamp(product, k->b, b) != 0)
        return false;
    edwards_store(ret, product);
    return true;
}

/* The top bit is the sign of x, which is zero only for the identity. */
static void edwards_negate(struct mk_point *io)
{
    EDWARDS_BYTES(io)[31] ^= 0x80;
}

const struct mk_suite mk_ed25519 = {
    .point_len = 32,
    .scalars = &edwards_scalars,
    .decode = edwards_decode,
    .encode = edwards_encode,
    .add = edwards_add,
    .mul = edwards_mul,
    .negate = edwards_negate,
    .decode_mul = edwards_decode_mul,
};

/* --- ristretto255 ---------------------------------------------------------------------------- */

/* libsodium 1.0.18 ignores the top bit, which RFC 9496 refuses. */
static bool edwards_ristretto_decode(struct mk_point *ret, const uint8_t *b)
{
    memcpy(ret->opaque, b, 32);
    return b[31] < 0x80 && !sodium_is_zero(b, 32) && crypto_core_ristretto255_is_valid_point(b);
}

static void edwards_ristretto_encode(uint8_t *ret, const struct mk_point *p)
{
    memcpy(ret, p->opaque, 32);
}

static void edwards_ristretto_add(struct mk_point *ret, const struct mk_point *a,
                                  const struct mk_point *b)
{
    MK_ASSERT(
        crypto_core_ristretto255_add(EDWARDS_BYTES(ret), EDWARDS_BYTES(a), EDWARDS_BYTES(b)) == 0);
}

static void edwards_ristretto_mul(struct mk_point *ret, const struct mk_scalar *k,
                                  const struct mk_point *p)
{
    if ((p == NULL
             ? crypto_scalarmult_ristretto255_base(EDWARDS_BYTES(ret), k->b)
             : crypto_scalarmult_ristretto255(EDWARDS_BYTES(ret), k->b, EDWARDS_BYTES(p))) != 0)
        *ret = (struct mk_point){0};
}

static bool edwards_ristretto_of_hash(struct mk_point *ret, struct mk_bytes x, const char *dst)
{
    (void)dst;
    return x.n == crypto_core_ristretto255_HASHBYTES &&
           crypto_core_ristretto255_from_hash(EDWARDS_BYTES(ret), x.p) == 0;
}

static void edwards_ristretto_negate(struct mk_point *io)
{
    static const uint8_t identity[32];

    MK_ASSERT(crypto_core_ristretto255_sub(EDWARDS_BYTES(io), identity, EDWARDS_BYTES(io)) == 0);
}

const struct mk_suite mk_ristretto255 = {
    .point_len = 32,
    .scalars = &edwards_scalars,
    .decode = edwards_ristretto_decode,
    .encode = edwards_ristretto_encode,
    .add = edwards_ristretto_add,
    .mul = edwards_ristretto_mul,
    .negate = edwards_ristretto_negate,
    .of_hash = edwards_ristretto_of_hash,
};
