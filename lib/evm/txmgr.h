/* txmgr.h - sends an account's transactions, and follows them until they are final.
 *
 * docs/reference/ethereum-transactions.md describes the behaviour and the account's settings. A
 * manager runs one request at a time. Any number of managers and processes may share an account
 * file. */
#ifndef EVM_TXMGR_H
#define EVM_TXMGR_H

#include "evm/rpc.h"

struct evm_request {
    /** All of it is copied. With `replace`, it outbids a pending transaction that is not in the
     * journal, instead of waiting for it. */
    struct evm_send_options tx;
    /** The journal and the settings are beside this file. NULL: a journal in memory, and default
     * settings. Copied. */
    const char *account_file;
    /** Names the operation among those for `tx.to`; NULL: its value and data do. Until a result is
     * acknowledged, requests of one name share one nonce, so at most one of them takes effect. A
     * request with other data replaces the pending transaction. Copied. */
    const char *name;
    evm_wei max_fee;     /* for the whole transaction, if below the account's limit; 0: none */
    uint64_t expires_ms; /* Unix time from which it is cancelled if pending; 0: in an hour */
    bool resume_only;    /* fail with MK_ENOTFOUND unless the journal has this operation */
};

/** The caller's memory, zero but for the first three fields, which are optional. */
struct evm_txmgr {
    /** Comes once for each request, from the loop. It may send again or close the manager.
     *   0             it succeeded in a block of the node's current chain
     *   MK_EREFUSED   no effect: it was refused, reverted, cancelled, or lost its nonce
     *   MK_ELIMIT     nothing was sent: fees stayed above the limit until the timeout
     *   MK_ETIMEDOUT  if `pending`, it may still be mined; the same request resumes it
     * Others: MK_EIDENTITY for another chain, MK_EUNKNOWN if the node has lost the outcome, and
     * errors of the node, the settings or the disk. */
    void (*done)(struct evm_txmgr *m, int status, const struct mk_fault *fault);
    /** Progress for a log: waiting for lower fees, a replacement, a reorganisation. */
    void (*note)(struct evm_txmgr *m, const char *text);
    struct coa_tool *tool; /* prints the progress instead, and interrupts evm_txmgr_wait() */
    /* results, valid from `done` until the next request or the close */
    struct evm_receipt receipt;
    evm_wei fee;          /* that was paid */
    struct mk_bytes data; /* of the mined transaction, which may be an earlier request's */
    bool resumed;         /* the journal already had this operation */
    bool pending;
    struct txmgr *impl; /* private */
};

/** Starts a request, in place of any that is running. After `done`, the manager keeps following
 * the journal's transactions until they are final, and resends those that leave the chain. */
void evm_txmgr_send(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r);
/** The same, but blocks and returns what `done` would get, or MK_ECANCELED. */
int evm_txmgr_wait(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r,
                   struct mk_fault *reterr);
/** Only follows what the journal has, as a service does after a restart. Uses the request's URL,
 * account, chain id and account file. `done` is not called. */
void evm_txmgr_follow(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r);
/** Records that the last request's success was printed or stored. Until then the same request
 * gets the same receipt, even after a crash; from then on it is a new operation. Does nothing
 * after a failure. */
void evm_txmgr_acknowledge(struct evm_txmgr *m);
/** No callback follows. Does not acknowledge. Safe on a zeroed or closed manager. */
void evm_txmgr_close(struct evm_txmgr *m);
/** Closes the manager, and first acknowledges if exit_status is 0. Returns exit_status. */
int evm_txmgr_end_command(struct evm_txmgr *m, int exit_status);

#endif /* EVM_TXMGR_H */
