/* aside.h - questions and kept tasks (board/aside.h), as the tools show and change them. */
#ifndef DOOR_TOOLS_TASKS_ASIDE_H
#define DOOR_TOOLS_TASKS_ASIDE_H

#include "board/aside.h"
#include "gateway/tools/tasks/tasks.h"

/** The open question as {by, at, untrusted}, or NULL; given. It may raise v->pending. */
json_t *door_task_question(const struct door_board *v, const struct board_card *card);
/** The same as its record, with the whole text; lent for the step. */
const struct board_record *door_task_question_note(const struct door_board *v,
                                                   const struct board_card *card);
/** Adds `question`, `answer`, `work` and `earlier_work` where the task has them. It may raise
 * v->pending.
 */
void door_aside_describe(const struct door_board *v, json_t *io, const struct board_card *card);
/** Is the task ready, but kept for its assignee? This and the next need a full view. */
bool door_task_is_kept(const struct door_board *v, const struct board_card *card);
/** The number of tasks that wait directly for this one. */
size_t door_task_count_blocked(const struct door_board *v, const struct board_card *card);
/** Applies the arguments `question`, `answer` and `keep` to an update that has its note. */
[[nodiscard]] bool door_aside_read(const struct door_board *v, struct board_update *io,
                                   const struct board_card *card);
/** Adds the tag that names the worker in `assignee` or `hand_to`. Call it once the tags are final.
 */
bool door_aside_name_assignee(const struct door_board *v, struct board_tags *io);
/** The same for an update, where `keep` and `question` name the calling worker. */
bool door_aside_name_worker(const struct door_board *v, struct board_update *io);
/** The label of the assignee's worker that the task waits for, or NULL; given. */
json_t *door_task_awaited_worker(struct board_tags tags);
/** For a task of this agent: does it wait for another worker than the calling one? */
bool door_task_awaits_other_worker(const struct door_board *v, struct board_tags tags);
/** Narrows a filter to the tasks that the worker in `assignee` would get; lent for the step. */
void door_aside_filter_worker(struct door_call *c, struct board_filter *io);
/** Tells the caller what follows from the record that its update has made, which may be NULL. */
void door_aside_advise(const struct door_board *v, const struct board_record *r);

#endif
