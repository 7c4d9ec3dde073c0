/* fork.h - founds a deployment with the state of another (docs/how-to/fork.md). Not installed. */
#ifndef INTERNAL_FORK_H
#define INTERNAL_FORK_H

#include <internal/stored_files.h>
#include <mosaik/replay.h>

struct mk_fork_options {
    struct mk_id stable_id;
    /** Its roster has one peer. raft_ids is ignored. */
    struct mk_founding founding;
    uint64_t emptied;                  /* bit i: surface i starts empty */
    struct mk_stored_files *ret_files; /* which files went along; may be NULL */
};

/** As the last entry left them; lent from r. */
const struct mk_surfaces *mk_replay_content(struct mk_replay *r);

/** The index of the last entry, and the hash of the whole state after it. */
void mk_replay_position(struct mk_replay *r, uint64_t *ret_index, struct mk_id *ret_state);

/** Durably stores the replayed state below e's directory, as the first snapshot of a new deployment
 * of the same state machine, with the files that it names. A retired log is continued from just
 * before its marker. It blocks, and afterwards r can only be closed. MK_ERETIRED: a surface retains
 * nothing but the marker; MK_EEXISTS: that deployment is stored there already; MK_EIO, MK_ENOSPACE.
 */
int mk_replay_fork(struct mk_replay *r, struct mk_env *e, const struct mk_fork_options *o,
                   struct mk_fault *reterr);

#endif
