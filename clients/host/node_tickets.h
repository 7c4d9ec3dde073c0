/* node_tickets.h - the tickets that a running node shows, which follow the files that hold them. */
#ifndef HOST_NODE_TICKETS_H
#define HOST_NODE_TICKETS_H

#include "host/io.h"

#include <mosaik/network.h>
#include <mosaik/wallet.h>

/** Set the first three, which are borrowed, and zero the rest. */
struct node_tickets {
    struct host_io *io;
    const char *config;               /* the path of the node file */
    const struct coa_node_file *file; /* a release may change its `tickets` */
    struct mk_id read[MK_WALLET_MAX]; /* the hashes of the files when they were read */
};

/** One ticket for each file, lent from the arena. MK_EINVALID, or as mk_tickets_fit(). */
[[nodiscard]] int node_tickets_read(struct node_tickets *t, const struct mk_bytes **ret,
                                    struct mk_arena *arena, struct mk_fault *reterr);
/** Makes the network show all of the new tickets, or else keep all of the old ones. It logs which.
 */
void node_tickets_reload(struct node_tickets *t, struct mk_network *net);
/** The same, if a file has changed since it was read. */
void node_tickets_follow(struct node_tickets *t, struct mk_network *net);

#endif
