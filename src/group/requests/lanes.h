/* lanes.h - what query.c shares with lanes.c and polled.c. */
#ifndef GROUP_REQUESTS_LANES_H
#define GROUP_REQUESTS_LANES_H

#include "group/requests/query.h"

/** Makes q READY. It is never answered from inside this call. */
void mk_lanes_add(struct mk_group *g, struct mk_query *q);
/** Before any query is freed: cancels its run, or takes it out of its lane. */
void mk_lanes_remove(struct mk_group *g, struct mk_query *q);
/** Keeps a copy of a slow query's outcome for mk_query_recall(), or of a poll's pc(Vouch). */
void mk_lanes_keep(struct mk_group *g, const struct mk_query *q, struct mk_bytes outcome);
/** That pc(Vouch), lent; empty if none is kept for this poll. */
struct mk_bytes mk_lanes_kept_vouch(const struct mk_exec_conv *x,
                                    const struct mk_exec_poll *request);
void mk_lanes_init(struct mk_group *g);
void mk_lanes_close(struct mk_group *g);

#define MK_QUERY_FULL_TEXT "too many reads in flight here"

/** A client's linearizable query, which waits for mk_query_begin(). NULL: there are too many. */
struct mk_query *mk_query_add(struct mk_exec_conv *x, uint64_t id, struct mk_bytes query);
/** May free q. */
void mk_query_begin(struct mk_group *g, struct mk_query *q, const struct mk_peer *sender);
/** Runs q now, or puts it into its lane. If it is too early, q stays where it is. */
void mk_query_run(struct mk_group *g, struct mk_query *q);
/** Frees q without an answer. */
void mk_query_drop(struct mk_group *g, struct mk_query *q);
/** MK_ERETIRED if this deployment answers no more queries; else 0. */
[[nodiscard]] int mk_query_check_retired(const struct mk_group *g, struct mk_fault *reterr);
/** Is it too early to run any query on the present state? */
bool mk_query_must_wait(const struct mk_group *g);
/** Appends the machine's answer, as pc(Outcome). */
void mk_query_evaluate(struct mk_group *g, struct mk_bytes query, struct mk_buf *outcome);
/** q->outcome was just computed from the present state: holds it, or answers and frees q. */
void mk_query_conclude(struct mk_group *g, struct mk_query *q);
/** Drops q's outcome. q then waits again, or fails and is freed. */
void mk_query_start_over(struct mk_group *g, struct mk_query *q);

#endif
