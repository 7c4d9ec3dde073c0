/* capacity.h - which capacity a member states (state/capacity.h).
 *
 * It is the present size plus a share of what the process has left, and so corrects itself as the
 * state grows, whatever an entry really costs. The groups of a process that can grow quickly get
 * equal shares. A figure is stated again only once it is far off, so idle groups stay quiet. */
#ifndef GROUP_CAPACITY_H
#define GROUP_CAPACITY_H

#include "group/parts/parts.h"

/* Of the memory that the process can have. The rest takes the writes that are under way, and the
 * copies that a snapshot causes. */
#define MK_SHORT_PERCENT 75U

/** Sets g->capacity from the last measurement. */
void mk_capacity_plan(struct mk_group *g);
void mk_capacity_close(struct mk_group *g);

#endif
