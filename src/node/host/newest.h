/* newest.h - finds the member that has a deployment's state after rotations. */
#ifndef NODE_HOST_NEWEST_H
#define NODE_HOST_NEWEST_H

#include "node/node.h"

/** The node's member that has inherited that deployment's state last, or else its member of that
 * deployment; lent. NULL: there is neither. */
struct mk_host *mk_node_newest_host(struct mk_node *n, const struct mk_id *deployment);

#endif
