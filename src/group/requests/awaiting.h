/* awaiting.h - read transactions that begin at the next change (spec/trust.md, "Waiting for a
 * change").
 *
 * A request only waits here, and then becomes an ordinary Poll (polled.h). So it holds no state,
 * costs nothing while no surface changes, and its answer is as recent as any other. */
#ifndef GROUP_REQUESTS_AWAITING_H
#define GROUP_REQUESTS_AWAITING_H

#include "group/requests/exec.h"

#define MK_AWAITING_OF_CLIENT_MAX 64u

void mk_awaiting_add(struct mk_exec_conv *x, const struct mk_exec_await *request);
/** Drops the request of that id, if it still waits. */
void mk_awaiting_cancel(struct mk_exec_conv *x, uint64_t id);
/** Before x is freed. */
void mk_awaiting_forget(struct mk_exec_conv *x);
void mk_awaiting_turn(struct mk_group *g); /* before that of the polls */
uint64_t mk_awaiting_deadline(const struct mk_group *g);
void mk_awaiting_init(struct mk_group *g);

#endif
