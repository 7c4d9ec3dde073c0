/* catch_up.h - whether a member has applied what its leader has committed.
 *
 * Its own log cannot tell: a follower's commit index and configuration say only how far it has got.
 * The answers stay true while writes go on, or a busy member would never be ready for long. */
#ifndef GROUP_CATCH_UP_H
#define GROUP_CATCH_UP_H

#include "group/group.h"
#include "group/parts/parts.h"

/** Part of the turn, after entries are applied. */
void mk_catch_up_turn(struct mk_group *g);
/** Has it caught up under the present leader, since their link last broke? */
bool mk_catch_up_is_done(const struct mk_group *g);
/** Has it done so at any time since it started? */
bool mk_catch_up_was_done(const struct mk_group *g);

/** As the leader: has it applied what earlier leaders committed? */
bool mk_catch_up_has_inherited(struct mk_group *g);

#endif
