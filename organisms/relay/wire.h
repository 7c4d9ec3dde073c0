/* wire.h - both ends of the HTTP exchange between relay and a proposer, under the policies
 * Sequencer and Leaders. JSON that a function returns is given. */
#ifndef ORGANISMS_RELAY_WIRE_H
#define ORGANISMS_RELAY_WIRE_H

#include "atelier/atelier.h"
#include "evm/block.h"
#include "evm/mev_boost.h"
#include "lattice/payload.h"
#include "relay/relay.h"

#define RELAY_LISTEN_DEFAULT "127.0.0.1:18550" /* of the trial proposer */
#define RELAY_BLOCKS_PATH "/lattice/v1/blocks"
#define RELAY_BEACON_SPEC "/eth/v1/config/spec"
#define RELAY_BEACON_GENESIS "/eth/v1/beacon/genesis"

enum relay_status {
    RELAY_OK = 200,
    RELAY_ACCEPTED_LATER = 202,
    RELAY_NO_CONTENT = 204,
    RELAY_BAD_REQUEST = 400,
    RELAY_NOT_FOUND = 404,
    RELAY_TIMEOUT = 408,
    RELAY_CONFLICT = 409,
    RELAY_TOO_LARGE = 413,
    RELAY_TOO_MANY = 429,
    RELAY_BAD_GATEWAY = 502,
    RELAY_UNAVAILABLE = 503,
};
/** Answers without a body or, from 400 on, with {code, message}. */
void relay_answer(struct mk_http_asked *a, enum relay_status status, const char *message);

/** A candidate with its transactions, and the proof that atelier has certified it. */
struct relay_offer {
    struct atelier_candidate candidate;
    struct atelier_block block;
    struct mk_exhibit proof;
};
json_t *relay_offer_json(const struct relay_offer *o, const char *lattice,
                         struct lattice_opt_address fee_recipient);
/** Believes `proof`, and the `txs` and `header` that fit it, and no other key. ret is lent from a.
 * MK_EMALFORMED, or an error of mk_evidence_resolve(). */
[[nodiscard]] int relay_offer_verify(struct relay_offer *ret, const json_t *j,
                                     const struct lattice_source *atelier, struct mk_arena *a,
                                     struct mk_fault *reterr);

/** The proposer's answer, with its own address as the payee. */
json_t *relay_ack_json(const struct relay_offer *o, uint64_t chain_id,
                       const struct evm_account *proposer);
/** Sets the payee and the signature. MK_EMALFORMED. */
[[nodiscard]] int relay_ack_read(struct relay_ack *io, const json_t *j);
/** NULL if this address may take the slot's block, or the rule against it. */
[[nodiscard]] const char *relay_proposer_check(const struct relay_content *c,
                                               const struct evm_address *who, uint64_t slot);
/** The same of whoever signed an acknowledgement. */
[[nodiscard]] const char *relay_ack_check(const struct relay_content *c,
                                          struct evm_address *ret_signer,
                                          const struct relay_ack *ack,
                                          const struct mk_id *candidate);

#endif /* ORGANISMS_RELAY_WIRE_H */
