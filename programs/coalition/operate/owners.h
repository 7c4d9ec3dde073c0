/* owners.h - what commands read from a member's status where the owners may not trust each other.
 */
#ifndef PROGRAMS_OWNERS_H
#define PROGRAMS_OWNERS_H

#include "health.h"

/** The trust that a component's status states. */
struct mk_trust owners_trust(const json_t *component);
/** A line on how many members it takes to forge and to fork; none if the status does not say. */
void owners_print_trust(const char *indent, const json_t *component);
/** The lines that the files need, if the members have a trust that this reference lacks. Lent from
 * out; empty if none. */
const char *owners_missing_lines(struct mk_buf *out, const json_t *component,
                                 const struct mk_reference *r);
/** The present roster and its id, as the member at that address reports them. A status. */
int owners_roster(struct mk_roster *ret, struct mk_id *ret_id, struct mk_peer peers[MK_ROSTER_MAX],
                  const json_t *component, const struct mk_reference *r, struct mk_str address);
/** Can the committee take the rule now? A status. */
int owners_can_take(const json_t *component, enum mk_trust_rule rule);

#endif
