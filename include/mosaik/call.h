/* call.h - a client's request to the driver of one member, beside the log.
 *
 * It is for what each member computes from a secret of its own, and the client can verify: a
 * partial signature. Nothing is committed and nothing is certified. The link proves who calls, and
 * the driver judges the caller (mk_host_judge()). A retired member still gets calls. */
#ifndef MOSAIK_CALL_H
#define MOSAIK_CALL_H

#include <mosaik/driver.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_CALL_MAX (256u << 10) /* bytes of a request, and of an answer */

/* --- clients ---------------------------------------------------------------------------------- */

struct mk_member_call {
    /** 0 and the answer, lent. MK_EUNREACHABLE: the link broke, or that member serves no calls;
     * MK_ETIMEDOUT. `why` is lent. */
    void (*cb)(struct mk_member_call *c, int status, struct mk_bytes answer, const char *why);
    void *impl;
};
/** Sends a request (copied) with the network's tickets to a member of the bond's deployment. 0 and
 * later cb; MK_EUNREACHABLE: there is no link to it, or the link is full; MK_ELIMIT. */
int mk_call_start(struct mk_bond *b, struct mk_member_call *c, const struct mk_peer *member,
                  struct mk_bytes request, uint32_t timeout_ms);
/** No cb follows. Safe on a zeroed or finished call. */
void mk_call_cancel(struct mk_member_call *c);

/* --- drivers ---------------------------------------------------------------------------------- */

/** A call that waits for its answer; memory of the driver. */
struct mk_incoming {
    /** The caller has gone: it must not be answered any more. */
    void (*gone)(struct mk_incoming *in);
    void *impl;
};
struct mk_callee {
    /** Returns where the call waits, to be answered in a later task or turn; NULL: the driver is
     * too busy. caller and request are lent. */
    struct mk_incoming *(*called)(struct mk_callee *s, const struct mk_bearer *caller,
                                  struct mk_bytes request);
    void *impl;
};
/** Serves the calls to h's deployment. MK_EEXISTS: they are served already. */
int mk_callee_start(struct mk_host *h, struct mk_callee *s);
/** Safe on a zeroed one. The driver still answers the calls that wait. */
void mk_callee_stop(struct mk_callee *s);
/** Answers (copied, up to MK_CALL_MAX) and ends the call. With an empty answer the caller gets
 * MK_EUNREACHABLE. Safe on one that has ended. */
void mk_incoming_answer(struct mk_incoming *in, struct mk_bytes answer);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CALL_H */
