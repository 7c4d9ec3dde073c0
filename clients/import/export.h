/* export.h - a board as the JSON Lines of beads. Pure.
 *
 * A line names other tasks, and lines are ordered by id. So all tasks are listed first, at a few
 * hundred bytes each, and then each is printed by itself. */
#ifndef IMPORT_EXPORT_H
#define IMPORT_EXPORT_H

#include "import/snapshot.h"

struct import_export_entry {
    struct mk_id task;
    uint64_t posted;
    uint64_t offset, size; /* where the caller keeps the task */
    size_t turn;           /* in which it was added */
    enum import_rank rank;
    uint8_t name_bytes;
    struct mk_str source_id;
    const char *alias; /* NULL: it was not imported */
    const char *id;    /* in the export */
};

/** All zero but `board`, which is borrowed, is empty. */
struct import_export {
    const struct import_snapshot *board;
    struct mk_buf entries; /* of struct import_export_entry; by task, once they are ordered */
    const struct import_export_entry **lines; /* by their id in the export */
    size_t n;
    json_t *taken;   /* the set of the ids in the export */
    json_t *aliases; /* the same ids, by their spelling as tasks of another project */
    struct mk_arena arena;
};

/** Lists a task whose origin has been read. It may come more than once. */
void import_export_add(struct import_export *x, const struct import_task *t, uint64_t offset,
                       uint64_t size);
/** Chooses the ids, and sets `lines` and `n`. The same board gives the same bytes. */
void import_export_order(struct import_export *x);
/** Appends the line of a task whose origin has been read. */
void import_export_line(struct mk_buf *out, const struct import_export *x,
                        const struct import_task *t);
void import_export_done(struct import_export *x);

#endif
