/* retention.h - whether time may delete or accept what a board or a workspace holds.
 *
 * Their time limits are part of the deployment's id, so the operator lifts them with a command,
 * Retain. That command can only follow the revision that adds it. A machine that gains the revision
 * with work in it therefore suspends its timers for a grace period, which an outage hardly
 * shortens. docs/reference/timers.md is the manual. */
#ifndef ORGANISMS_SOCIETY_RETENTION_H
#define ORGANISMS_SOCIETY_RETENTION_H

#include <coalition/service.h>

#define SOCIETY_GRACE_MS COA_HOUR_MS
/** Stands for "no deadline" in published times. Readers compute with those, so it cannot
 * be UINT64_MAX. */
#define SOCIETY_CENTURY_MS (36500 * (uint64_t)COA_DAY_MS)

#define SOCIETY_RETENTION_TABLE(F, S)         \
    F(S, mk_bool, retains)                    \
    F(S, mk_u64, grace_ms) /* that is left */ \
    F(S, mk_u64, now_ms)
MK_STRUCT_DECLARE(society_retention, SOCIETY_RETENTION_TABLE)

static inline bool society_timers_run(const struct society_retention *r)
{
    return !r->retains && r->grace_ms == 0;
}

/** Counts a step of machine time against the grace period. */
void society_retention_advance(struct society_retention *r, uint64_t now_ms);
/** The machine time of the grace period's next step, or UINT64_MAX. */
uint64_t society_retention_due(const struct society_retention *r);

/** Should history move to an archive? The mark, two thirds, is below the share of a single key, and
 * leaves room for the largest artifact in the default quota. */
static inline bool society_needs_archiving(uint64_t used, uint64_t allowed)
{
    return used > allowed - allowed / 3;
}

#endif
