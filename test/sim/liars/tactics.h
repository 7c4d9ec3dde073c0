/* tactics.h - what the liars do to Simplex itself, beside the lies of lies.c.
 *
 * Each liar runs the real core, whose outgoing messages are dropped or replaced. A tactic lasts
 * until the next draw, and several may be in use at once. */
#ifndef SIM_LIARS_TACTICS_H
#define SIM_LIARS_TACTICS_H

#include "faces.h"

void tactics_begin(struct liars *l); /* borrowed until the next call; NULL: there are none */
void tactics_draw(struct liars *l);
void tactics_tick(struct liars *l);

#endif
