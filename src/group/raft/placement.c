/* placement.c - the lead moves to where the majority is.
 *
 * A commit takes the leader's round trip to a majority. A leader for which that is long asks the
 * others for theirs, and hands over to the first that is caught up and names less than half of it.
 *
 * Round trips are the least of a link's recent pings, because a leader's queues are longer than
 * its followers', and would move with the lead. After a hand-over, also an operator's, the lead
 * stays for HOLD_MS. Every member keeps that time, since any of them may lead next. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/raft/leader_checks.h"
#include "group/raft/raft_int.h"

#define NEAR_MS 20u /* below this, differences are the scheduler's as much as the path's */
#define HOLD_MS 300000u
#define LOOK_NS (10 * MK_S)

static uint32_t placement_own_ms(const struct mk_group *g)
{
    const struct mk_link *l = mk_members_majority_link(g);

    return l == NULL ? UINT32_MAX : mk_link_least_rtt_ms(l);
}

static bool placement_is_far(const struct mk_group *g)
{
    uint32_t ms = placement_own_ms(g);

    return ms >= NEAR_MS && ms != UINT32_MAX;
}

static void placement_send(struct mk_group *g, struct mk_member *m, bool asks)
{
    uint64_t now = mk_now(g->env), until = g->placement.hold_ns;
    struct mk_member_message msg = {
        mk_member_message_Placement,
        .u.placement = {asks, mk_slow_disk_persists(g) ? UINT32_MAX : placement_own_ms(g),
                        until > now ? (uint32_t)((until - now) / MK_MS) : 0}};

    if (m->up && m->conv != NULL)
        mk_member_send(m, &msg);
}

static void placement_send_all(struct mk_group *g, bool asks)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            placement_send(g, g->members.v[i], asks);
}

void mk_placement_hold(struct mk_group *g)
{
    g->placement.hold_ns = mk_now(g->env) + HOLD_MS * MK_MS;
    placement_send_all(g, /* asks= */ false);
}

void mk_placement_leads(struct mk_group *g)
{
    g->placement.look_ns = mk_now(g->env) + LOOK_NS;
    g->placement.far = placement_is_far(g);
}

static bool placement_is_better(struct mk_group *g, const struct mk_member *m, uint32_t theirs_ms)
{
    return mk_group_leads(g) && mk_now(g->env) >= g->placement.hold_ns && placement_is_far(g) &&
           2ull * theirs_ms < placement_own_ms(g) && m->in_roster && !mk_censorship_bars(m) &&
           mk_group_settled(g) &&
           mk_consensus_match(g->drive.raft, m->raft_id) >= g->placement.commit;
}

void mk_placement_received(struct mk_group *g, struct mk_member *m, const struct mk_placement *p)
{
    uint64_t until = mk_now(g->env) + mk_min(p->hold_ms, HOLD_MS) * MK_MS;

    if (until > g->placement.hold_ns)
        g->placement.hold_ns = until;
    if (p->asks)
        placement_send(g, m, /* asks= */ false);
    else if (placement_is_better(g, m, p->majority_ms))
        mk_group_transfer(g, &m->peer);
}

static uint64_t placement_due_ns(const struct mk_group *g)
{
    return g->placement.look_ns > g->placement.hold_ns ? g->placement.look_ns
                                                       : g->placement.hold_ns;
}

void mk_placement_turn(struct mk_group *g)
{
    if (!mk_group_leads(g) || mk_now(g->env) < placement_due_ns(g))
        return;
    g->placement.look_ns = mk_now(g->env) + LOOK_NS;
    g->placement.commit = g->order.committed;
    g->placement.far = placement_is_far(g);
    if (g->placement.far)
        placement_send_all(g, /* asks= */ true);
}

/* A leader that was near at its last look sets no timer, so that resting costs nothing. */
uint64_t mk_placement_deadline(const struct mk_group *g)
{
    return mk_group_leads(g) && g->placement.far ? placement_due_ns(g) : UINT64_MAX;
}

int mk_raft_transfer(struct mk_group *g, const struct mk_peer *to, const struct mk_member *asker)
{
    struct mk_member_message msg = {.tag = mk_member_message_Transfer};
    struct mk_member *leader = mk_member_leader(g);
    uint64_t id = 0;
    int rv;

    (void)asker;
    if (to != NULL)
        msg.u.transfer = (struct mk_opt_peer){.some = true, .v = *to};
    if (g->drive.raft == NULL || g->life.state == MK_GROUP_FAILED)
        return MK_ENOTLEADER;
    if (!mk_group_leads(g))
        return leader != NULL && mk_member_send(leader, &msg) ? 0 : MK_ENOTLEADER;
    if (to != NULL && mk_peer_eq(to, mk_net_self(g->net))) {
        mk_placement_hold(g);
        return 0;
    }
    if (to != NULL) {
        id = mk_state_seat(g->st, to);
        if (id == 0)
            return MK_ENOTFOUND;
    }
    rv = mk_consensus_transfer(g->drive.raft, id, mk_drive_now_ms(g));
    if (rv == 0)
        mk_placement_hold(g);
    mk_group_wake(g);
    return rv;
}
