/* apply.h - what a state machine can ask of its own member. Neither request is replicated. */
#ifndef INTERNAL_APPLY_H
#define INTERNAL_APPLY_H

#include <mosaik/machine.h>

/** Stops this member before it answers, signs or stores the result of the present entry. A replay
 * ends with the same text, which is copied. */
void mk_apply_halt(struct mk_apply *a, const char *why);
/** Asks for a snapshot that keeps no entries, so that nobody applies those so far again. */
void mk_apply_compact(struct mk_apply *a);

#endif
