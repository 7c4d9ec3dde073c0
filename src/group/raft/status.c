/* status.c - answers the questions of core/order.h, and the operator's, from Raft's state. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/raft/catch_up.h"
#include "group/raft/leader_checks.h"
#include "group/raft/raft_int.h"

#include <stdio.h>

#define FAILED_TERMS_TOLD 3u

static bool status_warn_of_terms(const struct mk_group *g, char out[MK_REASON_MAX])
{
    unsigned terms = g->drive.raft != NULL ? mk_consensus_failed_terms(g->drive.raft) : 0;
    struct mk_group_path path;
    uint32_t rtt_us = 0;

    if (terms < FAILED_TERMS_TOLD)
        return false;
    for (unsigned i = 0; i < g->members.n; i++)
        if (mk_group_path(g, i, &path) && path.rtt_us > rtt_us)
            rtt_us = path.rtt_us;
    snprintf(out, MK_REASON_MAX,
             "%u terms in a row ended without a commit; the longest round trip is %u ms and the "
             "election timeout %u ms: check the members' links and disks",
             terms, rtt_us / 1000, mk_consensus_timeout_ms(g->drive.raft));
    return true;
}

bool mk_raft_warn(const struct mk_group *g, bool of_disk, char ret[MK_REASON_MAX])
{
    return of_disk ? mk_slow_disk_warning(g, ret) : status_warn_of_terms(g, ret);
}

struct mk_order_entry mk_raft_entry(const struct mk_group *g, uint64_t index)
{
    const struct mk_entry *e = mk_consensus_entry(g->drive.raft, index);

    if (e == NULL)
        return (struct mk_order_entry){0};
    return (struct mk_order_entry){true, e->type == MK_ENTRY_COMMAND,
                                   MK_BYTES(e->blob->p, e->blob->n), e->term};
}

uint64_t mk_raft_index(const struct mk_group *g, enum mk_order_index which)
{
    MK_ASSERT(g->order.is_open);
    switch (which) {
    case MK_ORDER_FIRST:
        return mk_consensus_first(g->drive.raft);
    case MK_ORDER_SNAPSHOT:
        return mk_consensus_snapshot(g->drive.raft);
    case MK_ORDER_COMMITTED:
        return mk_consensus_commit(g->drive.raft);
    case MK_ORDER_FINAL:
        return mk_consensus_final(g->drive.raft);
    case MK_ORDER_DURABLE:
        return mk_consensus_stored(g->drive.raft);
    case MK_ORDER_LAST:
        return mk_consensus_last(g->drive.raft);
    case MK_ORDER_VIEW:
        break;
    case MK_ORDER_LAST_TERM:
        return mk_consensus_last_term(g->drive.raft);
    case MK_ORDER_VOTERS_SET:
        return mk_consensus_changed_at(g->drive.raft);
    }
    return 0;
}

struct mk_member *mk_raft_hub(struct mk_group *g)
{
    return mk_group_leads(g) ? g->members.v[g->members.self] : mk_member_leader(g);
}

static bool status_is_ready(struct mk_group *g)
{
    const struct mk_member *leader = mk_member_leader(g);

    return mk_group_leads(g) ? mk_consensus_ready(g->drive.raft) : leader != NULL && leader->up;
}

bool mk_raft_holds(struct mk_group *g, enum mk_order_fact fact, const struct mk_member *m)
{
    switch (fact) {
    case MK_ORDER_AVAILABLE:
        return g->drive.leader != 0;
    case MK_ORDER_READY:
        return status_is_ready(g);
    case MK_ORDER_TAKES_DUE:
        return mk_group_leads(g);
    case MK_ORDER_HAS_LOG:
        return mk_raft_has_log(g);
    case MK_ORDER_ALONE:
        return mk_role_votes_alone(g);
    case MK_ORDER_CAUGHT_UP:
        return mk_catch_up_is_done(g);
    case MK_ORDER_WAS_CURRENT:
        return mk_catch_up_was_done(g);
    case MK_ORDER_GETS_LOG:
        return mk_member_is_live(mk_member_leader(g)) &&
               mk_configuration_find(mk_consensus_configuration(g->drive.raft), g->found.raft_id) !=
                   NULL;
    case MK_ORDER_INHERITED:
        return mk_catch_up_has_inherited(g);
    case MK_ORDER_PASSIVE:
        return g->drive.role == MK_ROLE_FOLLOWER;
    case MK_ORDER_BUSY:
        return g->drive.busy;
    case MK_ORDER_IDLE:
        return g->quiet.resting;
    case MK_ORDER_SETTLED:
        return mk_voters_are_settled(g);
    case MK_ORDER_MARKS_FAST:
        return mk_marks_awaited(g);
    case MK_ORDER_LEADERLESS:
        return false;
    case MK_ORDER_TAKES_PART:
        return m->raft_id != 0 &&
               mk_configuration_find(mk_consensus_configuration(g->drive.raft), m->raft_id) != NULL;
    case MK_ORDER_NEEDS_SLOT:
        return mk_voters_need(m);
    case MK_ORDER_LOST_DISK:
        return g->order.is_open && mk_voters_lost_disk(g, m);
    case MK_ORDER_SENDS_SOON:
        return mk_drive_sends_soon(g, m);
    }
    return false;
}

uint64_t mk_raft_stored_by(const struct mk_member *m)
{
    const struct mk_group *g = m->g;

    if (!g->order.is_open || g->drive.role != MK_ROLE_LEADER)
        return 0;
    return m->i == g->members.self ? mk_consensus_stored(g->drive.raft)
                                   : mk_consensus_match(g->drive.raft, m->raft_id);
}

void mk_raft_describe(const struct mk_group *g, struct mk_group_status *ret)
{
    const struct mk_member *leader = mk_member_leader((struct mk_group *)g);

    ret->forgot = g->drive.n_forgot;
    ret->leased = g->reads.n_leased;
    if (g->drive.raft != NULL) {
        ret->term = mk_consensus_term(g->drive.raft);
        ret->timeout_ms = mk_consensus_timeout_ms(g->drive.raft);
        ret->failed_terms = mk_consensus_failed_terms(g->drive.raft);
        ret->vote = mk_consensus_vote(g->drive.raft);
        ret->commit = mk_consensus_commit(g->drive.raft);
        ret->last = mk_consensus_last(g->drive.raft);
        ret->snapshot = mk_consensus_snapshot(g->drive.raft);
    }
    ret->quiet = g->quiet.resting;
    ret->has_leader = g->drive.raft != NULL && g->drive.leader != 0;
    if (leader != NULL)
        ret->leader = leader->peer;
    else if (ret->has_leader)
        ret->leader = *mk_net_self(g->net);
}

static const char *status_place(const struct mk_member *m)
{
    const struct mk_group *g = m->g;
    const struct mk_server *s = NULL;

    if (g->drive.raft == NULL)
        return "none";
    s = mk_configuration_find(mk_consensus_configuration(g->drive.raft),
                              m->i == g->members.self ? g->found.raft_id : m->raft_id);
    if (s == NULL)
        s = mk_configuration_find(mk_consensus_configuration(g->drive.raft),
                                  mk_state_seat(g->st, &m->peer));
    if (s == NULL)
        return m->in_roster || mk_rosters_expect(g, &m->peer) ? "joining" : "none";
    if (!m->in_roster && s->role == MK_SERVER_VOTER)
        return "leaving";
    return s->role == MK_SERVER_VOTER ? "voter" : "learner";
}

struct mk_order_standing mk_raft_standing(const struct mk_member *m)
{
    return (struct mk_order_standing){status_place(m)};
}
