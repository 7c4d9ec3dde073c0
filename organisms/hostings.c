/* hostings.c - the services that take part in a change of hosts (hosting.h). NAME stands for
 * NAME_hosting. */
#include "hosting.h"

/* clang-format off: a line each, so that two who add one do not meet */
#define HOSTINGS(ADD)  \
    ADD(broker_worker) \
    ADD(chronicle)     \
    ADD(ledger)        \
    ADD(offer)         \
    ADD(price_oracle)  \
    ADD(randomness)    \
    ADD(signer)        \
    ADD(tally)         \
    ADD(unseal)        \
    ADD(zipnet)        \
    /* the end */
/* clang-format on */

#define HOSTING_DECLARE(name) extern const struct coa_hosting name##_hosting;
#define HOSTING_LIST(name) &name##_hosting,

HOSTINGS(HOSTING_DECLARE)

const struct coa_hosting *const coa_hostings[] = {HOSTINGS(HOSTING_LIST) NULL};
