/* action.h - what the tools that change a task share.
 *
 * An act's record names its task and where the stream `traces` stood. The act is done when the
 * agent's own trace appears after that. Sending it again is safe: a post has a nonce, a claim of
 * one's own task only extends it, and results and verdicts need the present fence. If a
 * resumed act has left no trace in a current view, it never happened. Where the stream has moved on
 * too far to tell, the task's timeline does. */
#ifndef DOOR_TOOLS_TASKS_ACTION_H
#define DOOR_TOOLS_TASKS_ACTION_H

#include "gateway/tools/tasks/tasks.h"

#define DOOR_EVENT(name) (1u << board_event_##name) /* in a set of events */

/** A view with the traces since the act began, and with the detail of the act's task. */
bool door_tasks_view(struct door_board *ret, struct door_call *c);
bool door_tasks_light_view(struct door_board *ret, struct door_call *c);
const struct mk_head *door_tasks_head(const struct door_board *v);
/** Has the act left a trace of one of these events? */
bool door_tasks_traced(const struct door_board *v, struct board_trace *ret, unsigned events);
/** The card of the act's task, once it has caught up with that trace. */
bool door_tasks_recorded(struct door_board *v, const struct board_card **ret, uint64_t seq);
/** The first entry that the act has made in its task's timeline; *ret is NULL if there is none. */
bool door_tasks_find_record(struct door_board *v, const struct board_record **ret,
                            const struct board_card *card);
/** For a resumed act that has left no trace: looks for it in the timeline where that is needed, and
 * else makes the step's error final. *ret is NULL unless the act has happened. `traces_tell`: it
 * would have left a trace that door_tasks_traced() finds. */
[[nodiscard]] bool door_tasks_check_resumed(struct door_board *v, const struct board_record **ret,
                                            bool traces_tell);
/** The board's answer, once the act's command has been taken and its traces are here. */
bool door_tasks_answered(const struct door_board *v, struct board_entry *ret);
/** false where the command is out: it then fails the call, or its trace is still to come. */
bool door_tasks_unsent(const struct door_board *v);
/** The task's first trace, to cite it and to show it to a person; NULL: it is held no more. */
const struct door_found *door_tasks_posting(const struct door_board *v,
                                            const struct board_card *card);
/** The same each time that the action is sent. */
uint64_t door_tasks_nonce(const struct door_board *v);
/** Journals the action and sends its command. card is NULL for a post. */
void door_tasks_send(const struct door_board *v, const struct mk_id *id,
                     const struct board_command *command, const struct board_card *card);
/** Fails the call because of the task's state, and says what can be done in that state. */
void door_tasks_refuse(const struct door_board *v, const struct board_card *card, const char *what);
void door_tasks_succeed(const struct door_board *v, const char *state, uint64_t seq);
/** Ends the call with the state that this trace left. */
void door_tasks_finished(struct door_board *v, const struct board_trace *trace);
/** If there is a record, ends the call with it and the task's present state, and returns true. */
bool door_tasks_confirm(struct door_board *v, const struct board_record *earlier);
/** door_tool.refresh: adds the task's present state. */
bool door_tasks_refresh(struct door_call *c, json_t *io);
/** Adds a warning to the call's result if the task that it has ended has open subtasks. */
void door_tasks_warn_of_subtasks(const struct door_board *v, const struct mk_id *task);
bool door_tasks_holds(const struct door_board *v, const struct board_card *card);

/* --- arguments -------------------------------------------------------------------------------- */

bool door_tasks_bytes(struct door_call *c, struct mk_bytes *ret, const char *name, unsigned most);
bool door_tasks_tags(struct door_call *c, struct board_tags *ret);
bool door_tasks_attachments(struct door_call *c, struct board_attachments *ret);
/** *ret_set has the BOARD_SET_... of those that the call names. */
bool door_tasks_fields(struct door_board *v, struct board_fields *ret, uint16_t *ret_set);
bool door_tasks_named(struct door_board *v, const struct board_card **ret);

/** Is the card as new as the version in its detail? They come from two maps. False: wait. */
bool door_tasks_card_is_current(const struct door_board *v, const struct board_card *card);
/** Do `add_tags` or `remove_tags` name a tag? */
bool door_tasks_merges_tags(const json_t *arguments);
/** Checks those two arguments without a view. */
[[nodiscard]] bool door_tasks_check_tag_changes(struct door_call *c);
/** Applies them to the card's tags, and guards the update by the task's version. */
bool door_tasks_merge_tags(const struct door_board *v, struct board_update *io,
                           const struct board_card *card);

#endif
