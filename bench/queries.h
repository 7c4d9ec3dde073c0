/* queries.h - the reads of a workload (workload.h) as queries of mosaik/query.h.
 *
 * KV_QUERY in the environment is "certified" or "one_member". Without it the trust decides. */
#ifndef BENCH_QUERIES_H
#define BENCH_QUERIES_H

#include "workload.h"

#include <mosaik/query.h>

/** The workload gets the answers. A wrong KV_QUERY ends the process. */
void queries_init(struct workload *w);
/** False: it has not started. */
bool queries_ask(unsigned slot, struct mk_bond *bond, struct mk_bytes query, uint32_t timeout_ms);

#endif
