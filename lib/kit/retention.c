/* retention.c - see retention.h. */
#include "kit/retention.h"

#define STEP_MS COA_MINUTE_MS /* the most that one step of machine time counts */

MK_STRUCT_DEFINE(society_retention, "Retention", SOCIETY_RETENTION_TABLE)

void society_retention_advance(struct society_retention *r, uint64_t now_ms)
{
    r->grace_ms = mk_sub_sat(r->grace_ms, mk_min(now_ms - r->now_ms, STEP_MS));
    r->now_ms = now_ms;
}

uint64_t society_retention_due(const struct society_retention *r)
{
    return r->grace_ms > 0 ? mk_add_sat(r->now_ms, STEP_MS) : UINT64_MAX;
}
