/* contract.h - calls of the settlement contract, settlement.sol. */
#ifndef ORGANISMS_TALLY_CONTRACT_H
#define ORGANISMS_TALLY_CONTRACT_H

#include "lattice/earned.h"
#include "tally/tally.h"

/** These append the data of a transaction. */
void tally_contract_create(struct mk_buf *out, const struct tally_content *c);
void tally_contract_settle(struct mk_buf *out, const struct tally_refund *r,
                           struct tally_signatures signatures);
/** Deploys it for the content's signers, through the command's --rpc and --account. Returns an exit
 * status. */
int tally_contract_deploy(struct coa_tool *t, struct evm_address *ret,
                          const struct tally_content *c);

#endif /* ORGANISMS_TALLY_CONTRACT_H */
