/* findings.h - lets a driver say why its service cannot do its job (docs/reference/drivers.md).
 *
 * `status` and `doctor` show the findings. Under majority trust one counts only if half of the
 * roster, and at least two members, report the same kind. So every member should report what it can
 * see, and not only the leader. */
#ifndef INTERNAL_FINDINGS_H
#define INTERNAL_FINDINGS_H

#include <stdint.h>

struct mk_driver;
struct mk_findings; /* of one status report */
struct mk_host;

enum mk_severity {
    MK_SEVERITY_WARNING, /* the job is only at risk, or the hosts cannot remove the cause */
    MK_SEVERITY_PROBLEM, /* the job is not done, and the hosts can fix that; `doctor` fails */
};

/** Calls mk_findings_add() for each thing that is wrong now. It must be cheap. */
typedef void mk_driver_health(const struct mk_driver *d, struct mk_findings *f);

/** Call it in the driver's `start`. `health` then runs for each status report, while the component
 * is founded and not retired. */
void mk_host_report_health(struct mk_host *h, mk_driver_health *health);

/** kind is a fixed name, "no-prices", by which the members' reports are compared. The text follows
 * the component's name and a colon. `next` says what to do, with @ for the path that the user gave.
 * All are copied. */
void mk_findings_add(struct mk_findings *f, enum mk_severity severity, const char *kind,
                     const char *next, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/** The time since last_ms (Unix ms; 0: never), but at most that since mk_host_report_health(). So a
 * member that has just started does not report its own absence. */
uint64_t mk_findings_idle_ms(const struct mk_findings *f, uint64_t last_ms);

#endif
