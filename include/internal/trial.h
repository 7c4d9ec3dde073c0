/* trial.h - tries changed rules on a log, for `check upgrade` and `replay`. Not installed. */
#ifndef INTERNAL_TRIAL_H
#define INTERNAL_TRIAL_H

#include <mosaik/replay.h>

/** Applies the entries by which a leader would put the next revision of the innermost machine in
 * force, which must know it. Nothing is stored. MK_EREFUSED: the revision did not begin. */
int mk_replay_revise(struct mk_replay *r, struct mk_fault *reterr);
/** The last entry whose result the member has signed, if the replay gives another result there;
 * else 0. The member would stop if it were started with this machine. */
uint64_t mk_replay_contradicted(const struct mk_replay *r);

#endif
