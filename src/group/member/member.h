/* member.h - what opening, the turn and the status share. */
#ifndef GROUP_MEMBER_MEMBER_H
#define GROUP_MEMBER_MEMBER_H

#include "group/core/wake.h"
#include "group/parts/parts.h"

/* --- turn.c ----------------------------------------------------------------------------------- */

void mk_turn_init(struct mk_group *g);
void mk_turn_close(struct mk_group *g);

/* --- group.c ---------------------------------------------------------------------------------- */

/** Closes the member and opens it from its store, but for its watches and its removal. With a
 * reason, it stays halted. Inside its turn only as the first step, which then ends the turn. */
void mk_group_reopen(struct mk_group *g, const char *halt);

/* --- handoff.c -------------------------------------------------------------------------------- */

/** Chooses the ordering that the store names. */
void mk_handoff_open(struct mk_group *g);
/** Chooses the ordering of a Founding that is being stored, and records it. */
void mk_handoff_founded(struct mk_group *g);
/** Leaves Raft once the switch is certified. true: the member was reopened, so the turn ends. */
bool mk_handoff_turn(struct mk_group *g);
/** The same for a member that has failed, perhaps by a lie of its Raft leader. */
bool mk_handoff_revives(struct mk_group *g);
/** Asserts that the phase of the switch can follow the one at the last call. */
void mk_handoff_check_phase(struct mk_group *g);
uint64_t mk_handoff_deadline(const struct mk_group *g);

/* --- status.c --------------------------------------------------------------------------------- */

enum mk_why mk_group_why(const struct mk_group *g, char out[256]);

/* --- events.c --------------------------------------------------------------------------------- */

void mk_events_pass_on(struct mk_group *g, const struct mk_group_event *e);

/* --- invariants.c ----------------------------------------------------------------------------- */

/** Aborts if the parts contradict each other. Only between turns. */
void mk_group_check_invariants(struct mk_group *g);

#endif
