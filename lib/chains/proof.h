/* proof.h - Merkle-Patricia proofs, and a contract's storage as eth_getProof proves it (EIP-1186).
 *
 * Everything is pure. A function that returns a text returns NULL, or the static rule that its
 * input broke. */
#ifndef ORGANISMS_CHAINS_PROOF_H
#define ORGANISMS_CHAINS_PROOF_H

#include "evm/rpc.h"

/** Follows keccak256(key) from the root through exactly these nodes. *ret is lent from them, and is
 * empty if they prove that the key is absent. */
const char *chains_trie_get(struct mk_bytes *ret, const struct evm_word *root, struct mk_bytes key,
                            const struct mk_bytes *nodes, size_t n);
/** An account's storage root, from the result of eth_getProof. */
const char *chains_proof_account(struct evm_word *ret, const struct evm_word *state_root,
                                 const struct evm_address *account, const json_t *result);
/** A slot's value, from an item of that result's `storageProof`. The key and the value that the
 * item states are not looked at. */
const char *chains_proof_slot(struct evm_word *ret, const struct evm_word *storage_root,
                              const struct evm_word *slot, const json_t *item);

#endif /* ORGANISMS_CHAINS_PROOF_H */
