/* state_limit.h - the limit that a module's manifest sets on the size of the state
 * (docs/spec/code.md). How the size is counted is replicated, and must never change. */
#ifndef ORGANISM_STATE_LIMIT_H
#define ORGANISM_STATE_LIMIT_H

#include "organism/run.h"

/** The size of the author's maps, retained stream items and timers. */
uint64_t organism_state_size(const struct organism_machine *m, const struct mk_surfaces *s);
/** Refuses a run that would leave the state both larger than it was and over the limit. It does
 * nothing for a native organism. True: it has refused. */
bool organism_state_enforce(struct organism_run *r);

#endif
