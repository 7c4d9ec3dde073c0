/* founding.c - see founding.h. */
#include "group/roster/founding.h"

#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/written.h"
#include "group/roster/carry.h"
#include "group/roster/diverged.h"
#include "state/ordering.h"

bool mk_founding_can_use_simplex(const struct mk_group *g)
{
    return mk_trust_tolerates_liars(mk_trusted_at(g, 0), g->plan.roster.epoch);
}

bool mk_founding_uses_simplex(const struct mk_group *g, const struct mk_founding *f)
{
    return mk_founding_can_use_simplex(g) &&
           mk_founding_is_tagged(f, mk_carry_has_founded(g) ? MK_SEAT_CARRIED : MK_SEAT_SIMPLEX);
}

bool mk_founding_is_outdated(const struct mk_member *m)
{
    return m->up && m->newest < mk_net_protocols(m->g->net).newest;
}

const struct mk_member *mk_founding_outdated_host(const struct mk_group *g)
{
    const struct mk_roster *first = &g->plan.roster;
    size_t spare = first->peers.n - mk_trust_quorum(mk_seals_trust(g), first);

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (mk_founding_is_outdated(m) && mk_roster_has(first, &m->peer) && spare-- == 0)
            return m;
    }
    return NULL;
}

/* --- a false Founding ------------------------------------------------------------------------- */

void mk_founding_greet(struct mk_member *m)
{
    const struct mk_group *g = m->g;

    if (m->founded && g->order.is_open && mk_trusted_doubts(g) && !g->rejoin.sign_wait)
        mk_member_send(m, &(struct mk_member_message){mk_member_message_Founding,
                                                      .u.founding = g->found.founding});
}

/* Notes that m shows f. Returns how many members of the newest roster do. */
static size_t founding_count(struct mk_member *m, const struct mk_founding *f)
{
    const struct mk_group *g = m->g;
    size_t n = 0;

    m->offer = mk_fact_hash(&mk_founding_type, f);
    for (unsigned i = 0; i < g->members.n; i++)
        n += g->members.v[i]->up && mk_roster_has(mk_rosters_newest(g), &g->members.v[i]->peer) &&
             mk_id_eq(&g->members.v[i]->offer, &m->offer);
    return n;
}

/* A blank member joins on one member's word, since no more may be left. Until something is sealed
 * in that log it has nothing to lose but a founder's seat, which it gives up only for a quorum. */
void mk_founding_compare(struct mk_member *m, const struct mk_founding *f)
{
    struct mk_group *g = m->g;
    const struct mk_roster *r = mk_rosters_newest(g);
    const struct mk_trust *trust = mk_seals_trust(g);
    const struct mk_id own = mk_fact_hash(&mk_founding_type, &g->found.founding);

    if (!mk_trust_tolerates_liars(trust, r->epoch) ||
        mk_store_get(g->disk, &(struct mk_bytes){0}, FACT_SEALED) == 0 ||
        founding_count(m, f) <
            (g->found.is_new ? mk_trust_quorum(trust, r) : mk_trust_to_forge(trust, r)) ||
        mk_id_eq(&m->offer, &own))
        return;
    mk_store_set(g->disk, NULL, FACT_SHOWN, MK_ID_BYTES(&m->offer));
    mk_diverged_note(g, "a member had shown it a false Founding");
}

bool mk_founding_may_be_true(const struct mk_group *g, const struct mk_founding *f)
{
    const struct mk_id hash = mk_fact_hash(&mk_founding_type, f);
    struct mk_bytes shown;

    return mk_store_get(g->disk, &shown, FACT_SHOWN) != 0 || mk_bytes_eq(shown, MK_ID_BYTES(&hash));
}
