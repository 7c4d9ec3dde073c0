/* keep.h - what a host does so that the society loses no work (docs/reference/timers.md).
 *
 * The hosts lift the time limits of the board and the workspace, move old tasks to the board's
 * archive (keep_tasks.h), and archive the streams. Each step follows from the committees' state and
 * the archive, so any of them may be repeated. */
#ifndef SOCIETY_KEEP_H
#define SOCIETY_KEEP_H

#include "keep_erasures.h"
#include "keep_shared.h"
#include "keep_tasks.h"
#include "adoption.h"
#include "old_notes.h"
#include "erased_posts.h"

struct society_node;

struct society_keeper {
    struct mk_id board, workspace, names, memory; /* deployments */
    struct society_stream_cursor mail, traces;
    unsigned warned; /* a bit for each warning that was sent */
    struct society_erased_posts posts;
    struct society_old_files old_files;
    struct society_old_notes notes;
    struct society_task_keeper segments;
    struct society_erasure_keeper erasures;
    struct society_shared_keeper shared;
};

/** Call it before the loop first runs. */
void society_keep_open(struct society_node *s);
/** Takes the steps that are due. It blocks. The error is for the host's owner to read. */
[[nodiscard]] int society_keep_work(struct society_node *s, struct mk_fault *reterr);

/* --- between keep.c and the files of its parts ------------------------------------------------ */

/** The host's state. It is needed again after anything that runs the loop. */
[[nodiscard]] int society_keep_look(const struct society_node *s, struct society_local *ret,
                                    struct mk_fault *reterr);

enum society_warning { SOCIETY_WARN_SEGMENTS, SOCIETY_WARN_MAIL };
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
