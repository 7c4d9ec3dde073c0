/* standby.c - see standby.h. voters.c adds and removes the learners. */
#include "group/raft/standby.h"

#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/raft/catch_up.h"
#include "group/raft/raft_int.h"
#include "group/roster/roster.h"

void mk_standby_set(struct mk_group *g, const struct mk_peer *peers, size_t n)
{
    bool same = n == g->order.n_standby;

    MK_ASSERT(n <= MK_COUNT(g->order.standby));
    for (size_t i = 0; same && i < n; i++)
        same = mk_standby_names(g, &peers[i]);
    if (same)
        return;
    for (size_t i = 0; i < n; i++) {
        g->order.standby[i] = peers[i];
        mk_members_slot(g, &peers[i]);
    }
    g->order.n_standby = n;
    mk_members_roster(g);
    mk_voters_look(g);
    mk_group_changed(g);
}

unsigned mk_standby_count(const struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);
    unsigned n = 0;

    for (size_t i = 0; i < g->order.n_standby; i++) {
        const struct mk_member *m = mk_members_find(g, &g->order.standby[i]);
        const struct mk_server *s = m != NULL ? mk_configuration_find(c, m->raft_id) : NULL;

        n += s != NULL && s->role == MK_SERVER_LEARNER && !m->in_roster;
    }
    return n;
}

bool mk_standby_is_current(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_OUTSIDE && mk_standby_names(g, mk_net_self(g->net)) &&
           mk_member_is_live(mk_member_leader((struct mk_group *)g)) &&
           mk_state_founding(g->st) != NULL &&
           mk_configuration_find(mk_consensus_configuration(g->drive.raft), g->found.raft_id) !=
               NULL &&
           mk_catch_up_is_done(g);
}
