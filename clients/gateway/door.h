/* door.h - one agent's way into a coalition: named tools that take and give JSON (spec/agents.md).
 *
 * MCP, A2A and the Python package all call these tools, so they share refs, mandate and `once`.
 * Everything belongs to the thread that turns door_loop(). The manual: docs/tutorials/agents.md. */
#ifndef DOOR_DOOR_H
#define DOOR_DOOR_H

#include "gateway/calls/connection.h"
#include "gateway/calls/request.h"
#include "gateway/daemon/lifecycle.h"
#include "gateway/directory/home.h"

#endif
