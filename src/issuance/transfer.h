/* transfer.h - what a holder and the signers derive alike in a transfer (internal/transfer.h). */
#ifndef ISSUANCE_TRANSFER_H
#define ISSUANCE_TRANSFER_H

#include "issuance/wire.h"

#define MK_OFFER_TAG "mosaik.transfer-offer.v1" /* signed by the holder, with the epoch 0 */
#define MK_TRANSFER_TAG "mosaik.transfer.v1"    /* signed by the signers */

void mk_transfer_message(struct mk_buf *out, const char *tag, const struct mk_id *root,
                         uint64_t epoch, const struct mk_transfer *t);
/** The id of a ticket that a holder renewed. It shows any signer whose ticket that is, so a holder
 * cannot pass on one that it got in another way. */
struct mk_b16 mk_transfer_renewal_jti(const struct mk_peer *origin, const struct mk_claims *c);
/** Gives the claims the same lifetime from now_s on, and their new id. */
void mk_transfer_renew(struct mk_claims *io, const struct mk_peer *origin, uint64_t now_s);

#endif
