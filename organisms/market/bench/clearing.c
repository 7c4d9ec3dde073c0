/* clearing.c - the time that each clearing takes for the largest lot: 128 bids of 16 entries. */
#include "measure.h"

#include "market/market.h"

#include <stdio.h>
#include <string.h>

#define LOTS 9u

static uint64_t clearing_below(uint64_t n)
{
    static uint64_t drawn;
    struct mk_id hash = mk_hash(MK_BYTES(&drawn, sizeof drawn));

    memcpy(&drawn, hash.b, sizeof drawn);
    return drawn % n;
}

static uint64_t clearing_time_ns(uint8_t clearing)
{
    static struct market_entry entries[MARKET_BIDS_MAX][MARKET_ENTRIES_MAX];
    uint16_t units = clearing == market_clearing_Items ? MARKET_ITEMS_MAX : MARKET_UNITS_MAX;
    struct market_bid bids[MARKET_BIDS_MAX];
    uint64_t merits[MARKET_BIDS_MAX], began;
    struct market_record r = {
        .clearing = clearing,
        .bound = 1,
        .posted.units = units,
        .cleared = {.bids = {bids, MARKET_BIDS_MAX}, .matched = {merits, MARKET_BIDS_MAX}}};
    struct mk_arena arena = {0};

    for (unsigned i = 0; i < MARKET_BIDS_MAX; i++) {
        bids[i] = (struct market_bid){{{(uint8_t)i}}, {entries[i], MARKET_ENTRIES_MAX}};
        merits[i] = clearing_below(market_merit(INT64_MAX));
        for (unsigned k = 0; k < MARKET_ENTRIES_MAX; k++) {
            entries[i][k].item = (uint16_t)clearing_below(units);
            entries[i][k].amount = clearing_below(MARKET_AMOUNT_MAX);
        }
    }
    began = measure_ns();
    market_clear(&r, &arena);
    mk_arena_done(&arena);
    return measure_ns() - began;
}

int main(void)
{
    for (uint8_t clearing = 0; clearing <= market_clearing_Pool; clearing++) {
        struct samples ms = {0};

        for (unsigned i = 0; i < LOTS; i++)
            samples_add(&ms, clearing_time_ns(clearing) / 1e6);
        fprintf(stdout, "%s=%.3f\n", market_clearing_type.fields[clearing].name,
                samples_percentile(&ms, 0.5));
        samples_done(&ms);
    }
    return 0;
}
