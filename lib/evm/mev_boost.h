/* mev_boost.h - requests to a MEV-Boost relay, and who proposes a slot. */
#ifndef ORGANISMS_EVM_MEV_BOOST_H
#define ORGANISMS_EVM_MEV_BOOST_H

#include "evm/rpc.h"

#include <mosaik/datum.h>

#define RELAY_BOOST_VALIDATORS "/relay/v1/builder/validators"
#define RELAY_BOOST_BLOCKS "/relay/v1/builder/blocks"
#define RELAY_BOOST_DELIVERED "/relay/v1/data/bidtraces/proposer_payload_delivered?slot="

/** A relay's public key before the host, as in https://0xKEY@host, is for proposers. This leaves it
 * out; lent from the endpoint or from a. */
struct mk_str relay_without_key(struct mk_str endpoint, struct mk_arena *a);
/** The URL of a path below such an endpoint; lent from a. */
const char *relay_url(const char *endpoint, const char *path, struct mk_arena *a);
/** As evm_json_send(), to that URL. */
int relay_request(struct mk_env *e, struct mk_http_call *c, const char *endpoint, const char *path,
                  json_t *body, uint32_t timeout_ms, struct mk_fault *reterr);
/** Blocks for a GET of a beacon node. *ret is the answer's `data`, given. MK_EPROTOCOL without. */
int relay_get_wait(struct mk_env *e, json_t **ret, const char *endpoint, const char *path,
                   uint32_t timeout_ms, struct mk_fault *reterr);
/** A message's body; NULL if m is NULL, or has no JSON or more than WEB_VALUES_MAX. */
json_t *relay_json_of(const struct mk_http_message *m);

/** The registration of a slot's proposer. */
struct relay_duty {
    struct mk_b48 proposer;
    struct evm_address fee_recipient;
    uint64_t gas_limit;
};
/** Reads the answer to RELAY_BOOST_VALIDATORS. MK_ENOTFOUND. */
int relay_duty_find(struct relay_duty *ret, const json_t *answer, uint64_t slot,
                    struct mk_fault *reterr);

/** Reads the hex under a key into *ret, which it must fill; true if it did. */
#define EVM_BOOST_READ(ret, j, key) \
    (evm_json_get_exact(ret, sizeof *(ret), json_object_get(j, key)) == 0)
/** Is `slot` the value of that key of the object? */
bool evm_boost_is_of(const json_t *j, uint64_t slot);

#endif /* ORGANISMS_EVM_MEV_BOOST_H */
