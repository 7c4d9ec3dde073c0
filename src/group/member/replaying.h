/* replaying.h - whether a member's state is still older than it was before its restart. */
#ifndef GROUP_REPLAYING_H
#define GROUP_REPLAYING_H

#include "group/group.h"
#include "group/parts/parts.h"

/** A member can lead, and so count as ready, before it has applied the log that it started with. */
bool mk_group_is_replaying(struct mk_group *g);

#endif
