/* surfaces.h - what a state machine can know of its surfaces, also in a query. */
#ifndef INTERNAL_SURFACES_H
#define INTERNAL_SURFACES_H

#include <mosaik/machine.h>

/** The id of their deployment; lent. */
const struct mk_id *mk_surfaces_deployment(const struct mk_surfaces *s);

/** A map's entries, or the items of a stream that mk_stream_get() finds. All members agree on it.
 */
struct mk_surface_usage {
    uint64_t count, bytes;
    uint64_t count_max, bytes_max; /* of a stream */
};
struct mk_surface_usage mk_surface_usage(const struct mk_surfaces *s, unsigned surface);

#endif
