/* take.h - what the two ways to take a task share.
 *
 * take.c claims a task that the caller has named, or that it has chosen from a copy of the backlog.
 * take_next.c lets the board choose. */
#ifndef DOOR_TOOLS_TASKS_TAKE_H
#define DOOR_TOOLS_TASKS_TAKE_H

#include "board/claim.h"
#include "gateway/tools/tasks/action.h"

uint64_t door_take_wait_ms(const struct door_call *c);
/** On a brief connection, a call stops waiting once its worker has news. Has that happened? */
bool door_take_has_news(struct door_call *c);
uint64_t door_take_claim_ms(const struct door_call *c);
/** Sets the tags and the repository that the call asks for; lent for the step. */
bool door_take_match(struct door_call *c, struct board_match *io);
/** The call may first have to wait briefly for its advice. */
void door_take_fail_none(struct door_call *c, const struct board_counts *n);
/** Ends the call with the task that it has claimed, unless it must wait. `ref` is borrowed, and
 * names the task's first trace; with NULL, the traces that are held supply one. parent_title is
 * NULL unless the caller has it. */
void door_take_succeed(struct door_board *v, const struct board_card *card,
                       const struct door_task_texts *texts, json_t *ref,
                       const struct mk_str *parent_title);

/** A step of a call that names no task. False: the call must choose from a copy instead. */
bool door_take_next(struct door_call *c);

#endif
