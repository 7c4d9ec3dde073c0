/* code_in_force.h - members tell each other which code is in force (internal/code_hooks.h).
 *
 * Where a minority may lie, a member cannot verify a snapshot whose code it lacks: it does not know
 * the surfaces. The sender may be honest, so the member accuses nobody. It may also lie, so the
 * member stops only when enough others say that such code is in force. */
#ifndef GROUP_CODE_IN_FORCE_H
#define GROUP_CODE_IN_FORCE_H

#include "group/group_int.h"

/** Tells that member, or all if it is NULL, once a quorum has this member's results under the code.
 * It does nothing for a machine without code hooks. */
void mk_code_in_force_tell(struct mk_group *g, struct mk_member *m);
void mk_code_in_force_received(struct mk_member *m, struct mk_bytes code);
/** Why this member cannot go on, if an honest member runs code that it lacks; else NULL. */
const char *mk_code_in_force_lacked(const struct mk_group *g);

#endif
