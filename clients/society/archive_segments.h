/* archive_segments.h - reads the board's archive from a host's directory, for `society archive`.
 * The host need not run. Functions return an exit status. */
#ifndef SOCIETY_ARCHIVE_SEGMENTS_H
#define SOCIETY_ARCHIVE_SEGMENTS_H

#include "archive.h"

struct society_segment_walk {
    const char *dir;
    const struct mk_id *task; /* NULL: all tasks */
    unsigned bytes;           /* of that id */
    /** The row is as a file of archive/tasks, and is borrowed. `stated_by` names the host if the
     * record is not certified. `replaced` is true if the task has another record. */
    void (*show)(struct coa_tool *t, json_t *row);
    const char *source; /* only the tasks that were imported with this id; or NULL */
    size_t shown;
};

/** Shows each current record, and for one task also those that were replaced. It leaves out what
 * was adopted of a task whose old file the host has. */
int society_segments_walk(struct coa_tool *t, struct society_segment_walk *io);
/** Prints society_missing_tasks(). */
int society_segments_print_missing(struct coa_tool *t, const char *dir);

#endif
