/* status_conflict.h - the evidence of two histories that members report. */
#ifndef PROGRAMS_STATUS_CONFLICT_H
#define PROGRAMS_STATUS_CONFLICT_H

#include "health.h"

/** {reported_by, signed_both, unsure, fork} over a committee's members; NULL: none reports any, or
 * a quorum on Simplex has none, although members pass evidence on. A liar can report anything, so a
 * key is named only if an honest member must be among those who do. */
json_t *status_conflict_of(const struct health *h, const struct mk_trust *trust);
/** The same by one member's word. */
json_t *status_conflict_at(const json_t *component);
/** Prints nothing for NULL. */
void status_print_conflict(const char *component, const json_t *conflict);

#endif
