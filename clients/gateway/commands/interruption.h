/* interruption.h - keeps a retry after Ctrl-C from repeating an action of `agent do`.
 *
 * An action that was sent can still arrive after Ctrl-C, so the command prints its idempotency key.
 * At a terminal it also leaves the key in HOME, where the same command finds it within an hour.
 * Calls without a terminal never use that file, since a program may mean to repeat an action. */
#ifndef DOOR_COMMANDS_INTERRUPTION_H
#define DOOR_COMMANDS_INTERRUPTION_H

#include "gateway/commands/commands.h"

#include <signal.h>

struct door_interruption {
    const char *path;         /* NULL: the key is not kept */
    struct mk_str said, kept; /* what the signal handler prints, and writes to path */
    bool resumes, catches;
    struct sigaction before;
};

/** For the call of a tool that takes `once`. If that call was interrupted before, it gets that
 * call's key as its `word`. ret is lent from the tool's arena. */
void door_interruption_prepare(struct door_interruption *ret, struct coa_tool *t,
                               const struct door_options *o, json_t *io_call);
/** Around the wait for an answer. Ctrl-C still ends the command by the signal, which a calling
 * shell looks for. They do nothing if i is all zeros. */
void door_interruption_catch(struct door_interruption *i);
void door_interruption_release(struct door_interruption *i);
/** Forgets the earlier call's key, unless this result leaves its outcome open. */
void door_interruption_settle(const struct door_interruption *i, const json_t *result);
/** The key with which a call can be repeated safely; lent from it. */
const char *door_interruption_key(const json_t *call);

#endif
