/* ibe.h - identity-based encryption of a 32-byte key: Boneh and Franklin's scheme on BLS12-381,
 * with the check of Fujisaki and Okamoto. Anybody seals to a message under a public key in G2, and
 * that key's BLS signature of the message, in G1, opens the box.
 *
 *     r = S("ibe-r", key, H(message))    box = r * G2 || key xor T("ibe-mask", e(r * H(message),
 * public)) */
#ifndef ORGANISMS_THRESHOLD_IBE_H
#define ORGANISMS_THRESHOLD_IBE_H

#include "threshold/bls.h"

#ifdef __cplusplus
extern "C" {
#endif

#define THRESHOLD_IBE_LEN (96u + 32u)

/** Appends the box. `key` must be uniform and fresh; `hashed` is the message's mk_point_of_hash().
 */
void threshold_ibe_seal(struct mk_buf *out, const struct mk_point *public_key,
                        const struct mk_point *hashed, const struct mk_id *key);
/** MK_EMALFORMED; MK_ESIGNATURE: the box was changed, or the signature is not the one for it. */
[[nodiscard]] int threshold_ibe_open(struct mk_id *ret_key, const struct mk_point *signature,
                                     const struct mk_point *hashed, struct mk_bytes box);

#ifdef __cplusplus
}
#endif

#endif
