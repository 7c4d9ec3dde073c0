/* limits.h - tells a writer which limit its skipped command has met.
 *
 * The refusal is replicated, and members may have stopped the rule for different causes. So the
 * member that answers sends what it saw before the outcome (MK_EXEC_STEP_LIMIT). */
#ifndef GROUP_REQUESTS_LIMITS_H
#define GROUP_REQUESTS_LIMITS_H

#include "group/requests/pending.h"

#include <mosaik/cause.h>

/** Of pc(Outcome). */
enum mk_cause mk_limits_cause_of(struct mk_bytes outcome);
/** Does nothing unless the outcome, pc(Outcome), is a skip or a pause whose cause is known here. */
void mk_limits_tell(const struct mk_waiter *w, struct mk_bytes outcome);

#endif
