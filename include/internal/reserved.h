/* reserved.h - lets a quorum found the committee of a release (docs/spec/committees.md, "Reserved
 * seats"). It is not installed. */
#ifndef INTERNAL_RESERVED_H
#define INTERNAL_RESERVED_H

#include <mosaik/node.h>

/** Records the present time as the age of the node's log, unless it has one. Call it at each start
 * of a node that takes releases. */
void mk_node_date_log(struct mk_node *n);
/** Call it before mk_node_add() of a deployment that a release starts empty. The member may then
 * take its reserved seat if the log is older than the release and has never held that deployment.
 * started_ms: when the rotation began, in unix time; 0 if this host has run the deployment before.
 */
void mk_node_reserve_seat(struct mk_node *n, const struct mk_id *deployment, uint64_t started_ms);

#endif
