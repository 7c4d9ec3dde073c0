/* offline.h - reads while the hosts are away (docs/how-to/offline.md).
 *
 *   offline.c  which calls get the copy's answer, when, and in which form
 *   answers.c  the answers that the agent has had, since look-ups leave no copy
 *   copies.c   whole copies, kept fresh and saved for `offline = true` and the owner's page */
#ifndef DOOR_TOOLS_OFFLINE_H
#define DOOR_TOOLS_OFFLINE_H

#include "gateway/calls/outage.h"

/** For door.answer_offline: runs after each step, and may set, replace or withdraw its result. */
void door_offline_answer(struct door_call *c);

/** Stores a current answer of `tasks` or `read` about s, or removes the earlier one if it is NULL.
 */
void door_answer_keep(struct door_call *c, const struct door_surface *s, json_t *answer);
/** {answer, at_ms, versions} for the call's arguments; given. NULL: there is none. */
json_t *door_answer_recall(struct door_call *c);
/** At the end of a step of door_read_copies(): is a copy that it has used older than that record?
 */
bool door_answer_is_newer(const struct door *d, const json_t *record);

extern const struct door_tool door_copies_chore;
/** Has the chore keep whole copies for the next minutes, whatever the mandate says. */
void door_copies_want(struct door *d);
/** Is the chore still fetching its whole copy of s? */
bool door_copy_is_coming(const struct door_surface *s);

#endif
