/* migration.c - see migration.h. */
#include "group/past/migration.h"

#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/snapshots/snapshots.h"
#include "state/retirement.h"

/* A log that only passed through the first levels at its founding has neither time nor commands. */
void mk_migration_applying(struct mk_group *g)
{
    if (!mk_group_is(g, MK_RESTRAINT_MIGRATING))
        return;
    g->migration.is_under_way = true;
    g->migration.has_old_data = mk_state_time_ms(g->st) != 0 || g->apply.n_executed > 0;
}

void mk_migration_turn(struct mk_group *g)
{
    if (!g->migration.is_under_way || mk_group_is(g, MK_RESTRAINT_MIGRATING))
        return;
    g->migration.is_under_way = false;
    if (g->migration.has_old_data && !mk_state_retired(g->st))
        mk_snap_again(g);
    mk_pending_routes_changed(g);
    mk_query_role_changed(g);
    mk_group_wake(g);
}
