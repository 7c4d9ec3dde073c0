/* approvals.h - `agent approvals`, `agent approve` and `agent decline`. Each returns an exit
 * status. */
#ifndef DOOR_COMMANDS_APPROVALS_H
#define DOOR_COMMANDS_APPROVALS_H

#include "gateway/data/text.h"

#include <coalition/tool.h>

extern const char *const door_approvals_help[];
int door_command_approvals(struct coa_tool *t);
int door_command_approve(struct coa_tool *t);
int door_command_decline(struct coa_tool *t);
/** Calls one of the owner's tools at the gateway of HOME. arguments are taken, and *ret is given.
 * Returns an exit status. */
int door_call_as_owner(struct coa_tool *t, json_t **ret, const char *tool, json_t *arguments);

#endif
