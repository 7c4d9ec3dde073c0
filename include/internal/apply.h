/* apply.h - what a state machine can ask of its own member. No request is replicated. */
#ifndef INTERNAL_APPLY_H
#define INTERNAL_APPLY_H

#include <mosaik/machine.h>

/** Stops this member before it answers, signs or stores the result of the present entry. A replay
 * ends with the same text, which is copied. */
void mk_apply_halt(struct mk_apply *a, const char *why);
/** Asks for a snapshot that keeps no entries, so that nobody applies those so far again. */
void mk_apply_compact(struct mk_apply *a);
/** Names the rule that runs now, for the message if its result differs. name is copied. */
void mk_apply_name_rule(struct mk_apply *a, const char *name);

#endif
