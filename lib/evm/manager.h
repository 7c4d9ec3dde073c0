/* manager.h - what the files of the transaction manager share.
 *
 * The manager works in rounds. Each compares the journal with the account's nonce at one block, so
 * a restart, a lagging node and a reorganisation all take the ordinary path:
 *
 *     round.c     head -> nonce -> finality, and then one of
 *     submit.c    gas -> price -> sign -> journal -> broadcast, for the first unused nonce
 *     outcome.c   receipt -> its block, once the request's nonce is used
 *
 * Nothing is paid twice because a transaction is in the journal before any node sees it, and an
 * operation keeps its nonce until the chain shows what used that nonce. */
#ifndef EVM_MANAGER_H
#define EVM_MANAGER_H

#include "evm/fees.h"
#include "evm/journal.h"
#include "evm/txmgr.h"

#define EVM_PAUSE_MIN_NS (25 * MK_MS)
#define EVM_EXPIRED 1u /* as an entry's expires_ms */

/** What a step returns, besides an error, which ends the request. */
enum { EVM_ASKED, EVM_LATER, EVM_SUCCEEDED };

/** Takes the result of a call. A reason for waiting or failing goes into x->why. */
typedef int evm_step(struct txmgr *x, json_t *result);

enum evm_goal {
    EVM_SEND,
    EVM_SEND_UNLIMITED, /* evm_send_start(), whose callers have no way to set a limit */
    EVM_FOLLOW,         /* in the background */
    EVM_FINALIZE,       /* until the journal's transactions are final */
    EVM_CANCEL,         /* until the account has no pending transaction */
};

/** The request's place in the journal. */
struct evm_reservation {
    bool held;
    uint64_t nonce;
    bool offered;        /* the request's data has been signed, or cannot be */
    bool may_restart;    /* a failure of this nonce would not be this request's */
    uint64_t missing_ns; /* since when the nonce is used but no receipt is found */
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): few exist; grouped by lifetime */
struct txmgr {
    struct evm_txmgr *owner;
    struct mk_env *env;
    struct evm_journal journal;
    struct evm_rpc rpc;
    struct mk_timer next_round, deadline;
    /* the request */
    struct mk_arena arena;
    enum evm_goal goal;
    struct evm_request request;
    struct evm_account account;
    struct evm_settings settings;
    struct evm_tx call;
    struct mk_id operation;
    struct evm_reservation own;
    bool contacted, identified; /* the node has answered; its chain is known */
    bool started, too_expensive, blocking;
    bool has_limits; /* as evm_settings_complete() returns */
    int status;
    struct mk_fault why, noted, limit; /* limit: why it is too expensive */
    uint64_t pause_ns, finality_ns;
    uint64_t sent_nonce, resend_ns; /* of the last broadcast; resend_ns 0: there was none */
    /* the round */
    struct mk_arena round_arena;
    evm_step *step;
    bool takes_refusal, refused;
    uint64_t head, nonce; /* the first unused one after that block */
    struct mk_id head_hash;
    struct evm_prices prices;
    struct evm_entry *entry; /* that it works on; NULL: a new one */
    struct evm_tx draft;
    bool first_broadcast, reverted;
    size_t attempt, searched;
    struct mk_id receipt_block;
};

/* txmgr.c */
void evm_txmgr_start(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r,
                     enum evm_goal goal);
/** Runs the loop until the started request ends. */
int evm_txmgr_block(struct evm_txmgr *m, struct mk_fault *reterr);
/** Calls the node; params is taken. With _try, an error object reaches `next` with x->refused. */
int evm_txmgr_ask(struct txmgr *x, const char *method, json_t *params, evm_step *next);
int evm_txmgr_try(struct txmgr *x, const char *method, json_t *params, evm_step *next);
int evm_txmgr_malformed(struct txmgr *x);
/** Reports x->why as progress, unless it was the last thing reported. Returns status. */
int evm_txmgr_report(struct txmgr *x, int status);
bool evm_txmgr_sends(const struct txmgr *x);
/** The longest pause between rounds. */
uint64_t evm_txmgr_interval_ns(const struct txmgr *x);

/* round.c */
int evm_round_start(struct txmgr *x);
/** Reads a hash in a block or a receipt. */
bool evm_round_hash(struct mk_id *ret, const json_t *object, const char *key);

/* submit.c */
int evm_submit_new(struct txmgr *x);
int evm_submit_again(struct txmgr *x, struct evm_entry *entry);
uint64_t evm_submit_expiry_ms(const struct txmgr *x);
bool evm_submit_is_requested(const struct txmgr *x, const struct evm_tx *tx);
bool evm_submit_is_cancellation(const struct txmgr *x, const struct evm_tx *tx);

/* outcome.c */
int evm_outcome_find(struct txmgr *x, struct evm_entry *entry);

#endif /* EVM_MANAGER_H */
