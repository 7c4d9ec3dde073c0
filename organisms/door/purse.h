/* purse.h - an agent's budget in micro-dollars. It says what may be owed and moves no money. Its
 * two parts, `operating` and `experiment`, never lend to each other. Pure. */
#ifndef DOOR_PURSE_H
#define DOOR_PURSE_H

#include "door/text.h"

/** {free: {operating, experiment}, earn, hold, pay}: the last three hold their steps by id. */
json_t *door_purse_new(void);
/** Judges a step: {do: "earn", id, amount, share_bps}, {do: "hold", id, amount, part} or
 * {do: "pay", id, amount}. MK_EEXISTS: it was done before; MK_EREFUSED and MK_EINVALID with the
 * rule. */
int door_purse_check(const json_t *purse, const json_t *step, struct mk_fault *reterr);
/** Applies a step that passed the check. Paying returns the rest of the hold to its part. */
void door_purse_apply(json_t *purse, json_t *step);

#endif
