/* hints.h - asks a host which tasks to look up.
 *
 * The answer is one host's claim.  */
#ifndef DOOR_TOOLS_TASKS_HINTS_H
#define DOOR_TOOLS_TASKS_HINTS_H

#include "gateway/tools/tasks/tasks.h"

/** The ids that a query Named, Concerning, Commit, Subtasks or Cited gives; lent for the step. A
 * call sends each query once for each `round`. MK_ESTALE: wait. MK_ENOTSUP: no host has answered
 * it. */
int door_board_hint(const struct door_board *v, struct board_batch *ret,
                    const struct board_query *q, uint64_t round);

#endif
