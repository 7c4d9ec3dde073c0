/* snapshot.h - a board's tasks as they are read, with what earlier imports stored in them.
 *
 * An imported task's `extra` is two lines of JSON. The second is the source's record without the
 * texts that are on the board. The first, the origin, says how the record was mapped:
 *
 *     source              which backlog it is from
 *     title, digest       keys of the title, and of the record without its notes
 *     text, result, rest  keys of the task's text, of its result, and of the second line
 *     lengths             by field, its bytes in the text
 *     notes, comments     keys of `notes`, and of each comment (null: it is in the record)
 *     stage, priority, assignee, tags     as they were mapped
 *     links               for each dependency the task's id, or null if the board has no such link
 *     inherited, late     blockers that no dependency names; those that an Update adds
 *     base                after an update, what the next one compares with (version.h)
 *
 * The record begins with the fields that the gateway shows (gateway/tools/tasks/source_fields.h).
 * An update replaces both lines.
 *
 * A key is a short hash. A text over 64 KiB continues in notes whose source id is KEY.1, KEY.2 and
 * so on. Any member can write an origin, so none of this may be assumed of one. */
#ifndef IMPORT_SNAPSHOT_H
#define IMPORT_SNAPSHOT_H

#include "backlog/backlog.h"
#include "board/listing.h"

/** A task may be read twice while it moves between the board and its archive. The copy with the
 * higher rank counts, and among equals the later one. */
enum import_rank { IMPORT_REPLACED, IMPORT_SUPERSEDED, IMPORT_CURRENT };

struct import_task {
    struct board_card card;
    struct board_detail detail;
    struct mk_opt_blob text;
    struct mk_bytes old_result;   /* from before the board had a timeline */
    struct mk_opt_peer stated_by; /* the host that has the only, uncertified record of it */
    bool archived;
    enum import_rank rank;
    struct board_record *records;
    size_t n_records;
    json_t *origin;     /* NULL: it was not imported, or import_task_read_origin() has not run */
    struct mk_str rest; /* what follows the origin */
};

/** What is known of a board besides its tasks. */
struct import_snapshot {
    struct mk_id deployment;
    struct mk_peer me;
    json_t *names;   /* by peer, in hex */
    json_t *readers; /* the set of those who cannot be assigned a task, in hex; may be NULL */
    bool is_admin, is_editor;
    uint64_t now_ms;
    size_t open_max; /* unfinished tasks of one author; 0: unknown */
    size_t archived; /* tasks that have left the board and were not read, if they were counted */
    bool archived_exact; /* else there may be more */
    size_t lost;         /* of those, the ones in segments that no host has */
};

/** Decodes one task from its rows (gateway/tools/tasks/bulk.h), each with its length as a varint;
 * lent from them and from a. False: they are malformed or incomplete. */
[[nodiscard]] bool import_task_decode(struct import_task *ret, struct mk_bytes rows,
                                      struct mk_arena *a);
/** Sets `origin`, which is given, and `rest`. */
void import_task_read_origin(struct import_task *t);
/** The imported note that has this part of a text, or NULL. */
const struct board_record *import_task_part(const struct import_task *t, const char *key,
                                            size_t part);
/** A text with the notes that continue it under that key; lent from a. Only those of `by` count,
 * unless that is NULL. Marks them in `io_used` by their index, unless that is NULL. */
struct mk_str import_task_join(const struct import_task *t, const char *key, struct mk_bytes start,
                               const struct mk_peer *by, bool *io_used, struct mk_arena *a);

#endif
