/* history.h - a node's side of the protocol "history" (client/history.h). What no state has, the
 * node keeps as facts of the former deployment, and a later host gets from its fellow members. */
#ifndef NODE_HOST_HISTORY_H
#define NODE_HOST_HISTORY_H

#include "node/node.h"

#define MK_FACT_FIRST_ROSTER "first-roster" /* pc(Roster), of a deployment that is not run here */

void mk_history_open(struct mk_node *n);
void mk_history_close(struct mk_node *n);
/** Something may be missing now. */
void mk_history_wake(struct mk_node *n);
/** Lent until the fact is put again. Empty: there is none. */
struct mk_bytes mk_history_fact(struct mk_store *s, const struct mk_id *deployment,
                                const char *key);

#endif
