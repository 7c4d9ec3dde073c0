/* box.h - libsodium's crypto_box between two peers' keys. Either of the two can open a box, and
 * either could have made it. */
#ifndef INTERNAL_BOX_H
#define INTERNAL_BOX_H

#include <mosaik/crypto.h>

#define MK_PEER_BOX_NONCE 24u
#define MK_PEER_BOX_BLOCK 256u /* the plaintext is padded to a multiple of this */

/** *ret is the nonce and the ciphertext; lent from a. Two peers must never use one nonce for two
 * plaintexts. MK_EMALFORMED: `other` is not a valid public key. */
int mk_peer_box(struct mk_bytes *ret, const struct mk_key *own, const struct mk_peer *other,
                const uint8_t nonce[MK_PEER_BOX_NONCE], struct mk_bytes plain, struct mk_arena *a);
/** *ret is lent from a. MK_EMALFORMED; MK_ESIGNATURE: it was altered, or is for other keys. */
[[nodiscard]] int mk_peer_box_open(struct mk_bytes *ret, const struct mk_key *own,
                                   const struct mk_peer *other, struct mk_bytes box,
                                   struct mk_arena *a);

#endif
