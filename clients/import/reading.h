/* reading.h - reads a board's tasks through the gateway, one at a time.
 *
 * The board's maps come first, and then its archive, with the superseded records too. A task that
 * the first pass misses had a record at that moment, and only an erasure changes a segment. So
 * no task is missed while tasks are archived and restored, but one may come twice (import_rank). */
#ifndef IMPORT_READING_H
#define IMPORT_READING_H

#include "import/session.h"
#include "import/snapshot.h"

struct import_reading {
    /** Gets each task with its origin, and the rows that import_task_decode() takes; all is lent.
     * Returns an exit status. */
    int (*visit)(void *arg, const struct import_task *t, struct mk_bytes rows);
    void *arg;
    /** If not NULL, archived tasks matter only if their imported id is a key of `names`, or their
     * id in hex one of `ids`. Others may still be visited. */
    json_t *names, *ids;
    bool count_archived; /* also where that costs a further download */
    bool roles;          /* learn who is an admin, an editor or a reader */
    bool ignore_lost;    /* count the tasks of a segment that no host has, instead of failing */
    bool quiet;          /* show no progress */
};

/** Fills a snapshot that is all zero; its `names` and `readers` are given. Returns an exit status.
 */
[[nodiscard]] int import_read(struct import_session *s, struct import_snapshot *io,
                              const struct import_reading *r);

#endif
