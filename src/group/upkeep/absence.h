/* absence.h - tells a member that restarts from one that is gone.
 *
 * The room of an absent member does not count, so growth may stop without it (headroom.h,
 * capacity.h). That waits for some seconds, unless the state grows much meanwhile: the members that
 * are left must hold it. */
#ifndef GROUP_UPKEEP_ABSENCE_H
#define GROUP_UPKEEP_ABSENCE_H

#include "group/parts/parts.h"

/** size is that of the state. */
void mk_absence_turn(struct mk_group *g, uint64_t size);
/** When the next brief absence becomes a long one. */
uint64_t mk_absence_deadline(const struct mk_group *g);
/** Is that member linked, or, with_brief, was it a moment ago? */
bool mk_absence_counts(const struct mk_member *m, bool with_brief);

#endif
