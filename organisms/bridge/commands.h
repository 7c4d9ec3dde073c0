/* commands.h - the commands of `coalition bridge`. Functions return an exit status. */
#ifndef ORGANISMS_BRIDGE_COMMANDS_H
#define ORGANISMS_BRIDGE_COMMANDS_H

#include "bridge/fleet.h"
#include "disk.h"

extern const struct coa_command bridge_commands[];
int bridge_command_new(struct coa_tool *t);

#endif
