/* founding.c - see founding.h. */
#include "group/roster/founding.h"

#include "group/core/core.h"
#include "group/core/hub_int.h"
#include "group/roster/carry.h"
#include "state/ordering.h"

bool mk_founding_can_use_simplex(const struct mk_group *g)
{
    return mk_trust_tolerates_liars(mk_trusted_at(g, 0), g->plan.roster.epoch) &&
           mk_net_protocols(g->net).newest >= MK_PROTOCOL_STATEMENTS;
}

bool mk_founding_needs_simplex(const struct mk_group *g)
{
    if (!mk_founding_can_use_simplex(g) || g->hub.joined == NULL)
        return false;
    mk_list_each_of (struct mk_group, other, &g->hub.joined->groups, hub.node) {
        if (other != g && other->order.is_open && other->simplex != NULL &&
            mk_id_eq(&other->stable_id, &g->stable_id))
            return true;
    }
    return false;
}

bool mk_founding_uses_simplex(const struct mk_group *g, const struct mk_founding *f)
{
    return mk_founding_can_use_simplex(g) &&
           mk_founding_is_tagged(f, mk_carry_has_founded(g) ? MK_SEAT_CARRIED : MK_SEAT_SIMPLEX);
}
