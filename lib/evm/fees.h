/* fees.h - an account's settings, and the fees that a transaction offers within their limits. */
#ifndef EVM_FEES_H
#define EVM_FEES_H

#include "evm/evm.h"

#include <mosaik/world.h>

#define EVM_GWEI 1000000000u

#define EVM_SETTINGS_TABLE(F, S)     \
    F(S, mk_u64, max_gas_price_gwei) \
    F(S, mk_u64, max_fee_gwei)       \
    F(S, mk_u32, replace_after_ms)   \
    F(S, mk_bool, wait_until_final)  \
    F(S, mk_text, journal)
MK_STRUCT_DECLARE(evm_settings, EVM_SETTINGS_TABLE)

/** Reads the file beside account_file. *ret gets the defaults if there is none, or account_file is
 * NULL, and also on an error. Lent from a. */
[[nodiscard]] int evm_settings_load(struct mk_env *e, struct evm_settings *ret,
                                    const char *account_file, struct mk_arena *a,
                                    struct mk_fault *reterr);
/** Sets the limits that the file left out; call it before they are used. The defaults are amounts
 * of ether, so it returns false if the chain has another coin and the file sets neither. */
bool evm_settings_complete(struct evm_settings *io, uint64_t chain_id);
/** False also for a chain that this build does not know. */
bool evm_coin_is_ether(uint64_t chain_id);

/** What the node asks for each unit of gas. */
struct evm_prices {
    bool dynamic;  /* the chain has EIP-1559 */
    evm_wei base;  /* of the head */
    evm_wei total; /* eth_gasPrice: the base fee and the usual tip */
};

/** The highest price for each unit of so much gas. max_fee: a lower total in wei, or 0. */
evm_wei evm_fees_ceiling(const struct evm_settings *s, evm_wei max_fee, uint64_t gas);
/** Sets io's type and fees, never above the ceiling, to replace `old` unless that is NULL. False:
 * the offer is too low for the chain or for a replacement, or `old` already offers plenty. */
bool evm_fees_offer(struct evm_tx *io, const struct evm_tx *old, const struct evm_prices *p,
                    evm_wei ceiling);

#endif /* EVM_FEES_H */
