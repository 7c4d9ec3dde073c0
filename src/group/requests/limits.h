/* limits.h - tells a writer which limit its skipped command has met.
 *
 * The refusal is replicated, and members may have stopped the rule for different causes. So the
 * member that answers sends a cause before the outcome (MK_EXEC_STEP_LIMIT). It may be behind the
 * others, and may never have run the command, so each member that stops one reports it to all.
 * A report is not signed, and nothing but that advice depends on it. */
#ifndef GROUP_REQUESTS_LIMITS_H
#define GROUP_REQUESTS_LIMITS_H

#include "group/requests/pending.h"
#include "state/runs.h"

#include <mosaik/cause.h>

/** Of pc(Outcome). */
enum mk_cause mk_limits_cause_of(struct mk_bytes outcome);
/** Does nothing unless that run is a command's, and was stopped here. May be repeated. */
void mk_limits_report(struct mk_group *g, const struct mk_doubt *x);
/** Repeats this member's reports for one that was absent, or has restarted. */
void mk_limits_greet(struct mk_member *m);
void mk_limits_received(struct mk_member *m, const struct mk_stopped *report);
/** Does nothing unless the outcome, pc(Outcome), is a skip or a pause whose cause is known here. */
void mk_limits_tell(const struct mk_waiter *w, struct mk_bytes outcome);
void mk_limits_close(struct mk_group *g);

#endif
