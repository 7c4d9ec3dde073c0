/* swaps.h - replays the Uniswap V2 swaps of a past block, token by token (README.md has the
 * format). A pool stands from the block's beginning as it does before its first swap. Pure. */
#ifndef ORGANISMS_SEARCHER_SWAPS_H
#define ORGANISMS_SEARCHER_SWAPS_H

#include "searcher/policy.h"
#include "web/reader.h"

#define SEARCHER_MAINNET_WETH "0xc02aaa39b223fe8d0a0e5c4f27ead9083c756cc2"

/** What one token with several pools offered in a block. */
struct searcher_hindsight {
    uint64_t block;
    struct evm_address token;
    size_t n_pools;
    struct searcher_trade best; /* behind any transaction; all zero: there was none */
    size_t after_swap;
    evm_wei at_end; /* the gross behind the last one */
};

struct searcher_replay {
    struct evm_address wrapped;
    /** The token's pools behind a transaction that changed them. May be NULL. */
    void (*state)(struct searcher_replay *r, uint64_t block, const struct searcher_pool *pools,
                  size_t n);
    void (*token)(struct searcher_replay *r, const struct searcher_hindsight *h);
};
/** Replays j->root. If that is malformed, j fails and nothing is called. */
void searcher_replay_block(struct searcher_replay *r, struct web_reader *j);

#endif /* ORGANISMS_SEARCHER_SWAPS_H */
