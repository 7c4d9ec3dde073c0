/* outcome.h - the error in an outcome (mosaik/outcome.h). Not installed.
 *
 * A refusal has no answer, so `answer` holds the tag of its cause (cause.h). Earlier releases do
 * not read it there. */
#ifndef INTERNAL_OUTCOME_H
#define INTERNAL_OUTCOME_H

#include <mosaik/outcome.h>

/** Appends the outcome of an error, with its cause. */
void mk_outcome_put_fault(struct mk_buf *out, int err, const struct mk_fault *why);
/** Returns o's code, and gives its error if that is not 0. reterr may be NULL. */
int mk_outcome_fault(const struct mk_outcome *o, struct mk_fault *reterr);

/** The same for an outcome that no state machine has made, so its error is never a rule's. */
int mk_outcome_runtime_fault(const struct mk_outcome *o, struct mk_fault *reterr);

#endif
