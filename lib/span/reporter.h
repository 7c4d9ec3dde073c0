/* reporter.h - the driver of an organism that does nothing by itself. It reports its machine's
 * state, and serves the page /society. */
#ifndef ORGANISMS_SOCIETY_REPORTER_H
#define ORGANISMS_SOCIETY_REPORTER_H

#include <coalition/service.h>
#include <mosaik/driver.h>

/** status and metrics are those of struct mk_driver_ops. NULL for a replica. */
struct mk_driver *
society_reporter_new(const struct coa_start *s,
                     void (*status)(const struct mk_driver *d, struct mk_buf *json),
                     void (*metrics)(const struct mk_driver *d, struct mk_metrics *out));
/** The machine that such a driver reports on. */
const struct mk_machine *society_reported(const struct mk_driver *d);

#endif
