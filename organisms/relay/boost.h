/* boost.h - a builder's side of the public API of MEV-Boost relays, for blocks of Deneb to Fulu
 * without blobs. JSON that a function returns is given. */
#ifndef ORGANISMS_RELAY_BOOST_H
#define ORGANISMS_RELAY_BOOST_H

#include "relay/wire.h"

#define RELAY_BID_TRACE_TABLE(F, S)               \
    F(S, mk_u64, slot)                            \
    F(S, lattice_hash, parent_hash)               \
    F(S, lattice_hash, block_hash)                \
    F(S, mk_b48, builder_pubkey)                  \
    F(S, mk_b48, proposer_pubkey)                 \
    F(S, lattice_address, proposer_fee_recipient) \
    F(S, mk_u64, gas_limit)                       \
    F(S, mk_u64, gas_used)                        \
    F(S, mk_u128, value)
MK_STRUCT_DECLARE(relay_bid_trace, RELAY_BID_TRACE_TABLE)
struct relay_roots {
    struct mk_id trace, domain, signing;
};
struct relay_roots relay_bid_trace_roots(const struct relay_bid_trace *t, struct relay_fork fork);

struct mk_b48 relay_public_key(const struct mk_scalar *key);
json_t *relay_sign(const struct mk_scalar *key, struct mk_id signing_root);
[[nodiscard]] bool relay_verifies(const struct mk_b48 *key, struct mk_id signing_root,
                                  const struct relay_signature *s);

/** {execution_payload, blobs_bundle, execution_requests} of a block, and its parent's beacon root.
 * MK_EMALFORMED: it has neither a payload nor a header that needs none. */
int relay_boost_contents(json_t **ret, struct lattice_opt_hash *ret_root,
                         const struct atelier_block *b, struct mk_fault *reterr);
/** The signed body for RELAY_BOOST_BLOCKS; given. Errors as above. */
int relay_boost_submission(json_t **ret, const struct relay_offer *o, const struct relay_duty *duty,
                           const struct mk_scalar *key, struct relay_fork fork,
                           struct mk_fault *reterr);
/** Looks for the candidate in the answer to RELAY_BOOST_DELIVERED. */
bool relay_boost_delivered(struct relay_delivered *ret, const json_t *answer,
                           const struct atelier_candidate *c);

#endif /* ORGANISMS_RELAY_BOOST_H */
