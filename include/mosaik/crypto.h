/* crypto.h - pure cryptography for services: hashes, sealing, key agreement, groups of prime
 * order, and the signatures of other systems.
 *
 * Everything here is a function of its arguments: no state, no I/O, no randomness; entropy comes
 * through the driver's world (world.h). Any thread may call any of it. Operations on secrets run in
 * constant time; the caller wipes secret results (mk_wipe()).
 *
 * Notation of the specifications: T is mk_tagged(), X is mk_x25519(), seal is mk_seal().
 * Decoding fails with MK_EMALFORMED, verification with MK_ESIGNATURE. */
#ifndef MOSAIK_CRYPTO_H
#define MOSAIK_CRYPTO_H

#include <mosaik/key.h>

#ifdef __cplusplus
extern "C" {
#endif

/** SHA-2 (FIPS 180-4), and Keccak-256 as Ethereum has it: the original padding, not SHA3-256's. */
void mk_sha256(uint8_t ret[32], struct mk_bytes x);
void mk_sha512(uint8_t ret[64], struct mk_bytes x);
void mk_keccak256(uint8_t ret[32], struct mk_bytes x);
/** SHA-1 is broken. It is here for WebSocket's handshake, which does not rely on it. */
void mk_sha1(uint8_t ret[20], struct mk_bytes x);
/** RFC 2104 with SHA-256; a key of any length. */
void mk_hmac_sha256(uint8_t ret[32], struct mk_bytes key, struct mk_bytes x);
/** RFC 5869, extract and expand: n bytes, at most 255 * 32. */
void mk_hkdf_sha256(uint8_t *ret, size_t n, struct mk_bytes secret, struct mk_bytes salt,
                    struct mk_bytes info);
/** T(tag, parts...) = hash_many(tag || "|" || V, parts...), V being the version byte 0x01.
 *  tag  up to 64 bytes, terminated. */
struct mk_id mk_tagged(const char *tag, const struct mk_bytes *parts, size_t n);

/** Verifies what mk_host_sign() signed on that peer's node: tag || deployment || record. */
MK_NODISCARD int mk_verify_record(const struct mk_peer *peer, const char *tag,
                                  const struct mk_id *deployment, struct mk_bytes record,
                                  const struct mk_signature *sig);

/** RFC 7748.
 *  secret  any 32 bytes; borrowed.
 *  theirs  the other side's public key, or NULL for the public key of `secret`.
 * 0; MK_EREFUSED: theirs is of small order, so the result would be known to everybody. */
int mk_x25519(uint8_t ret[32], const uint8_t secret[32], const uint8_t *theirs);
/** The X25519 halves that belong to an ed25519 key: mk_x25519(NULL) of the secret one gives the
 * public one. _of_peer: MK_EMALFORMED when the peer is not a canonical point of the prime-order
 * group. */
int mk_x25519_of_peer(uint8_t ret[32], const struct mk_peer *p);
void mk_x25519_of_key(uint8_t ret[32], const struct mk_key *k);

#define MK_SEAL_MORE 16u /* bytes that sealing adds */
/** ChaCha20-Poly1305 (RFC 8439) under nonce zero, so **a key seals once**: derive a new one for
 * each text. `data` is authenticated and not part of the result, which is appended to out.
 * mk_unseal() appends the plain text, or nothing: MK_EMALFORMED when sealed is shorter than
 * MK_SEAL_MORE, MK_ESIGNATURE when key, data or a byte of it differs. No input may point into
 * out. */
void mk_seal(struct mk_buf *out, const uint8_t key[32], struct mk_bytes data,
             struct mk_bytes plain);
MK_NODISCARD int mk_unseal(struct mk_buf *out, const uint8_t key[32], struct mk_bytes data,
                           struct mk_bytes sealed);
/** Adds (XOR) the key stream to io. counter is the first block's, big-endian, and wraps. */
void mk_aes128_ctr(uint8_t *io, size_t n, const uint8_t key[16], const uint8_t counter[16]);

#define MK_ARGON2_KIB_MAX (1u << 22) /* 4 GiB */
#define MK_ARGON2_PASSES_MAX 1024u
/** Argon2id (RFC 9106), version 0x13, one lane: derives a key from a password. It takes `kib` KiB
 * of memory and up to seconds: call it from a mk_work.
 * 0; MK_EINVALID: kib is under 8, or passes is 0; MK_ELIMIT: over the limits above; MK_ENOMEM. */
int mk_argon2id(uint8_t ret[32], struct mk_str password, const uint8_t salt[16], uint32_t kib,
                uint32_t passes);

#define MK_SCRYPT_WORK_MAX (1u << 23) /* of n * r * p: 1 GiB where p is 1 */
#define MK_PBKDF2_ROUNDS_MAX (1u << 24)
/** scrypt (RFC 7914) and PBKDF2-HMAC-SHA256 (RFC 8018), for other programs' keystores; as slow as
 * the above. MK_EINVALID: a parameter is 0, or n is not a power of two; MK_ELIMIT. */
int mk_scrypt(uint8_t ret[32], struct mk_str password, struct mk_bytes salt, uint64_t n, uint64_t r,
              uint64_t p);
int mk_pbkdf2_sha256(uint8_t ret[32], struct mk_str password, struct mk_bytes salt,
                     uint64_t rounds);

/* --- groups of prime order ------------------------------------------------------------------- */

/** A group. Its points are encoded in 32, 32, 33 (SEC1 compressed), 48 and 96 (BLS12-381,
 * compressed) bytes. Scalars may be secret: the time of a call shows at most that one is zero.
 * Points count as public. A result may be the same object as an argument. */
struct mk_suite;
extern const struct mk_suite mk_ristretto255, mk_ed25519, mk_secp256k1, mk_bls_g1, mk_bls_g2;

/** Little-endian in every suite, and below its order. */
struct mk_scalar {
    uint8_t b[32];
};
/** A little-endian number of any length, modulo the order; 64 random bytes give a uniform one. */
void mk_scalar_reduce(const struct mk_suite *s, struct mk_scalar *ret, struct mk_bytes wide);
/** a op b, op being '+', '-', '*' or '/'. A division by zero gives zero. */
void mk_scalar_do(const struct mk_suite *s, struct mk_scalar *ret, const struct mk_scalar *a,
                  char op, const struct mk_scalar *b);
/** As the suite's standards write a scalar: little-endian for ristretto255 and ed25519, big-endian
 * for the others. MK_EMALFORMED: it is not below the order. */
MK_NODISCARD int mk_scalar_decode(const struct mk_suite *s, struct mk_scalar *ret,
                                  const uint8_t b[32]);
void mk_scalar_encode(const struct mk_suite *s, uint8_t ret[32], const struct mk_scalar *k);

/** A point of one suite. All zero is the identity of each, so a sum may start from there. */
struct mk_point {
    uint64_t opaque[36];
};
#define MK_POINT_LEN_MAX 96u
/** The bytes of an encoded point. */
size_t mk_point_len(const struct mk_suite *s);
/** MK_EMALFORMED unless b is the canonical encoding of a point of the group, and not the identity.
 */
MK_NODISCARD int mk_point_decode(const struct mk_suite *s, struct mk_point *ret, const uint8_t *b);
/** The identity gets its standard encoding (secp256k1: 33 zeros), which does not decode. */
void mk_point_encode(const struct mk_suite *s, uint8_t *ret, const struct mk_point *p);
/** Equal points need not be equal in memory. */
bool mk_point_eq(const struct mk_suite *s, const struct mk_point *a, const struct mk_point *b);
/** a + b; k times p, or times the base point when p is NULL. */
void mk_point_add(const struct mk_suite *s, struct mk_point *ret, const struct mk_point *a,
                  const struct mk_point *b);
void mk_point_mul(const struct mk_suite *s, struct mk_point *ret, const struct mk_scalar *k,
                  const struct mk_point *p);
/** -p. */
void mk_point_negate(const struct mk_suite *s, struct mk_point *ret, const struct mk_point *p);
/** A point whose logarithm nobody knows.
 *  BLS           hash_to_curve of RFC 9380 (XMD:SHA-256_SSWU_RO_) of x under the tag dst.
 *  ristretto255  the one-way map of RFC 9496: x is 64 uniform bytes, dst is not used.
 * MK_EINVALID: no dst, or x has another length; MK_ENOTSUP: any other suite. */
int mk_point_of_hash(const struct mk_suite *s, struct mk_point *ret, struct mk_bytes x,
                     const char *dst);
/** e(a1, a2) = e(b1, b2), for a1 and b1 of mk_bls_g1, a2 and b2 of mk_bls_g2. NULL is the base
 * point. */
bool mk_pairings_equal(const struct mk_point *a1, const struct mk_point *a2,
                       const struct mk_point *b1, const struct mk_point *b2);

/* --- signatures of other systems ------------------------------------------------------------- */

/** ECVRF-EDWARDS25519-SHA512-TAI (RFC 9381) with key validation. MK_EMALFORMED: key or proof does
 * not decode, or the key is of small order; MK_ESIGNATURE: it is not a proof for this key and
 * alpha. */
MK_NODISCARD int mk_vrf_verify(uint8_t ret_beta[64], const uint8_t key[32], struct mk_bytes alpha,
                               const uint8_t proof[80]);
/** Makes the proof and beta under key->peer. Give the VRF a key that signs nothing else. */
void mk_vrf_prove(uint8_t ret_proof[80], uint8_t ret_beta[64], const struct mk_key *key,
                  struct mk_bytes alpha);

/** The Ethereum address of a secret key, big-endian. MK_EMALFORMED: it is zero, or not below the
 * order of secp256k1. Use it to validate a key read from a file. */
int mk_evm_address(uint8_t ret[20], const uint8_t key[32]);
/** r || s || v: the nonce of RFC 6979, low s, v 27 or 28. A key that has no address gives zeros. */
void mk_evm_sign(uint8_t ret[65], const uint8_t key[32], const uint8_t digest[32]);
/** Recovers the signer's address, which the caller must compare. A signature has one accepted form,
 * the one above (add 27 to a transaction's y parity). MK_EMALFORMED: another v, a high s, r or s
 * not below the order; MK_ESIGNATURE: no key fits. */
MK_NODISCARD int mk_evm_recover(uint8_t ret_address[20], const uint8_t digest[32],
                                const uint8_t sig[65]);

/** Appends the RSASSA-PKCS1-v1_5 signature with SHA-256, as raw bytes. pem holds a private key,
 * PKCS #8 or #1. It takes milliseconds. MK_EMALFORMED: there is none, or it is encrypted;
 * MK_EINVALID: it is not an RSA key of 2048 to 8192 bits. */
int mk_rs256_sign(struct mk_buf *out, struct mk_bytes pem, struct mk_bytes message,
                  struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CRYPTO_H */
