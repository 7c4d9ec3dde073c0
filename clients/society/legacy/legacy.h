/* old_files.h - the attachments that releases up to 0.4.0 moved to a host's `archive/artifacts`.
 *
 * The host gives each back to the workspace, unless its owner has removed it there, and then writes
 * HASH.adopted beside it. It also lists the attachments that tasks name and that no
 * host has brought back. The functions block, and may be repeated after any crash. */
#ifndef SOCIETY_OLD_FILES_H
#define SOCIETY_OLD_FILES_H

#include <internal/filestore.h>

/** Below the archive; a line of JSON for each attachment, with a task that names it. */
#define SOCIETY_MISSING_FILES "artifacts-missing.jsonl"

struct society_node;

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

#endif
