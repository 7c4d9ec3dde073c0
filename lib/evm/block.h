/* block.h - blocks, headers and transactions as a node's JSON has them. */
#ifndef EVM_BLOCK_H
#define EVM_BLOCK_H

#include "evm/rpc.h"

/** A block that was asked for without its whole transactions. */
struct evm_block {
    struct evm_word hash, parent;
    uint64_t number, time, gas_limit;
    const json_t *txs; /* their hashes; lent from the JSON */
    bool amsterdam;    /* it is of that fork, or a later one */
};
/** MK_EPROTOCOL: j is no block. */
[[nodiscard]] int evm_block_read(struct evm_block *ret, const json_t *j, struct mk_fault *reterr);
/** Are these signed transactions its last ones, in this order? */
bool evm_block_ends_with(const struct evm_block *b, const struct mk_bytes *txs, size_t n);

/** The RLP of a block's header, of any fork up to Prague; lent from a. MK_EMALFORMED: the fields do
 * not give the block's `hash`. */
int evm_header_encode(struct mk_bytes *ret, const json_t *block, struct mk_arena *a);
/** The other way, with `hash`. Given; NULL if it is malformed. */
[[nodiscard]] json_t *evm_header_decode(struct mk_bytes header);
/** The header's fields of a block of any fork up to Amsterdam. Given; NULL unless they have this
 * hash. */
[[nodiscard]] json_t *evm_header_verified(const json_t *block, const struct evm_word *hash);

/** A decoded transaction as a call to simulate. Given. */
json_t *evm_json_tx(const struct evm_tx *tx, const struct evm_address *sender);
/** The same of a signed one, with its v, r and s. NULL if it does not decode. */
json_t *evm_json_signed_tx(struct mk_bytes raw);
/** Signed transactions as an array of hex texts. Given. */
json_t *evm_json_raw_txs(const struct mk_bytes *txs, size_t n);
/** Is the `status` of a receipt or of a simulated call 1? */
bool evm_json_succeeded(const json_t *j);

#endif /* EVM_BLOCK_H */
