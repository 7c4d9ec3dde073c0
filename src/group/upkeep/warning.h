/* warning.h - why writes cannot succeed, and what else the operator is warned of. */
#ifndef GROUP_UPKEEP_WARNING_H
#define GROUP_UPKEEP_WARNING_H

#include "group/group.h"
#include "group/parts/parts.h"

/* Takes the linked members and the quorum, as unsigned. */
#define MK_FORMAT_BELOW_QUORUM "%u members are linked and the quorum is %u: start the others"

/** After rules have run: the time that they took must not count as a disk that hangs. */
void mk_warning_note_busy(struct mk_group *g);
/** Why writes cannot succeed although there is a leader, and in ret the words for it; or else
 * MK_WHY_NONE. */
enum mk_why mk_group_writes_refused(struct mk_group *g, char ret[MK_REASON_MAX]);
/** Is that so, or do they wait too long for certificates (certificates/stall.h)? */
bool mk_group_writes_blocked(struct mk_group *g, char ret[MK_REASON_MAX]);

#endif
