/* standby.c - see standby.h. The ordering sends them the log. */
#include "group/roster/standby.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/roster/roster.h"

void mk_standby_set(struct mk_group *g, const struct mk_peer *peers, size_t n)
{
    bool same = n == g->standby.n;

    MK_ASSERT(n <= MK_COUNT(g->standby.v));
    for (size_t i = 0; same && i < n; i++)
        same = mk_standby_names(g, &peers[i]);
    if (same)
        return;
    for (size_t i = 0; i < n; i++) {
        g->standby.v[i] = peers[i];
        mk_members_slot(g, &peers[i]);
    }
    g->standby.n = n;
    mk_members_roster(g);
    MK_ORDER_NOTIFY(g, MK_ORDER_SEATS);
    mk_group_changed(g);
}

bool mk_standby_is_current(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_OUTSIDE && mk_standby_names(g, mk_net_self(g->net)) &&
           mk_state_founding(g->st) != NULL && mk_order_is(g, MK_ORDER_GETS_LOG) &&
           mk_order_is(g, MK_ORDER_CAUGHT_UP);
}
