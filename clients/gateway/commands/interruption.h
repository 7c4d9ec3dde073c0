/* interruption.h - after Ctrl-C, `agent do` prints the key that makes a retry safe.
 *
 * An action that was sent can still arrive. The key is never reused unasked, because a script at a
 * terminal may mean to repeat an action. */
#ifndef DOOR_COMMANDS_INTERRUPTION_H
#define DOOR_COMMANDS_INTERRUPTION_H

#include "gateway/commands/commands.h"

#include <signal.h>

struct door_interruption {
    struct mk_str said; /* what the signal handler prints */
    bool catches;
    struct sigaction before;
};

/** For the call of a tool that takes `once`. ret is lent from the tool's arena. */
void door_interruption_prepare(struct door_interruption *ret, struct coa_tool *t,
                               const json_t *call);
/** Around the wait for an answer. Ctrl-C still ends the command by the signal, which a calling
 * shell looks for. They do nothing if i is all zeros. */
void door_interruption_catch(struct door_interruption *i);
void door_interruption_release(struct door_interruption *i);
/** The key with which a call can be repeated safely; lent from it. */
const char *door_interruption_key(const json_t *call);

#endif
