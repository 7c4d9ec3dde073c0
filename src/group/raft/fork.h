/* fork.h - stores a committee of one that starts from a snapshot instead of an empty log. */
#ifndef GROUP_FORK_H
#define GROUP_FORK_H

#include "state/fork.h"

/** See mk_replay_fork(). s becomes the new deployment's state. */
[[nodiscard]] int mk_fork_store(struct mk_env *e, struct mk_state *s,
                                const struct mk_fork_options *o, struct mk_fault *reterr);

#endif
