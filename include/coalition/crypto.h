/* crypto.h - hashes, signatures and proofs for the rules of an organism, and for its clients.
 *
 * Each result depends only on the arguments, and is the same in every release and in Python and
 * Rust (spec/cryptography.md). A malformed key, signature or proof counts as a wrong one. */
#ifndef COALITION_CRYPTO_H
#define COALITION_CRYPTO_H

#include <coalition/organism.h>
#include <mosaik/key.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Hashes of bytes. Keccak-256 is Ethereum's, which differs from SHA3-256. */
struct mk_id coa_blake3(struct mk_bytes data);
struct mk_id coa_sha256(struct mk_bytes data);
struct mk_id coa_keccak256(struct mk_bytes data);

/* --- typed values, signed with peer keys ------------------------------------------------------ */

/** The hash of a valid value, usually a struct, with the names of its type and fields. It stays the
 * same when the type gains a variant, or an optional field that is absent. */
struct mk_id coa_digest(const struct mk_type *type, const void *value);
/** Signs a value for one domain, normally the deployment id that the rule has as c->deployment. The
 * runtime never accepts such a signature for a message of its own. */
struct mk_signature coa_sign(const struct mk_key *key, const struct mk_id *domain,
                             const struct mk_type *type, const void *value);
/** Did that peer make the signature with coa_sign(), for this domain and value? */
MK_NODISCARD bool coa_verify(const struct mk_peer *signer, const struct mk_id *domain,
                             const struct mk_type *type, const void *value,
                             struct mk_bytes signature);
/** For unit tests: the secret key of coa_test_peer(name), which anybody can compute. */
void coa_test_key(struct mk_key *ret, const char *name);

/* --- signatures of other systems -------------------------------------------------------------- */

/** Ed25519 (RFC 8032) with a key of 32 bytes and a signature of 64. Non-canonical encodings and
 * points of small order are rejected. */
MK_NODISCARD bool coa_verify_ed25519(struct mk_bytes key, struct mk_bytes message,
                                     struct mk_bytes signature);
/** ECDSA on secp256k1.
 *   signer     an Ethereum address (20 bytes), or a compressed (33) or uncompressed (65) key.
 *   digest     32 bytes. The rule must compute it: anybody can sign a digest of their own choice.
 *   signature  r || s || v, with a low s, and a v of 0, 1, 27 or 28. With a key, v is optional. */
MK_NODISCARD bool coa_verify_secp256k1(struct mk_bytes signer, struct mk_bytes digest,
                                       struct mk_bytes signature);

/* --- proofs of other committees --------------------------------------------------------------- */

/** What a valid proof says. It may be old, so compare time_ms with the rule's own. */
struct coa_proven {
    bool present;            /* false: the key is proven to be absent */
    uint64_t version;        /* of the map: its commits so far */
    uint64_t time_ms;        /* that committee's time when it signed */
    uint64_t epoch;          /* of the roster that signed */
    struct mk_id deployment; /* whose committee that is */
};

/** Verifies the proof of one key of another committee's map.
 *   ret_value  is set if the key is present, and lent until the rule returns. It may be NULL.
 *   proof      the bytes of mk_collection_prove_wait(), up to 256 KiB.
 *   anchor     whom to trust: the bytes that `coalition anchor` prints in hex. Take them from the
 *              content or the state, never from the proof's sender.
 *   map        its name and types, exactly as that committee has them.
 * MK_EREFUSED with a text that never changes, so the rule may pass it to coa_refuse(). */
MK_NODISCARD int coa_verify_proof(struct coa_context *c, struct coa_proven *ret, void *ret_value,
                                  struct mk_bytes proof, struct mk_bytes anchor,
                                  const struct mk_surface_spec *map, const void *key,
                                  struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* COALITION_CRYPTO_H */
