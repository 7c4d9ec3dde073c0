/* state_limit.h - does what a run adds fit into the committee's room (internal/room.h), and into
 * the limit of its module (docs/spec/code.md)? The verdict is replicated. */
#ifndef ORGANISM_STATE_LIMIT_H
#define ORGANISM_STATE_LIMIT_H

#include "organism/run.h"

/** The size of the author's maps, retained stream items and timers. */
uint64_t organism_state_size(const struct organism_machine *m, const struct mk_surfaces *s);
/** How many bytes a run may add now. */
uint64_t organism_state_room(const struct organism_machine *m, struct mk_apply *a);
/** Before the rule of an entry runs. */
void organism_state_begin(struct organism_run *r, const struct mk_apply *a);
/** After each change: refuses a run that has grown far beyond the room, and sets r->need. */
void organism_state_count(struct organism_run *r, const struct organism_change *change);
/** A native rule goes on after that, and must find its writes in order to end. So that they take
 * little memory, its new entries share one large value. True: io->value is set to that. */
bool organism_state_reuse_value(struct organism_run *r, struct organism_change *io);
/** After the rule: refuses a run that adds more than there is room for, and sets r->need. */
void organism_state_enforce(struct organism_run *r, const struct mk_apply *a);
/** After the rule, under the guard: ends a run whose changes this process has no memory to make. */
void organism_state_require_memory(struct organism_run *r);

#endif
