/* rail.h - the reference payment rail: what payers (payer.h) and payees (payee.h) share. rail.sol
 * is the contract, and RAIL.md the manual. The module knows nothing of it. */
#ifndef ORGANISMS_COMPUTE_RAIL_H
#define ORGANISMS_COMPUTE_RAIL_H

#include "compute/client.h"
#include "evm/txmgr.h"

/** In a card, before "CHAIN_ID CONTRACT PAYEE". */
#define COMPUTE_RAIL_SCHEME "rail.evm.v1 "
/** In a card, before the seconds for which the provider waits for an award. */
#define COMPUTE_RAIL_PATIENCE "rail_patience_sec "
#define COMPUTE_RAIL_CLAIM_S 86400u /* an award leaves this long after the grant to claim */
#define COMPUTE_RAIL_CALL_MS 15000u
#define COMPUTE_RAIL_SEND_MS 180000u
#define COMPUTE_RAIL_AWARD "award(bytes32,bytes32,address,uint64,uint64)"
#define COMPUTE_RAIL_CLAIM "claim(bytes32,bytes32,uint64)"

/** A rail file, read. Wipe it. */
struct compute_rail {
    const char *url;
    uint64_t chain_id;
    struct evm_address contract;
    struct evm_account account;
    const char *finality; /* the block at which a payee believes an award */
    uint32_t patience_ms; /* how long a payee waits for one */
    const char *account_file;
    uint64_t claim_fee_gwei; /* what even the smallest claim may cost */
    uint64_t coin_price;     /* in micro-dollars; 0: not stated */
};
/** Reads the file and its account; texts are lent from a. MK_EINVALID, MK_EMALFORMED. */
[[nodiscard]] int compute_rail_load(struct mk_env *e, struct compute_rail *ret, const char *path,
                                    struct mk_arena *a, struct mk_fault *reterr);

/** The rail's name in a request's limits; lent from a. */
struct mk_str compute_rail_name(const struct compute_rail *r, struct mk_arena *a);
/** The scheme by which a card names this rail and its account; lent from a. */
struct mk_str compute_rail_scheme(const struct compute_rail *r, struct mk_arena *a);
/** The payee that a card names on this rail. False: it names none. */
bool compute_rail_payee(const struct compute_rail *r, struct evm_address *ret,
                        const struct compute_card *card);
/** The patience that a card states, or 0. */
uint32_t compute_rail_patience_s(const struct compute_card *card);

/** As in the contract; all zero if there is none. */
struct compute_payment {
    struct evm_address payer, payee;
    uint64_t held, deadline_s, price;
    struct mk_id grant;
    bool claimed;
};
/** The id of the account's payment of that number. */
struct mk_id compute_payment_id(const struct compute_rail *r, uint64_t number);
/** Decodes what `payments` returned. MK_EMALFORMED. */
[[nodiscard]] int compute_payment_decode(struct compute_payment *ret, struct mk_bytes data);

/** A function of the contract with its arguments, which are borrowed. */
struct compute_rail_call {
    const char *signature;
    const struct evm_abi *args;
    size_t n_args;
};
#define COMPUTE_RAIL_CALL(signature, args) \
    ((struct compute_rail_call){signature, args, MK_COUNT(args)})
/** Calls a view at a block such as "latest", and asks for the chain's id with it. */
void compute_rail_read(struct mk_env *e, struct evm_rpc *rpc, const struct compute_rail *r,
                       struct compute_rail_call call, const char *block);
/** Appends what that returned. MK_EIDENTITY: another chain; MK_EPROTOCOL: no contract is there. */
int compute_rail_result(const struct compute_rail *r, struct mk_buf *out, const json_t *result,
                        struct mk_fault *reterr);
/** The transaction of a call; its data is lent from a. */
struct evm_request compute_rail_transaction(const struct compute_rail *r,
                                            struct compute_rail_call call, struct mk_arena *a);
/** Has a manager follow the transactions in the account's journal. */
void compute_rail_follow(struct mk_env *e, struct evm_txmgr *m, const struct compute_rail *r);

/** A time of the module in unix seconds. For ticks it is an estimate by this host's clock. */
uint64_t compute_rail_unix_s(const struct compute_client *c, const struct compute_report *report,
                             uint64_t time);
/** What a closed job has earned: its price for the share of the time that its logs cover, rounded
 * up, and nothing without use. */
uint64_t compute_rail_due(const struct compute_job *job);

/** For "$%s"; returns out. */
const char *compute_dollars(uint64_t microusd, char out[EVM_AMOUNT_TEXT]);

#endif
