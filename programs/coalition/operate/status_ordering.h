/* status_ordering.h - a committee's ordering and its faulty members, for `status`, `committee` and
 * `doctor`. */
#ifndef PROGRAMS_STATUS_ORDERING_H
#define PROGRAMS_STATUS_ORDERING_H

#include "health.h"

/** The keys of mk_reports_ordering(), with the hosts' names, and `faults`: a list of
 * {kind, peer, what, next}. The advice fits `path`, which the user has named. Given. */
json_t *status_ordering_of(const struct health *h, const struct mk_trust *trust, const char *path);
/** Prints those keys of an object that also has `trust`. */
void status_print_ordering(const char *indent, const json_t *o);
/** Only its warnings. */
void status_print_faults(const char *indent, const json_t *o);

#endif
