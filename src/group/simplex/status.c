/* status.c - answers the questions of core/order.h, and the operator's. */
#include "group/core/core.h"
#include "group/simplex/driver_int.h"
#include "state/statements.h"

#include <stdio.h>

#define STATUS_FEW_ENTRIES 8u

struct mk_order_entry mk_sx_entry(const struct mk_group *g, uint64_t index)
{
    const struct mk_sx_entry *e = mk_sx_log_at(g->simplex, index);

    if (e == NULL)
        return (struct mk_order_entry){0};
    return (struct mk_order_entry){true, e->type == MK_SX_INPUT, MK_BYTES(e->blob->p, e->blob->n)};
}

uint64_t mk_sx_index(const struct mk_group *g, enum mk_order_index which)
{
    const struct mk_sx *x = g->simplex;

    MK_ASSERT(g->order.is_open);
    switch (which) {
    case MK_ORDER_FIRST:
        return x->log.first;
    case MK_ORDER_SNAPSHOT:
        return x->log.snapshot;
    case MK_ORDER_COMMITTED:
    case MK_ORDER_FINAL:
    case MK_ORDER_LAST:
        return mk_sx_last(x);
    case MK_ORDER_DURABLE:
        return x->journal.durable;
    case MK_ORDER_VOTERS_SET:
        return mk_state_membership_index(g->st);
    case MK_ORDER_LAST_TERM:
        return x->current != NULL ? x->current->roster.epoch : 0;
    case MK_ORDER_VIEW:
        return mk_sx_status(x).view;
    }
    return 0;
}

static bool status_lost_disk(const struct mk_member *m)
{
    return m->up && m->raft_id != 0 && m->in_roster && mk_state_founding(m->g->st) != NULL &&
           mk_state_seat(m->g->st, &m->peer) != m->raft_id;
}

bool mk_sx_can_sign(const struct mk_member *m)
{
    if (!mk_member_is_live(m))
        return false;
    if (m->i == m->g->members.self)
        return m->g->simplex->seat.is_admitted && !m->g->rejoin.sign_wait;
    return m->founded && !m->sign_wait && !status_lost_disk(m);
}

struct mk_order_standing mk_sx_standing(const struct mk_member *m)
{
    const struct mk_group *g = m->g;
    const struct mk_sx_instance *in = g->simplex->current;
    const bool is_self = m->i == g->members.self;
    const bool has_seat = is_self ? g->simplex->seat.is_admitted : !status_lost_disk(m);

    if (in == NULL)
        return (struct mk_order_standing){"none"};
    for (size_t i = 0; i < in->roster.peers.n; i++) {
        if (mk_peer_eq(&in->peers[i], &m->peer))
            return (struct mk_order_standing){!m->in_roster ? "leaving"
                                              : has_seat    ? "voter"
                                                            : "joining",
                                              mk_sx_turns_of(g->simplex, i)};
    }
    if (is_self ? !m->in_roster && mk_sx_is_available(g->simplex) : mk_sx_is_linked(m))
        return (struct mk_order_standing){"learner"};
    return (struct mk_order_standing){m->in_roster || mk_rosters_expect(g, &m->peer) ? "joining"
                                                                                     : "none"};
}

static bool status_is_settled(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (status_lost_disk(g->members.v[i]))
            return false;
    return mk_state_founding(g->st) != NULL && g->simplex->change == NULL &&
           !mk_state_is_paused(g->st);
}

/* A long run must not hold back a vote that the others need to start it. A short one does not wait,
 * so that its seal shares the sync of its entries. */
static bool status_is_busy(const struct mk_group *g)
{
    return g->simplex->has_sent &&
           (g->options.skips || g->order.committed > mk_state_index(g->st) + STATUS_FEW_ENTRIES);
}

bool mk_sx_holds(struct mk_group *g, enum mk_order_fact fact, const struct mk_member *m)
{
    const struct mk_sx *x = g->simplex;

    switch (fact) {
    case MK_ORDER_AVAILABLE:
    case MK_ORDER_GETS_LOG:
        return mk_sx_is_available(x);
    case MK_ORDER_READY:
    case MK_ORDER_TAKES_DUE:
        return mk_sx_is_available(x) && mk_sx_takes_part(x) &&
               mk_state_index(g->st) >= x->opened_at;
    case MK_ORDER_HAS_LOG:
        return g->order.is_open && x->seat.is_admitted && mk_sx_takes_part(x) &&
               g->life.state != MK_GROUP_FAILED;
    case MK_ORDER_CAUGHT_UP:
    case MK_ORDER_INHERITED:
        return x->reads.goal != 0 && mk_state_index(g->st) >= x->reads.goal;
    case MK_ORDER_WAS_CURRENT:
        return x->reads.first_goal != 0 && mk_state_index(g->st) >= x->reads.first_goal;
    case MK_ORDER_IDLE:
        return mk_sx_status(x).idle &&
               mk_now(g->env) >= g->apply.moved_ns + g->options.quiet_ms * MK_MS;
    case MK_ORDER_SETTLED:
        return status_is_settled(g);
    case MK_ORDER_MARKS_FAST:
    case MK_ORDER_LEADERLESS:
        return true;
    case MK_ORDER_TAKES_PART:
        return mk_sx_is_linked(m);
    case MK_ORDER_NEEDS_SLOT:
        return x->current != NULL ? mk_roster_has(&x->current->roster, &m->peer) : m->remembered;
    case MK_ORDER_LOST_DISK:
        return status_lost_disk(m);
    case MK_ORDER_BUSY:
        return status_is_busy(g);
    case MK_ORDER_SENDS_SOON:
        return x->peers[m->i].no_waiters;
    case MK_ORDER_ALONE:
    case MK_ORDER_PASSIVE:
        break;
    }
    return false;
}

uint64_t mk_sx_stored_by(const struct mk_member *m)
{
    if (!mk_order_is_hub(m->g))
        return 0;
    return m->i == m->g->members.self ? m->g->simplex->journal.durable
                                      : m->g->simplex->peers[m->i].stored;
}

static uint64_t status_failed_views(const struct mk_sx *x)
{
    const struct mk_simplex_status s = mk_sx_status(x);

    return s.idle ? 0 : mk_sub_sat(s.view, s.finalized.view + 1);
}

void mk_sx_describe(const struct mk_group *g, struct mk_group_status *io)
{
    const struct mk_sx *x = g->simplex;
    const struct mk_member *hub = mk_sx_hub(x->g);

    if (io->state == MK_GROUP_LEADING && hub != g->members.v[g->members.self])
        io->state = MK_GROUP_FOLLOWING; /* links fall silent between turns */
    io->term = x->role.term;
    io->vote = mk_sx_status(x).voting ? g->found.raft_id : 0;
    io->timeout_ms = (uint32_t)(mk_sx_timeout_ns(x) / MK_MS);
    /* A busy committee always has an open view, and one more for each member that is down. */
    io->failed_terms = (unsigned)(status_failed_views(x) / (g->reseat.roster.peers.n + 1));
    io->commit = io->last = mk_sx_last(x);
    io->snapshot = x->log.snapshot;
    io->quiet = mk_order_is(g, MK_ORDER_IDLE);
    io->has_leader = hub != NULL;
    if (hub != NULL)
        io->leader = hub->peer;
}

bool mk_sx_warn(const struct mk_group *g, bool of_disk, char ret[MK_REASON_MAX])
{
    const uint64_t views = status_failed_views(g->simplex);

    if (!of_disk && g->simplex->restart.record.is_restored && !g->restored.listens) {
        (void)snprintf(ret, MK_REASON_MAX,
                       "it was restored from a backup, and too few members have a log: start the "
                       "others, or run `coalition host recover NODE`");
        return true;
    }
    if (of_disk || views <= g->reseat.roster.peers.n)
        return false;
    (void)snprintf(ret, MK_REASON_MAX,
                   "%llu views in a row ended without a commit: check the members' links and disks",
                   (unsigned long long)views);
    return true;
}
