/* guard.h - runs one of an author's rules under the node's limits, and says how it ended.
 *
 * A node turns the limits on, and so do the commands that apply a stored log (offline.h). In
 * coa_test_* and `check organism`, a rule runs as a plain call, and can end only by returning or by
 * coa_halt(). The limits are local: they make a member abandon a run, and only the committee can
 * then skip it (internal/apply.h). */
#ifndef ORGANISM_GUARD_H
#define ORGANISM_GUARD_H

#include "organism/run.h"

#include <internal/guard.h>

/* The default time_ms. A rule of several seconds passes, and a committee that meets an endless one
 * serves again within half a minute. */
#define ORGANISM_TIME_MS 15000u
#define ORGANISM_OUT_OF_STACK "it overflowed the stack"
#define ORGANISM_OUT_OF_MEMORY "it ran out of memory"

struct coa_rule_limits;

/** Turns the limits on for the rules that this thread runs. dir is the node's, and command is what
 * a restart executes. If a rule ended the previous process, *ret_previous says so. MK_EIO. */
int organism_guard_open(struct mk_fault *ret_previous, const struct coa_rule_limits *limits,
                        const char *dir, const char *const *command, struct mk_fault *reterr);
/** The same for a trial, which writes no file and does not restart. `dies` is called instead, in a
 * signal handler or on another thread, and must end the process. */
int organism_guard_open_trial(void (*dies)(struct mk_guard_outcome why), struct mk_fault *reterr);
void organism_guard_set_limits(const struct coa_rule_limits *limits);
/** Why a rule of an entry has ended its process. The text is static, or lent from a. */
const char *organism_guard_describe(struct mk_arena *a, struct mk_guard_outcome death);
/** Makes the next process forget what has gone wrong in this one. */
void organism_guard_close(void);
/** The time limit of a query. */
uint32_t organism_guard_query_ms(void);

struct organism_call {
    struct organism_run *run;
    const char *name;
    coa_rule *rule;
    const void *input;
};

/* If the rule does not finish, the run's result is ORGANISM_HALTED, and its `why` and `cause` say
 * what happened. After a crash these do not return, because the process restarts. */

/** Runs it under so many times the limits. They must be on. */
struct mk_guard_outcome organism_guard_run(const struct organism_call *c, uint32_t factor);
/** Ends a run without starting it, with the outcome that it had in another process. */
void organism_guard_halt(struct organism_run *r, struct mk_guard_outcome outcome);
/** For `start` and a new committee's upgrades, which have no limits in a node unless they are a
 * WebAssembly module's. */
void organism_guard_start(const struct organism_call *c, const struct mk_id *deployment,
                          uint64_t entry);
/** For a rule of an entry. It does not run the rule if an earlier process died in that attempt.
 * True: it used over a hundredth of a limit. */
bool organism_guard_entry(const struct organism_call *c, const struct mk_id *deployment,
                          const struct mk_attempt *attempt);
/** The time limit that such a run has had. */
uint64_t organism_guard_entry_ms(const struct organism_run *r, const struct mk_attempt *attempt);
/** A query that has once ended a process or left memory behind runs in a child process. So does one
 * for which the machine's `query_is_risky` is set. */
void organism_guard_query(const struct organism_call *c);
/** Suspends a module's rule if its slice is over. Its limits stand still meanwhile. False: the rule
 * must end, because it was cancelled or is over a limit. */
bool organism_guard_yield(void);

#endif
