/* stored.h - a call that is written down, and run later without its caller. Approvals and queued
 * changes use it. */
#ifndef DOOR_CALLS_STORED_H
#define DOOR_CALLS_STORED_H

#include "gateway/calls/call.h"

/** {tool, arguments, worker, worker_named?, from_shell}; given. */
[[nodiscard]] json_t *door_call_store(const struct door_call *c);
/** Starts such a call as confirmed, with a copy of its arguments. They were checked and scoped when
 * it was stored, so the tool's `prepare` does not run again. This sets all of *r but `done`. */
struct door_call *door_call_start_stored(struct door *d, struct door_request *r,
                                         const struct door_tool *tool, const json_t *stored);
/** May the same call succeed later? error may be NULL. */
bool door_error_is_temporary(const json_t *error);

#endif
