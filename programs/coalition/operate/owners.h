/* owners.h - what commands read from a member's status where the owners may not trust each other.
 */
#ifndef PROGRAMS_OWNERS_H
#define PROGRAMS_OWNERS_H

#include "health.h"

#include <internal/tolerance.h>

/** What its present roster tolerates. */
struct mk_tolerance owners_tolerance(const struct mk_component_status *component);
/** The same for an output that has copied a component's `trust`. */
struct mk_tolerance owners_shown_tolerance(const json_t *shown);
/** Warns of each thing that `next` tolerates less than `now`. */
void owners_warn(const struct mk_tolerance *now, const struct mk_tolerance *next);
/** A line on how many members it takes to forge and to fork; none if the status does not say. */
void owners_print_trust(const char *indent, const json_t *shown);
/** The lines that the files need, if the members have a trust that this reference lacks. Lent from
 * out; empty if none. */
const char *owners_missing_lines(struct mk_buf *out, const struct mk_component_status *component,
                                 const struct mk_reference *r);
/** The present roster and its id, as the member at that address reports them. A status. */
int owners_roster(struct mk_roster *ret, struct mk_id *ret_id, struct mk_peer peers[MK_ROSTER_MAX],
                  const struct mk_component_status *component, const struct mk_reference *r,
                  struct mk_str address);
/** Can the committee take the rule now, or raise its quorum to it? A status. */
int owners_can_take(const struct mk_component_status *component, enum mk_trust_rule rule);

/** Collects what a change does to several committees, so that equal ones are described once. All
 * zero is empty. */
struct owners_effects {
    json_t *names;    /* by description */
    bool spares_none; /* a service needs every host, so nothing is said of how many may be down */
};
void owners_effects_add(struct owners_effects *e, const char *name, const struct mk_tolerance *now,
                        const struct mk_tolerance *next);
/** Appends the descriptions and their warnings as lines, and empties e. */
void owners_effects_finish(struct owners_effects *e, struct mk_buf *out);

#endif
