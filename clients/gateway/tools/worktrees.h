/* worktrees.h - what a connection is told when its calls name several worktrees, or none.
 *
 * It may be one agent that has moved, or several subagents, and the gateway cannot tell which. So
 * the workers stay separate, and each gets its messages. The answers only point out the others. */
#ifndef DOOR_TOOLS_WORKTREES_H
#define DOOR_TOOLS_WORKTREES_H

#include "gateway/tools/tasks/tasks.h"

/** For a call without `worktree`: these add to `other_worktrees` in `you` of an overview. */
void door_worktrees_put_tasks(const struct door_board *v, json_t *io_you);
void door_worktrees_put_holds(struct door_call *c, json_t *io_you,
                              const struct door_surface *holds);
/** `wait` delivers these rows. Marks the messages that the connection got as another worker. */
void door_worktrees_mark_mail(struct door_call *c, json_t *io_rows);

/** For `hold` and `take_task` of a member that has set up a repository: adds to the result's
 * `warning` if the calling MCP client cannot be told from the member's others. */
void door_worktrees_warn_if_shared(struct door_call *c);

#endif
