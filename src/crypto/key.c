/* key.c - ed25519 on s2n-bignum where that runs, and otherwise on libsodium.
 *
 * The rule (spec/identity.md) is narrower than "what libsodium accepts":
 * cofactorless equation, S < L, canonical A and R, neither of small order.
 * libsodium 1.0.18 checks S, the canonical form and the order of A, the order
 * of R, and compares R with the recomputed point byte for byte, which settles
 * its canonical form and the equation; 1.0.22 gives the same verdicts. Some
 * development versions let the two sides differ by a point of small order, and
 * members must agree whichever they have loaded. So what can be seen in the
 * bytes alone is checked here as well, and with such a library the equation. */
#include <mosaik/crypto.h>
#include <mosaik/key.h>
#include <mosaik/text.h>

#include "base/assert.h"
#include "crypto/ed25519.h"
#include "crypto/edwards.h"
#include "crypto/sodium_ready.h"
#include "crypto/verified.h"

#include <sodium.h>
#include <stdatomic.h>
#include <string.h>

#define KEY_TAG "mosaik-ed25519-key-v1 "

_Static_assert(sizeof(((struct mk_key *)0)->secret) == crypto_sign_SECRETKEYBYTES, "secret key");

void mk_sodium_ready(void)
{
    static atomic_bool ready;

    if (atomic_load_explicit(&ready, memory_order_acquire))
        return;
    MK_ASSERT(sodium_init() >= 0);
    atomic_store_explicit(&ready, true, memory_order_release);
}

void mk_key_from_seed(struct mk_key *ret, const uint8_t seed[32])
{
    mk_sodium_ready();
    crypto_sign_seed_keypair(ret->peer.b, ret->secret, seed);
}

void mk_key_done(struct mk_key *k)
{
    mk_wipe(k, sizeof *k);
}

void mk_sign(const struct mk_key *k, struct mk_bytes message, struct mk_signature *ret)
{
    const struct mk_ed25519_library *s2n = mk_s2n();

    mk_sodium_ready();
    if (s2n != NULL)
        s2n->sign(k, message, ret);
    else
        crypto_sign_detached(ret->b, NULL, message.p, message.n, k->secret);
}

/* little-endian a < b */
static bool key_below(const uint8_t a[32], const uint8_t b[32])
{
    for (int i = 31; i >= 0; i--) {
        if (a[i] != b[i])
            return a[i] < b[i];
    }
    return false;
}

/* A point's y, without the sign of x, is below p = 2^255 - 19. */
static bool key_y_is_canonical(const uint8_t point[32])
{
    static const uint8_t p[32] = {0xed, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                                  0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                                  0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f};
    uint8_t y[32];

    memcpy(y, point, sizeof y);
    y[31] &= 0x7f;
    return key_below(y, p);
}

/* The canonical y of the eight points of small order: 0 (order 4), 1 (1),
 * -1 (2), and the two y of order 8. */
static bool key_is_small_order(const uint8_t point[32])
{
    static const uint8_t ys[5][32] = {
        {0},
        {1},
        {0xec, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
         0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
         0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f},
        {0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4,
         0x89, 0xf2, 0xef, 0x98, 0xf0, 0xd5, 0xdf, 0xac, 0x05, 0xd3, 0xc6,
         0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53, 0xfc, 0x05},
        {0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b,
         0x76, 0x0d, 0x10, 0x67, 0x0f, 0x2a, 0x20, 0x53, 0xfa, 0x2c, 0x39,
         0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77, 0x92, 0xac, 0x03, 0x7a},
    };
    uint8_t y[32];

    memcpy(y, point, sizeof y);
    y[31] &= 0x7f;
    for (size_t i = 0; i < sizeof ys / sizeof ys[0]; i++) {
        if (memcmp(y, ys[i], sizeof y) == 0)
            return true;
    }
    return false;
}

static bool key_scalar_is_canonical(const uint8_t s[32])
{
    static const uint8_t l[32] = {0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7,
                                  0xa2, 0xde, 0xf9, 0xde, 0x14, 0,    0,    0,    0,    0,    0,
                                  0,    0,    0,    0,    0,    0,    0,    0,    0,    0x10};

    return key_below(s, l);
}

/* The key is B + T with T of order 2, R is B, S is 1 + k and k is odd: the sides differ by T. */
static bool key_library_is_cofactored(void)
{
    static const uint8_t signature[64] = {
        0x58, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66,
        0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66,
        0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x78, 0x87, 0x69, 0x27, 0x85, 0xf8, 0x93,
        0x34, 0x01, 0x84, 0x5b, 0xae, 0x4a, 0x9d, 0xe7, 0xaf, 0x2c, 0xdc, 0x01, 0x8a,
        0xe8, 0x71, 0x0d, 0xb2, 0x45, 0x71, 0x2b, 0xe8, 0x8b, 0x4c, 0xb6, 0x0f};
    enum { UNKNOWN, EXACT, COFACTORED };
    static atomic_int library;
    uint8_t key[32];

    if (library == UNKNOWN) {
        memset(key, 0x99, sizeof key);
        key[0] = 0x95;
        library =
            crypto_sign_verify_detached(signature, &(uint8_t){5}, 1, key) == 0 ? COFACTORED : EXACT;
    }
    return library == COFACTORED;
}

/* [S]B = R + [k]A, of a signature whose sides differ at most by a point of small order. libsodium
 * multiplies only points of prime order, so [k]A is [k / 8][8]A + [k mod 8]A. */
static bool key_equation_is_exact(const struct mk_peer *peer, struct mk_bytes message,
                                  const struct mk_signature *sig)
{
    uint8_t k[33] = {0}, multiple[32], left[32], right[32];
    struct mk_point p;

    if (mk_point_decode(&mk_ed25519, &p, peer->b) == 0)
        return mk_point_decode(&mk_ed25519, &p, sig->b) == 0; /* then only R can add one */
    mk_edwards_challenge(k, sig->b, peer->b, message);
    memcpy(right, sig->b, sizeof right);
    memcpy(multiple, peer->b, sizeof multiple);
    for (unsigned bit = 0; bit < 3; bit++) {
        if ((k[0] >> bit & 1) != 0)
            mk_edwards_add(right, right, multiple);
        mk_edwards_add(multiple, multiple, multiple);
    }
    for (size_t i = 0; i < 32; i++)
        k[i] = (uint8_t)(k[i] >> 3 | k[i + 1] << 5);
    mk_edwards_mul(left, k, multiple);
    mk_edwards_add(right, right, left);
    mk_edwards_mul(left, sig->b + 32, NULL);
    return memcmp(left, right, sizeof left) == 0;
}

static bool key_library_accepts(const struct mk_peer *peer, struct mk_bytes message,
                                const struct mk_signature *sig)
{
    const struct mk_ed25519_library *s2n = mk_s2n();

    if (s2n != NULL)
        return s2n->accepts(peer, message, sig);
    return crypto_sign_verify_detached(sig->b, message.p, message.n, peer->b) == 0 &&
           (!key_library_is_cofactored() || key_equation_is_exact(peer, message, sig));
}

static bool key_is_well_formed(const struct mk_peer *peer, const struct mk_signature *sig)
{
    return key_y_is_canonical(peer->b) && !key_is_small_order(peer->b) &&
           key_y_is_canonical(sig->b) && !key_is_small_order(sig->b) &&
           key_scalar_is_canonical(sig->b + 32);
}

int mk_verify(const struct mk_peer *peer, struct mk_bytes message, const struct mk_signature *sig)
{
    struct mk_id name = mk_verified_name(peer, message, sig);
    bool is_good;

    if (!mk_verified_find(&name, &is_good)) {
        mk_sodium_ready();
        is_good = key_is_well_formed(peer, sig) && key_library_accepts(peer, message, sig);
        mk_verified_add(&name, is_good);
    }
    return is_good ? 0 : MK_ESIGNATURE;
}

int mk_verify_record(const struct mk_peer *peer, const char *tag, const struct mk_id *deployment,
                     struct mk_bytes record, const struct mk_signature *sig)
{
    struct mk_buf message = {0};
    int rv;

    mk_buf_put_str(&message, tag);
    mk_buf_put(&message, deployment->b, sizeof deployment->b);
    mk_buf_put(&message, record.p, record.n);
    rv = mk_verify(peer, mk_buf_bytes(&message), sig);
    mk_buf_done(&message);
    return rv;
}

int mk_key_parse(struct mk_key *ret, struct mk_bytes file, struct mk_fault *reterr)
{
    struct mk_str line = mk_str_trim(mk_bytes_str(mk_without_bom(file)));
    uint8_t seed[32];
    int rv;

    if (!mk_str_skip(&line, KEY_TAG))
        return mk_fault(reterr, MK_EMALFORMED, "not a key file: it must start with \"%s\"",
                        KEY_TAG);
    if (line.n != 2 * sizeof seed)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a key file is one line with 64 hex digits after the tag");
    rv = mk_unhex(seed, sizeof seed, line.p, line.n);
    if (rv != 0)
        return mk_fault(reterr, rv, "the seed in a key file is 64 hex digits");
    mk_key_from_seed(ret, seed);
    mk_wipe(seed, sizeof seed);
    return 0;
}

void mk_key_format(const struct mk_key *k, struct mk_buf *out)
{
    char digits[65];

    mk_hex(digits, k->secret, 32);
    mk_buf_reserve(out, sizeof KEY_TAG + 65); /* no copy of the seed is left behind by growing */
    mk_buf_put_str(out, KEY_TAG);
    mk_buf_put(out, digits, 64);
    mk_buf_put_u8(out, '\n');
    mk_wipe(digits, sizeof digits);
}

void mk_wipe(void *p, size_t n)
{
    sodium_memzero(p, n);
}

void mk_buf_wipe(struct mk_buf *secret)
{
    if (secret->p != NULL)
        mk_wipe(secret->p, secret->cap);
    mk_buf_done(secret);
}

bool mk_secret_eq(const void *a, const void *b, size_t n)
{
    return sodium_memcmp(a, b, n) == 0;
}
