/* reserved.c - see internal/reserved.h. */
#include <internal/reserved.h>

#include "group/roster/reserved.h"
#include "node/node.h"

void mk_node_date_log(struct mk_node *n)
{
    mk_reserved_date_store(n->env, n->store);
}

void mk_node_reserve_seat(struct mk_node *n, const struct mk_id *deployment, uint64_t started_ms)
{
    mk_reserved_allow(n->env, n->store, deployment, started_ms);
}
