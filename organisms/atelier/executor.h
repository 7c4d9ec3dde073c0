/* executor.h - runs a slot's list on this member's node, and says what stays of it.
 *
 *     head -> accounts -> screen -> simulate and validate -> (payer: duty -> tail -> block) -> done
 *                            ^---------/ after anything was left out
 *
 * executor.c has these steps, screen.c the checks that need no simulation, validate.c the node's
 * validation, payer.c the payer's steps. */
#ifndef ORGANISMS_ATELIER_EXECUTOR_H
#define ORGANISMS_ATELIER_EXECUTOR_H

#include "atelier/beacon.h"
#include "atelier/list.h"
#include "evm/rpc.h"
#include "table.h"

#define ATELIER_TRANSFER_GAS 30000u /* of a plain transfer, which a contract may receive */
#define ATELIER_READ_GAS 50000u     /* of a call that only reads */
#define ATELIER_BUNDLE_MAX 128u     /* transactions; nodes limit the size of a batch */

/** Why a transaction is left out. */
#define ATELIER_WHY_TABLE(F, S) \
    F(S, kept, 0)               \
    F(S, nonce, 1)              \
    F(S, fee, 2)                \
    F(S, gas, 3)                \
    F(S, balance, 4)            \
    F(S, reverted, 5)           \
    F(S, error, 6)              \
    F(S, depends_on, 7)         \
    F(S, underpaid, 8)
MK_CHOICE_DECLARE(atelier_why, ATELIER_WHY_TABLE)
#define ATELIER_WHYS (atelier_why_underpaid + 1)

#define ATELIER_ACCOUNT_TABLE(F, S)                                          \
    F(S, lattice_address, address)                                           \
    F(S, mk_bool, known) /* the node has told the next two */                \
    F(S, mk_u64, nonce)                                                      \
    F(S, mk_u128, balance)                                                   \
    F(S, mk_u64, next) /* the same after the transactions screened so far */ \
    F(S, mk_u128, left)
MK_STRUCT_DECLARE(atelier_account, ATELIER_ACCOUNT_TABLE)

struct atelier_executor;
/** Takes a node's answer, then asks for more or ends the run. An error ends it too. */
typedef int atelier_step(struct atelier_executor *x, json_t *result, struct mk_fault *reterr);

/** One run; all is lent from its arena. */
struct atelier_run {
    struct atelier_list list;
    struct atelier_built built; /* the result, unsigned */
    uint64_t left_out[ATELIER_WHYS];
    struct evm_tx *txs;
    uint8_t *kept;
    evm_wei base_fee, income; /* income: earned(), or the payer's balance, after the list */
    evm_wei brought;          /* what the bundle added to that */
    /* The results of the last simulation: the kept orders, a probe, the bundle, a probe, `reads`.
     */
    json_t *calls;
    size_t probe_before, probe_after; /* their places among those */
    uint64_t parent_gas_limit;
    bool amsterdam; /* the parent or the announcement shows that this fork has begun */
    bool announced; /* a beacon node has given the attributes, so the node builds real blocks */
    struct lattice_attributes attributes;
    uint64_t gas_limit; /* of the last such block, as the next */
    evm_wei tips;
    bool tips_only;  /* payer: the block paid less than the simulation, so only its tips count */
    unsigned rounds; /* simulations in which orders reverted */
    /* The search for a transaction at which the node fails: the shortest beginning of the list that
     * fails has at least `low` and at most `high` entries. */
    size_t tried, low, high;
    bool bisecting;
    struct mk_arena arena;
};

struct atelier_executor {
    /** The run is over; fault is NULL if it succeeded. */
    void (*done)(struct atelier_executor *x, const struct mk_fault *fault);
    struct mk_env *loop;
    const struct atelier_content *content;
    const char *rpc_url; /* NULL: the null executor, which checks only gas limits */
    const char *relay_url;
    struct evm_account payer;
    /** Borrowed calls of up to ATELIER_READ_GAS to simulate behind the list. They make it a dry
     * run, as searchers need: even an empty list is simulated, and no block is finished. May be
     * NULL. */
    json_t *reads;
    /** Borrowed; may be NULL. With it a block's `header` is the payload that the node has built. */
    const struct atelier_beacon *beacon;
    bool running;
    struct atelier_run run;
    /* private */
    struct evm_rpc rpc;
    struct mk_http_call duty;
    atelier_step *step;
    atelier_step *refused; /* takes the node's error object in place of `step`; may be NULL */
    enum { ATELIER_NONCES_UNKNOWN, ATELIER_NONCES_CHECKED, ATELIER_NONCES_IGNORED } nonces;
    struct coa_table accounts; /* as of the block `accounts_at` */
    struct evm_word accounts_at;
};

/** Replaces any run; l is copied. Of a list that is not fixed it only fetches the accounts, which
 * saves the next run that time. The null executor calls `done` before it returns. */
void atelier_executor_start(struct atelier_executor *x, const struct atelier_list *l);
/** Ends the run without `done`, and frees all. It may be started again. */
void atelier_executor_stop(struct atelier_executor *x);

/* --- between its files ------------------------------------------------------------------------ */

void atelier_executor_end(struct atelier_executor *x, const struct mk_fault *fault);
/** A block for eth_simulateV1 with these calls, which are taken. */
json_t *atelier_executor_block(const struct atelier_executor *x, json_t *calls);
/** The params of eth_simulateV1 for an array of such blocks, which is taken, on the parent. */
json_t *atelier_executor_simulation(const struct atelier_executor *x, json_t *blocks,
                                    bool validation);
/** Sends a batch, which is taken. */
void atelier_executor_ask(struct atelier_executor *x, json_t *batch, atelier_step *next,
                          atelier_step *refused);
/** Screens and runs what is still kept. */
void atelier_executor_round(struct atelier_executor *x);
/** Leaves out entry i if it is kept; for one of the bundle, the whole bundle. */
void atelier_leave_out(struct atelier_run *r, size_t i, enum atelier_why_number why);
/** Of the first `tried` entries, leaves out what no valid block could have after those kept. */
void atelier_screen(struct atelier_executor *x);
/** Adds the call that fails unless what is kept of the first `tried`, and the tail, is valid. */
void atelier_validate_ask(const struct atelier_executor *x, json_t *batch);
/** Takes its result. MK_EREFUSED: the block is too large for a commit. */
[[nodiscard]] int atelier_validate_read(struct atelier_executor *x, const json_t *result,
                                        struct mk_fault *reterr);
/** The params of a simulation that fails on a node which checks nonces. */
[[nodiscard]] json_t *atelier_validate_wrong_nonce(const struct atelier_executor *x);
/** For other nodes: a block to simulate behind the list, and whether its result shows the nonces
 * that the screen has counted. */
[[nodiscard]] json_t *atelier_validate_nonces_block(const struct atelier_executor *x);
[[nodiscard]] bool atelier_validate_nonces(const struct atelier_executor *x, const json_t *block);
/** Goes on to add the tail and the header. */
int atelier_payer_start(struct atelier_executor *x, struct mk_fault *reterr);

#endif /* ORGANISMS_ATELIER_EXECUTOR_H */
