/* pages.h - the ranges of a workload (workload.h), as pages of an ordered map.
 *
 * With KV_PAGES in the environment, each slot reads that many pages in a read transaction and then
 * begins another. The first page's time includes the beginning. */
#ifndef BENCH_PAGES_H
#define BENCH_PAGES_H

#include "workload.h"

#include <mosaik/read_transaction.h>

/** The workload gets the answers. The map is borrowed. */
void pages_init(struct workload *w, const struct mk_surface_spec *map);
/** Reads the keys that begin with `prefix`, which is encoded as a key. False: it has not started.
 */
bool pages_read(unsigned slot, struct mk_bond *bond, struct mk_bytes prefix, uint32_t timeout_ms);
/** After the bonds have closed. */
void pages_done(void);

#endif
