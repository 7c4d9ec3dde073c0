/* contract.h - calls of the two contracts, settlement.sol and escrow.sol. */
#ifndef ORGANISMS_TALLY_CONTRACT_H
#define ORGANISMS_TALLY_CONTRACT_H

#include "evm/rpc.h"
#include "lattice/earned.h"
#include "tally/tally.h"
#include "evm/txmgr.h"

/** These append the data of a transaction. */
void tally_contract_create(struct mk_buf *out, const struct tally_content *c);
void tally_contract_settle(struct mk_buf *out, const struct tally_refund *r,
                           struct tally_signatures signatures);
void tally_escrow_create(struct mk_buf *out, const struct tally_content *c,
                         struct tally_signers ledger, unsigned threshold);
void tally_escrow_release(struct mk_buf *out, const struct tally_release *r,
                          struct tally_signatures ledger);

/** Sends data, which is freed, through the command's --rpc and --account; to NULL deploys it. what:
 * "deploying the escrow". sender has its `tool` set; the caller ends it. Returns an exit status. */
int tally_contract_send(struct evm_txmgr *sender, const struct tally_content *c,
                        const struct evm_address *to, struct mk_buf *data, const char *what);
/** Deploys the settlement for the content's signers, through the command's --rpc and --account.
 * Returns an exit status. */
int tally_contract_deploy(struct evm_txmgr *sender, struct evm_address *ret,
                          const struct tally_content *c);
/** The same of an escrow behind the content's settlement, for a ledger's signers. */
int tally_escrow_deploy(struct evm_txmgr *sender, struct evm_address *ret,
                        const struct tally_content *c, struct tally_signers ledger,
                        unsigned threshold);

#endif /* ORGANISMS_TALLY_CONTRACT_H */
