/* prepare.h - a roster change that the leader has accepted and not yet logged, and what that shares
 * with the other files about rosters. */
#ifndef GROUP_PREPARE_H
#define GROUP_PREPARE_H

#include "group/group_int.h"

/** As leader: takes a valid proposal (copied) in place of any that is being prepared. 0;
 * MK_EREFUSED: it could not finish, or another one is in the log already. */
int mk_prepare_begin(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr);
/** Is this an authorised proposal to keep the present members, while a change is being prepared? */
bool mk_prepare_is_cancel(const struct mk_group *g, const struct mk_proposal *p);
/** 0; MK_EREFUSED: the change is in the log already. */
int mk_prepare_cancel(struct mk_group *g, struct mk_fault *reterr);
/** Is the peer on the roster that is being prepared, or on standby for one? */
bool mk_prepare_names(const struct mk_group *g, const struct mk_peer *peer);
/** The roster that is being prepared, lent until the next step; NULL: none. */
const struct mk_roster *mk_prepare_roster(const struct mk_group *g);
/** Logs the change once it can finish, or drops it. Returns whether one is still being prepared. */
bool mk_prepare_step(struct mk_group *g);
void mk_prepare_close(struct mk_group *g);

/** members.c: is it this member, or linked and answering pings? m may be NULL. */
bool mk_member_is_live(const struct mk_member *m);
/** members.c: as mk_member_of_peer(), but finds this member too. */
struct mk_member *mk_members_find(const struct mk_group *g, const struct mk_peer *peer);
/** lineage.c: is the peer on the first roster, or on one of the recent ones? */
bool mk_lineage_was_member(const struct mk_group *g, const struct mk_peer *peer);
/** reseat.c: can its Seat be logged? If that needs its signature, it is asked for one. */
bool mk_reseat_can_seat(struct mk_member *m);
/** reseat.c: logs the Seat of the Raft id that it names, once it can be. */
void mk_reseat_seat(struct mk_member *m);

#endif
