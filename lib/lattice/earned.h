/* earned.h - asks the settlement contract what a block has earned. */
#ifndef ORGANISMS_LATTICE_EARNED_H
#define ORGANISMS_LATTICE_EARNED_H

#include "evm/rpc.h"

#define TALLY_CONTRACT_MISSING \
    "the settlement does not answer earned(); is it deployed on this chain?"

/** The call of earned(), for eth_call or a simulation. Given. */
json_t *tally_contract_earned(const struct evm_address *settlement);

#endif /* ORGANISMS_LATTICE_EARNED_H */
