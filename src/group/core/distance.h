/* distance.h - how far the other members of a group are, for its host. */
#ifndef GROUP_DISTANCE_H
#define GROUP_DISTANCE_H

#include "group/group.h"
#include "group/parts/parts.h"

/** mk_link_patience_ns() of the farthest member that is up. */
uint64_t mk_members_patience_ns(const struct mk_group *g, uint32_t least_ms, unsigned trips);

#endif
