/* guard.h - runs one of an author's rules under the node's limits, and says how it ended.
 *
 * Only `coalition node` turns the limits on. In coa_test_*, `check organism` and `replay`, a rule
 * runs as a plain call, and can end only by returning or by coa_halt(). */
#ifndef ORGANISM_GUARD_H
#define ORGANISM_GUARD_H

#include "organism/run.h"

/** Runs a rule of an entry or a query. If it does not finish, r->result is ORGANISM_HALTED, and
 * r->why has the cause. A crash does not return: the process restarts.
 *
 * A query that does not finish is refused with MK_EREFUSED, which clients do not retry. The text
 * begins with "failed:", and names the query and the cause. */
void organism_guard_run(struct organism_run *r, const char *name, coa_rule *rule,
                        const void *input);

#endif
