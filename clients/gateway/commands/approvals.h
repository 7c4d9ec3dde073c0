/* approvals.h - `agent approvals`, `agent approve` and `agent decline`. Each returns an exit
 * status. */
#ifndef DOOR_COMMANDS_APPROVALS_H
#define DOOR_COMMANDS_APPROVALS_H

#include <coalition/tool.h>

extern const char *const door_approvals_help[];
int door_command_approvals(struct coa_tool *t);
int door_command_approve(struct coa_tool *t);
int door_command_decline(struct coa_tool *t);

#endif
