/* neglect.c - noticing a leader that passes over this member's commands or clock readings.
 *
 * What was given to the leader and is not applied after a timeout is sent again. It was passed over
 * if the log has grown meanwhile and is all applied here. A leader under load has a queue, in which
 * it may still wait; but such a leader fills the log, so much growth counts for nothing. */
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/raft/raft_int.h"

#define NEGLECT_TIMEOUT_MS 1000u
#define NEGLECT_TIMEOUT_TRIPS 4u
#define PASSES 4u
#define ENTRY_COST 1024u  /* bytes that an entry counts besides its own */
#define LOADED (1u << 20) /* so many in one timeout: a full proposal, or four large commands */

void mk_neglect_applied(struct mk_group *g, size_t bytes)
{
    g->neglect.applied += ENTRY_COST + bytes;
}

void mk_neglect_sent(struct mk_group *g, struct mk_sent *io)
{
    if (io->to != g->drive.leader)
        io->passes = 0;
    io->to = g->drive.leader;
    io->applied = g->neglect.applied;
    io->due_ns =
        mk_now(g->env) + mk_members_patience_ns(g, NEGLECT_TIMEOUT_MS, NEGLECT_TIMEOUT_TRIPS);
}

bool mk_neglect_due(struct mk_group *g, struct mk_sent *io, const char *what)
{
    const struct mk_member *leader = mk_member_leader(g);
    uint64_t grown = g->neglect.applied - io->applied;

    if (leader == NULL || mk_now(g->env) < io->due_ns || mk_state_index(g->st) < g->order.committed)
        return false;
    if (grown >= LOADED)
        io->passes = 0;
    else if (grown > 0 && io->to == g->drive.leader &&
             mk_state_index(g->st) == mk_consensus_last(g->drive.raft))
        io->passes++;
    if (io->passes >= PASSES)
        mk_warning_doubt(
            g, leader,
            "leads, and has passed over %s of this member for %u timeouts, while it logged "
            "later ones: if other members say so too, their owners should replace it",
            what, PASSES);
    mk_neglect_sent(g, io);
    return true;
}
