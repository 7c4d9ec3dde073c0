/* clearing.c - the CPU time to match all open requests of a market, under the slowest of the three
 * rules.
 *
 * There are ten requests for each provider, in eight regions, with independent prices for cores and
 * memory. Supply roughly equals demand, so the cheap providers fill up and must be searched past.
 */
#include "compute/auction.h"
#include "measure.h"

#include <stdio.h>
#include <string.h>

#define REGIONS 8u
#define REPEATS 5

static uint64_t clearing_draw(uint64_t least, uint64_t most)
{
    static struct mk_id state;
    uint64_t number;

    state = mk_hash(MK_ID_BYTES(&state));
    memcpy(&number, &state, sizeof number);
    return least + number % (most - least + 1);
}

static struct mk_str clearing_region(void)
{
    return (struct mk_str){&"abcdefgh"[clearing_draw(0, REGIONS - 1)], 1};
}

static struct compute_seller clearing_seller(size_t i, struct mk_arena *a)
{
    struct compute_rate rate = {{0}, clearing_draw(10000, 90000), clearing_draw(1000, 9000)};
    struct mk_str regions[] = {clearing_region(), clearing_region()};
    struct compute_card card = {
        .provider_id = mk_hash(MK_BYTES(&i, sizeof i)),
        .capabilities = {{mk_arena_copy(a, regions, sizeof regions), 2}, i % 4 == 0},
        .declared_rates = {mk_arena_copy(a, &rate, sizeof rate), 1}};

    return (struct compute_seller){mk_arena_copy(a, &card, sizeof card),
                                   4000 * clearing_draw(1, 12), 8192 * clearing_draw(1, 12), i,
                                   (uint16_t)clearing_draw(3000, 10000)};
}

static struct compute_buyer clearing_buyer(size_t i, struct mk_arena *a)
{
    struct compute_workload *w = mk_arena_take(a, sizeof *w);

    *w = (struct compute_workload){mk_hash(MK_BYTES(&i, sizeof i)), 250 * clearing_draw(1, 16),
                                   512 * clearing_draw(1, 16), i % 9 == 0,
                                   .region = {i % 2 == 0, clearing_region()}};
    return (struct compute_buyer){&w->image, w, (uint32_t)clearing_draw(600, 86400)};
}

static double clearing_ms(enum coa_clearing_tag rule, size_t n, size_t *ret_won)
{
    struct mk_arena a = {0};
    struct compute_seller *sellers = mk_arena_take(&a, n / 10 * sizeof *sellers);
    struct compute_buyer *buyers = mk_arena_take(&a, n * sizeof *buyers);
    double us;

    for (size_t i = 0; i < n / 10; i++)
        sellers[i] = clearing_seller(i, &a);
    for (size_t i = 0; i < n; i++)
        buyers[i] = clearing_buyer(i, &a);
    us = measure_cpu_us(0);
    *ret_won = compute_auction(rule, sellers, n / 10, buyers, n, SIZE_MAX);
    us = measure_cpu_us(0) - us;
    mk_arena_done(&a);
    return us / 1000;
}

int main(void)
{
    for (size_t n = 2500; n <= 40000; n *= 4) {
        double slowest = 0, times[REPEATS];
        size_t won = 0;

        for (unsigned rule = 0; rule <= coa_clearing_ReputationWeighted; rule++) {
            for (unsigned i = 0; i < REPEATS; i++)
                times[i] = clearing_ms(rule, n, &won);
            if (measure_percentile(times, REPEATS, 0.5) > slowest)
                slowest = measure_percentile(times, REPEATS, 0.5);
        }
        printf("ms%zu=%.2f granted%zu=%zu\n", n, slowest, n, won);
    }
    return 0;
}
