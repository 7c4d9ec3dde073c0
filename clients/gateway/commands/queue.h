/* queue.h - `agent queue`: the owner lists, drops and retries queued changes. */
#ifndef DOOR_COMMANDS_QUEUE_H
#define DOOR_COMMANDS_QUEUE_H

#include "gateway/data/text.h"

#include <coalition/service.h>

extern const char *const door_queue_help[];
int door_command_queue(struct coa_tool *t);
/** Adds `queue` to the answer of `agent status`, unless the queue is empty. */
void door_queue_add_status(json_t *io_status, struct coa_tool *t, const char *home);
/** Warns on standard error if changes are queued and no gateway runs to send them. */
void door_queue_warn_if_unsent(struct coa_tool *t, const char *home);

#endif
