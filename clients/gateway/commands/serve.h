/* serve.h - the command `gateway`. */
#ifndef DOOR_COMMANDS_SERVE_H
#define DOOR_COMMANDS_SERVE_H

#include "gateway/daemon/lifecycle.h"

/** Creates o.home if it is missing, and serves HTTP until a signal. Returns an exit status. */
int door_command_serve(struct coa_tool *t, struct door_options o);

#endif
