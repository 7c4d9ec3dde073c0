/* invariants.c - what must hold inside the driver at the end of every turn (member/invariants.c).
 *
 * None of it depends on what peers send, and none of it walks the log. */
#include "base/planted.h"
#include "group/core/core.h"
#include "group/raft/raft_int.h"

/* The store is ahead of consensus while a snapshot becomes durable. */
static void invariants_of_store(const struct mk_group *g)
{
    const struct mk_consensus *raft = g->drive.raft;
    struct mk_store_state disk;

    mk_store_state(g->disk, &disk);
    MK_ASSERT_RULE(disk.term <= mk_consensus_term(raft));
    MK_ASSERT_RULE(mk_consensus_first(raft) <= mk_consensus_last(raft) + 1);
    MK_ASSERT_RULE(mk_consensus_snapshot(raft) <= disk.snapshot_index);
    MK_ASSERT_RULE(mk_consensus_stored(raft) <= disk.last_index);
    /* A message waits only for a term or a vote that is on its way to the disk. */
    MK_ASSERT_RULE(MK_IMPLIES(!mk_list_empty(&g->drive.held), g->drive.held_waiting));
}

static void invariants_of_role(const struct mk_group *g)
{
    MK_ASSERT_RULE(
        MK_IMPLIES(g->drive.role == MK_ROLE_LEADER, g->drive.leader == g->found.raft_id));
    MK_ASSERT_RULE((g->prepare.change == NULL) == (g->order.next_roster == NULL));
    MK_ASSERT_RULE(MK_IMPLIES(g->catch_up.reached, g->catch_up.ever_reached));
}

static void invariants_of_inputs(const struct mk_group *g)
{
    unsigned tracked = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        tracked += g->members.v[i]->tracked != NULL;
    MK_ASSERT_RULE(tracked == g->censorship.n_tracked);
    if (mk_list_empty(&g->commands.queue))
        return;
    MK_ASSERT_RULE(g->pending.table.n > 0);
    MK_ASSERT_RULE(mk_container_of(g->commands.queue.next, struct mk_order_input, queue)->where ==
                   MK_INPUT_QUEUED);
}

void mk_raft_check_invariants(const struct mk_group *g)
{
    MK_ASSERT_RULE(g->drive.raft != NULL && g->simplex == NULL);
    invariants_of_store(g);
    invariants_of_role(g);
    invariants_of_inputs(g);
}
