/* freed.h - what the rest of a node needs of internal/freed.h. */
#ifndef NODE_HOST_FREED_H
#define NODE_HOST_FREED_H

#include "node/node.h"

#include <internal/freed.h>

/** mk_node_has_freed() for a store without a node. */
bool mk_store_has_freed(struct mk_store *s, const struct mk_id *deployment);
/** Is its log gone too? */
bool mk_store_has_deleted(struct mk_store *s, const struct mk_id *deployment);
/** Drops from memory what a store that has just opened holds of their logs. */
void mk_store_forget_freed(struct mk_store *s);
/** The member of that deployment or, once that is freed, of its newest successor; lent. NULL: there
 * is neither. */
struct mk_host *mk_node_host_or_successor(struct mk_node *n, const struct mk_id *deployment);
/** Adds `freed` and `kept_logs` to a node's status, unless they are empty. */
void mk_node_put_freed(struct json_t *status, struct mk_node *n);

#endif
