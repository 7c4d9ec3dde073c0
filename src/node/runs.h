/* runs.h - runs of a rule as JSON (internal/skips.h). */
#ifndef NODE_RUNS_H
#define NODE_RUNS_H

#include "state/runs.h"

#include <internal/skips.h>

/** With what s knows of the cause; given. */
json_t *mk_skipped_json(const struct mk_state *s, const struct mk_skip *skip);
json_t *mk_undecided_json(const struct mk_state *s, const struct mk_run_place *p);

#endif
