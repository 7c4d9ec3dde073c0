/* all.c - the services of this build. A service is a folder here and a line in this list: NAME
 * stands for NAME_service of its service.c, and for the folder, where '_' is written '-'. */
#include <coalition/service.h>

/* clang-format off: a line each, so that two who add one do not meet */
#define SERVICES(ADD) \
    ADD(agent)        \
    ADD(almanac)      \
    ADD(atlas)        \
    ADD(chronicle)    \
    ADD(collections)  \
    ADD(compute)      \
    ADD(correlate)    \
    ADD(evm)          \
    ADD(oracle)       \
    ADD(price_feed)   \
    ADD(randomness)   \
    ADD(tlog)         \
    ADD(board)        \
    ADD(collections)  \
    ADD(compute)      \
    ADD(correlate)    \
    ADD(door)         \
    ADD(market)       \
    ADD(oracle)       \
    ADD(price_feed)   \
    ADD(randomness)   \
    ADD(reputation)   \
    ADD(signer)       \
    ADD(swarm)        \
    ADD(fabric)       \
    ADD(roll)         \
    ADD(shards)       \
    ADD(vote)         \
    ADD(watchdog)     \
    ADD(intents)      \
    ADD(ledger)       \
    ADD(lattice)      \
    ADD(offer)        \
    ADD(unseal)       \
    ADD(zipnet)       \
    /* the end */
/* clang-format on */

#define SERVICE_DECLARE(name) extern const struct coa_service name##_service;
#define SERVICE_LIST(name) &name##_service,

SERVICES(SERVICE_DECLARE)

const struct coa_service *const coa_services[] = {SERVICES(SERVICE_LIST) NULL};
