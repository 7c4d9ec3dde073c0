/* pool.h - the exact price of a Uniswap or Curve pool: token 1 for one token 0.
 *
 * Everything is pure. A function that returns a text returns NULL, or the static rule that its
 * input broke. */
#ifndef ORGANISMS_CHAINS_POOL_H
#define ORGANISMS_CHAINS_POOL_H

#include "evm/evm.h"
#include "sources/ratio.h"
#include "sources/sources.h"

#define CHAINS_WINDOW_TOO_OLD "window: older than what the pool remembers"

/** Of two amounts of equal worth: V2's reserves, or what goes into a swap and what comes out. */
struct sources_ratio chains_price_of_amounts(const struct sources_amm *pool,
                                             struct sources_big amount0,
                                             struct sources_big amount1);
/** Of V3's sqrtPriceX96. */
struct sources_ratio chains_price_of_sqrt(const struct sources_amm *pool, struct sources_big root);
/** sqrt(1.0001^tick) * 2^96, rounded as a V3 pool rounds it. */
const char *chains_sqrt_price_at_tick(struct sources_big *ret, int64_t tick);
/** The mean between two 56-bit cumulative ticks, rounded down. seconds is above 0. */
int64_t chains_mean_tick(int64_t then, int64_t now, uint32_t seconds);

/* --- by a call --- */

/** Appends the data of the eth_call that asks for the price. */
void chains_pool_call(struct mk_buf *out, const struct sources_amm *pool);
const char *chains_price_of_result(struct sources_ratio *ret, const struct sources_amm *pool,
                                   struct mk_bytes result);

/* --- by storage --- */

#define CHAINS_SEARCH_WAYS 16u /* so that four steps search V3's 65,535 observations */
#define CHAINS_SLOTS_MAX (2 + 4 * (CHAINS_SEARCH_WAYS - 1))

/** What is known of a pool's storage at one block; it starts as zero. Which slots a price needs
 * depends on the values of others. So the functions below add those that they lack and return a
 * rule; while known < n, the caller fills in the values, sets known to n and calls again. */
struct chains_storage {
    uint32_t slots[CHAINS_SLOTS_MAX];
    struct evm_word values[CHAINS_SLOTS_MAX];
    size_t known, n;
};
/** What V3's observe() answers for `ago` seconds before the block's time. */
const char *chains_tick_cumulative(int64_t *ret, struct chains_storage *s, uint64_t time_s,
                                   uint32_t ago);
const char *chains_price_of_storage(struct sources_ratio *ret, const struct sources_amm *pool,
                                    struct chains_storage *s, uint64_t time_s);

#endif /* ORGANISMS_CHAINS_POOL_H */
