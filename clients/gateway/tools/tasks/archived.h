/* archived.h - the tasks that have left the board for its archive (board/archive.h).
 *
 *   archived.c  one task, by the certified index
 *   absence.c   what `read` says of the entries that have left a map
 *   pieces.c    fetching records and segments, and their cache
 *   scan.c      a pass over the segments
 *   older.c     lists that go on into the archive
 *   restore.c   bringing a task back for a command
 *
 * A view that has found an archived task also serves its detail, text and timeline for the rest of
 * the step, so the other files treat it as any ended task. Where a function returns int, MK_ESTALE
 * means that the call has failed or must wait. */
#ifndef DOOR_TOOLS_TASKS_ARCHIVED_H
#define DOOR_TOOLS_TASKS_ARCHIVED_H

#include "board/lookup.h"
#include "gateway/tools/tasks/tasks.h"

/* --- one task --------------------------------------------------------------------------------- */

/** Lent for the step. */
struct door_archived {
    struct door_archived *next;
    struct board_archived record; /* up to date */
    struct board_place place;
    struct board_page_key page;   /* of the index, that has the place */
    struct mk_bytes bytes;        /* of the record, as it is stored */
    struct mk_opt_peer stated_by; /* the record is only this host's statement */
};

/** The counts of an author, or with NULL of all; zero on a board without an archive. */
int door_archived_tally(const struct door_board *v, struct board_archive_tally *ret,
                        const struct mk_peer *author);
/** Where the task with this id or short id is. MK_ENOTFOUND. */
int door_archived_locate(const struct door_board *v, struct board_place *ret,
                         const struct mk_id *id, unsigned bytes);
/** The page of the index that has a place which this view has located. */
struct board_page_key door_archived_page_of(const struct door_board *v,
                                            const struct board_place *place);
/** Appends the places of the tasks that may have that imported id. */
int door_archived_locate_imported(const struct door_board *v, struct mk_buf *io_places,
                                  struct mk_str name);
int door_archived_segment(const struct door_board *v, struct board_segment *ret, uint32_t number);
int door_archived_key_changes(const struct door_board *v, struct board_key_changes *ret);
/** Fetches and verifies a record. If no host has it, the call fails. */
[[nodiscard]] int door_archived_load(const struct door_board *v, const struct door_archived **ret,
                                     const struct board_place *place);
/** Of a task that this view has loaded; else NULL. */
const struct door_archived *door_archived_loaded(const struct door_board *v,
                                                 const struct mk_id *id);
/** For board_copy.get: an entry of a loaded task. False: the key is of no such task. */
bool door_archived_serve(const struct door_board *v, unsigned surface, struct mk_bytes key,
                         struct mk_bytes *ret, int *ret_status);

/** Improves on what a search of the board has given: its status, and *io if that is 0. */
int door_archived_find(const struct door_board *v, const struct board_card **io, int status,
                       const struct mk_id *id, unsigned bytes);
/** board_copy_find() on the board and then in the archive, for a task that is only mentioned: a
 * record that no host has gives MK_ENOTFOUND. */
int door_task_find_mentioned(const struct door_board *v, const struct board_card **ret,
                             const struct mk_id *id);
/** The short id of a task, wherever it is. It may raise v->pending. */
struct board_name door_task_exact_name(const struct door_board *v, const struct mk_id *id);
/** Counts the archived tasks with that imported id into *io_matches, and sets *io_task to one. A
 * host's statement counts only if nothing else matches. */
int door_archived_match_imported(const struct door_board *v, struct mk_id *io_task,
                                 size_t *io_matches, struct mk_str name);
/** Fails the call if the view has loaded that task, and it is only a statement. */
bool door_archived_may_change(const struct door_board *v, const struct mk_id *id);
/** Adds `archived`, and for a statement `uncertified` and `stated_by`, to the row of such a task.
 */
void door_archived_mark(const struct door_board *v, json_t *io, const struct board_card *card);

/* --- reading the board's maps directly -------------------------------------------------------- */

/** For a key that any surface lacks. False: the call must wait, or has failed because the key is
 * that of an archived task. */
bool door_archived_confirm_absence(struct door_call *c, const struct door_surface *s,
                                   struct mk_bytes key);
/** How many tasks have left any surface for the archive. False: the call must wait. */
bool door_archived_count_left(struct door_call *c, uint64_t *ret, const struct door_surface *s);

/* --- files ------------------------------------------------------------------------------------ */

/** Both give verified bytes, which are lent until the call ends. They keep the call alive while
 * bytes arrive. MK_ENOTFOUND: no host that answers has them. */
int door_fetch_record(const struct door_board *v, struct mk_bytes *ret,
                      const struct board_segment *s, const struct board_place *place);
/** `segments` is the number of all, or 0 to keep this one on disk only if it is large. */
int door_fetch_segment(const struct door_board *v, struct mk_bytes *ret,
                       const struct board_segment *s, uint32_t number, uint32_t segments);
/** Frees what the second has lent. */
void door_release_segment(const struct door_board *v, const struct board_segment *s);
bool door_is_fetching_segment(struct door_call *c);
/** The call has made progress, so its timeout starts again. */
void door_archived_progress(struct door_call *c);

/* --- a pass over the segments, newest first --------------------------------------------------- */

#define DOOR_RECENT_TASKS 40960u /* that a pass covers by default */

/** A current record; lent for the callback. */
struct door_scanned {
    uint32_t segment;
    unsigned position;
    struct mk_bytes bytes;
    struct board_key_changes key_changes;
};
/** Lent from it and from a. False: it is malformed. */
[[nodiscard]] bool door_scanned_decode(struct board_archived *ret, const struct door_scanned *x,
                                       struct mk_arena *a);

struct door_scanner {
    bool (*visit)(void *arg, const struct door_scanned *x); /* false ends the pass */
    void *arg;
    unsigned stages;              /* segments without these are skipped, */
    const struct mk_peer *author; /* and unless this is NULL, those without this author */
    bool all;                     /* not only the recent tasks */
    bool reads_on;                /* it is unlikely to end early, so segments are fetched ahead */
};
/** What a call keeps of a pass. All zero starts at the newest record. */
struct door_scan {
    bool begun, ended;
    uint32_t top;      /* the number of segments; set it and `begun` to start below that */
    uint32_t low, end; /* the segments that remain, except for new ones */
    unsigned skipped;  /* records of segment end - 1 from this position on are left out; 0: none */
    size_t tasks;      /* that were covered */
    uint64_t bytes;
    size_t left_out, unavailable; /* tasks that are too old, and that no host has */
    bool bounded;                 /* segments from `top` on are not for this pass */
};
/** Goes on with a pass, a few segments in each step. 0: it has ended. */
int door_scan_archive(const struct door_board *v, struct door_scan *io,
                      const struct door_scanner *how);

/* --- lists ------------------------------------------------------------------------------------ */

/** board_copy_list() that goes on into the archive, and counts it. Also MK_EINVALID. */
int door_list_with_archive(struct door_board *v, struct board_page *ret,
                           const struct board_filter *f);

/** A further condition on the tasks of a list. */
struct door_task_test {
    bool (*passes)(const void *arg, const struct board_archived *r);
    const void *arg;
};
/** Adds the archive to a page of the board, which has room for f->limit cards. If the page has no
 * `next`, it is filled from the newest task on, or from f->after if that is a cursor of the
 * archive. test may be NULL. Also MK_EINVALID. */
int door_page_add_archive(struct door_board *v, struct board_page *io, const struct board_filter *f,
                          const struct door_task_test *test);
/** Finds all these tasks together, and appends their cards. One that no host has is counted. */
int door_page_add_tasks(const struct door_board *v, struct board_page *io, struct mk_ids tasks);
/** Adds `left_out`, `unavailable` and a `note` to the answer of a list that does not cover all. */
void door_page_put_omissions(json_t *io, const struct board_page *page);

/* --- restoring -------------------------------------------------------------------------------- */

/** Keeps the command that the call is about to send, to repeat it after a Restore. */
void door_restore_keep(struct door_call *c, struct mk_bytes command);
/** Asks for a task to be restored before the command is repeated. False: it has been repeated too
 * often already. */
bool door_restore_add(struct door_call *c, const struct mk_id *task);
bool door_restore_is_running(struct door_call *c);
/** Sends the next Restore, or at last the command. It must be running. */
void door_restore_step(struct door_board *v);
/** For an action: if the board has refused it because its task is archived, this restores the task
 * and repeats the command. False: that is under way, or the call has failed. */
bool door_restore_for_action(struct door_board *v);

#endif
