/* migration.h - a stored committee reaches the floor (spec/committees.md, "The floor").
 *
 *   below the floor --> the leader logs Level and Revise, with a quorum (admin/level.c)
 *   --> waiting commands and queries go on --> each member takes a snapshot
 *
 * Until then MK_RESTRAINT_MIGRATING holds, so old rules only replay. Nothing here is stored: a
 * member that stops before its snapshot replays the old entries, and passes the floor again. */
#ifndef GROUP_PAST_MIGRATION_H
#define GROUP_PAST_MIGRATION_H

#include "group/parts/parts.h"

/** Before each entry is applied. */
void mk_migration_applying(struct mk_group *g);
/** After the entries of a turn. */
void mk_migration_turn(struct mk_group *g);

#endif
