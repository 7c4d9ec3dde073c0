/* node_outline.h - keeps a running node informed of what its directory says: the hosts' names for
 * its log, the addresses of later hosts, and the coalition for the operators' page. */
#ifndef HOST_NODE_OUTLINE_H
#define HOST_NODE_OUTLINE_H

#include "host/releases.h"

/** Reads the directory, unless neither the file `hosts` nor a release has changed since *io_seen,
 * which starts as zero. config: the node file. Returns whether it did. */
bool node_outline_refresh(struct host_io *io, struct mk_id *io_seen, struct mk_node *node,
                          const char *config, const char *agree_command,
                          const struct releases *releases);
/** Tells the node which of the components that it runs a complete rotation has retired. */
void node_outline_note_ended(struct host_io *io, struct mk_node *node, const char *config);

#endif
