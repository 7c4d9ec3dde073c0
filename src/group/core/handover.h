/* handover.h - a member's part in a change of the operator (mosaik/handover.h). */
#ifndef GROUP_HANDOVER_H
#define GROUP_HANDOVER_H

#include "state/handover.h"

struct mk_group;

/** As mk_group_retire(). */
int mk_group_hand_over(struct mk_group *g, const struct mk_handover *h, struct mk_fault *reterr);
/** Those that are applied here; lent until the loop is entered again. */
struct mk_handovers mk_group_handovers(const struct mk_group *g);
/** The newest operator that this member has known. That is stored beside the log: after a restart
 * without a majority nothing is applied, and a former operator must not recover the committee. */
struct mk_opt_peer mk_group_operator(const struct mk_group *g);
/** Stores it, after an entry or a snapshot that may have changed it. */
void mk_group_note_operator(struct mk_group *g);

#endif
