/* ask.h - a driver's query to one other member of its committee, for what only some members hold.
 *
 * It travels on the members' own link, so no ACL judges it. The other machine answers from what it
 * has applied, and nothing certifies the answer: check it against the state here. Members only. */
#ifndef MOSAIK_ASK_H
#define MOSAIK_ASK_H

#include <mosaik/driver.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_ask {
    /** 0 and the answer, lent; the error of the machine's query; MK_ETIMEDOUT after 10 s. */
    void (*cb)(struct mk_ask *x, int status, struct mk_bytes answer);
    void *impl;
};
/** Sends a query (copied) to that member. 0 and later cb; MK_EUNREACHABLE: there is no link to it,
 * or it is no other member; MK_ELIMIT: the query is longer than MK_COMMAND_MAX. */
int mk_host_ask(struct mk_host *h, struct mk_ask *x, const struct mk_peer *member,
                struct mk_bytes query);
/** No cb follows. Safe on a zeroed or finished request. Call it when the driver stops. */
void mk_ask_cancel(struct mk_ask *x);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_ASK_H */
