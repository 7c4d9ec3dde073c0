/* outcomes.h - the checker: which inputs ran and which were skipped, and whether that changes.
 *
 * Each run on each member makes a step, which names the step before it. So the steps form a tree of
 * all histories that some member has tried. An answer or a certificate makes a step final, with all
 * before it. It is a violation if two final steps disagree about an input. */
#ifndef SIM_SKIPS_OUTCOMES_H
#define SIM_SKIPS_OUTCOMES_H

#include "cluster.h"

enum outcome { OUTCOME_OPEN, OUTCOME_RAN, OUTCOME_SKIPPED };

/** One at a time. liars: bits of members whose word counts for nothing. */
void outcomes_open(struct cluster *c, unsigned liars);
void outcomes_close(void);

/** The step that follows `before`, which is 0 at the start. All members compute the same. */
uint64_t outcomes_step(uint64_t before, uint32_t job, enum outcome outcome);
/** That commit of the stream shows that step. */
void outcomes_commit(const struct mk_id *commit, uint64_t step);

/** by: what makes it final, for the message. */
void outcomes_finalize(uint64_t step, const char *by);
void outcomes_finalize_skip(uint32_t job, const char *by);
/** A member has signed a head. */
void outcomes_signed(unsigned member, const struct mk_head *h);
/** A member has applied an entry. Honest ones must list the same skips. */
void outcomes_applied(const struct process *p);

enum outcome outcomes_of(uint32_t job);
/** The number of skips up to that step. */
uint64_t outcomes_skips(uint64_t step);

#endif
