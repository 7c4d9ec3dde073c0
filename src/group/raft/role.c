/* role.c - who leads, as this member knows it. */
#include "group/core/core.h"
#include "group/raft/raft_int.h"
#include "group/roster/diverged.h"
#include "group/roster/ended.h"

bool mk_group_leads(const struct mk_group *g)
{
    return g->drive.raft != NULL && g->drive.role == MK_ROLE_LEADER &&
           g->life.state == MK_GROUP_LEADING;
}

struct mk_member *mk_member_leader(struct mk_group *g)
{
    return g->drive.raft == NULL || g->drive.leader == 0 ? NULL
                                                         : mk_member_of_raft(g, g->drive.leader);
}

uint64_t mk_drive_now_ms(const struct mk_group *g)
{
    return mk_clock(g->env) / MK_MS; /* not the turn's: leases are promises about time */
}

bool mk_role_votes_alone(const struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);
    const struct mk_server *self = mk_configuration_find(c, g->found.raft_id);

    return self != NULL && self->role == MK_SERVER_VOTER && mk_configuration_voters(c) == 1;
}

static bool role_has_won(const struct mk_group *g)
{
    return g->drive.raft != NULL && mk_consensus_role(g->drive.raft) == MK_ROLE_LEADER;
}

bool mk_ended_forbids_leading(const struct mk_group *g)
{
    return g->ended.missing != 0 && role_has_won(g);
}

/* Releases up to 0.4.0 stored only the later roster, and nobody shows a change twice. */
void mk_role_notice_ignored_change(struct mk_group *g)
{
    if (mk_rosters_epoch(g) > mk_state_roster(g->st)->epoch && g->ended.changes.n == 0 &&
        role_has_won(g) && mk_role_votes_alone(g) && mk_rosters_epoch(g) > mk_ended_logged_epoch(g))
        mk_diverged_note(g, VOTED_ALONE);
}
