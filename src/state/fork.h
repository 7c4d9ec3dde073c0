/* fork.h - turns a state into the first state of another deployment. Pure. */
#ifndef STATE_FORK_H
#define STATE_FORK_H

#include "state/state.h"

#include <internal/fork.h>

/** It keeps the machine, its revisions, its time, the listed writers, and the surfaces' content
 * and indexes. Nothing else that gave anybody authority is kept: rosters, operators, trust,
 * sessions and admissions. A retirement marker is removed. o must have raft_ids. MK_ERETIRED: a
 * surface retains nothing but the marker, and s is unchanged. */
int mk_state_fork(struct mk_state *s, const struct mk_fork_options *o, struct mk_fault *reterr);

#endif
