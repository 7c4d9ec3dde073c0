/* offline.h - limits for rules that run from a stored log, without a committee.
 *
 * The member may not have finished the last inputs of its log, and a crash must not end the command
 * that reads it. So at the first such run the process forks a probe: a copy of itself that applies
 * the rest of the log under the member's limits. If the probe stops at a run, this process abandons
 * that run without starting it. The replay then ends before that entry (mosaik/replay.h).
 *
 * A run that the member has completed gets a hundred times the limits. One for which a member has
 * no limits (`start`, and all runs below protocol 6) gets ten times. */
#ifndef ORGANISM_OFFLINE_H
#define ORGANISM_OFFLINE_H

#include "organism/guard.h"

/** Call it before a log is replayed, on the main thread. probe_all: completed runs are probed too,
 * which doubles their time. Otherwise a crash in one prints a message, and exits with status 1. */
void organism_offline_begin(const struct coa_rule_limits *limits, bool probe_all);
/** Call it directly after the replay, whatever its result, since a probe exits here. True: a run
 * did not finish, and *ret names the first such run and says what to do. */
bool organism_offline_end(struct mk_fault *ret);

bool organism_offline_is_on(void);
/** Takes the place of organism_guard_entry() between those two. */
void organism_offline_run(const struct organism_call *c, const struct mk_id *deployment,
                          const struct mk_attempt *attempt);

#endif
