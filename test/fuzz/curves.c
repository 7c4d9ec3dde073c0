/* curves.c - points, scalars, VRF proofs and Ethereum's signatures. The first byte of a point's
 * input names its suite. */
#include "targets.h"

#include <mosaik/crypto.h>
#include <string.h>

static const struct mk_suite *curves_suite(uint8_t number)
{
    static const struct mk_suite *const all[] = {&mk_ristretto255, &mk_ed25519, &mk_secp256k1,
                                                 &mk_bls_g1, &mk_bls_g2};

    return all[number % (sizeof all / sizeof *all)];
}

static struct mk_id curves_random(struct fuzz_random *r)
{
    uint64_t seed = fuzz_u64(r);

    return mk_hash(MK_BYTES(&seed, sizeof seed));
}

/* What decodes has one encoding, is not the identity, and has the group's order. */
bool fuzz_point(const uint8_t *p, size_t n)
{
    const struct mk_suite *s = curves_suite(n > 0 ? p[0] : 0);
    struct mk_point point, q, identity = {0};
    uint8_t again[MK_POINT_LEN_MAX];
    struct mk_scalar k;

    if (n != 1 + mk_point_len(s))
        return false;
    if (mk_scalar_decode(s, &k, p + 1) == 0) {
        mk_scalar_reduce(s, &k, MK_ID_BYTES(&k));
        mk_scalar_encode(s, again, &k);
        FUZZ_CHECK(memcmp(again, p + 1, 32) == 0);
    }
    if (mk_point_decode(s, &point, p + 1) != 0)
        return false;
    mk_point_add(s, &q, &point, &identity);
    mk_point_encode(s, again, &q);
    FUZZ_CHECK(memcmp(again, p + 1, n - 1) == 0 && !mk_point_eq(s, &point, &identity));
    mk_scalar_do(s, &k, &(struct mk_scalar){0}, '-', &(struct mk_scalar){{1}});
    mk_point_mul(s, &q, &k, &point);
    mk_point_add(s, &q, &q, &point);
    FUZZ_CHECK(mk_point_eq(s, &q, &identity));
    return true;
}

void fuzz_make_point(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_id wide = curves_random(r);
    const struct mk_suite *s = curves_suite(wide.b[0]);
    struct mk_scalar k;
    struct mk_point p;

    mk_scalar_reduce(s, &k, MK_ID_BYTES(&wide));
    mk_point_mul(s, &p, &k, NULL);
    mk_buf_put_u8(out, wide.b[0]);
    mk_point_encode(s, mk_buf_grow(out, mk_point_len(s)), &p);
}

/* key, proof, alpha; accepted means well-formed, since no mutation finds a proof that holds. */
bool fuzz_vrf(const uint8_t *p, size_t n)
{
    uint8_t beta[64];

    return n >= 112 && mk_vrf_verify(beta, p, MK_BYTES(p + 112, n - 112), p + 32) != MK_EMALFORMED;
}

void fuzz_make_vrf(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_key key;

    for (unsigned i = 0; i < 4; i++) {
        mk_key_from_seed(&key, curves_random(r).b);
        mk_buf_put(out, key.peer.b, 32);
    }
    out->p[111] &= 0x0f; /* s is below the order */
}

/* digest, signature */
bool fuzz_evm_signature(const uint8_t *p, size_t n)
{
    uint8_t address[20];

    if (n != 32 + 65 || mk_evm_recover(address, p, p + 32) != 0)
        return false;
    FUZZ_CHECK(p[64] < 0x80 && (p[96] == 27 || p[96] == 28));
    return true;
}

void fuzz_make_evm_signature(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_id digest = curves_random(r), key = curves_random(r);

    mk_buf_put(out, digest.b, 32);
    mk_evm_sign(mk_buf_grow(out, 65), key.b, digest.b);
}
