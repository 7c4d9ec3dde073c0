/* payer.h - a requester's side of the rail (rail.h).
 *
 *     struct compute_payer payer;
 *
 *     rv = compute_payer_open(&payer, loop, "rail.toml", NULL);
 *     if (rv == 0)
 *         rv = compute_payer_rent(&payer, &rental, &rent, 50000, NULL);
 *     compute_payer_close(&payer);
 *
 * All functions block. They return 0, or an error whose message is in `fault`. MK_ETIMEDOUT: the
 * node was away, fees were above the ceiling, or a transaction is not mined yet. MK_ECANCELED: the
 * tool was interrupted. Amounts are micro-dollars. */
#ifndef ORGANISMS_COMPUTE_PAYER_H
#define ORGANISMS_COMPUTE_PAYER_H

#include "compute/rail.h"
#include "compute/renter.h"

/** The caller's memory, which stays in place until it is closed. */
struct compute_payer {
    struct mk_fault fault;
    /** What the last rent or pay got so far, also after a failure; zero: nothing. */
    struct mk_id settlement, grant;
    bool resumable; /* it failed, and the same call continues it */
    /* private */
    struct mk_env *loop;
    struct coa_tool *tool;
    struct compute_rail rail;
    struct evm_txmgr manager;
    uint64_t block; /* of the last receipt or time: reads see at least this one */
    bool reached;   /* the node has answered, and is on the rail's chain */
    struct mk_arena arena;
};

/** tool prints progress and may be NULL. Fails as compute_rail_load(). Close it in any case. */
int compute_payer_open(struct compute_payer *ret, struct mk_env *loop, const char *rail_file,
                       struct coa_tool *tool);
void compute_payer_close(struct compute_payer *p);

/* --- journalled: after a crash or a failure, the same call continues (purchase.c) ------------- */

/** Locks `amount`, requests a machine, and awards the grant. If the request expires, it takes the
 * money back. With amount 0 it uses the ask's settlement, and makes no refund.
 *
 * If the client's key is a temporary one, pass it as `spare`: it is replaced by a key that a
 * repeated call gets again. MK_ENOTFOUND: no grant came, or it cannot be paid. */
int compute_payer_rent(struct compute_payer *p, struct compute_rental *ret,
                       const struct compute_rent *rent, uint64_t amount, struct mk_key *spare);
/** Only locks; the result is in p->settlement. */
int compute_payer_pay(struct compute_payer *p, uint64_t amount, uint64_t lifetime_ms);
/** The same, but these arguments give the same payment for ever, whatever becomes of it. */
int compute_payer_pay_once(struct compute_payer *p, const char *once, uint64_t amount,
                           uint64_t lifetime_ms);

/* --- single steps (payer.c, award.c) ---------------------------------------------------------- */

/** Verifies a running grant and awards its request's payment, unless that is done. Sets
 * p->settlement. MK_ENOTSUP: its provider is not on this rail. MK_ENOTFOUND: the grant is over, or
 * costs too much, or it is too late for an award. */
int compute_payer_award(struct compute_payer *p, uint64_t *ret_price,
                        const struct compute_client *c, const struct mk_id *grant);
/** Returns what is left of a payment; *ret is the payment as it was before. MK_EFULL: it stays
 * locked, and `fault` says how long. */
int compute_payer_refund(struct compute_payer *p, struct compute_payment *ret,
                         const struct mk_id *id);
/** Locks once for each name, and sets p->settlement. Store that, then acknowledge p->manager. */
int compute_payer_lock(struct compute_payer *p, const char *name, uint64_t amount,
                       uint64_t lifetime_ms);
/** How many payments the account has made. */
int compute_payer_count(struct compute_payer *p, uint64_t *ret);
/** One of them. It waits for one that a lagging node may lack. MK_ENOTFOUND. */
int compute_payer_find(struct compute_payer *p, struct compute_payment *ret,
                       const struct mk_id *id);
/** Any payment, or zero, at a block such as "finalized"; NULL is the newest. */
int compute_payer_look(struct compute_payer *p, struct compute_payment *ret, const struct mk_id *id,
                       const char *block);
/** The number of the newest block. */
int compute_payer_head(struct compute_payer *p, uint64_t *ret);
/** The timestamp of the newest block, which later reads include; and of `block`, which is taken. */
int compute_payer_time(struct compute_payer *p, uint64_t *ret_s);
int compute_payer_time_at(struct compute_payer *p, uint64_t *ret_s, json_t *block);
struct compute_currency {
    bool is_token; /* or else the chain's coin */
    struct evm_address token;
    uint64_t units; /* of one micro-dollar */
};
int compute_payer_currency(struct compute_payer *p, struct compute_currency *ret);
/** Calls the node. params is taken, and *ret given. MK_EPROTOCOL: the node refused. */
int compute_payer_ask(struct compute_payer *p, json_t **ret, const char *method, json_t *params);
/** Does the deployed contract have this function? */
int compute_payer_supports(struct compute_payer *p, bool *ret, const char *signature);
/** Has a transaction mined, and acknowledges it. MK_EREFUSED: it had no effect. */
int compute_payer_send(struct compute_payer *p, struct evm_request request);
/** After an attempt that ended with rv: is another one due? A refusal can be the result of a stale
 * read or of a reorganisation, so it pauses and allows a few. *io_tries starts at 0. */
bool compute_payer_retries(struct compute_payer *p, int rv, unsigned *io_tries);
/** Runs the loop for a second. False: the tool was interrupted. */
bool compute_payer_pause(struct compute_payer *p);

#endif
