/* blockers.h - which members keep a committee with majority trust on Raft, by the others' word. */
#ifndef NODE_STATUS_BLOCKERS_H
#define NODE_STATUS_BLOCKERS_H

#include <internal/reports.h>

/** A list of {peer, must, reported_by}, for the members whose own answers give no reason. Given. */
json_t *mk_reports_blockers(const struct mk_reports *r, const struct mk_health *h);

#endif
