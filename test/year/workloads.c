/* workloads.c - the workloads of the services (workload.h). */
#include "workload.h"

#include <string.h>

/* clang-format off: a line each */
#define WORKLOADS(ADD) \
    ADD(agent)         \
    ADD(almanac)       \
    ADD(atelier)       \
    ADD(atlas)         \
    ADD(best_bid)      \
    ADD(board)         \
    ADD(bridge)        \
    ADD(broker)        \
    ADD(broker_worker) \
    ADD(chronicle)     \
    ADD(collections)   \
    ADD(compute)       \
    ADD(correlate)     \
    ADD(fabric)        \
    ADD(feed)          \
    ADD(fleet)         \
    ADD(intents)       \
    ADD(ledger)        \
    ADD(market)        \
    ADD(offer)         \
    ADD(oracle)        \
    ADD(price_feed)    \
    ADD(price_oracle)  \
    ADD(randomness)    \
    ADD(relay)         \
    ADD(reputation)    \
    ADD(roll)          \
    ADD(searcher)      \
    ADD(shards)        \
    ADD(signer)        \
    ADD(swarm)         \
    ADD(tally)         \
    ADD(unseal)        \
    ADD(vote)          \
    ADD(watchdog)      \
    ADD(workspace)     \
    ADD(zipnet)        \
    /* the end */
/* clang-format on */

#define WORKLOAD_DECLARE(name) extern const struct workload name##_workload;
#define WORKLOAD_LIST(name) &name##_workload,

WORKLOADS(WORKLOAD_DECLARE)

const struct workload *workload_of(const struct coa_service *s)
{
    static const struct workload *const all[] = {WORKLOADS(WORKLOAD_LIST)};

    for (size_t i = 0; i < MK_COUNT(all); i++) {
        if (strcmp(all[i]->type, s->type) == 0)
            return all[i];
    }
    return NULL;
}
