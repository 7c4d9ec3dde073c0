/* frost.h - threshold Schnorr signatures: FROST (RFC 9591), and its form for BIP-340.
 *
 * Each signer commits to a nonce beforehand. A nonce that signs twice gives the share away. */
#ifndef ORGANISMS_THRESHOLD_FROST_H
#define ORGANISMS_THRESHOLD_FROST_H

#include "threshold/threshold.h"

#ifdef __cplusplus
extern "C" {
#endif

/** A ciphersuite. */
struct threshold_frost {
    const struct mk_suite *suite;
    const char *name;
    bool x_only; /* BIP-340: key and nonce count as the points with even y */
};
extern const struct threshold_frost threshold_frost_ed25519, threshold_frost_secp256k1,
    threshold_frost_bip340;

struct threshold_nonce {
    struct mk_scalar hiding, binding;
};
/** The commitment to a nonce. */
struct threshold_pair {
    struct mk_point hiding, binding;
};
/** Makes a nonce of 64 random bytes and the share. */
void threshold_frost_nonce(const struct threshold_frost *f, struct threshold_nonce *ret,
                           struct threshold_pair *ret_pair, const uint8_t random[64],
                           const struct mk_scalar *share);

/** What follows from a message and the signers' pairs. It is public. */
struct threshold_session {
    const struct threshold_frost *frost;
    uint16_t signers;
    struct mk_scalar factors[THRESHOLD_SLOTS]; /* the binding factors, by holder */
    struct mk_scalar challenge;
    uint8_t commitment[MK_POINT_LEN_MAX]; /* R */
    bool odd_key, odd_commitment;
};
/** key: encoded. pairs: by holder. */
void threshold_frost_begin(const struct threshold_frost *f, struct threshold_session *ret,
                           const uint8_t *key, struct mk_bytes message, uint16_t signers,
                           const struct threshold_pair *pairs);
/** The same session at less than half the cost, for signer i, who has the nonce of its own pair.
 * pairs: those of all signers, encoded, in their order. Returns the signers whose pair does not
 * decode; unless that is 0, nothing may be signed. */
uint16_t threshold_frost_begin_own(const struct threshold_frost *f, struct threshold_session *ret,
                                   const uint8_t *key, struct mk_bytes message, uint16_t signers,
                                   const uint8_t *pairs, unsigned i,
                                   const struct threshold_nonce *nonce);
/** Appends holder i's partial, and wipes the nonce. */
void threshold_frost_sign(const struct threshold_session *s, struct mk_buf *out, unsigned i,
                          const struct mk_scalar *share, struct threshold_nonce *nonce);
/** Is it the partial of holder i, who has this pair and this public share? */
MK_NODISCARD bool threshold_frost_check(const struct threshold_session *s, unsigned i,
                                        struct mk_bytes partial, const struct threshold_pair *pair,
                                        const struct mk_point *public_share);
/** Appends what the partials (by holder) combine to, unverified. MK_EMALFORMED. */
int threshold_frost_combine(const struct threshold_session *s, struct mk_buf *out,
                            const struct mk_bytes *partials);
/** 0 or MK_ESIGNATURE. key: encoded, with its first byte also for BIP-340. */
MK_NODISCARD int threshold_frost_verify(const struct threshold_frost *f, const uint8_t *key,
                                        struct mk_bytes message, struct mk_bytes signature);

#ifdef __cplusplus
}
#endif

#endif
