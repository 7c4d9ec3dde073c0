/* transfer.h - payments for something other than a grant, on the same rail (RAIL.md).
 *
 * The award's `grant` is a reference on which both parties agree. The payee finds its awards in the
 * chain's logs, so there is no receipt that could be forged. Errors are as in payer.h. */
#ifndef ORGANISMS_COMPUTE_TRANSFER_H
#define ORGANISMS_COMPUTE_TRANSFER_H

#include "compute/payer.h"

#define COMPUTE_TRANSFER_CLAIM_S (7ull * 86400) /* that the payee has to claim */

#define COMPUTE_TRANSFER_TABLE(F, S) \
    F(S, mk_id, settlement)          \
    F(S, mk_id, reference)           \
    F(S, mk_u64, microusd)
MK_STRUCT_DECLARE(compute_transfer, COMPUTE_TRANSFER_TABLE)
MK_SEQ_DECLARE(compute_transfers, compute_transfer)

/** Locks and awards, and sets io->settlement. The same payee, reference and amount are paid once,
 * unless that payment expired unclaimed. */
int compute_transfer_send(struct compute_payer *p, struct compute_transfer *io,
                          const struct evm_address *payee);
/** The same for a reference that has only one payee. MK_EREFUSED: an earlier call paid another,
 * whose address is then in *io_payee. */
int compute_transfer_send_unique(struct compute_payer *p, struct compute_transfer *io,
                                 struct evm_address *io_payee);
/** The awards to this account from block *io_from on, but not much older than the time to claim.
 * They are lent from a, and unverified. *io_from becomes the start of the next search, which
 * overlaps this one because of reorganisations. */
int compute_transfer_search(struct compute_payer *p, struct compute_transfers *ret,
                            uint64_t *io_from, struct mk_arena *a);
/** Claims exactly that amount, unless the payment is claimed. *ret_confirmed: the block of the
 * rail's `finality` has the claim. MK_ENOTFOUND: the contract has no such award to this account,
 * or it has expired. */
int compute_transfer_claim(struct compute_payer *p, bool *ret_confirmed,
                           const struct compute_transfer *transfer);

#endif
