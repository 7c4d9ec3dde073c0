/* prepare.h - a roster change that the leader has accepted and not yet logged, and what that shares
 * with the other files about rosters. */
#ifndef GROUP_PREPARE_H
#define GROUP_PREPARE_H

#include "group/parts/parts.h"

/** As leader: takes a valid proposal (copied) in place of any that is being prepared. 0;
 * MK_EREFUSED: it could not finish, or another one is in the log already. One without signatures is
 * the switch to Simplex. */
int mk_prepare_begin(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr);
/** 0; MK_EREFUSED: the change is in the log already. */
int mk_prepare_cancel(struct mk_group *g, struct mk_fault *reterr);
/** Logs the change once it can finish, or drops it. Returns whether one is still being prepared. */
bool mk_prepare_step(struct mk_group *g);
void mk_prepare_close(struct mk_group *g);

/** voters.c: can its Seat be logged? If that needs its signature, it is asked for one. */
bool mk_voters_can_seat(struct mk_member *m);
/** voters.c: logs the Seat of the Raft id that it names, once it can be. */
void mk_voters_seat(struct mk_member *m);

/** switching.c: begins the switch to Simplex, and keeps it going once its entry is applied. */
void mk_switching_turn(struct mk_group *g);
uint64_t mk_switching_deadline(const struct mk_group *g);
bool mk_switching_is_possible(const struct mk_group *g); /* with the next epoch */
bool mk_switching_is_late(const struct mk_group *g);     /* under the present leader */

/** As the leader: mk_prepare_begin(), unless a new peer is absent or too old. */
int mk_prepare_offer(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr);

#endif
