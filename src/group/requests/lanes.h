/* lanes.h - what query.c and lanes.c share. */
#ifndef GROUP_REQUESTS_LANES_H
#define GROUP_REQUESTS_LANES_H

#include "group/requests/query.h"

/** Makes q READY. It is never answered from inside this call. */
void mk_lanes_add(struct mk_group *g, struct mk_query *q);
/** Before any query is freed: cancels its run, or takes it out of its lane. */
void mk_lanes_remove(struct mk_group *g, struct mk_query *q);
/** Keeps a copy of a slow query's outcome for mk_query_recall(). */
void mk_lanes_keep(struct mk_group *g, const struct mk_query *q, struct mk_bytes outcome);
void mk_lanes_init(struct mk_group *g);
void mk_lanes_close(struct mk_group *g);

/** Is it too early to run any query on the present state? */
bool mk_query_must_wait(const struct mk_group *g);
/** Appends the machine's answer, as pc(Outcome). */
void mk_query_evaluate(struct mk_group *g, struct mk_bytes query, struct mk_buf *outcome);
/** q->outcome was just computed from the present state: holds it, or answers and frees q. */
void mk_query_conclude(struct mk_group *g, struct mk_query *q);
/** Drops q's outcome. q then waits again, or fails and is freed. */
void mk_query_start_over(struct mk_group *g, struct mk_query *q);

#endif
