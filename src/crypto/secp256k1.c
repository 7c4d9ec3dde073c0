/* secp256k1.c - the suite, and Ethereum's signatures, on libsecp256k1.
 *
 * That library deals in keys: it has no scalar zero and no identity, and fails where one would
 * come out. For scalars these cases are selected by masks, since a branch would show a secret. */
#include "crypto/suite.h"

#include <internal/ecdsa.h>

#include <secp256k1_ecdh.h>
#include <secp256k1_recovery.h>
#include <sodium.h>
#include <stdatomic.h>
#include <string.h>

#define SECP_POINT_LEN 33u
#define SECP_EVM_V 27u

struct secp_point {
    bool finite;
    secp256k1_pubkey key;
};
#define SECP(point) ((struct secp_point *)(point)->opaque)

static const secp256k1_context *secp_context(void)
{
    static _Atomic(secp256k1_context *) kept;
    secp256k1_context *made, *first = atomic_load(&kept);

    if (first != NULL)
        return first;
    made = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
    if (!atomic_compare_exchange_strong(&kept, &first, made))
        secp256k1_context_destroy(made);
    return atomic_load(&kept);
}

/* --- scalars --------------------------------------------------------------------------------- */

/* What tweak makes of a and b, or zero where it fails; but a | b where either is 1. */
static void secp_tweak(uint8_t *ret, const uint8_t *a, const uint8_t *b, int either,
                       int (*tweak)(const secp256k1_context *, uint8_t *, const uint8_t *))
{
    uint8_t big[2][32];
    int ok;

    mk_scalar_reverse(big[0], a);
    mk_scalar_reverse(big[1], b);
    ok = tweak(secp_context(), big[0], big[1]);
    for (size_t i = 0; i < 32; i++)
        ret[i] = (uint8_t)((big[0][31 - i] & -ok) | ((a[i] | b[i]) & -either));
    mk_wipe(big, sizeof big);
}

static void secp_scalar_add(uint8_t *ret, const uint8_t *a, const uint8_t *b)
{
    secp_tweak(ret, a, b, sodium_is_zero(a, 32) | sodium_is_zero(b, 32),
               secp256k1_ec_seckey_tweak_add);
}

static void secp_scalar_mul(uint8_t *ret, const uint8_t *a, const uint8_t *b)
{
    secp_tweak(ret, a, b, 0, secp256k1_ec_seckey_tweak_mul);
}

static const struct mk_scalar_field secp_scalars = {
    .minus_one = {{0x40, 0x41, 0x36, 0xd0, 0x8c, 0x5e, 0xd2, 0xbf, 0x3b, 0xa0, 0x48,
                   0xaf, 0xe6, 0xdc, 0xae, 0xba, 0xfe, 0xff, 0xff, 0xff, 0xff, 0xff,
                   0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}},
    .big_endian = true,
    .add = secp_scalar_add,
    .mul = secp_scalar_mul,
};

/* --- points ---------------------------------------------------------------------------------- */

static bool secp_decode(struct mk_point *ret, const uint8_t *b)
{
    SECP(ret)->finite = true;
    return secp256k1_ec_pubkey_parse(secp_context(), &SECP(ret)->key, b, SECP_POINT_LEN);
}

static void secp_encode(uint8_t *ret, const struct mk_point *p)
{
    size_t n = SECP_POINT_LEN;

    memset(ret, 0, n);
    if (SECP(p)->finite)
        secp256k1_ec_pubkey_serialize(secp_context(), ret, &n, &SECP(p)->key,
                                      SECP256K1_EC_COMPRESSED);
}

static void secp_add(struct mk_point *ret, const struct mk_point *a, const struct mk_point *b)
{
    const secp256k1_pubkey *both[] = {&SECP(a)->key, &SECP(b)->key};

    if (SECP(a)->finite && SECP(b)->finite)
        SECP(ret)->finite = secp256k1_ec_pubkey_combine(secp_context(), &SECP(ret)->key, both, 2);
    else
        *ret = SECP(a)->finite ? *a : *b;
}

static int secp_uncompressed(uint8_t *ret, const uint8_t *x, const uint8_t *y, void *unused)
{
    (void)unused;
    ret[0] = SECP256K1_TAG_PUBKEY_UNCOMPRESSED;
    memcpy(ret + 1, x, 32);
    memcpy(ret + 33, y, 32);
    return 1;
}

/* ECDH is the library's only constant-time product with a point; pubkey_tweak_mul is not one. */
static void secp_mul(struct mk_point *ret, const struct mk_scalar *k, const struct mk_point *p)
{
    const secp256k1_context *ctx = secp_context();
    struct secp_point *r = SECP(ret);
    uint8_t big[32], product[65];

    mk_scalar_reverse(big, k->b);
    if (p == NULL)
        r->finite = secp256k1_ec_pubkey_create(ctx, &r->key, big);
    else if (SECP(p)->finite &&
             secp256k1_ecdh(ctx, product, &SECP(p)->key, big, secp_uncompressed, NULL))
        r->finite = secp256k1_ec_pubkey_parse(ctx, &r->key, product, sizeof product);
    mk_wipe(big, sizeof big);
    mk_wipe(product, sizeof product);
}

static void secp_negate(struct mk_point *io)
{
    SECP(io)->finite =
        SECP(io)->finite && secp256k1_ec_pubkey_negate(secp_context(), &SECP(io)->key);
}

const struct mk_suite mk_secp256k1 = {
    .point_len = SECP_POINT_LEN,
    .scalars = &secp_scalars,
    .decode = secp_decode,
    .encode = secp_encode,
    .add = secp_add,
    .mul = secp_mul,
    .negate = secp_negate,
};

/* --- Ethereum -------------------------------------------------------------------------------- */

static void secp_address(uint8_t ret[20], const secp256k1_pubkey *key)
{
    uint8_t point[65], hash[32];
    size_t n = sizeof point;

    secp256k1_ec_pubkey_serialize(secp_context(), point, &n, key, SECP256K1_EC_UNCOMPRESSED);
    mk_keccak256(hash, MK_BYTES(point + 1, 64));
    memcpy(ret, hash + 12, 20);
}

int mk_evm_address(uint8_t ret[20], const uint8_t key[32])
{
    secp256k1_pubkey point;

    if (!secp256k1_ec_pubkey_create(secp_context(), &point, key))
        return MK_EMALFORMED;
    secp_address(ret, &point);
    return 0;
}

void mk_evm_sign(uint8_t ret[65], const uint8_t key[32], const uint8_t digest[32])
{
    secp256k1_ecdsa_recoverable_signature sig;
    int parity;

    if (!secp256k1_ecdsa_sign_recoverable(secp_context(), &sig, digest, key, NULL, NULL)) {
        memset(ret, 0, 65);
        return;
    }
    secp256k1_ecdsa_recoverable_signature_serialize_compact(secp_context(), ret, &parity, &sig);
    ret[64] = (uint8_t)(SECP_EVM_V + (unsigned)parity);
}

int mk_evm_recover(uint8_t ret_address[20], const uint8_t digest[32], const uint8_t sig[65])
{
    const secp256k1_context *ctx = secp_context();
    unsigned parity = sig[64] - SECP_EVM_V;
    secp256k1_ecdsa_recoverable_signature parsed;
    secp256k1_ecdsa_signature plain;
    secp256k1_pubkey key;

    if (parity > 1 ||
        !secp256k1_ecdsa_recoverable_signature_parse_compact(ctx, &parsed, sig, (int)parity))
        return MK_EMALFORMED;
    secp256k1_ecdsa_recoverable_signature_convert(ctx, &plain, &parsed);
    if (secp256k1_ecdsa_signature_normalize(ctx, NULL, &plain)) /* s is high */
        return MK_EMALFORMED;
    if (!secp256k1_ecdsa_recover(ctx, &key, &parsed, digest))
        return MK_ESIGNATURE;
    secp_address(ret_address, &key);
    return 0;
}

/* --- ECDSA for organisms' rules (spec/cryptography.md, "secp256k1") --------------------------- */

/* The library also reads the "hybrid" forms 06 and 07, which most others refuse. */
static bool secp_parse_key(secp256k1_pubkey *ret, struct mk_bytes key)
{
    return (key.n == SECP_POINT_LEN ||
            (key.n == 65 && key.p[0] == SECP256K1_TAG_PUBKEY_UNCOMPRESSED)) &&
           secp256k1_ec_pubkey_parse(secp_context(), ret, key.p, key.n);
}

static bool secp_recovers_to(const uint8_t address[20], const uint8_t digest[32],
                             const uint8_t signature[65])
{
    uint8_t evm[65], recovered[20];

    memcpy(evm, signature, sizeof evm);
    if (evm[64] <= 1)
        evm[64] += SECP_EVM_V;
    return mk_evm_recover(recovered, digest, evm) == 0 &&
           memcmp(recovered, address, sizeof recovered) == 0;
}

bool mk_secp256k1_verify(struct mk_bytes signer, const uint8_t digest[32],
                         struct mk_bytes signature)
{
    secp256k1_ecdsa_signature parsed;
    secp256k1_pubkey key;
    uint8_t address[20];

    if (signer.n == sizeof address)
        return signature.n == 65 && secp_recovers_to(signer.p, digest, signature.p);
    if (!secp_parse_key(&key, signer) || (signature.n != 64 && signature.n != 65))
        return false;
    secp_address(address, &key);
    /* secp256k1_ecdsa_verify() rejects a high s. */
    return secp256k1_ecdsa_signature_parse_compact(secp_context(), &parsed, signature.p) &&
           secp256k1_ecdsa_verify(secp_context(), &parsed, digest, &key) &&
           (signature.n == 64 || secp_recovers_to(address, digest, signature.p));
}
