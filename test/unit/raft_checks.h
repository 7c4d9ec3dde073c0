/* raft_checks.h - the safety properties that raft_world.h lists. The world reports what happens;
 * a checker compares it with the history that it keeps there, and steers nothing. */
#ifndef UNIT_RAFT_CHECKS_H
#define UNIT_RAFT_CHECKS_H

#include "raft_world.h"

/** Sets w->found, unless something was found before. what: borrowed. */
void check_fail(struct world *w, const char *what);
/** The members' state machine: a hash of all entries that were applied. */
uint64_t check_state_after(uint64_t state, const struct mk_entry *e);

/** After each event of x: one leader a term, the core's mirror, log matching. */
void check_node(struct world *w, struct world_node *x);
/** A message leaves: it can be decoded, and is no second vote in its term. */
void check_sent(struct world *w, uint64_t from, uint64_t to, const struct mk_buf *bytes);
/** This term and vote are about to replace those of d. */
void check_meta(struct world *w, const struct world_disk *d, uint64_t term, uint64_t vote);
/** x has applied e at x->applied, which is below WORLD_HISTORY. */
void check_applied(struct world *w, const struct world_node *x, const struct mk_entry *e);
/** x has taken its state from a snapshot. */
void check_installed(struct world *w, const struct world_node *x);
/** The read of x was confirmed at this index. */
void check_read(struct world *w, const struct world_node *x, uint64_t index);
/** What a call of the core returned: it may turn a request away, but not fail. */
void check_result(struct world *w, int rv);

#endif
