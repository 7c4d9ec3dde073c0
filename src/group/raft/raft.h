/* raft.h - all that the rest of a member may name of this folder. */
#ifndef GROUP_RAFT_RAFT_H
#define GROUP_RAFT_RAFT_H

#include "group/core/order.h"

/** Raft, with the checks that replace a slow or censoring leader, and forced removal. */
extern const struct mk_order_ops mk_raft_ordering;

/** Removes the log, the term and Raft's own facts from the store. The store's errors. */
int mk_raft_erase(struct mk_group *g);

/* --- beat.c ----------------------------------------------------------------------------------- */

/** The heartbeats that all groups of a process share. */
void mk_beats_open(struct mk_hub *h);
void mk_beats_close(struct mk_hub *h);

/* --- removal_talk.c --------------------------------------------------------------------------- */

/** A conversation "removal": 0, or the close code that refuses it. */
unsigned mk_removal_accept(struct mk_group *g, struct mk_conv *c, char detail[MK_REASON_MAX]);

#endif
