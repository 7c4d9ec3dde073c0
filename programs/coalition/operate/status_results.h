/* status_results.h - members that report differing results for the same log. */
#ifndef PROGRAMS_STATUS_RESULTS_H
#define PROGRAMS_STATUS_RESULTS_H

#include "health.h"

#define STATUS_RESULTS_ADVICE \
    "give every member the same program and language version, and restart those that you change"

/** {at, members: [{peer, code: {hash, runtime}, differs_from}]}, given; NULL: no member reports a
 * difference. A member that has stopped is listed with the code that it named to the others. */
json_t *status_results_of(const struct health *h);
/** The same from one node's status and one of its components. */
json_t *status_results_at(const json_t *node, const json_t *component);
/** Appends the place, and then each member's code after `separator`. */
void status_results_text(struct mk_buf *out, const json_t *results, const char *separator);

#endif
