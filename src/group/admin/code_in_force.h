/* code_in_force.h - members tell each other which code is in force (internal/code_hooks.h).
 *
 * A member that lacks the new code cannot tell from its log that an upgrade has succeeded, only
 * that it is not skipped yet. Nor can it verify a snapshot of that code, whose surfaces it does not
 * know. So it accuses nobody, and stops when so many others name that code that one of them is
 * honest. */
#ifndef GROUP_CODE_IN_FORCE_H
#define GROUP_CODE_IN_FORCE_H

#include "group/parts/parts.h"

/** Tells that member, or all if it is NULL, once a quorum has this member's results under the code.
 * It does nothing for a machine without code hooks. */
void mk_code_in_force_tell(struct mk_group *g, struct mk_member *m);
void mk_code_in_force_received(struct mk_member *m, struct mk_bytes code);
/** Has it stopped for lack of code? What it last knew of the committee is then out of date. */
bool mk_code_in_force_has_stopped(const struct mk_group *g);
/** For a member in doubt: stops it for that reason, once it has handed over the lead. True: it has
 * stopped, or soon will. */
bool mk_code_in_force_stops(struct mk_group *g);

#endif
