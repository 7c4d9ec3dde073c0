/* purse.h - an agent's budget in micro-dollars. It says what may be owed and moves no money. Its
 * two parts, `operating` and `experiment`, never lend to each other. Pure. */
#ifndef DOOR_PURSE_H
#define DOOR_PURSE_H

#include "gateway/data/text.h"

/** A purse remembers the ids of this many earnings and as many payments, the latest. That is what a
 * stream retains, so whoever reads a market again counts nothing twice. */
#define DOOR_PURSE_RECENT 65536u
/** And those of its first earnings for ever: a program earns its capital at each start. */
#define DOOR_PURSE_FIRST 1024u

/** {free: {operating, experiment}, earned, hold, first, earn, pay}. hold has the steps that are not
 * paid yet, by id; the last three are sets of hashed ids, oldest first. */
json_t *door_purse_new(void);
/** Judges a step: {do: "earn", id, amount, share_bps}, {do: "hold", id, amount, part} or
 * {do: "pay", id, amount}. MK_EEXISTS: it was done before; MK_EREFUSED and MK_EINVALID with the
 * rule. */
[[nodiscard]] int door_purse_check(const json_t *purse, const json_t *step,
                                   struct mk_fault *reterr);
/** Applies a step that passed the check. Paying returns the rest of the hold to its part. */
void door_purse_apply(json_t *purse, json_t *step);

#endif
