/* checkout.h - what an opted-in repository adds to tasks (docs/how-to/git.md). */
#ifndef DOOR_TOOLS_TASKS_CHECKOUT_H
#define DOOR_TOOLS_TASKS_CHECKOUT_H

#include "gateway/tools/tasks/tasks.h"

/** Gives a new task the `repo:` tags of its parent, or else the caller's, unless it has one. The
 * tags are lent for the step. */
bool door_tasks_tag_repository(struct door_board *v, struct board_fields *io);
/** Adds a warning to the call's result if that task had no room for the tag. */
void door_tasks_warn_if_untagged(struct door_call *c, const struct board_card *card);
/** Tags that replace those of a card keep its repository, unless they are none. */
void door_tasks_keep_repository(struct door_call *c, struct board_tags *io,
                                const struct board_card *card);
/** The argument `result`, with the line that names its code if that fits into `most` bytes; lent
 * for the step. */
struct mk_str door_result_text(struct door_call *c, size_t most);

#endif
