/* all.c - the services of this build. A service is a folder here and a line in this list: NAME
 * stands for NAME_service of its service.c, and for the folder, where '_' is written '-'. */
#include <coalition/service.h>

/* clang-format off: a line each, so that two who add one do not meet */
#define SERVICES(ADD)  \
    ADD(agent)         \
    ADD(almanac)       \
    ADD(atelier)       \
    ADD(atlas)         \
    ADD(best_bid)      \
    ADD(board)         \
    ADD(chains)        \
    ADD(bridge)        \
    ADD(broker)        \
    ADD(broker_worker) \
    ADD(chronicle)     \
    ADD(collections)   \
    ADD(compute)       \
    ADD(compute_shell) \
    ADD(correlate)     \
    ADD(door)          \
    ADD(evm)           \
    ADD(fabric)        \
    ADD(feed)          \
    ADD(fleet)         \
    ADD(import)        \
    ADD(erase)         \
    ADD(intents)       \
    ADD(lattice)       \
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
    ADD(setup)         \
    ADD(shards)        \
    ADD(signer)        \
    ADD(society)       \
    ADD(swarm)         \
    ADD(tally)         \
    ADD(tlog)          \
    ADD(unseal)        \
    ADD(verifier)      \
    ADD(vote)          \
    ADD(watchdog)      \
    ADD(workspace)     \
    ADD(zipnet)        \
    /* the end */
/* clang-format on */

#define SERVICE_DECLARE(name) extern const struct coa_service name##_service;
#define SERVICE_LIST(name) &name##_service,

SERVICES(SERVICE_DECLARE)

const struct coa_service *const coa_services[] = {SERVICES(SERVICE_LIST) NULL};
