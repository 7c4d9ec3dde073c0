/* catch_up.c - see catch_up.h.
 *
 * Under steady writes a follower may always be a little behind. So it works in rounds, each up to
 * the leader's commit index at its start, until one leaves nothing or is short. */
#include "group/raft/catch_up.h"

#include "consensus/consensus.h"
#include "group/core/wake.h"

#define CATCH_UP_SHORT_NS MK_S

void mk_catch_up_turn(struct mk_group *g)
{
    const uint64_t commit = mk_consensus_leader_commit(g->drive.raft);
    const uint64_t applied = mk_state_index(g->st), now = mk_now(g->env);
    struct mk_catch_up_part *x = &g->catch_up;

    if (commit == 0) {
        x->goal = x->goal_ns = 0;
        x->reached = false;
        return;
    }
    if (x->reached || applied < x->goal)
        return;
    if (applied >= commit || (x->goal != 0 && now < x->goal_ns + CATCH_UP_SHORT_NS)) {
        x->reached = x->ever_reached = true;
        mk_group_changed(g);
    }
    x->goal = commit;
    x->goal_ns = now;
}

bool mk_catch_up_is_done(const struct mk_group *g)
{
    return g->catch_up.reached;
}

bool mk_catch_up_was_done(const struct mk_group *g)
{
    return g->catch_up.ever_reached;
}

bool mk_catch_up_has_inherited(struct mk_group *g)
{
    struct mk_catch_up_part *x = &g->catch_up;

    if (!mk_consensus_ready(g->drive.raft))
        return false;
    if (x->lead_term != mk_consensus_term(g->drive.raft)) {
        x->lead_term = mk_consensus_term(g->drive.raft);
        x->lead_commit = mk_consensus_commit(g->drive.raft);
    }
    return mk_state_index(g->st) >= x->lead_commit;
}
