/* headroom.h - a member watches its memory and disk, so that writes are refused before either is
 * full.
 *
 * It states how large a state it can hold (capacity.h). Other things use memory and disk too, so
 * one that is short votes to stop growth (state/headroom.h), and keeps a short log. The others
 * agree once too few of them have room. If they can go on without it, they do. It then leaves them
 * shortly before its memory is used up, as a member with a full disk does, until the state fits
 * again (comeback.h). Retained commits are freed before any of this (retention.h). */
#ifndef GROUP_HEADROOM_H
#define GROUP_HEADROOM_H

#include "group/parts/parts.h"

void mk_headroom_turn(struct mk_group *g);
uint64_t mk_headroom_deadline(const struct mk_group *g);
/** Measures in this turn, so that the next vote does not rest on an outdated figure. */
void mk_headroom_measure_soon(struct mk_group *g);
/** The largest state that the owner allows; 0: any that fits. */
void mk_headroom_set_budget(struct mk_group *g, uint64_t bytes);
uint64_t mk_headroom_budget(const struct mk_group *g);
/** An entry of so many bytes was applied. */
void mk_headroom_applied(struct mk_group *g, size_t bytes);

#endif
