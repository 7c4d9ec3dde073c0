/* exact.h - the arithmetic that only the bot needs; policy.h has the rest. */
#ifndef ORGANISMS_SEARCHER_EXACT_H
#define ORGANISMS_SEARCHER_EXACT_H

#include "searcher/policy.h"

#define SEARCHER_SATURATED (~(mk_u128_d)0)
#define SEARCHER_RESERVE_BITS 112u
#define SEARCHER_MICROUSD_DECIMALS 6u

static inline bool searcher_pool_is_usable(const struct searcher_pool *p)
{
    return p->coin > 0 && p->amount > 0 && (p->coin | p->amount) >> SEARCHER_RESERVE_BITS == 0 &&
           p->fee_bps < SEARCHER_BPS;
}

/** So many basis points of it, rounded down. */
mk_u128_d searcher_share(mk_u128_d whole, uint16_t bps);
/** It saturates. */
evm_wei searcher_gas_cost(uint64_t gas, evm_wei base_fee);
/** after - before, kept within SEARCHER_GAIN_LIMIT. */
mk_i128_d searcher_gain(evm_wei after, evm_wei before);

#endif /* ORGANISMS_SEARCHER_EXACT_H */
