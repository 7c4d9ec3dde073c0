/* status_health.h - what a service reports of its own health (internal/findings.h). */
#ifndef PROGRAMS_STATUS_HEALTH_H
#define PROGRAMS_STATUS_HEALTH_H

#include "health.h"

#define STATUS_DRIVER_ADVICE                                                                  \
    "correct the driver, or its `settings` in that host's node file, where a path should be " \
    "absolute"

/** The members' findings, one for each kind: an array of {kind, verdict, what, next, reported_by,
 * confirmed}. One that too few members report is a warning that names them. Each error of a
 * driver is a problem. Given. */
json_t *status_health_of(const struct health *h, const struct mk_trust *trust);
/** Prints the "health" of an object. path replaces @ in the advice. */
void status_print_health(const char *indent, const json_t *o, const char *path);

#endif
