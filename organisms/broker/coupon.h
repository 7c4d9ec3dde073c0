/* coupon.h - coupons that cannot be linked to their purchase: RFC 9497, VOPRF(ristretto255,
 * SHA-512). All functions are pure. A batch has at most BROKER_BATCH_MAX points. */
#ifndef ORGANISMS_BROKER_COUPON_H
#define ORGANISMS_BROKER_COUPON_H

#include "broker/broker.h"

#ifdef __cplusplus
extern "C" {
#endif

/** Whoever has it can spend it. */
struct broker_coupon {
    struct mk_b16 seed, word;
};

/** The buyer's steps. blind is random and not zero. MK_EMALFORMED: evaluated is no point. */
struct mk_b32 broker_coupon_blind(const struct mk_b16 *seed, const struct mk_scalar *blind);
int broker_coupon_finalize(struct broker_coupon *ret, const struct mk_b16 *seed,
                           const struct mk_scalar *blind, const struct mk_b32 *evaluated);

/** The public key of a mint. */
struct mk_b32 broker_mint_public(const struct mk_scalar *secret);
/** Is each the encoding of a point other than the identity? */
MK_NODISCARD bool broker_points_valid(struct broker_points points);
/** Writes blinded.n points and their proof. nonce is random and used once. MK_EMALFORMED. */
int broker_mint_evaluate(const struct mk_scalar *secret, struct mk_b32 *ret_evaluated,
                         struct mk_signature *ret_proof, struct broker_points blinded,
                         const struct mk_scalar *nonce);
/** Were all points evaluated under this public key? */
MK_NODISCARD bool broker_mint_verify(const struct mk_b32 *key, struct broker_points blinded,
                                     const struct broker_mint *mint);
/** Did this mint make the coupon? */
MK_NODISCARD bool broker_coupon_valid(const struct mk_scalar *secret,
                                      const struct broker_coupon *coupon);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BROKER_COUPON_H */
