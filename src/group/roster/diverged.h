/* diverged.h - setting aside a log that may continue an ended epoch (spec/committees.md, "Ended
 * epochs"). */
#ifndef GROUP_DIVERGED_H
#define GROUP_DIVERGED_H

#include "group/parts/parts.h"

/** Before the log is recovered. */
void mk_diverged_open(struct mk_group *g);
void mk_diverged_close(struct mk_group *g);
/** Stores that the log is to be set aside, which the next turn does. */
void mk_diverged_note(struct mk_group *g, const char *why);
/** true: the member was opened again, and this turn is over. */
bool mk_diverged_turn(struct mk_group *g);
/** Copies the log of a halted member that is about to drop it at the switch to Simplex. */
[[nodiscard]] int mk_diverged_keep_copy(struct mk_group *g);
/** This member has set a log aside, and is not on the newest roster. */
bool mk_diverged_is_outside(const struct mk_group *g);

#endif
