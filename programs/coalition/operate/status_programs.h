/* status_programs.h - which hosts of a committee are late for a revision or run other source, and
 * whether a rule fails. */
#ifndef PROGRAMS_STATUS_PROGRAMS_H
#define PROGRAMS_STATUS_PROGRAMS_H

#include "health.h"

/** Appends findings of the kinds `late_program`, `held_back`, `left_out`, `different_programs` and
 * `failing_rule`, in the form of status_health_of(). They compare all members' reports, so it does
 * not matter who leads.
 */
void status_programs_add(json_t *findings, const struct health *h, bool is_organism);

#endif
