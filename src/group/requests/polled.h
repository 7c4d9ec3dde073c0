/* polled.h - queries that a client asks several members, in order to compare their answers
 * (spec/trust.md, "Queries"). query.c finds their index and runs them, as it does for any other.
 *
 * Members answer from different entries, so under a flow of writes their answers may differ. A
 * query with MK_POLL_FOLLOW therefore stays, and runs again at entries that all members choose
 * alike without a message:
 *
 *   APPLYING --> [DEFERRED] --> runs --> its answer --> FOLLOWING --> runs --> ... */
#ifndef GROUP_REQUESTS_POLLED_H
#define GROUP_REQUESTS_POLLED_H

#include "group/requests/query.h"

void mk_polled_start(struct mk_exec_conv *x, const struct mk_exec_poll *request);
void mk_polled_steer(struct mk_exec_conv *x, const struct mk_exec_steer *request);
/** Warns the owner, if the signatures hold (dissent.c). */
void mk_dissent_received(struct mk_exec_conv *x, const struct mk_exec_dissent *report);

/** A marked entry was applied. */
void mk_polled_marked(struct mk_group *g);
/** Must the next entry wait, since a query is about to run on the present state? */
bool mk_polled_holds_log(struct mk_group *g);
/** Until when it may wait; 0: it does not. */
uint64_t mk_polled_hold_ns(const struct mk_group *g);
void mk_polled_turn(struct mk_group *g); /* after the heads' turn */
uint64_t mk_polled_deadline(const struct mk_group *g);
void mk_polled_init(struct mk_group *g);

/* --- for query.c ------------------------------------------------------------------------------ */

/** May q run on the present state, without asking the other members for an index? */
bool mk_polled_is_recent(const struct mk_group *g, const struct mk_query *q);
/** q has reached its index. False: it runs now. Otherwise it waits, or has been freed. */
bool mk_polled_takes_over(struct mk_group *g, struct mk_query *q);
/** q has just run on the present state. */
void mk_polled_note_run(struct mk_group *g, struct mk_query *q);
/** Sends the outcome of that run. False: q is done, and is to be freed. */
bool mk_polled_answer(struct mk_group *g, struct mk_query *q, struct mk_bytes outcome);
/** Before q is freed. */
void mk_polled_remove(struct mk_group *g, struct mk_query *q);

#endif
