/* recover.c - bringing a committee back after a majority lost their logs.
 *
 * By itself such a group stops for ever (spec/committees.md, "Lost disks"), because acknowledged
 * entries may be gone. An operator who accepts that loss names a survivor. It appends a Raft
 * configuration in which it is the only voter, leads, and seats the others again as it would after
 * any lost disk (voters.c). Roster, epoch and keys stay, so certificates still need a majority of
 * the members, and clients need no new file.
 *
 * Two majorities must never exist. So the survivor does not take the operator's word that the
 * others are lost: every member must be linked to it, and the Raft ids that they name must be too
 * few to elect a leader. A member that is only down or cut off prevents the recovery.
 *
 * Under a trust a quorum of the members decides instead of the operator. Those that lost their data
 * stay silent until a quorum of others has sealed their return (rejoin.c), which too few are left
 * to do. So the owners' signatures free them (recovery/loss.h). */
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/raft/raft_int.h"
#include "group/recovery/loss.h"

bool mk_raft_has_log(const struct mk_group *g)
{
    const struct mk_server *s;

    if (g->drive.raft == NULL || g->life.state == MK_GROUP_FAILED || g->mend.forgot)
        return false;
    s = mk_configuration_find(mk_consensus_configuration(g->drive.raft), g->found.raft_id);
    return s != NULL && s->role == MK_SERVER_VOTER;
}

static bool recover_needed(struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);
    unsigned left = 0;

    for (const struct mk_server *s = c->servers; s < c->servers + c->n; s++)
        left += s->role == MK_SERVER_VOTER &&
                (s->id == g->found.raft_id || mk_member_of_raft(g, s->id) != NULL);
    return left <= mk_configuration_voters(c) / 2;
}

int mk_group_recover(struct mk_group *g, struct mk_fault *reterr)
{
    int rv = mk_loss_check_survivor(g, reterr);

    if (rv != 0)
        return rv;
    if (g->drive.raft == NULL)
        return mk_fault(reterr, MK_EREFUSED, "recovery: a quorum of the owners must sign it");
    if (!recover_needed(g))
        return mk_fault(reterr, MK_EREFUSED,
                        "a majority has its logs: the committee needs no recovery");
    mk_loss_forget_heads(g);
    mk_quiet_heard(g);
    rv = mk_consensus_force(g->drive.raft, mk_drive_now_ms(g));
    mk_group_wake(g);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "recovery: %s", mk_strerror(rv));
}

int mk_raft_recover(struct mk_group *g, const struct mk_recovery *r, const struct mk_log_end *end,
                    struct mk_fault *reterr)
{
    uint64_t term;
    int rv = 0;

    if (end != NULL)
        return mk_fault(reterr, MK_EREFUSED, "recovery: no proposal recovers a committee on Raft");
    /* Only linked voters show that Raft has its majority. The id that we remember of an unlinked
     * member may be that of the disk which it has lost. */
    if (mk_peer_eq(&r->survivor, mk_net_self(g->net)) &&
        (!mk_group_has_log(g, &term) || !mk_candidacy_can_win(g)))
        rv = mk_group_recover(g, reterr);
    if (rv == 0 && g->rejoin.sign_wait) {
        mk_rejoin_end(g);
        mk_voters_look(g);
        mk_group_wake(g);
    }
    return rv;
}
