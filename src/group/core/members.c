/* members.c - a slot for each peer of the roster, of a roster that is coming or going, and of the
 * Raft configuration. A slot keeps its address until the group closes. Conversations are in
 * peers.c. */
#include "group/certificates/results.h"
#include "group/group_int.h"
#include "group/raft/prepare.h"
#include "group/raft/removal/removal.h"

#include <stdio.h>

uint64_t mk_members_forward_id(struct mk_group *g)
{
    return ++g->members.forward_ids;
}

/* --- finding ----------------------------------------------------------------------------- */

struct mk_member *mk_members_find(const struct mk_group *g, const struct mk_peer *peer)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->used && mk_peer_eq(&g->members.v[i]->peer, peer))
            return g->members.v[i];
    return NULL;
}

struct mk_member *mk_member_of_peer(struct mk_group *g, const struct mk_peer *peer)
{
    struct mk_member *m = mk_members_find(g, peer);

    return m != NULL && m->i != g->members.self ? m : NULL;
}

bool mk_member_is_live(const struct mk_member *m)
{
    return m != NULL &&
           (m->i == m->g->members.self || (m->up && !mk_link_is_silent(m->conv->link)));
}

struct mk_member *mk_member_of_raft(struct mk_group *g, uint64_t raft_id)
{
    for (unsigned i = 0; i < g->members.n && raft_id != 0; i++)
        if (i != g->members.self && g->members.v[i]->used && g->members.v[i]->raft_id == raft_id)
            return g->members.v[i];
    return NULL;
}

struct mk_member *mk_member_leader(struct mk_group *g)
{
    return g->drive.raft == NULL || g->drive.leader == 0 ? NULL
                                                         : mk_member_of_raft(g, g->drive.leader);
}

/* --- distances ------------------------------------------------------------------------------ */

static const struct mk_link *members_link(const struct mk_group *g, unsigned i)
{
    const struct mk_member *m = g->members.v[i];

    return m->up && m->conv != NULL ? m->conv->link : NULL;
}

uint64_t mk_members_patience_ns(const struct mk_group *g, uint32_t least_ms, unsigned trips)
{
    uint64_t most = least_ms * MK_MS;

    for (unsigned i = 0; i < g->members.n; i++)
        most = mk_max(most, mk_link_patience_ns(members_link(g, i), least_ms, trips));
    return most;
}

uint64_t mk_members_transfer_ns(const struct mk_group *g)
{
    uint64_t last = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        if (members_link(g, i) != NULL)
            last = mk_max(last, mk_link_transfer_ns(members_link(g, i)));
    return last;
}

const struct mk_link *mk_members_majority_link(const struct mk_group *g)
{
    const struct mk_link *v[MK_MEMBERS_MAX]; /* the nearest first */
    size_t n = 0, others = mk_roster_majority(&g->reseat.roster) - 1;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_link *l = members_link(g, i);
        size_t at;

        if (l == NULL || !g->members.v[i]->in_roster || mk_link_is_silent(l))
            continue;
        for (at = n++; at > 0 && mk_link_least_rtt_ms(v[at - 1]) > mk_link_least_rtt_ms(l); at--)
            v[at] = v[at - 1];
        v[at] = l;
    }
    return others == 0 || n < others ? NULL : v[others - 1];
}

/* --- slots --------------------------------------------------------------------------------- */

static struct mk_member *members_slot_take(struct mk_group *g)
{
    struct mk_member *m;

    for (unsigned i = 0; i < g->members.n; i++)
        if (!g->members.v[i]->used)
            return g->members.v[i];
    if (g->members.n == MK_MEMBERS_MAX)
        return NULL;
    m = mk_alloc(sizeof *m);
    m->g = g;
    m->i = g->members.n;
    mk_list_init(&m->waiters);
    g->members.v[g->members.n++] = m;
    mk_heads_members(g, m->i);
    return m;
}

struct mk_member *mk_members_slot(struct mk_group *g, const struct mk_peer *peer)
{
    struct mk_member *m = mk_members_find(g, peer);

    if (m != NULL)
        return m;
    m = members_slot_take(g);
    if (m == NULL)
        return NULL;
    m->used = true;
    m->peer = *peer;
    m->expires_ms = UINT64_MAX;
    m->retry_ns = 0;
    return m;
}

/* It left, and its Raft id too. The slot waits for another peer, in its next turn. */
static void members_slot_free(struct mk_member *m)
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
    mk_free(m->heard);
    m->heard = NULL;
    m->detail[0] = 0;
}

static bool members_is_ahead(const struct mk_group *g, const struct mk_member *m)
{
    return g->reseat.ahead.epoch > g->reseat.roster.epoch &&
           mk_roster_has(&g->reseat.ahead, &m->peer);
}

/* It leaves, and may have to sign that. */
static bool members_is_leaving(const struct mk_group *g, const struct mk_member *m)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);

    return before != NULL && mk_roster_has(before, &m->peer);
}

/* A server of the configuration that is nobody's as far as we know: it may be that of any peer
 * that we had a slot for once. */
static bool members_is_unaccounted(const struct mk_group *g)
{
    const struct mk_configuration *c =
        g->drive.raft == NULL ? NULL : mk_consensus_configuration(g->drive.raft);
    bool known = true;

    if (c == NULL)
        return true;
    for (unsigned k = 0; k < c->n && known; k++) {
        known = c->servers[k].id == g->found.raft_id;
        for (unsigned i = 0; i < g->members.n && !known; i++)
            known = g->members.v[i]->used &&
                    (g->members.v[i]->raft_id == c->servers[k].id ||
                     mk_state_seat(g->st, &g->members.v[i]->peer) == c->servers[k].id);
    }
    return !known;
}

/* A peer that leaves cannot keep its slot by naming the Raft id of one that stays. */
static bool members_in_configuration(const struct mk_group *g, const struct mk_member *m)
{
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (mk_state_seat(g->st, &g->reseat.roster.peers.v[i]) == m->raft_id)
            return false;
    return g->drive.raft != NULL && m->raft_id != 0 &&
           mk_configuration_find(mk_consensus_configuration(g->drive.raft), m->raft_id) != NULL;
}

void mk_members_roster(struct mk_group *g)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);
    bool unaccounted = members_is_unaccounted(g);

    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        m->in_roster = m->used && mk_roster_has(&g->reseat.roster, &m->peer);
        if (m->used && !m->in_roster && i != g->members.self && mk_removal_bars(g, &m->peer))
            members_slot_free(m);
        if (m->remembered && unaccounted)
            continue;
        if (m->used && !m->in_roster && i != g->members.self && !members_in_configuration(g, m) &&
            !members_is_ahead(g, m) && !members_is_leaving(g, m) && !mk_prepare_names(g, &m->peer))
            members_slot_free(m);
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
    g->members.self = mk_members_slot(g, mk_net_self(g->net))->i;
}
