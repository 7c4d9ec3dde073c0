/* signatures.h - collects the signatures that a contract wants. The ledger uses it too. */
#ifndef ORGANISMS_TALLY_SIGNATURES_H
#define ORGANISMS_TALLY_SIGNATURES_H

#include "tally/tally.h"

/** Bit i for signer i; 0 for anybody else. */
uint64_t tally_signer_bit(struct tally_signers signers, const struct evm_address *who);
/** The same of whoever made this signature. */
uint64_t tally_signature_bit(struct tally_signers signers, const struct evm_word *digest,
                             const struct lattice_ecdsa *signature);
/** Refuses a signature whose bit is 0 or is among those that have signed. */
[[nodiscard]] int tally_signature_check(struct mk_apply *a, uint64_t signed_bits, uint64_t bit);
/** The list with one more, in the order of the signers; lent from a. */
struct tally_signatures tally_signatures_with(struct tally_signatures list, uint64_t signed_bits,
                                              uint64_t bit, const struct lattice_ecdsa *signature,
                                              struct mk_arena *a);

#endif /* ORGANISMS_TALLY_SIGNATURES_H */
