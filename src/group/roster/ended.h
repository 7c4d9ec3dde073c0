/* ended.h - a member that knows of a roster change which it has not applied (spec/committees.md,
 * "Ended epochs"). */
#ifndef GROUP_ENDED_H
#define GROUP_ENDED_H

#include "group/parts/parts.h"

#define VOTED_ALONE "it was the only voter, and has forgotten the change"

#define FACT_CHANGES "changes" /* pc(Seq(RosterChange)): verified, and not applied yet */

void mk_ended_open(struct mk_group *g);
void mk_ended_close(struct mk_group *g);
/** c was verified against the roster `old`, and is the newest change that is known here. */
void mk_ended_learn(struct mk_group *g, const struct mk_roster *old,
                    const struct mk_roster_change *c);
/** The first step of a turn. */
void mk_ended_turn(struct mk_group *g);
/** A leader says that this member's log is not the committee's. true: the log will be set aside,
 * and the caller has nothing more to do. */
bool mk_ended_contradicted(struct mk_group *g, const char *how);
/** The highest epoch that the log proposes, applied or not. */
uint64_t mk_ended_logged_epoch(const struct mk_group *g);

#endif
