/* distance.h - how far the other members of a group are, for its host. */
#ifndef GROUP_DISTANCE_H
#define GROUP_DISTANCE_H

#include "group/group.h"
#include "group/parts/parts.h"

/** mk_link_patience_ns() within which a majority answers. No minority can raise it. */
uint64_t mk_members_majority_patience_ns(const struct mk_group *g, uint32_t least_ms,
                                         unsigned trips);
/** mk_link_patience_ns() of the farthest member that is up. Under Simplex that may be a liar, so a
 * round trip counts only up to 1 s, or twice the majority's. */
uint64_t mk_members_patience_ns(const struct mk_group *g, uint32_t least_ms, unsigned trips);

#endif
