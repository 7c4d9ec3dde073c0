/* replication.h - applying entries, or installing a snapshot in their place. */
#ifndef GROUP_REPLICATION_REPLICATION_H
#define GROUP_REPLICATION_REPLICATION_H

#include "group/core/order.h"
#include "group/parts/parts.h"

/* --- apply.c ---------------------------------------------------------------------------------- */

/** Applies committed entries for one slice. The last may stay half applied. */
void mk_apply_turn(struct mk_group *g);
/** Gives a half-applied entry its next slice, if there is one. */
void mk_apply_continue(struct mk_group *g);
/** Nothing is applied before the loop's next turn, when what is sent now has left. */
void mk_apply_yield(struct mk_group *g);
/** A new turn of the loop has begun, so the next slice may be applied. */
void mk_apply_resume(struct mk_group *g);
uint64_t mk_apply_deadline(const struct mk_group *g);

/* --- install.c -------------------------------------------------------------------------------- */

/** Stores it with that description, and makes it the state. The member may fail. */
void mk_snap_install(struct mk_group *g, const struct mk_order_snapshot *meta,
                     struct mk_bytes description);

/* --- trace.c ---------------------------------------------------------------------------------- */

/** Only while g->trace.active: at the end of a turn, and when a command was applied. */
void mk_trace_turn(struct mk_group *g);
void mk_trace_command(struct mk_group *g, uint64_t index, const struct mk_applied *a);
void mk_trace_close(struct mk_group *g);

#endif
