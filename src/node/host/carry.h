/* carry.h - a node's part in carrying a state: it introduces a deployment's member to that of its
 * successor, and tells readers where a state has gone. */
#ifndef NODE_HOST_CARRY_H
#define NODE_HOST_CARRY_H

#include "node/node.h"
#include "node/status.h"

/** If h has a marker that carries its state, the successor takes it, whatever its files say. */
void mk_host_find_successor(struct mk_host *h);
/** Tells the node's deployments whose state h has inherited. */
void mk_host_find_predecessors(struct mk_host *h);
/** The same in both directions, for a member that has just opened. */
void mk_host_find_relatives(struct mk_host *h);
/** Do the node's releases, or a successor with h's state, show that h is retired? */
bool mk_host_has_ended(const struct mk_host *h);
/** Is h a blank successor whose predecessor still does the work? */
bool mk_host_awaits_marker(const struct mk_host *h);
/** Adds `carry`, `carried_from` and `ended` to a component's status, where they apply. */
void mk_host_put_carry(json_t *o, const struct mk_host *h);
/** Serves the protocol "carried" (reader/carried.h). */
int mk_carried_serve(struct mk_node *n);

#endif
