/* owner_answers.h - only a person may end a task's question, or accept the agent's own result,
 * unless the mandate has `answers = "agent"`. */
#ifndef DOOR_TOOLS_TASKS_OWNER_ANSWERS_H
#define DOOR_TOOLS_TASKS_OWNER_ANSWERS_H

#include "gateway/tools/tasks/tasks.h"

/** Does the mandate keep this caller from doing those? */
bool door_answers_are_reserved(const struct door_call *c);
/** Fails a call that would end a question, and returns false. At a terminal, it asks instead. */
bool door_answers_refuse(struct door_call *c);
/** Refuses in that way a command that only a person may send. card may be NULL. */
bool door_answers_allow(const struct door_board *v, const struct board_command *command,
                        const struct board_card *card);

#endif
