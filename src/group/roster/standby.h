/* standby.h - peers that copy a committee's log without being on its roster.
 *
 * The list is local and not stored. The leader's list decides who gets the log, and a peer that
 * finds itself in its own list reports itself as a replica. */
#ifndef GROUP_STANDBY_H
#define GROUP_STANDBY_H

#include "group/group.h"
#include "group/parts/parts.h"

/** Replaces the list by a copy of at most MK_ROSTER_MAX peers. Like any learner, a listed peer
 * delays protocol upgrades while it is away, so list only those that are linked. */
void mk_standby_set(struct mk_group *g, const struct mk_peer *peers, size_t n);
/** Is this member on standby, linked to the leader, and caught up with it? */
bool mk_standby_is_current(const struct mk_group *g);

#endif
