/* driver.h - orders a committee's log by Simplex (docs/spec/simplex.md, "The driver"). */
#ifndef GROUP_SIMPLEX_DRIVER_H
#define GROUP_SIMPLEX_DRIVER_H

#include "group/core/order.h"

/** The types of its entries in the store. An input has the same type as in a Raft log. */
enum mk_sx_stored {
    MK_SX_INPUT = 1,
    MK_SX_HEADER = 4, /* begins a finalized block; the state skips it */
    MK_SX_RECORD = 5, /* of the core; these follow the log, and are not part of it */
};

extern const struct mk_order_ops mk_simplex_ordering;

/** Stores the beginning of a log that follows Raft's: the snapshot `first`, or none if that is
 * NULL. may_vote: this disk is known to be older than the switch. The store's errors. */
int mk_sx_take_over(struct mk_group *g, struct mk_order_snapshot *first, bool may_vote);

#endif
