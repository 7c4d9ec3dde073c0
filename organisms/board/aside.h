/* aside.h - tasks that are not for others now (revision 6; spec/society.md).
 *
 * A question postpones a task until it is answered. Keeping assigns a task for a limited time, and
 * an answer keeps the task for the asker. Both are tags, so readers of `tasks` see an ordinary
 * postponed or assigned task.
 *
 * From revision 7 a third tag names the assignee's worker that the task waits for. It belongs to
 * the assignment or the question, so an Update sets it only together with one of those: it is then
 * among the Update's tags, whether or not BOARD_SET_TAGS is set. */
#ifndef ORGANISMS_BOARD_ASIDE_H
#define ORGANISMS_BOARD_ASIDE_H

#include "board/board.h"

#define BOARD_ASIDE_REVISION 6u
#define BOARD_WORKERS_REVISION 7u
#define BOARD_EXCLUSIVE_REVISION 8u    /* ClaimNext skips a task that waits for another worker */
#define BOARD_FOR_WORKER "for-worker:" /* followed by a label */
#define BOARD_QUESTION "deferred:question"
#define BOARD_KEPT "kept:" /* followed by "YYYY-MM-DDTHHZ", when the assignment ends */
#define BOARD_KEEP_MS COA_DAY_MS
#define BOARD_PROGRESS_MAX 512u /* bytes */

/** More bits of an Update's `set`. The first three also appear in an edit's `changed`. */
enum {
    BOARD_ASK = 1024,    /* the note is the holder's question; its claim ends */
    BOARD_ANSWER = 2048, /* the note is the answer */
    BOARD_KEEP = 4096,   /* the holder's claim ends, and the task is kept for its key */
    /* No edit, and the claim goes on: the note becomes the first line of the claim's record. With
     * BOARD_KEEP, the task is kept beyond the claim's lease. */
    BOARD_PROGRESS = 8192,
};

bool board_has_question(struct board_tags tags);
/** Has the task a question, and not ended? */
bool board_awaits_answer(const struct board_card *card);
/** Is it BOARD_KEPT with a valid time? */
bool board_tag_keeps(struct mk_str tag);
/** When the task stops being kept for its assignee; 0: it is not kept. */
uint64_t board_kept_until(struct board_tags tags);
/** That time for a task whose worker was last there at `ms`. It is a full hour. */
uint64_t board_keep_deadline(uint64_t ms);
/** Is it BOARD_FOR_WORKER with a valid label? */
bool board_tag_names_worker(struct mk_str tag);
/** Is it either of these two, which the board adds and removes with an assignment? */
bool board_tag_is_of_assignment(struct mk_str tag);
/** The label of the worker that the task waits for, lent from the tags; empty: any worker. */
struct mk_str board_awaited_worker(struct board_tags tags);
/** Replaces the tag that names a worker; an empty label only removes it. The new list is lent from
 * the arena. False: there is no room for it. */
bool board_name_worker(struct board_tags *io, struct mk_str label, struct mk_arena *arena);
struct board_choice;
/** Ranks an assigned task for one worker of its assignee. A task that waits for this worker ranks
 * as if it had never let go of it. False: it waits for another, and ranks last. Without a label,
 * only keeping counts, and alike for all workers. */
bool board_choice_for_worker(struct board_choice *io, const struct board_card *card,
                             const struct board_detail *detail, struct board_opt_label worker);

/* --- for the state machine; before revision 6 these change nothing ---------------------------- */

struct board_machine;
struct mk_apply;

bool board_sets_aside(const struct board_machine *b);
bool board_awaits_workers(const struct board_machine *b);
/** Would the edit do nothing but add the tag `deferred`? */
bool board_edit_only_postpones(const struct board_edit *edit);
/** Adds to a permitted edit what follows from the rule. Only the bits above can be refused. */
int board_aside_plan(const struct board_machine *b, struct mk_apply *a, struct board_edit *io,
                     const struct board_update *u, bool by_holder, struct mk_fault *reterr);
/** Applies an Update with BOARD_PROGRESS. */
int board_aside_progress(struct board_machine *b, struct mk_apply *a, const struct board_update *u,
                         bool by_holder, struct mk_fault *reterr);
/** After the board's time has jumped from `before`, moves the end of a keeping that had just begun,
 * or that follows a running lease. */
void board_redate_keeping(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                          uint64_t before, bool running);
/** A result makes an open question obsolete. The caller publishes the task. */
void board_drop_question(struct board_machine *b, struct mk_apply *a, const struct mk_id *task);
/** Ends the keeping of a task, unless it is kept for `except`, which may be NULL. The caller
 * publishes the task. */
void board_stop_keeping(struct board_machine *b, const struct mk_id *task,
                        const struct mk_peer *except);
/** The holder's attempt ends for that cause. So does the keeping, unless the task still waits for a
 * worker that has not given it up. The caller publishes the task. */
void board_aside_end_attempt(struct board_machine *b, const struct board_entry *e,
                             enum board_cause_tag cause);

#endif /* ORGANISMS_BOARD_ASIDE_H */
