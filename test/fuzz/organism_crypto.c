/* organism_crypto.c - the signatures and proofs that a sender gives to a rule. Whatever is accepted
 * was made by the keys here. */
#include "targets.h"

#include "../unit/proof_bed.h"

#include <coalition/crypto.h>
#include <internal/anchor.h>
#include <mosaik/crypto.h>

static const uint8_t crypto_secret[32] = {[31] = 1}, crypto_digest[32] = {7};

static struct proof_bed *crypto_bed(void)
{
    static struct proof_bed bed;

    if (bed.record.version == 0)
        proof_bed_open(&bed);
    return &bed;
}

/* The input is the key that the rule expects, the kind of its anchor, and the proof. */
bool fuzz_rule_proof(const uint8_t *p, size_t n)
{
    struct proof_bed *b = crypto_bed();
    struct mk_trust_anchor a = {b->record.stable_id, .root.u.committee = b->record.roster};
    struct mk_reader in = {p, n};
    const uint8_t key = mk_read_u8(&in);
    struct mk_arena arena = {0};
    struct mk_proof proof;
    int rv;

    if (mk_read_u8(&in) != 0)
        a.root = (struct mk_anchor_root){mk_anchor_root_Operator, .u.signer = {b->operator_.peer}};
    rv = mk_anchor_check_proof(&proof, MK_BYTES(in.p, in.n),
                               mk_encode_in(&arena, &mk_trust_anchor_type, &a), &proof_squares,
                               MK_BYTES(&key, 1), &arena, NULL);
    FUZZ_CHECK(rv == 0 || rv == MK_EREFUSED);
    if (rv == 0) {
        FUZZ_CHECK(proof.stored.some == (key < PROOF_KEYS));
        FUZZ_CHECK(!proof.stored.some || proof.stored.v.p[0] == key * key);
        FUZZ_CHECK(proof.certificate.head.time_ms == PROOF_TIME_MS);
    }
    mk_arena_done(&arena);
    return rv == 0;
}

void fuzz_make_rule_proof(struct fuzz_random *r, struct mk_buf *out)
{
    const uint8_t key = (uint8_t)fuzz_below(r, 2ull * PROOF_KEYS);
    const struct mk_proof p =
        proof_bed_prove(crypto_bed(), key, 1 + (unsigned)fuzz_below(r, PROOF_EPOCHS));

    mk_buf_put_u8(out, key);
    mk_buf_put_u8(out, (uint8_t)fuzz_below(r, 2));
    mk_proof_encode(out, &p);
}

/* The input is the signer's length, the signer, and the signature. */
bool fuzz_rule_signature(const uint8_t *p, size_t n)
{
    struct mk_reader in = {p, n};
    const struct mk_bytes signer = mk_read_bytes(&in, mk_read_u8(&in));
    const struct mk_bytes signature = MK_BYTES(in.p, in.n), digest = MK_BYTES(crypto_digest, 32);
    const bool ed25519 = coa_verify_ed25519(signer, digest, signature);
    const bool secp256k1 = coa_verify_secp256k1(signer, digest, signature);

    FUZZ_CHECK(!ed25519 || (signer.n == 32 && signature.n == 64));
    FUZZ_CHECK(!secp256k1 || ((signature.n == 64 || signature.n == 65) && signature.p[32] < 0x80));
    FUZZ_CHECK(
        !coa_verify(&crypto_bed()->operator_.peer, &MK_ZERO_ID, &mk_blob_type, &signer, signature));
    return ed25519 || secp256k1;
}

void fuzz_make_rule_signature(struct fuzz_random *r, struct mk_buf *out)
{
    const size_t lengths[] = {20, 32, 33}, n = lengths[fuzz_below(r, MK_COUNT(lengths))];
    const struct mk_key *key = &crypto_bed()->operator_;
    uint8_t signer[33], signature[65];
    struct mk_point base;

    mk_evm_sign(signature, crypto_secret, crypto_digest);
    if (n == 20) {
        FUZZ_CHECK(mk_evm_address(signer, crypto_secret) == 0);
    } else if (n == 33) {
        mk_point_mul(&mk_secp256k1, &base, &(struct mk_scalar){{1}}, NULL);
        mk_point_encode(&mk_secp256k1, signer, &base);
    } else {
        mk_sign(key, MK_BYTES(crypto_digest, 32), (struct mk_signature *)signature);
    }
    mk_buf_put_u8(out, (uint8_t)n);
    mk_buf_put(out, n == 32 ? key->peer.b : signer, n);
    mk_buf_put(out, signature, n == 32 ? 64 : n == 20 ? 65 : 64 + fuzz_below(r, 2));
}
