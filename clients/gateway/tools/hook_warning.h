/* hook_warning.h - tells an agent that reserves files if its worktree has lost the commit check. */
#ifndef DOOR_TOOLS_HOOK_WARNING_H
#define DOOR_TOOLS_HOOK_WARNING_H

#include "gateway/calls/call.h"

/** Call it before the action. False: git has not answered yet. It waits half the timeout at most,
 * and only in a repository where the agent was set up. */
bool door_hook_warning_is_ready(struct door_call *c);
/** Adds `warning` to the call's result if the check is known to be gone. */
void door_hook_warning_add(struct door_call *c);

#endif
