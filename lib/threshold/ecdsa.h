/* ecdsa.h - threshold ECDSA on secp256k1 with an honest majority (Damgard, Jakobsen, Nielsen,
 * Pagter and Ostergaard, ePrint 2020/501; spec/signer.md).
 *
 * Exactly 2c + 1 holders make a batch of presignatures in three public steps, and all of them must
 * sign. A presignature that signs twice gives the key away. The commitments D and E and the proof
 * that assigns blame are not from the paper, and have had no independent review. */
#ifndef ORGANISMS_THRESHOLD_ECDSA_H
#define ORGANISMS_THRESHOLD_ECDSA_H

#include "threshold/threshold.h"

#ifdef __cplusplus
extern "C" {
#endif

#define THRESHOLD_BATCH_MAX 8u /* presignatures */
#define THRESHOLD_PRESIGN_STEPS 3u
#define THRESHOLD_ECDSA_LEN 65u /* r || s || recovery id */

/** The public course of a batch. Arrays are by holder; bytes are borrowed. */
struct threshold_batch {
    struct mk_id context;
    uint16_t signers;
    unsigned items;
    struct mk_b32 kex[THRESHOLD_SLOTS]; /* each must be valid */
    /** What each said in steps 1 to 3: empty, or of threshold_presign_len() bytes. */
    struct mk_bytes said[THRESHOLD_PRESIGN_STEPS][THRESHOLD_SLOTS];
    struct mk_bytes nonces; /* from threshold_presign_check2() */
};

/** One holder's secrets of one presignature: its shares of the nonce k and of the mask a, of the
 * zeros b, d and e, and of the zeros g and f that blind the commitments to d and e. */
struct threshold_presecret {
    struct mk_scalar k, a, b, d, e, g, f;
};

/** H, the second generator. */
struct mk_point threshold_second_generator(void);
/** The context that follows from b's signers and kex. */
struct mk_id threshold_batch_context(const struct threshold_batch *b,
                                     const struct mk_id *deployment, uint64_t epoch,
                                     uint64_t number);
size_t threshold_presign_len(const struct threshold_batch *b, unsigned step);

/** These append what holder i says in each step. `secrets` has one for each item. Step 2 fills it
 * in, or says MK_ESIGNATURE where a box of step 1 does not open. */
void threshold_presign_step1(const struct threshold_batch *b, struct mk_buf *out, unsigned i,
                             const uint8_t seed[32]);
int threshold_presign_step2(const struct threshold_batch *b, struct mk_buf *out,
                            struct threshold_presecret *secrets, unsigned i, const uint8_t seed[32],
                            const uint8_t kex_secret[32]);
void threshold_presign_step3(const struct threshold_batch *b, struct mk_buf *out,
                             const struct threshold_presecret *secrets);
/** The checks once all have spoken in a step. _check2 appends the batch's `nonces`. */
bool threshold_presign_check2(const struct threshold_batch *b, struct mk_buf *out);
bool threshold_presign_check3(const struct threshold_batch *b);
/** Computes all that was said again from the revealed seeds (by holder). Returns the first holder
 * whose bytes differ, or 0. */
unsigned threshold_presign_blame(const struct threshold_batch *b, const struct mk_b32 *seeds);

/* All fields are bytes, so these structs are also the encodings. */
struct threshold_ecdsa_nonce {
    uint8_t r[THRESHOLD_SEC1_LEN], w[THRESHOLD_SCALAR_LEN],
        inverse[THRESHOLD_SCALAR_LEN]; /* R, w, 1/w */
};
struct threshold_ecdsa_witness {
    uint8_t d[THRESHOLD_SEC1_LEN], e[THRESHOLD_SEC1_LEN], w[THRESHOLD_SEC1_LEN]; /* D_i, E_i, W_i */
};
/** The public part of a presignature. */
struct threshold_presignature {
    struct mk_id context;
    uint8_t item;
    struct threshold_ecdsa_nonce nonce;
    struct threshold_ecdsa_witness witnesses[THRESHOLD_SLOTS]; /* by holder */
};
/** Of a batch that has passed both checks. */
void threshold_presignature(const struct threshold_batch *b, struct threshold_presignature *ret,
                            unsigned item);

/** Appends a partial, and wipes the secrets that a proof does not need. */
void threshold_ecdsa_sign(const struct threshold_presignature *p, struct mk_buf *out,
                          const uint8_t digest[32], const struct mk_scalar *share,
                          struct threshold_presecret *secret);
/** Appends what the partials (by holder) combine to, with low s, unverified. MK_EMALFORMED. */
int threshold_ecdsa_combine(const struct threshold_presignature *p, struct mk_buf *out,
                            uint16_t signers, const struct mk_bytes *partials);
/** 0 or MK_ESIGNATURE, also for a high s or a wrong recovery id. */
MK_NODISCARD int threshold_ecdsa_verify(const struct mk_point *key, const uint8_t digest[32],
                                        struct mk_bytes signature);

/** The claim that a partial was computed as it should be. */
struct threshold_claim {
    const struct threshold_presignature *presignature;
    const uint8_t *digest;
    unsigned holder;
    struct mk_point public_share;
    struct mk_bytes partial;
};
/** Appends its proof. seed is the holder's of that batch. */
void threshold_ecdsa_prove(const struct threshold_claim *c, struct mk_buf *out,
                           const struct mk_scalar *share, const struct threshold_presecret *secret,
                           const uint8_t seed[32]);
MK_NODISCARD bool threshold_ecdsa_check(const struct threshold_claim *c, struct mk_bytes proof);

#ifdef __cplusplus
}
#endif

#endif
