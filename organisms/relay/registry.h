/* registry.h - the validators that have registered with this member. They are kept in memory, since
 * a validator registers again in each epoch. A batch is verified a few at a time, so that thousands
 * do not hold up the committee. */
#ifndef ORGANISMS_RELAY_REGISTRY_H
#define ORGANISMS_RELAY_REGISTRY_H

#include "relay/wire.h"
#include "table.h"

#include <mosaik/driver.h>

#define RELAY_REGISTRATIONS_MAX 100000u

#define RELAY_REGISTRATION_TABLE(F, S)   \
    F(S, mk_b48, pubkey)                 \
    F(S, lattice_address, fee_recipient) \
    F(S, mk_u64, gas_limit)              \
    F(S, mk_u64, timestamp)
MK_STRUCT_DECLARE(relay_registration, RELAY_REGISTRATION_TABLE)
#define RELAY_REGISTERED_TABLE(F, S)  \
    F(S, relay_registration, message) \
    F(S, relay_signature, signature)
MK_STRUCT_DECLARE(relay_registered, RELAY_REGISTERED_TABLE)

struct relay_registry {
    struct mk_host *host;
    struct relay_fork genesis_fork;
    struct coa_table validators; /* of relay_registered, by key */
    struct mk_list batches;
    struct mk_timer timer;
};

void relay_registry_open(struct relay_registry *r, struct mk_host *host, struct relay_fork fork);
/** Takes a list of signed registrations in JSON or SSZ, and answers when all are verified. */
void relay_registry_add(struct relay_registry *r, struct mk_http_asked *a, struct mk_bytes body,
                        bool is_ssz);
/** Nobody waits for that request's answer. mev-boost hangs up after 3 s, so the list is still
 * finished, unless such lists would then hold more than RELAY_REGISTRATIONS_MAX together. */
void relay_registry_gone(struct relay_registry *r, const struct mk_http_asked *a);
/** Safe on a zeroed one. */
void relay_registry_close(struct relay_registry *r);

#endif /* ORGANISMS_RELAY_REGISTRY_H */
