/* keep.h - what a host does so that the society loses no work (docs/reference/timers.md).
 *
 * The hosts lift the time limits of the board and the workspace. When a cap fills they warn the
 * members. Each writes the oldest history to its own archive, and only then endorses its removal.
 * From the board's revision 5 on, tasks move to its own archive instead (keep_tasks.h).
 * They also archive the streams, and copy what the old rules may delete while an upgrade is
 * incomplete. Each step follows from the committees' state and the archive, so any of them may be
 * repeated. */
#ifndef SOCIETY_KEEP_H
#define SOCIETY_KEEP_H

#include "keep_erasures.h"
#include "keep_shared.h"
#include "keep_tasks.h"
#include "legacy/legacy.h"
#include "old_notes.h"
#include "erased_posts.h"

struct society_node;

/** What was last archived, and when its removal is due. */
struct society_batch {
    struct mk_id digest;
    uint64_t due_ns;
};

struct society_keeper {
    struct mk_id board, workspace, names, memory; /* deployments */
    struct society_stream_cursor mail, traces;
    unsigned warned; /* a bit for each warning that was sent */
    struct society_batch tasks;
    struct society_erased_posts posts;
    struct society_old_files old_files;
    struct society_old_notes notes;
    struct society_task_keeper segments;
    struct society_erasure_keeper erasures;
    struct society_shared_keeper shared;

    /* While the old rules apply. */
    uint64_t copy_due_ns;
    bool outdated;
    bool copies_artifacts; /* else tasks */
    struct mk_id copy_cursor;
};

/** Call it before the loop first runs. */
void society_keep_open(struct society_node *s);
/** Takes the steps that are due. It blocks. The error is for the host's owner to read. */
[[nodiscard]] int society_keep_work(struct society_node *s, struct mk_fault *reterr);

/* --- between keep.c and the files of its parts ------------------------------------------------ */

/** The host's state. It is needed again after anything that runs the loop. */
[[nodiscard]] int society_keep_look(const struct society_node *s, struct society_local *ret,
                                    struct mk_fault *reterr);

enum society_warning { SOCIETY_WARN_TASKS, SOCIETY_WARN_SEGMENTS, SOCIETY_WARN_MAIL };
/** Mails the members a warning, once. A file remembers that across restarts. */
[[nodiscard]] int society_keep_warn(struct society_node *s, enum society_warning warning,
                                    struct mk_arena *a, struct mk_fault *reterr);

bool society_workspace_retains(const struct society_local *l, struct mk_arena *a);
/** Writes a file to the workspace's file store, and blocks. `name` is for the error. Fails as
 * mk_filestore_add(). */
[[nodiscard]] int society_keep_add_file(struct society_node *s, const struct mk_file_id *id,
                                        struct mk_bytes content, const char *name,
                                        struct mk_fault *reterr);
/** The steps for attachments and mail (keep_workspace.c). */
[[nodiscard]] int society_keep_workspace(struct society_node *s, struct mk_fault *reterr);

#endif
