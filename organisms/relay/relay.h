/* relay.h - offers each candidate to the chain's proposer and records that it was taken
 * (spec/lattice.md, "relay"). */
#ifndef ORGANISMS_RELAY_H
#define ORGANISMS_RELAY_H

#include "lattice/lattice.h"

#ifdef __cplusplus
extern "C" {
#endif

struct relay_fork {
    uint8_t b[4];
};
typedef struct relay_fork relay_fork_d;
extern const struct mk_type relay_fork_type;
#define RELAY_MEV_BOOST_TABLE(F, S) F(S, relay_fork, fork_version)
MK_STRUCT_DECLARE(relay_mev_boost, RELAY_MEV_BOOST_TABLE)
#define RELAY_POLICY_TABLE(F, S)           \
    F(S, Sequencer, 0, mk_unit, sequencer) \
    F(S, Leaders, 1, mk_unit, leaders)     \
    F(S, MevBoost, 2, relay_mev_boost, mev_boost)
MK_ENUM_DECLARE(relay_policy, RELAY_POLICY_TABLE)
MK_SEQ_DECLARE(relay_proposers, lattice_address)
#define RELAY_CONTENT_TABLE(F, S)                                      \
    F(S, lattice_clock, clock)                                         \
    F(S, lattice_source, atelier)                                      \
    F(S, mk_u64, chain_id)                                             \
    F(S, relay_proposers, proposers) /* in the order of their turns */ \
    F(S, relay_policy, policy)
MK_STRUCT_DECLARE(relay_content, RELAY_CONTENT_TABLE)

#define RELAY_ACCEPTED_TABLE(F, S)       \
    F(S, mk_u64, slot)                   \
    F(S, mk_evidence_pointer, candidate) \
    F(S, mk_blob, proposer)              \
    F(S, lattice_address, payee)         \
    F(S, mk_blob, signature)
MK_STRUCT_DECLARE(relay_accepted, RELAY_ACCEPTED_TABLE)

enum { RELAY_ACCEPTED, RELAY_SURFACES };
extern const struct mk_surface_spec relay_surfaces[RELAY_SURFACES];
/** `accepted` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface relay_evidence;

#define RELAY_TAKE_TABLE(F, S) F(S, mk_evidence_pointer, candidate)
MK_STRUCT_DECLARE(relay_take, RELAY_TAKE_TABLE)
#define RELAY_ACK_TABLE(F, S)    \
    F(S, mk_u64, slot)           \
    F(S, lattice_address, payee) \
    F(S, lattice_ecdsa, signature)
MK_STRUCT_DECLARE(relay_ack, RELAY_ACK_TABLE)
/** What the proposer signs. candidate is the hash of the candidate's commit. */
struct evm_word relay_ack_digest(uint64_t chain_id, const struct relay_ack *ack,
                                 const struct mk_id *candidate);
#define RELAY_DELIVERED_TABLE(F, S) \
    F(S, mk_u64, slot)              \
    F(S, lattice_hash, block)       \
    F(S, mk_b48, proposer)          \
    F(S, lattice_address, payee)    \
    F(S, mk_u128, value)            \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(relay_delivered, RELAY_DELIVERED_TABLE)
/** A BLS signature, and the roots of the fields of a beacon block's body. */
struct relay_signature {
    uint8_t b[96];
};
#define RELAY_BODY_FIELDS 13u
struct relay_body {
    struct mk_id fields[RELAY_BODY_FIELDS];
};
typedef struct relay_signature relay_signature_d;
typedef struct relay_body relay_body_d;
extern const struct mk_type relay_signature_type, relay_body_type;
/** A member has checked that the slot's proposer signed a beacon block with this payload. */
#define RELAY_PROPOSAL_TABLE(F, S)            \
    F(S, mk_u64, slot)                        \
    F(S, lattice_hash, block)                 \
    F(S, mk_b48, proposer)                    \
    F(S, lattice_address, payee)              \
    F(S, mk_u64, proposer_index)              \
    F(S, lattice_hash, parent_root)           \
    F(S, lattice_hash, state_root)            \
    F(S, relay_body, body)                    \
    F(S, relay_signature, proposer_signature) \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(relay_proposal, RELAY_PROPOSAL_TABLE)
#define RELAY_COMMAND_TABLE(F, S)                  \
    F(S, Take, 0, relay_take, take)                \
    F(S, Ack, 1, relay_ack, ack)                   \
    F(S, Delivered, 2, relay_delivered, delivered) \
    F(S, Proposal, 3, relay_proposal, proposal) /* from revision 1 */
MK_ENUM_DECLARE(relay_command, RELAY_COMMAND_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_RELAY_H */
