/* slots.c - which peers have a slot: those of the roster, of a roster that is coming or going,
 * and those that the ordering needs. A slot keeps its address until the group closes. */
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/roster/roster.h"
#include "group/snapshots/snapshots.h"

#include <stdio.h>

static struct mk_member *slots_take(struct mk_group *g)
{
    struct mk_member *m;

    for (unsigned i = 0; i < g->members.n; i++)
        if (!g->members.v[i]->used)
            return g->members.v[i];
    m = mk_members_grow(g);
    if (m != NULL)
        mk_heads_members(g, m->i);
    return m;
}

struct mk_member *mk_members_slot(struct mk_group *g, const struct mk_peer *peer)
{
    struct mk_member *m = mk_members_find(g, peer);

    if (m != NULL)
        return m;
    m = slots_take(g);
    if (m == NULL)
        return NULL;
    m->used = true;
    m->peer = *peer;
    m->expires_ms = UINT64_MAX;
    m->retry_ns = 0;
    return m;
}

/* It left, and its Raft id too. The slot waits for another peer, in its next turn. */
static void slots_free(struct mk_member *m)
{
    struct mk_group *g = m->g;

    snprintf(m->detail, sizeof m->detail, "not a peer of the roster of epoch %llu",
             (unsigned long long)g->reseat.roster.epoch);
    mk_member_drop(m, MK_CLOSE_REFUSED, m->detail);
    mk_heads_slot_free(g, m->i);
    mk_results_forget(m);
    mk_snap_give_stop(m);
    m->used = m->remembered = m->refused = m->founded = m->reported = false;
    m->turned_away = m->shown = false;
    m->raft_id = m->applied = m->vouch_epoch = m->seat_signed = 0;
    m->held = (struct mk_position){0};
    mk_seals_forget_member(m);
    m->detail[0] = 0;
}

static bool slots_is_ahead(const struct mk_group *g, const struct mk_member *m)
{
    return g->reseat.ahead.epoch > g->reseat.roster.epoch &&
           mk_roster_has(&g->reseat.ahead, &m->peer);
}

/* It leaves, and may have to sign that. */
static bool slots_is_leaving(const struct mk_group *g, const struct mk_member *m)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);

    return before != NULL && mk_roster_has(before, &m->peer);
}

void mk_members_roster(struct mk_group *g)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);
    bool needed[MK_MEMBERS_MAX] = {0};

    for (unsigned i = 0; i < g->members.n; i++) /* before any slot is freed */
        needed[i] = mk_order_member_is(g->members.v[i], MK_ORDER_NEEDS_SLOT);

    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        m->in_roster = m->used && mk_roster_has(&g->reseat.roster, &m->peer);
        if (m->used && !m->in_roster && i != g->members.self && mk_removal_bars(g, &m->peer))
            slots_free(m);
        if (m->used && !m->in_roster && i != g->members.self && !needed[i] &&
            !slots_is_ahead(g, m) && !slots_is_leaving(g, m) && !mk_rosters_expect(g, &m->peer))
            slots_free(m);
    }
    for (size_t i = 0;
         i < g->reseat.ahead.peers.n && g->reseat.ahead.epoch > g->reseat.roster.epoch; i++)
        mk_members_slot(g, &g->reseat.ahead.peers.v[i]);
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++) {
        struct mk_member *m = mk_members_slot(g, &g->reseat.roster.peers.v[i]);

        if (m != NULL)
            m->in_roster = true;
    }
    /* A member that met the change in a snapshot needs the old roster's signatures too. */
    for (size_t i = 0; before != NULL && i < before->peers.n; i++)
        if (!mk_removal_bars(g, &before->peers.v[i]))
            mk_members_slot(g, &before->peers.v[i]);
}

void mk_members_open(struct mk_group *g)
{
    mk_members_roster(g);
    mk_members_set_self(mk_members_slot(g, mk_net_self(g->net)));
}
