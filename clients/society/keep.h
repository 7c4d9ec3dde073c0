/* keep.h - what a host does so that the society loses no work (docs/reference/timers.md).
 *
 * The founder's host lifts the time limits of the board and the workspace. When a cap fills it
 * warns the members, writes the oldest history to its archive, and only then has it removed. Every
 * host archives the streams, and copies what the old rules may delete while an upgrade is
 * incomplete. Each step follows from the committees' state and the archive, so any of them may be
 * repeated. */
#ifndef SOCIETY_KEEP_H
#define SOCIETY_KEEP_H

#include "archive.h"

struct society_node;

struct society_keeper {
    struct mk_id board, workspace, names; /* deployments */
    struct workspace_content terms;
    struct society_stream_cursor mail, traces;
    uint64_t artifacts_index, artifacts_due_ns; /* they are examined when either has passed */
    unsigned warning, warned; /* the one that is being sent; bits of those that were */

    /* While the old rules apply. */
    uint64_t copy_due_ns;
    bool outdated;
    bool copies_artifacts; /* else tasks */
    struct mk_id copy_cursor;
};

/** Call it before the loop first runs. */
void society_keep_open(struct society_node *s);
/** Takes the steps that are due. It blocks. The error is for the host's owner to read. */
int society_keep_work(struct society_node *s, struct mk_fault *reterr);

#endif
