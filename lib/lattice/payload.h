/* payload.h - what a beacon node asks of a block, and the block that a node makes of it. Fields
 * have the names of the consensus specification, from which both forms of their JSON follow. */
#ifndef ORGANISMS_LATTICE_PAYLOAD_H
#define ORGANISMS_LATTICE_PAYLOAD_H

#include "evm/rpc.h"
#include "lattice/lattice.h"

MK_OPTION_DECLARE(lattice_opt_u64, mk_u64)
MK_OPTION_DECLARE(lattice_opt_blobs, lattice_blobs)

#define LATTICE_WITHDRAWAL_TABLE(F, S) \
    F(S, mk_u64, index)                \
    F(S, mk_u64, validator_index)      \
    F(S, lattice_address, address)     \
    F(S, mk_u64, amount)
MK_STRUCT_DECLARE(lattice_withdrawal, LATTICE_WITHDRAWAL_TABLE)
MK_SEQ_DECLARE(lattice_withdrawals, lattice_withdrawal)

#define LATTICE_ATTRIBUTES_TABLE(F, S)                                   \
    F(S, mk_u64, timestamp)                                              \
    F(S, lattice_hash, prev_randao)                                      \
    F(S, lattice_address, suggested_fee_recipient)                       \
    F(S, lattice_withdrawals, withdrawals)                               \
    F(S, lattice_hash, parent_beacon_block_root)                         \
    F(S, lattice_opt_u64, slot_number) /* from Amsterdam, as the next */ \
    F(S, lattice_opt_u64, target_gas_limit)
MK_STRUCT_DECLARE(lattice_attributes, LATTICE_ATTRIBUTES_TABLE)

/** The beacon node's event `payload_attributes`. */
#define LATTICE_ANNOUNCEMENT_TABLE(F, S)  \
    F(S, mk_u64, proposal_slot)           \
    F(S, lattice_hash, parent_block_hash) \
    F(S, lattice_attributes, payload_attributes)
MK_STRUCT_DECLARE(lattice_announcement, LATTICE_ANNOUNCEMENT_TABLE)

/** An ExecutionPayload of Deneb or later, without its transactions. */
#define LATTICE_EXECUTION_TABLE(F, S)                                      \
    F(S, lattice_hash, parent_hash)                                        \
    F(S, lattice_address, fee_recipient)                                   \
    F(S, lattice_hash, state_root)                                         \
    F(S, lattice_hash, receipts_root)                                      \
    F(S, mk_blob, logs_bloom)                                              \
    F(S, lattice_hash, prev_randao)                                        \
    F(S, mk_u64, block_number)                                             \
    F(S, mk_u64, gas_limit)                                                \
    F(S, mk_u64, gas_used)                                                 \
    F(S, mk_u64, timestamp)                                                \
    F(S, mk_blob, extra_data)                                              \
    F(S, mk_u128, base_fee_per_gas)                                        \
    F(S, lattice_hash, block_hash)                                         \
    F(S, lattice_withdrawals, withdrawals)                                 \
    F(S, mk_u64, blob_gas_used)                                            \
    F(S, mk_u64, excess_blob_gas)                                          \
    F(S, mk_opt_blob, block_access_list) /* from Amsterdam, as the next */ \
    F(S, lattice_opt_u64, slot_number)
MK_STRUCT_DECLARE(lattice_execution, LATTICE_EXECUTION_TABLE)

/** What engine_newPayload needs besides the transactions. */
#define LATTICE_PAYLOAD_TABLE(F, S)                                                          \
    F(S, lattice_execution, execution_payload)                                               \
    F(S, lattice_opt_blobs, execution_requests) /* from Prague: each is a type, then data */ \
    F(S, lattice_opt_hash, parent_beacon_block_root)
MK_STRUCT_DECLARE(lattice_payload, LATTICE_PAYLOAD_TABLE)

/** As the `header` of atelier's block, a payload follows a byte with which no RLP list begins. The
 * result is lent from a. */
struct mk_bytes lattice_payload_encode(const struct lattice_payload *p, struct mk_arena *a);
bool lattice_is_payload(struct mk_bytes header);
/** ret is lent from header and from a. MK_EMALFORMED. */
[[nodiscard]] int lattice_payload_decode(struct lattice_payload *ret, struct mk_bytes header,
                                         struct mk_arena *a);

enum lattice_dialect {
    LATTICE_ENGINE, /* "gasUsed": "0x5208" */
    LATTICE_BEACON, /* "gas_used": "21000" */
};
/** The JSON of a struct of u64, u128, bytes, arrays, options and sequences. A missing option has no
 * key. Given. */
json_t *lattice_json_of(const struct mk_type *t, const void *value, enum lattice_dialect d);
/** The other way, into zeroed memory; other keys are ignored. io is lent from a. MK_EMALFORMED
 * names the key. */
[[nodiscard]] int lattice_json_read(void *io, const struct mk_type *t, const json_t *j,
                                    enum lattice_dialect d, struct mk_arena *a,
                                    struct mk_fault *reterr);

#endif /* ORGANISMS_LATTICE_PAYLOAD_H */
