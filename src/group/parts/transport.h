/* transport.h - the data of ../transport. parts.h says who may use it. */
#ifndef GROUP_PARTS_TRANSPORT_H
#define GROUP_PARTS_TRANSPORT_H

#include "group/parts/limits.h"

struct mk_hub;

/** Where a group whose members speak on a network of their own meets everybody else. */
struct mk_hub_door {
    struct mk_list node;
    struct mk_hub *hub; /* NULL: it has none */
    struct mk_group *g;
};

/** How conversations find this group.
 * Also used by core, replication, roster, upkeep, raft. */
struct mk_hub_part {
    struct mk_hub *joined; /* NULL: none */
    struct mk_list node;
    struct mk_table_node by_deployment;
    struct mk_hub_door door; /* on the outer net, if members have a net of their own */
};

#endif
