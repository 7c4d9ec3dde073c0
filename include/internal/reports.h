/* reports.h - what follows from the status reports of a committee's members, some of whom may lie.
 * It is not installed. All is pure. */
#ifndef INTERNAL_REPORTS_H
#define INTERNAL_REPORTS_H

#include <internal/json.h>
#include <mosaik/health.h>

struct mk_reports {
    const json_t *v[MK_ROSTER_MAX]; /* each member's component, borrowed; NULL: no answer */
    size_t n;
};

/** Do most of those who answered say that Simplex orders the log? */
bool mk_reports_say_simplex(const struct mk_reports *r);
/** Does a quorum certify on Simplex, and report another value under that key than `component`? */
bool mk_reports_contradict(const struct mk_reports *r, const json_t *component, const char *key);
/** Does a quorum certify on Simplex, and report nothing under that key? */
bool mk_reports_deny(const struct mk_reports *r, const char *key);
/** The highest number under that key that half of the roster reaches. */
uint64_t mk_reports_median(const struct mk_reports *r, const char *key);
/** The keys `ordering`, `view`, `view_leader`, `turns` and `conduct` of a component, as far as half
 * of the roster supports them. h is the verdict on the same reports. Given. */
json_t *mk_reports_ordering(const struct mk_reports *r, const struct mk_health *h);

#endif
