/* client.h - renting machines from a Compute module.
 *
 *     struct compute_client client = {loop, bond, &key};
 *     struct compute_ask ask = {stable_id, acl_fp, workload, .duration_sec = 3600, .patience_ms =
 * 30000}; struct compute_rental rental;
 *
 *     rv = compute_submit_and_await(&client, &rental, &ask, 40000, &fault);
 *
 * Requests are pinned to the workload's content, and a grant is handed over only when it is
 * certified and passes compute_grant_check(). */
#ifndef ORGANISMS_COMPUTE_CLIENT_H
#define ORGANISMS_COMPUTE_CLIENT_H

#include "compute/compute.h"

#ifdef __cplusplus
extern "C" {
#endif

/** All borrowed. The key signs requests, cards and logs; it need not be the network's. */
struct compute_client {
    struct mk_env *loop;
    struct mk_bond *bond;
    const struct mk_key *key;
};

#define COMPUTE_ASK_TABLE(F, S)                                    \
    F(S, mk_id, stable_id) /* of the workload organism */          \
    F(S, mk_id, acl_fp)                                            \
    F(S, compute_workload, workload)                               \
    F(S, mk_u32, duration_sec)                                     \
    F(S, mk_id, settlement)                                        \
    F(S, mk_u32, patience_ms) /* from a request to its deadline */ \
    F(S, compute_opt_registers, registers)
MK_STRUCT_DECLARE(compute_ask, COMPUTE_ASK_TABLE)
/** Fills in the first three and `registers` from the bytes of a workload file; lent from a.
 * MK_EMALFORMED. */
MK_NODISCARD int compute_workload_read(struct compute_ask *io, const char *path,
                                       struct mk_bytes bytes, struct mk_arena *a,
                                       struct mk_fault *reterr);

#define COMPUTE_RENTAL_TABLE(F, S) \
    F(S, compute_grant, grant)     \
    F(S, mk_u64, cost_microusd) /* as one member reports it */
MK_STRUCT_DECLARE(compute_rental, COMPUTE_RENTAL_TABLE)

/** Requests a machine and blocks until it is granted. MK_ENOTFOUND: the deadline passed;
 * MK_EREFUSED with the rule; MK_ETIMEDOUT: the request is being withdrawn, as by
 * compute_renter_close(), and may still be granted before that. */
int compute_submit_and_await(const struct compute_client *c, struct compute_rental *ret,
                             const struct compute_ask *ask, uint32_t timeout_ms,
                             struct mk_fault *reterr);

/* --- the same from callbacks, and the top-up loop --------------------------------------------- */

struct compute_renter;
/** The functions may be NULL. Only `settled` may close the renter. */
struct compute_renter_options {
    /** 0: one request. Otherwise it tops up: it asks again this long before a grant ends (but not
     * before half of it is over), or when the provider ends it early. After a miss it pauses for 1,
     * 2, 4 ... 64 times the patience. */
    uint32_t renew_ms;
    /** Before each request: set money aside and name the settlement. False puts the request off. */
    bool (*approve)(void *owner, struct mk_id *io_settlement);
    /** Once for each request: 0 and the rental (lent), or as compute_submit_and_await(). */
    void (*settled)(void *owner, int status, const struct compute_rental *rental,
                    const struct mk_fault *fault);
    void *owner;
};
/** Copies its arguments; o may be NULL. It retries through outages without ever asking twice. */
struct compute_renter *compute_renter_open(const struct compute_client *c,
                                           const struct compute_ask *ask,
                                           const struct compute_renter_options *o);
/** Sets the needs (copied) of its later requests; at first they are only avoid_unserved. If they
 * are required, no member can pass the request on without them. MK_EMALFORMED, MK_ELIMIT: they do
 * not fit their type. */
int compute_renter_need(struct compute_renter *r, const struct compute_needs *needs, bool required,
                        struct mk_fault *reterr);
/** The same for their highest price and their rail. At first there are none.
 */
int compute_renter_limit(struct compute_renter *r, const struct compute_limits *limits,
                         bool required, struct mk_fault *reterr);
/** Blocks for the next result, as compute_submit_and_await(). After MK_ETIMEDOUT, call it again. */
int compute_renter_wait(struct compute_renter *r, struct compute_rental *ret, uint32_t timeout_ms,
                        struct mk_fault *reterr);
/** The id of its request once the module has it and while it waits for a grant, else NULL. Lent. */
const struct mk_id *compute_renter_waiting(const struct compute_renter *r);
/** Stops asking, and blocks until its open request, if it has one, is withdrawn. Only closing may
 * follow. MK_EEXISTS: it was granted first, and reterr names the grant. After any other error the
 * request may be granted until its deadline. */
int compute_renter_withdraw_wait(struct compute_renter *r, uint32_t timeout_ms,
                                 struct mk_fault *reterr);
/** Close it before its bond. An open request is withdrawn if the loop runs on for a moment with the
 * bond open. NULL is fine. */
void compute_renter_close(struct compute_renter *r);

/* --- single steps ----------------------------------------------------------------------------- */

#define COMPUTE_POLL_MS 250u
/** Runs the loop for that long, between two tries of a blocking step. */
void compute_pause(const struct compute_client *c);
/** The module_id that the bond is bound to. */
struct mk_id compute_module_id(const struct compute_client *c);
/** What the module's clock has reached for certain: for `millis`, its newest time plus the time
 * that has passed since. This host's wall clock has no part in it (mosaik/clock.h). */
uint64_t compute_now(const struct compute_client *c, const struct compute_report *report);
/** Is that known to be recent? An idle module's clock stands still until a surface is followed. */
bool compute_time_is_sure(const struct compute_client *c, const struct compute_report *report);
struct mk_map;
/** Decodes a followed map's value, of a type without lists; lent as by mk_map_read(). False: the
 * map does not have it, or not yet. */
MK_NODISCARD bool compute_map_read(const struct mk_map *m, void *ret, const struct mk_type *type,
                                   const struct mk_id *id);
/** Signs a command of any kind that has a signature, and fills in the fields that name the signer.
 */
void compute_command_sign(struct compute_command *io, const struct mk_id *module_id,
                          const struct mk_key *key);
/** Blocks; lent from a. Fails as mk_query_wait(). */
int compute_report_wait(const struct compute_client *c, struct compute_report *ret,
                        const struct compute_query *q, uint32_t timeout_ms, struct mk_arena *a,
                        struct mk_fault *reterr);
/** Signs and sends it, and blocks until it is certified. It dates a card or a Deregister first; a
 * card waits until the module's clock has moved past the last one. Fails as mk_execute_wait(). */
int compute_send_wait(const struct compute_client *c, struct compute_command *io,
                      uint32_t timeout_ms, struct mk_fault *reterr);

/** One query or command at a time, which its owner may abandon. Zero but for cb at first. */
struct compute_call {
    /** report is lent, and NULL unless a query succeeded. fault is never NULL. */
    void (*cb)(struct compute_call *call, int status, const struct compute_report *report,
               const struct mk_fault *fault);
    const struct mk_type *flight; /* of the answer that it waits for; NULL: idle */
    struct mk_exec exec;
};
/** 0 and later cb, or as mk_execute(). A command is signed first. */
int compute_call_query(struct compute_call *call, const struct compute_client *c,
                       const struct compute_query *q);
int compute_call_send(struct compute_call *call, const struct compute_client *c,
                      struct compute_command *io);
/** The same for an encoded command (taken) to any component. */
int compute_call_execute(struct compute_call *call, struct mk_bond *bond, struct mk_buf command);
void compute_call_cancel(struct compute_call *call);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_CLIENT_H */
