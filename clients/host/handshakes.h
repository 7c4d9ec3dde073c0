/* handshakes.h - a node gives the present handshake of what it runs to those who have an old one
 * (internal/following.h). */
#ifndef HOST_HANDSHAKES_H
#define HOST_HANDSHAKES_H

#include "host/io.h"

#define HOST_PUBLIC_FOLDER "public" /* of a node's directory: the files of a handshake */

/** Makes the one that was asked for, if any. config is the node file. */
void handshakes_offer(struct host_io *io, struct mk_node *node, const char *config);

#endif
