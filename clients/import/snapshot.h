/* snapshot.h - a whole board in memory, with what earlier imports stored in it.
 *
 * An imported task's `extra` is two lines of JSON. The second is the source's record without the
 * texts that are on the board. The first, the origin, says how the record was mapped:
 *
 *     source              which backlog it is from
 *     title, digest       keys of the title, and of the record without its notes
 *     text, result, rest  keys of the task's text, of its result, and of the second line
 *     lengths             by field, its bytes in the text
 *     notes, comments     keys of the field `notes`, and of each comment (null: it is in the
 * record) stage, priority, assignee, tags     as they were imported links               for each
 * dependency the task's id, or null if the board has no such link inherited, late     blockers that
 * came from the parent; those that an Update adds
 *
 * A key is a short hash. A text over 64 KiB continues in notes whose source id is KEY.1, KEY.2 and
 * so on. Any member can write an origin, so none of this may be assumed of one. */
#ifndef IMPORT_SNAPSHOT_H
#define IMPORT_SNAPSHOT_H

#include "backlog/backlog.h"
#include "board/listing.h"

struct import_task {
    struct board_card card;
    struct board_detail detail;
    struct mk_opt_blob text;
    struct mk_bytes old_result; /* from before the board had a timeline */
    struct board_record *records;
    size_t n_records;
    json_t *origin;     /* NULL: it was not imported */
    struct mk_str rest; /* what follows the origin */
};

struct import_snapshot {
    struct mk_id deployment;
    struct mk_peer me;
    json_t *names;             /* by peer, in hex */
    struct import_task *tasks; /* oldest first, once it is indexed */
    size_t n;
    size_t archived;     /* tasks that have left the board, if they were counted */
    bool archived_exact; /* else there may be more */
    json_t *index;       /* by id, in hex */
    struct mk_arena arena;
};

/** Call it once all tasks are there. */
void import_snapshot_index(struct import_snapshot *s);
void import_snapshot_done(struct import_snapshot *s);
/** The task with that id in hex, or NULL. */
const struct import_task *import_snapshot_find(const struct import_snapshot *s, const char *id);
/** The imported note that has this part of a text, or NULL. */
const struct board_record *import_task_part(const struct import_task *t, const char *key,
                                            size_t part);

#endif
