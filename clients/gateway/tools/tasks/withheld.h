/* withheld.h - withheld tasks (board/withholding.h), as the tools show and change them.
 *
 *   withheld.c  the rule on a view, and the argument `postpone`
 *   resumed.c   when a task stopped being withheld, for the news
 *
 * The rule reads a task's ancestors, so each function here may raise v->pending. */
#ifndef DOOR_TOOLS_TASKS_WITHHELD_H
#define DOOR_TOOLS_TASKS_WITHHELD_H

#include "gateway/tools/tasks/tasks.h"
#include "kit/table.h"

/** Does the call ask for work by a tag that postpones? It then gets the tasks with that tag. */
bool door_withheld_are_asked_for(struct door_call *c);
/** Sets v->copy.family. Opening a view calls it. */
void door_withheld_begin(struct door_board *v);
/** Why the task is withheld, whatever its stage; given. NULL: it is not. */
json_t *door_withheld_reason(const struct door_board *v, const struct board_card *card);
/** Adds `withheld` to the row of a task that is withheld and not claimed. If that reason is an
 * ancestor's, the task's own date goes in `postponed_until`. */
void door_withheld_mark(const struct door_board *v, json_t *io, const struct board_card *card);
/** Have the ancestors arrived that the task's row depends on? */
bool door_withheld_is_known(const struct door_board *v, const struct board_card *card);

/** Warns if the call has set a tag with a malformed date.  */
void door_withheld_warn_of_bad_date(struct door_call *c, struct board_tags tags);
/** Checks the argument `postpone` without a view, by this machine's clock. */
[[nodiscard]] bool door_withheld_check_postpone(struct door_call *c);
/** If the call's `tags` end a postponement without its `postpone` saying so: when that would have
 * ended, or UINT64_MAX. Otherwise 0. */
uint64_t door_withheld_ended_by_tags(const struct door_call *c, const struct board_card *card);
/** Adds a warning to a successful result, unless that value is 0. */
void door_withheld_warn_of_resuming(struct door_call *c, uint64_t until_ms);
/** Applies the argument `postpone` to an update that has all other arguments. */
[[nodiscard]] bool door_withheld_read_postpone(const struct door_board *v, struct board_update *io,
                                               const struct board_card *card);

/** What one step has found out about the tasks that were resumed after a trace. Set the first two
 * fields, and leave the rest zero. */
struct door_resumed {
    const struct door_board *view;
    uint64_t after;
    struct coa_table epics; /* private */
};
/** The trace after r->after that ended the withholding of v->copy.cards[i]; 0: none did, or the
 * task is not ready now. The worker's own edits do not count. */
uint64_t door_resumed_seq(struct door_resumed *r, size_t i);
void door_resumed_done(struct door_resumed *r);

#endif
