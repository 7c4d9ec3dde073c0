/* liveness.h - the last phase of a swarm run: a minority fails for good, and the rest must serve.
 *
 * The other phases heal every fault, so they cannot show a committee that waits for a member which
 * never returns. Here members die, hang, crawl or are cut off before or during a roster change.
 * The others must then certify writes, answer reads, and complete one more change. */
#ifndef SIM_LIVENESS_H
#define SIM_LIVENESS_H

#include "faults.h"

/** Makes the plan a cheap one: three to seven members, spares, and a short storm. */
void liveness_plan(struct plan *plan, bool trust);
/** Runs on a healed cluster whose clients are idle. Returns NULL, or what did not happen. */
const char *liveness_run(struct cluster *c, const struct plan *plan);
/** Prints a TAP comment on what the runs so far have covered. */
void liveness_print_coverage(void);

#endif
