/* keys.h - `agent keys` and `agent trust`. Each returns an exit status. */
#ifndef DOOR_COMMANDS_KEYS_H
#define DOOR_COMMANDS_KEYS_H

#include <coalition/tool.h>

int door_command_keys(struct coa_tool *t);
int door_command_trust(struct coa_tool *t);

#endif
