/* A group at rest: no timer, no message, no work (spec/committees.md is silent on heartbeats).
 *
 *   nothing happened for quiet_ms --leader--> mk_consensus_rest(): all agree? --> quiet
 *   quiet: the processes' beats (beat.c) stand for the heartbeats of all such groups
 *   anything that happens wakes; so does a process that is silent, or whose link breaks
 *
 * Only members whose processes serve the protocol "beat" are asked; a group with one that does
 * not goes on with heartbeats. Machine time needs nothing more: a member proposes an Advance only
 * while it serves a reader, or when the machine waits for a time (time.c), and that proposal
 * wakes the group like any other. */
#include "group/core/wake.h"
#include "group/raft/beat.h"
#include "group/raft/raft_int.h"

void mk_quiet_stir(struct mk_group *g)
{
    g->quiet.ask_ns = mk_now(g->env) + g->options.quiet_ms * MK_MS;
}

/* All who are up can be asked. */
static bool quiet_all_know(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        const struct mk_process *p;

        if (i == g->members.self || !m->up || m->raft_id == 0)
            continue;
        p = mk_beats_find(g->hub.joined, &m->peer);
        if (p == NULL || !p->ready)
            return false;
    }
    return true;
}

static bool quiet_is_idle(const struct mk_group *g)
{
    return mk_list_empty(&g->pending.all) && mk_list_empty(&g->batch.extras) &&
           mk_list_empty(&g->query.all) && mk_list_empty(&g->drive.held) &&
           mk_list_empty(&g->drive.persists) && g->snap_take.running == NULL &&
           g->snap_fetch.running == NULL && g->snap_install.running == NULL &&
           !g->pending.reroute && g->marks.unmarked == 0 &&
           mk_state_index(g->st) == g->order.committed;
}

/* How long the farthest member's answer takes. */
static uint64_t quiet_answers_ns(const struct mk_group *g)
{
    uint64_t ms = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->up && g->members.v[i]->conv != NULL)
            ms = mk_max(ms, mk_link_rtt(g->members.v[i]->conv->link).srtt_ms);
    return ms * MK_MS;
}

void mk_quiet_ask(struct mk_group *g)
{
    if (!mk_group_leads(g) || mk_now(g->env) < g->quiet.ask_ns ||
        mk_consensus_is_quiet(g->drive.raft))
        return;
    mk_quiet_stir(g);
    if (quiet_is_idle(g) && quiet_all_know(g) &&
        mk_consensus_rest(g->drive.raft, mk_drive_now_ms(g)) == 0) /* else: asked again later */
        g->quiet.ask_ns = mk_max(g->quiet.ask_ns, mk_now(g->env) + quiet_answers_ns(g));
}

/* With whom: a leader with all that are up, a follower with its leader. */
static bool quiet_rests_with(const struct mk_group *g, const struct mk_member *m)
{
    return m->up && m->raft_id != 0 && (mk_group_leads(g) || m->raft_id == g->drive.leader);
}

void mk_quiet_turn(struct mk_group *g)
{
    bool quiet = mk_consensus_is_quiet(g->drive.raft) && g->life.state != MK_GROUP_FAILED;

    if (quiet == g->quiet.resting)
        return;
    g->quiet.resting = quiet;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (i == g->members.self)
            continue;
        if (m->rests != NULL)
            mk_beats_rest(m->rests, -1);
        m->rests = quiet && quiet_rests_with(g, m) ? mk_beats_find(g->hub.joined, &m->peer) : NULL;
        if (m->rests != NULL)
            mk_beats_rest(m->rests, +1);
    }
    if (quiet)
        mk_group_store_commit(g);
    else
        mk_quiet_stir(g);
}

void mk_quiet_said(struct mk_member *m)
{
    if (m->rests != NULL)
        m->rests->heard_ns = mk_now(m->g->env);
}

void mk_quiet_heard(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n && g->quiet.resting; i++) {
        const struct mk_member *m = g->members.v[i];

        if (m->rests != NULL)
            mk_consensus_heard(g->drive.raft, m->raft_id, m->rests->heard_ns / MK_MS);
    }
}

void mk_quiet_lost(struct mk_group *g, struct mk_process *p)
{
    bool rests = false;

    for (unsigned i = 0; i < g->members.n && g->quiet.resting; i++)
        rests = rests || g->members.v[i]->rests == p;
    if (!rests)
        return;
    mk_quiet_heard(g);
    mk_consensus_wake(g->drive.raft, mk_drive_now_ms(g));
    mk_quiet_turn(g);
    mk_group_wake(g);
}

void mk_quiet_close(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        if (g->members.v[i]->rests != NULL)
            mk_beats_rest(g->members.v[i]->rests, -1);
        g->members.v[i]->rests = NULL;
    }
    g->quiet.resting = false;
}

uint64_t mk_quiet_deadline(const struct mk_group *g)
{
    return mk_group_leads(g) && !g->quiet.resting ? g->quiet.ask_ns : UINT64_MAX;
}
