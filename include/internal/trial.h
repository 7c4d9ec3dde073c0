/* trial.h - tries a revision on a replayed state, for `coalition check upgrade`. Not installed. */
#ifndef INTERNAL_TRIAL_H
#define INTERNAL_TRIAL_H

#include <mosaik/replay.h>

/** Applies the entries by which a leader would put the next revision of the innermost machine in
 * force, which must know it. Nothing is stored. MK_EREFUSED: the revision did not begin. */
int mk_replay_revise(struct mk_replay *r, struct mk_fault *reterr);

#endif
