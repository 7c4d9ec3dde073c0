/* status_health.h - what a service reports of its own health (internal/findings.h). */
#ifndef PROGRAMS_STATUS_HEALTH_H
#define PROGRAMS_STATUS_HEALTH_H

#include "health.h"

/** The members' findings, one for each kind: an array of {kind, verdict, what, next, reported_by,
 * confirmed}. One that too few members report is a warning that names them. Given. */
json_t *status_health_of(const struct health *h, const struct mk_trust *trust);
/** Prints the "health" of an object. path replaces @ in the advice. */
void status_print_health(const char *indent, const json_t *o, const char *path);

#endif
