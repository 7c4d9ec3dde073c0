/* adoption.h - how a host adopts the tasks and attachments that old releases stored (past/). */
#ifndef SOCIETY_ADOPTION_H
#define SOCIETY_ADOPTION_H

#include "society/archive.h"

#include <internal/filestore.h>

struct society_node;

/* --- attachments that releases up to 0.4.0 moved to a host's `archive/artifacts` -------------- */

/* The host gives each back to the workspace, unless its owner has removed it there, and then writes
 * HASH.adopted beside it. It also lists the attachments that tasks name and that no
 * host has brought back. The functions block, and may be repeated after any crash. */

/** Below the archive; a line of JSON for each attachment, with a task that names it. */
#define SOCIETY_MISSING_FILES "artifacts-missing.jsonl"

/** It starts as all zero. */
struct society_old_files {
    uint64_t adopt_ns; /* when the next batch is due; UINT64_MAX: all are adopted */
    size_t next;       /* of the folder's sorted files, the first of that batch */
    bool unfinished;   /* this round has passed a file that it must come back to */
    int error;         /* of such a file */
    struct mk_fault fault;

    bool has_searched;
    uint64_t report_ns;    /* UINT64_MAX: none is missing */
    size_t seen, reported; /* numbers of missing ones */
};

/** Adopts the next batch (old_files.c). */
int society_adopt_files(struct society_node *s, struct mk_fault *reterr);
/** Writes the list, unless it exists (missing_files.c). */
int society_missing_files_find(struct society_node *s, struct mk_fault *reterr);
/** Removes from the list what has come back, and tells the host's owner about the rest. */
int society_missing_files_report(struct society_node *s, struct mk_fault *reterr);

/* --- tasks that left the board before it had an archive of its own ---------------------------- */

/* Before the board's revision 5, each host wrote them to archive/tasks/ID.json. It offers
 * those files to the board, and keeps them. */

/** The record that such a file stands for; lent from a. Hosts that wrote the same task get the same
 * record. Of l it uses only `names`. MK_ECORRUPT. (old_task_file.c) */
[[nodiscard]] int society_old_task_parse(struct board_archived *ret, const struct society_local *l,
                                         struct mk_bytes file, struct mk_arena *a);

/** Offers the next few of the host's files. It blocks. (old_tasks.c) */
int society_adopt_old_tasks(struct society_node *s, struct mk_fault *reterr);

/** The tasks that the board's links and traces name, but that are neither on it nor in its archive.
 * With `reads_files` it also reads the traces in the host's archive. Sorted, and lent from a.
 * (missing_tasks.c) */
struct mk_ids society_missing_tasks(const struct society_local *l, bool reads_files,
                                    struct mk_arena *a);

#endif
