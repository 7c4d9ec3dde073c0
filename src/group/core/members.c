/* members.c - finding another member, and how far away it is. roster/slots.c decides who has a
 * slot. */
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/hub_int.h"
#include "state/statements.h"

#include <stdio.h>
#include <string.h>

#define MEMBERS_FAR_NS \
    MK_S /* a round trip that no honest member needs unless the others are slow too */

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
    return m != NULL && (m->i == m->g->members.self || mk_member_is_heard(m));
}

struct mk_member *mk_member_of_raft(struct mk_group *g, uint64_t raft_id)
{
    for (unsigned i = 0; i < g->members.n && raft_id != 0; i++)
        if (i != g->members.self && g->members.v[i]->used && g->members.v[i]->raft_id == raft_id)
            return g->members.v[i];
    return NULL;
}

/* --- distances ------------------------------------------------------------------------------ */

static const struct mk_link *members_link(const struct mk_group *g, unsigned i)
{
    const struct mk_member *m = g->members.v[i];

    return m->up && m->conv != NULL ? m->conv->link : NULL;
}

uint64_t mk_members_majority_patience_ns(const struct mk_group *g, uint32_t least_ms,
                                         unsigned trips)
{
    const size_t others = mk_roster_majority(&g->reseat.roster) - 1;
    uint64_t sorted[MK_MEMBERS_MAX] = {0};
    size_t n = 0, at;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_link *l = members_link(g, i);
        const uint64_t ns = mk_link_patience_ns(l, least_ms, trips);

        if (l == NULL || !g->members.v[i]->in_roster || mk_link_is_silent(l))
            continue;
        for (at = n++; at > 0 && sorted[at - 1] > ns; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = ns;
    }
    return others == 0 || n < others ? least_ms * MK_MS : sorted[others - 1];
}

uint64_t mk_members_patience_ns(const struct mk_group *g, uint32_t least_ms, unsigned trips)
{
    uint64_t most = least_ms * MK_MS;

    for (unsigned i = 0; i < g->members.n; i++)
        most = mk_max(most, mk_link_patience_ns(members_link(g, i), least_ms, trips));
    if (most <= trips * MEMBERS_FAR_NS || !mk_state_log_is_untrusted(g->st))
        return most;
    return mk_min(most, mk_max(trips * MEMBERS_FAR_NS,
                               mk_members_majority_patience_ns(g, least_ms, 2 * trips)));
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

struct mk_group *mk_hub_find(struct mk_hub *h, const struct mk_id *deployment)
{
    struct mk_table_node *n = mk_table_first(&h->by_deployment, mk_hub_hash(deployment));

    for (; n != NULL; n = mk_table_next(n)) {
        struct mk_group *g = mk_container_of(n, struct mk_group, hub.by_deployment);

        if (mk_id_eq(&g->deployment, deployment))
            return g;
    }
    return NULL;
}

struct mk_member *mk_members_grow(struct mk_group *g)
{
    struct mk_member *m;

    if (g->members.n == MK_MEMBERS_MAX)
        return NULL;
    m = mk_alloc(sizeof *m);
    m->g = g;
    m->i = g->members.n;
    mk_list_init(&m->waiters);
    g->members.v[g->members.n++] = m;
    return m;
}

void mk_members_set_self(struct mk_member *m)
{
    m->g->members.self = m->i;
}

const struct mk_member *mk_member_at(const struct mk_group *g, unsigned i)
{
    for (unsigned k = 0; k < g->members.n; k++)
        if (g->members.v[k]->used && i-- == 0)
            return g->members.v[k];
    return NULL;
}

bool mk_group_path(const struct mk_group *g, unsigned i, struct mk_group_path *ret)
{
    const struct mk_member *m = mk_member_at(g, i);
    uint32_t rtt_us;

    if (m == NULL || m->i == g->members.self || !mk_member_is_heard(m))
        return false;
    rtt_us = mk_link_rtt_us(m->conv->link);
    *ret = (struct mk_group_path){rtt_us > 0 ? rtt_us : 1000 * mk_link_rtt(m->conv->link).srtt_ms,
                                  mk_link_path(m->conv->link), mk_link_spare_relay(m->conv->link)};
    return true;
}

/* The table holds only our deployments, so requests for others cannot fill it. */
uint64_t mk_hub_hash(const struct mk_id *id)
{
    uint64_t h;

    memcpy(&h, id->b, sizeof h);
    return h;
}

bool mk_member_is_heard(const struct mk_member *m)
{
    return m->up && !mk_link_is_silent(m->conv->link);
}
