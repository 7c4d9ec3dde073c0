/* edited.h - a state machine whose rule can be edited between two starts, and a checker that sees
 * every signature of its members.
 *
 * The command "pay N" appends N to a stream. The edited rule takes a fee from amounts of
 * EDITED_LARGE or more, so the two rules agree until such an amount comes. */
#ifndef SIM_EDITED_H
#define SIM_EDITED_H

#include "cluster.h"

#define EDITED_LARGE 100u

/** A committee of that machine, with the first rule. The cluster's own checkers do not run, since
 * they demand equal states. One at a time; edited_free() ends it. */
struct cluster *edited_new(struct cluster_options o);
void edited_free(struct cluster *c);
/** Starts member i, which is down, with the edited rule or the first one. */
void edited_start(struct cluster *c, unsigned i, bool edited);
/** Both rules have one code hash from now on, as if the fee came from the environment. */
void edited_hide_edits(void);
/** Member i's disk was replaced, so it cannot know what it has signed. */
void edited_excuse(unsigned i);
/** A member has signed two heads of which neither continues the other. */
bool edited_signed_twice(void);
/** Quorums have. */
bool edited_certified_twice(void);
/** The highest index of the payments that a quorum has signed. */
uint64_t edited_certified(void);

#endif
