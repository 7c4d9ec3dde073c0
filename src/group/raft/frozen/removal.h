/* removal.h - what Raft's driver asks of removal (spec/trust.md, "Removal"). Under
 * trust = "all" all of it does nothing. */
#ifndef GROUP_REMOVAL_H
#define GROUP_REMOVAL_H

#include "group/parts/parts.h"

/** Before anything is applied: reads what is stored. */
void mk_removal_open(struct mk_group *g);
void mk_removal_store_again(struct mk_group *g); /* the group was removed from the store */
void mk_removal_close(struct mk_group *g);
/** true: an order is decided and not carried out. The member has stopped for it, and its stored log
 * must not be opened. */
bool mk_removal_halts(struct mk_group *g);
/** Part of the turn, between applying and sealing. */
void mk_removal_turn(struct mk_group *g);
void mk_removal_wake(struct mk_group *g); /* a link came up */
/** A verified change ends the epoch of `old`. */
void mk_removal_learn(struct mk_group *g, const struct mk_roster *old,
                      const struct mk_roster_change *c);

struct mk_forced;
/** As `force` in struct mk_order_ops. */
int mk_removal_asked(const struct mk_forced *a, struct mk_fault *reterr);

/** Is its Raft of the same generation as ours? */
bool mk_removal_shares_raft(const struct mk_group *g, const struct mk_member *m);

#endif
