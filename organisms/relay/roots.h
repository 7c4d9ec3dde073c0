/* roots.h - SSZ roots of the builder API's objects, from their JSON, as Electra and Fulu have them.
 */
#ifndef ORGANISMS_RELAY_ROOTS_H
#define ORGANISMS_RELAY_ROOTS_H

#include "evm/rpc.h"
#include "relay/relay.h"

/** Places in struct relay_body. */
enum { RELAY_BODY_PAYLOAD = 9, RELAY_BODY_COMMITMENTS = 11, RELAY_BODY_REQUESTS = 12 };

enum relay_object {
    RELAY_TRANSACTIONS, /* of a payload, as the next */
    RELAY_WITHDRAWALS,
    RELAY_BID,
    RELAY_SIGNED_BID,
    RELAY_SIGNED_BLOCK, /* blinded */
    RELAY_PAYLOAD_AND_BLOBS,
};

/** Hashes one object after another, and latches: after the first bad field every root is
 * meaningless, and `failed` and `fault` say so. */
struct relay_hasher {
    const json_t *spec; /* the beacon node's constants, for the limits of lists; borrowed */
    bool failed;
    struct mk_fault fault;
};
struct mk_id relay_root(struct relay_hasher *h, enum relay_object what, const json_t *j);
/** The roots of the fields of a BlindedBeaconBlockBody. */
struct relay_body relay_body_roots(struct relay_hasher *h, const json_t *body);
/** Has the body the header, commitments and requests of this BuilderBid? */
bool relay_body_has(struct relay_hasher *h, const struct relay_body *body, const json_t *bid);

/** A domain, and what is signed in it for an object. A builder's has zero as the validators' root.
 */
struct mk_id relay_domain(uint32_t domain, struct relay_fork fork, struct mk_id validators_root);
struct mk_id relay_signing_root(struct mk_id object, uint32_t domain, struct relay_fork fork,
                                struct mk_id validators_root);
/** The roots of a proposal's body and of its block. */
struct mk_id relay_body_root(const struct relay_body *body);
struct mk_id relay_block_root(const struct relay_proposal *p);

#endif /* ORGANISMS_RELAY_ROOTS_H */
