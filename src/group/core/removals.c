/* removals.c - what forced removals mean for the rest of a member (spec/trust.md, "Removal").
 * raft/frozen carries them out. */
#include "group/core/core.h"

const struct mk_roster *mk_removals_roster(const struct mk_group *g)
{
    return g->removals.change != NULL ? &g->removals.change->roster : &g->plan.roster;
}

bool mk_removals_pause(const struct mk_group *g)
{
    return *g->removals.holds || g->removals.ended >= mk_removals_roster(g)->epoch;
}

bool mk_removal_has_ended(const struct mk_group *g, uint64_t epoch)
{
    return g->removals.possible && g->removals.ended >= epoch;
}

uint64_t mk_removal_generation(const struct mk_group *g)
{
    return g->removals.generation;
}

bool mk_removal_bars(const struct mk_group *g, const struct mk_peer *peer)
{
    const struct mk_roster *roster, *newest = mk_rosters_newest(g);

    if (mk_removal_generation(g) == 0 || mk_rosters_expect(g, peer))
        return false;
    roster = mk_removals_roster(g);
    return roster->epoch == mk_removal_generation(g) && !mk_roster_has(roster, peer) &&
           !(newest->epoch > roster->epoch && mk_roster_has(newest, peer));
}

bool mk_removal_refuses(const struct mk_group *g, const struct mk_log_point *p)
{
    struct mk_log_point end;

    if (!g->removals.possible || !g->seals.paused)
        return g->seals.paused;
    if (p->epoch >= mk_removals_roster(g)->epoch)
        return mk_removals_pause(g);
    return g->removals.change == NULL || !mk_change_end(g->removals.change, &end) ||
           !mk_log_point_eq(&end, p);
}

const struct mk_roster_change *mk_removal_change(const struct mk_group *g, uint64_t epoch)
{
    if (mk_removal_generation(g) != epoch || mk_removals_roster(g)->epoch != epoch)
        return NULL;
    return g->removals.change;
}

void mk_removals_set(struct mk_group *g, const struct mk_removals_part *now)
{
    g->removals = *now;
}
