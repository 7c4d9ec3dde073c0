/* queue.h - changes that are kept while the hosts are away, and delivered once and in order.
 *
 *   admission.c  which calls are queued, and which wait behind the queue
 *   intake.c     turning a call into an entry (directory/queue_files.h)
 *   delivery.c   running the oldest entry until it has an outcome
 *   arrival.c    the checks before each attempt: membership, earlier attempts, mandate
 *   conflicts.c  whether somebody else has changed the fields of an edit
 *   report.c     what the agent sees of its entries
 *   owner.c      dropping and retrying them
 *
 * An entry is delivered by the step of its own tool. All commands for one entry have the same
 * nonce, including the note that a conflict becomes, so the board applies at most one of them. That
 * holds for as long as the task exists, and does not depend on the journal or on a session. */
#ifndef DOOR_TOOLS_QUEUE_QUEUE_H
#define DOOR_TOOLS_QUEUE_QUEUE_H

#include "gateway/calls/call.h"
#include "gateway/directory/queue_files.h"

struct door_board;

/** For door.before_step. False: the tool's step must not run now. */
bool door_queue_before_step(struct door_call *c);
/** For door.after_step, once a call has a result. It may replace that. */
void door_queue_after_step(struct door_call *c);
/** Begins to deliver what an earlier gateway has left. */
void door_queue_open(struct door *d);
/** After the gateway's calls have been freed, and before its loop. */
void door_queue_close(struct door *d);
/** The entries, oldest first; lent. NULL for a guest. */
json_t *door_queue_entries(const struct door *d);

/** Appends up to `limit` conflicts and failures that the call's worker has not received. */
void door_queue_news(struct door_call *c, json_t *io_rows, size_t limit);
/** Marks those among these rows as received. */
void door_queue_news_delivered(struct door *d, const json_t *rows);

/* --- among the files above -------------------------------------------------------------------- */

struct door_queue {
    struct door *door;
    json_t *entries;
    json_t *running; /* the entry of `request`; NULL between attempts */
    struct door_request request;
    struct mk_timer timer;
    uint64_t pause_ms, failed_ns;
    json_t *obstacle; /* the error of the last attempt, if that had no outcome; else NULL */
};

/** Ends the call as queued, or with an error. */
void door_queue_add(struct door_call *c);
/** If the call repeats an open entry's idempotency key, ends it and returns true. */
bool door_queue_repeats(struct door_call *c);
/** The entry with that id, or NULL; lent. */
json_t *door_queue_find(const struct door *d, struct mk_str change);
/** Is `name` a short or whole id of the entry's task? */
bool door_queue_is_about(const json_t *entry, struct mk_str name);
/** In an entry's arguments, replaces each name of the task that `post` creates by `id`. */
void door_queue_rename(json_t *io_entry, const json_t *post, json_t *id);
/** Does an entry of `update_task` do more than add a note? */
bool door_queue_is_edit(const json_t *entry);
/** Do these arguments of `update_task` change a field? */
bool door_queue_changes_field(const json_t *arguments);
/** Sets the `base` of a new edit. seen is its task's version in the copy, or 0. */
void door_queue_set_base(const struct door *d, json_t *io_entry, uint64_t seen);
/** If an entry that will not be applied has a new text, marks those that check items of it. */
void door_queue_mark_dependants(struct door *d, const json_t *entry);
/** Fails an attempt whose edit conflicts, and else sets its `if_version`. */
[[nodiscard]] bool door_queue_check_edit(struct door_board *v);

/** Makes the next attempt soon, because somebody waits for it. */
void door_queue_hurry(struct door *d);
/** Stores an entry that has changed. False: reterr says why not. */
[[nodiscard]] bool door_queue_store(struct door *d, json_t *entry, struct mk_fault *reterr);
/** The same where no call could report a failure, which is then logged. */
void door_queue_update(struct door *d, json_t *entry);
/** Cancels the entry's attempt, which has a copy of its arguments. Another follows. */
void door_queue_interrupt(struct door *d, const json_t *entry);
/** Deletes an entry, and cancels its attempt. False: its file is still there. */
bool door_queue_forget(struct door *d, json_t *entry);
/** Keeps an entry as undelivered. error is taken. */
void door_queue_give_up(struct door *d, json_t *entry, json_t *error);

/** The two hooks for a call that delivers an entry. */
[[nodiscard]] bool door_queue_check_attempt(struct door_call *c);
void door_queue_classify_result(struct door_call *c);
/** Gives up the open entries that were queued under another membership or coalition. */
void door_queue_check_membership(struct door *d);
/** `coalition` and `member_since` of an entry that is queued now; given. */
json_t *door_queue_membership(const struct door *d);

/** If a call of `tasks` names an entry or a task that is not posted yet, ends it. */
bool door_queue_show_entry(struct door_call *c);
/** Adds the entries to the result of `tasks` or `overview`. */
void door_queue_annotate(struct door_call *c);

#endif
