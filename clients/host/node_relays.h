/* node_relays.h - the relays of a node's directory. Results are copied into a. */
#ifndef HOST_NODE_RELAYS_H
#define HOST_NODE_RELAYS_H

#include "host/present.h"

/* Both have one contact on each line. */
#define NODE_RELAYS_FILE "relays"                 /* for the next node file that is written */
#define NODE_DROPPED_RELAYS_FILE "dropped-relays" /* which the public files may still name */

/** The valid lines of such a file; none if it is missing. */
struct coa_contacts node_relays_read(struct host_io *io, const char *path, struct mk_arena *a);
/** The `peers` of the node file that have no name and are in no committee of its files. */
struct coa_contacts node_relays_of(const struct present *p, struct mk_arena *a);
struct coa_contacts node_relays_dropped(const struct present *p, struct mk_arena *a);

#endif
