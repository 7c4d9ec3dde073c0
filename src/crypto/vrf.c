/* vrf.c - ECVRF-EDWARDS25519-SHA512-TAI (RFC 9381).
 *
 * The RFC admits a key and a Gamma anywhere on the curve, not only in the prime-order subgroup, so
 * this works on encodings and not on the suite mk_ed25519: its verdict is every other verifier's.
 */
#include <mosaik/crypto.h>

#include "base/assert.h"
#include "crypto/edwards.h"

#include <sodium.h>
#include <string.h>

#define VRF_SUITE 3u
#define VRF_CHALLENGE_LEN 16u
#define VRF_POINT(p) MK_BYTES(p, 32)

enum vrf_domain { VRF_TO_CURVE = 1, VRF_CHALLENGE = 2, VRF_OUTPUT = 3 };

static void vrf_hash(uint8_t ret[64], enum vrf_domain domain, const struct mk_bytes *parts,
                     size_t n)
{
    struct mk_buf text = {0};

    mk_buf_put_u8(&text, VRF_SUITE);
    mk_buf_put_u8(&text, (uint8_t)domain);
    for (size_t i = 0; i < n; i++)
        mk_buf_put(&text, parts[i].p, parts[i].n);
    mk_buf_put_u8(&text, 0);
    mk_sha512(ret, mk_buf_bytes(&text));
    mk_buf_done(&text);
}

/* Adding the identity encodes a point anew, which shows whether its encoding was canonical. */
static bool vrf_is_point(const uint8_t b[32])
{
    uint8_t again[32];

    return crypto_core_ed25519_add(again, b, mk_edwards_identity) == 0 && memcmp(again, b, 32) == 0;
}

/* 8 p; false when that is the identity. */
static bool vrf_clear_cofactor(uint8_t ret[32], const uint8_t p[32])
{
    mk_edwards_add(ret, p, p);
    mk_edwards_add(ret, ret, ret);
    mk_edwards_add(ret, ret, ret);
    return memcmp(ret, mk_edwards_identity, 32) != 0;
}

static bool vrf_to_curve(uint8_t ret[32], const uint8_t key[32], struct mk_bytes alpha)
{
    uint8_t counter = 0, hash[64];
    const struct mk_bytes parts[] = {VRF_POINT(key), alpha, {&counter, 1}};

    do {
        vrf_hash(hash, VRF_TO_CURVE, parts, 3);
        if (vrf_is_point(hash) && vrf_clear_cofactor(ret, hash))
            return true;
    } while (++counter != 0);
    return false;
}

/* s base - c p. libsodium multiplies in the subgroup only, so c p is (c / 8)(8 p) + (c % 8) p. */
static bool vrf_commitment(uint8_t ret[32], const struct mk_scalar *s, const uint8_t *base,
                           const uint8_t c[32], const uint8_t p[32])
{
    uint8_t eighth[32] = {0}, cleared[32], cp[32];

    for (size_t i = 0; i < VRF_CHALLENGE_LEN; i++)
        eighth[i] = (uint8_t)(c[i] >> 3 | c[i + 1] << 5);
    vrf_clear_cofactor(cleared, p);
    mk_edwards_mul(cp, eighth, cleared);
    for (unsigned i = 0; i < c[0] % 8u; i++)
        mk_edwards_add(cp, cp, p);
    mk_edwards_mul(ret, s->b, base);
    return crypto_core_ed25519_sub(ret, ret, cp) == 0;
}

int mk_vrf_verify(uint8_t ret_beta[64], const uint8_t key[32], struct mk_bytes alpha,
                  const uint8_t proof[80])
{
    const uint8_t *gamma = proof;
    uint8_t c[32] = {0}, cleared[32], h[32], u[32], v[32], challenge[64];
    const struct mk_bytes points[] = {VRF_POINT(key), VRF_POINT(h), VRF_POINT(gamma), VRF_POINT(u),
                                      VRF_POINT(v)};
    struct mk_scalar s;

    if (!vrf_is_point(key) || !vrf_clear_cofactor(cleared, key) || !vrf_is_point(gamma) ||
        mk_scalar_decode(&mk_ed25519, &s, proof + 32 + VRF_CHALLENGE_LEN) != 0)
        return MK_EMALFORMED;
    memcpy(c, proof + 32, VRF_CHALLENGE_LEN);
    if (!vrf_to_curve(h, key, alpha) || !vrf_commitment(u, &s, NULL, c, key) ||
        !vrf_commitment(v, &s, h, c, gamma))
        return MK_ESIGNATURE;
    vrf_hash(challenge, VRF_CHALLENGE, points, 5);
    if (memcmp(challenge, c, VRF_CHALLENGE_LEN) != 0)
        return MK_ESIGNATURE;
    vrf_clear_cofactor(cleared, gamma);
    vrf_hash(ret_beta, VRF_OUTPUT, &VRF_POINT(cleared), 1);
    return 0;
}

/* The secret scalar as RFC 8032 makes it, and the nonce of RFC 9381, 5.4.2.2. */
static void vrf_secrets(struct mk_scalar *ret_x, struct mk_scalar *ret_k, const struct mk_key *key,
                        const uint8_t h[32])
{
    uint8_t expanded[64 + 32], nonce[64];

    mk_sha512(expanded, MK_BYTES(key->secret, 32));
    expanded[0] &= 0xf8;
    expanded[31] = (expanded[31] & 0x7f) | 0x40;
    mk_scalar_reduce(&mk_ed25519, ret_x, MK_BYTES(expanded, 32));
    memcpy(expanded + 64, h, 32);
    mk_sha512(nonce, MK_BYTES(expanded + 32, 64));
    mk_scalar_reduce(&mk_ed25519, ret_k, MK_BYTES(nonce, sizeof nonce));
    mk_wipe(expanded, sizeof expanded);
    mk_wipe(nonce, sizeof nonce);
}

void mk_vrf_prove(uint8_t ret_proof[80], uint8_t ret_beta[64], const struct mk_key *key,
                  struct mk_bytes alpha)
{
    uint8_t *gamma = ret_proof, cleared[32], h[32], u[32], v[32], challenge[64];
    const struct mk_bytes points[] = {VRF_POINT(key->peer.b), VRF_POINT(h), VRF_POINT(gamma),
                                      VRF_POINT(u), VRF_POINT(v)};
    struct mk_scalar x, k, c = {{0}};

    MK_ASSERT(vrf_to_curve(h, key->peer.b, alpha)); /* 256 tries, of which each other one fits */
    vrf_secrets(&x, &k, key, h);
    mk_edwards_mul(gamma, x.b, h);
    mk_edwards_mul(u, k.b, NULL);
    mk_edwards_mul(v, k.b, h);
    vrf_hash(challenge, VRF_CHALLENGE, points, 5);
    memcpy(c.b, challenge, VRF_CHALLENGE_LEN);
    memcpy(ret_proof + 32, challenge, VRF_CHALLENGE_LEN);
    mk_scalar_do(&mk_ed25519, &x, &x, '*', &c);
    mk_scalar_do(&mk_ed25519, &k, &k, '+', &x);
    mk_scalar_encode(&mk_ed25519, ret_proof + 32 + VRF_CHALLENGE_LEN, &k);
    mk_wipe(&x, sizeof x);
    vrf_clear_cofactor(cleared, gamma);
    vrf_hash(ret_beta, VRF_OUTPUT, &VRF_POINT(cleared), 1);
}
