/* hub_int.h - what hub.c (finding groups) and beat.c (processes) share. */
#ifndef GROUP_HUB_INT_H
#define GROUP_HUB_INT_H

#include "env/env.h"
#include "group/parts/parts.h"
#include "net/net.h"
#include "state/table.h"

struct mk_hub {
    struct mk_env *env;
    struct mk_net *net;
    struct mk_list groups, readers, doors;
    struct mk_table by_deployment; /* struct mk_group, hub.by_deployment */
    struct mk_service group, roster, rosters, exec, surface, snapshot, removal, room;
    /* candidacy.c */
    unsigned n_candidates;
    unsigned n_awake;           /* groups that do not rest */
    struct mk_list candidacies; /* who waits in line */
    /* switching.c: the groups whose switch this process has begun last */
    struct mk_hub_switch {
        struct mk_id deployment;
        uint64_t until_ns;
    } switches[2];
    /* beat.c */
    struct mk_service beat;
    struct mk_list processes; /* struct mk_process */
    struct mk_timer tick;
    uint64_t tick_ns; /* it is due then */
};

/** NULL: it is not run here. */
struct mk_group *mk_hub_find(struct mk_hub *h, const struct mk_id *deployment);

#endif
