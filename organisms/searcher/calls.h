/* calls.h - transactions for the contracts of contracts.sol, and the reading of their answers. */
#ifndef ORGANISMS_SEARCHER_CALLS_H
#define ORGANISMS_SEARCHER_CALLS_H

#include "evm/rpc.h"
#include "searcher/policy.h"

#define SEARCHER_GAS_MARGIN 2u /* a call's limit is so many times its declared gas */

struct evm_address searcher_address(const uint8_t bytes[20]);
/** Appends the creation code of an Arbitrage, or of a Desk. */
void searcher_put_creation(struct mk_buf *out, bool desk, const struct evm_address *wrapped);
/** A policy's call as a transaction that is valid only while the base fee does not rise. */
struct evm_tx searcher_call_tx(const struct searcher_call *call, uint64_t chain_id, uint64_t nonce,
                               evm_wei base_fee);
/** Is the address the call's target, or in its data? */
bool searcher_call_names(const struct searcher_call *call, const uint8_t address[20]);
/** Is it an Arbitrage.run with a pool or a settlement that the view does not have? */
bool searcher_call_diverts(const struct searcher_call *call, const struct searcher_view *v);
/** What a bid leaves after its pay and its declared gas. False: it is not one Arbitrage.run. */
bool searcher_bid_keeps(mk_i128_d *ret, const struct searcher_answer *bid, evm_wei base_fee);
/** What the desk's owner signs. */
struct evm_word searcher_quote_digest(const struct searcher_quote *q, uint64_t chain_id,
                                      const struct evm_address *desk);
/** Appends the data of Desk.fill. */
void searcher_put_fill(struct mk_buf *out, const struct searcher_quote *q, mk_u128_d amount);

/** A call that reads, for eth_call or a simulation. argument may be NULL. Given. */
json_t *searcher_read_call(const struct evm_address *to, const char *signature,
                           const struct evm_address *argument);
json_t *searcher_balance_call(const struct evm_address *token, const struct evm_address *holder);
/** The i-th word of hex data. False: there is none, or it does not fit. */
bool searcher_get_number(mk_u128_d *ret, const json_t *data, size_t i);
bool searcher_get_address(struct evm_address *ret, const json_t *data, size_t i);

/** Why a simulated call failed. */
struct searcher_revert {
    struct mk_fault reason;
    struct lattice_opt_address pool; /* that refused the swap */
    bool blames_token;               /* a transfer of the traded token failed */
};
struct searcher_revert searcher_revert_of(const json_t *result);

#endif /* ORGANISMS_SEARCHER_CALLS_H */
