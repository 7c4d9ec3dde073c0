/* freed.h - deleting a node's copy of a deployment whose state has been carried
 * (spec/committees.md, "Carrying the state"). It is not installed. */
#ifndef INTERNAL_FREED_H
#define INTERNAL_FREED_H

#include <mosaik/node.h>

/** Why mk_replay_open() finds no log of such a deployment. */
#define MK_PHRASE_FREED "this retired copy was deleted, since its successor has the state"

/** Closes the member of that deployment and deletes its log and snapshots, if a successor here has
 * made them needless for grace_ms. Call it regularly, but not from the loop. Returns whether the
 * copy is gone. */
bool mk_node_free_carried(struct mk_node *n, const struct mk_id *deployment, uint64_t grace_ms);
/** Has that happened, in this run or an earlier one? mk_node_add() then gives MK_ERETIRED. */
bool mk_node_has_freed(struct mk_node *n, const struct mk_id *deployment);

#endif
