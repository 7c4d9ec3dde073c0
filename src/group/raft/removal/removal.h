/* removal.h - what the rest of a member asks of removal (spec/trust.md, "Removal"). Under the
 * default trust all of it does nothing. */
#ifndef GROUP_REMOVAL_H
#define GROUP_REMOVAL_H

#include "group/group_int.h"

/** Before anything is applied: reads what is stored. */
void mk_removal_open(struct mk_group *g);
void mk_removal_store_again(struct mk_group *g); /* the group was removed from the store */
void mk_removal_close(struct mk_group *g);
/** true: an order is decided and not carried out. The member has stopped for it, and its stored log
 * must not be opened. */
bool mk_removal_halts(struct mk_group *g);
/** Has this member confirmed an end of that epoch? Then it seals nothing of it, ever. */
bool mk_removal_has_ended(const struct mk_group *g, uint64_t epoch);
/** Part of the turn, between applying and sealing. */
void mk_removal_turn(struct mk_group *g);
void mk_removal_wake(struct mk_group *g); /* a link came up */
/** A verified change ends the epoch of `old`. */
void mk_removal_learn(struct mk_group *g, const struct mk_roster *old,
                      const struct mk_roster_change *c);
/** A conversation "removal": 0, or the close code that refuses it. */
unsigned mk_removal_accept(struct mk_group *g, struct mk_conv *c, char detail[MK_REASON_MAX]);

/** The epoch in which this member's Raft was last begun afresh; 0: never. */
uint64_t mk_removal_generation(const struct mk_group *g);
/** Is its Raft of the same generation as ours? */
bool mk_removal_shares_raft(const struct mk_group *g, const struct mk_member *m);
/** Did the removal that began this epoch leave it out? */
bool mk_removal_bars(const struct mk_group *g, const struct mk_peer *peer);
/** Must a paused member refuse a snapshot of that point? */
bool mk_removal_refuses(const struct mk_group *g, const struct mk_log_point *p);
/** The certified change to the epoch in which our generation began, lent; NULL: that is not it. */
const struct mk_roster_change *mk_removal_change(const struct mk_group *g, uint64_t epoch);

#endif
