/* skips.h - what a node tells its operator about skipped inputs and undecided runs. */
#ifndef NODE_SKIPS_H
#define NODE_SKIPS_H

#include "node/node.h"
#include "node/runs.h"
#include "node/series.h"

/** Adds `skipped` and `undecided` to the component's status, where there are any. */
void mk_skips_put_status(json_t *o, const struct mk_host *h);
/** Logs what is new. */
void mk_skips_log(struct mk_host *h);
/** hosts: the first n are members. */
void mk_skips_metrics(const struct mk_subjects *hosts, size_t n, struct mk_buf *out);

#endif
