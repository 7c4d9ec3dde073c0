/* decide.c - the reference's whole decision over 1,000 pools, and the arithmetic of the pair that
 * wins.
 *
 *     searcher_bench TOKENS
 *
 * As after a block, the pools of a token lie within their fees of each other; orders have then
 * moved some of them, up to one for each token. */
#include "measure.h"

#include "searcher/lines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POOLS 1000u
#define ORDERS 60u
#define ROUNDS 21u
#define REPEATS 100u
#define COIN 1000000000000000000u

static uint64_t decide_below(uint64_t n)
{
    static uint64_t drawn;
    const struct mk_id hash = mk_hash(MK_BYTES(&drawn, sizeof drawn));

    memcpy(&drawn, hash.b, sizeof drawn);
    return drawn % n;
}

static void decide_make_pools(struct searcher_pool *pools, unsigned tokens)
{
    for (unsigned i = 0; i < POOLS; i++) {
        const unsigned token = i % tokens;
        const struct mk_id hash = mk_hash(MK_BYTES(&token, sizeof token));
        const uint64_t moved_bps =
            i < ORDERS && i < tokens ? 100 + decide_below(200) : decide_below(50);
        struct searcher_pool *p = &pools[i];

        memcpy(p->address, &i, sizeof i);
        memcpy(p->token, hash.b, sizeof p->token);
        p->fee_bps = SEARCHER_UNISWAP_FEE_BPS;
        p->coin = (mk_u128_d)COIN * (10 + decide_below(5000)) + decide_below(COIN);
        p->amount = p->coin * (1 + hash.b[0]) * (SEARCHER_BPS - moved_bps) / SEARCHER_BPS;
    }
}

int main(int argc, char **argv)
{
    static struct searcher_pool pools[POOLS];
    const struct searcher_view view = {
        .pools = pools, .n_pools = POOLS, .terms.share_bps = SEARCHER_DEFAULT_SHARE_BPS};
    double decide_us[ROUNDS], pair_us[ROUNDS];
    struct searcher_answer answer = {0};
    struct searcher_trade best;

    decide_make_pools(pools, argc > 1 ? (unsigned)atoi(argv[1]) : 1);
    if (!searcher_detect(&best, pools, POOLS))
        measure_fail("there is no trade");
    for (unsigned round = 0; round < ROUNDS; round++) {
        double began = measure_cpu_us(0);

        for (unsigned i = 0; i < REPEATS; i++)
            searcher_two_pools(NULL, &view, &answer);
        decide_us[round] = (measure_cpu_us(0) - began) / REPEATS;
        began = measure_cpu_us(0);
        for (unsigned i = 0; i < REPEATS; i++)
            searcher_best(&best, best.buy, best.sell);
        pair_us[round] = (measure_cpu_us(0) - began) / REPEATS;
    }
    fprintf(stdout, "decide_us=%.2f pair_us=%.2f\n", measure_percentile(decide_us, ROUNDS, 0.5),
            measure_percentile(pair_us, ROUNDS, 0.5));
    return answer.pay == 0;
}
