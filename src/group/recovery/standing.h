/* standing.h - what follows when a member gains or loses its vote or its place on the roster. */
#ifndef GROUP_RECOVERY_STANDING_H
#define GROUP_RECOVERY_STANDING_H

#include "group/parts/parts.h"

/** Moves the member to the state that its ordering has computed, if it is in another. */
void mk_standing_note(struct mk_group *g, enum mk_group_state s);

#endif
