/* recover.c - bringing a committee back after a majority lost their logs.
 *
 * By itself such a group stops for ever (spec/committees.md, "Lost disks"), because acknowledged
 * entries may be gone. An operator who accepts that loss names a survivor. It appends a Raft
 * configuration in which it is the only voter, leads, and seats the others again as it would after
 * any lost disk (reseat.c). Roster, epoch and keys stay, so certificates still need a majority of
 * the members, and clients need no new file.
 *
 * Two majorities must never exist. So the survivor does not take the operator's word that the
 * others are lost: every member must be linked to it, and the Raft ids that they name must be too
 * few to elect a leader. A member that is only down or cut off prevents the recovery. */
#include "group/group_int.h"

bool mk_group_has_log(const struct mk_group *g, uint64_t *ret_last_term)
{
    const struct mk_server *s;

    if (g->drive.raft == NULL || g->life.state == MK_GROUP_FAILED || g->mend.forgot)
        return false;
    s = mk_configuration_find(mk_consensus_configuration(g->drive.raft), g->found.raft_id);
    if (s == NULL || s->role != MK_SERVER_VOTER)
        return false;
    *ret_last_term = mk_consensus_last_term(g->drive.raft);
    return true;
}

/* The stored Founding counts: after a restart without a majority nothing is applied. */
bool mk_group_is_operator(const struct mk_group *g, const struct mk_peer *peer)
{
    return g->found.known && g->found.founding.default_operator.some &&
           mk_peer_eq(&g->found.founding.default_operator.v, peer);
}

/* A peer of the newest roster that has no conversation with us; NULL: none. */
static const struct mk_peer *recover_absent(struct mk_group *g)
{
    const struct mk_peers *peers = &mk_reseat_newest(g)->peers;

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_member *m = mk_member_of_peer(g, &peers->v[i]);

        if (!mk_peer_eq(&peers->v[i], mk_net_self(g->net)) && (m == NULL || !m->up))
            return &peers->v[i];
    }
    return NULL;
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
    const struct mk_peer *absent = recover_absent(g);
    uint64_t term;
    int rv;

    if (!mk_group_has_log(g, &term) || !mk_roster_has(mk_reseat_newest(g), mk_net_self(g->net)))
        return mk_fault(reterr, MK_EREFUSED, "recovery: this member has no log to go on from");
    if (absent != NULL)
        return mk_fault(reterr, MK_ENOMAJORITY,
                        "recovery: %.16s has no link to the survivor, and may still have its log; "
                        "start every member with its own key",
                        MK_HEX(absent));
    if (!recover_needed(g))
        return mk_fault(reterr, MK_EREFUSED,
                        "a majority has its logs: the committee needs no recovery");
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            mk_heads_slot_free(g, i); /* it may have signed commits that are lost now */
    mk_quiet_heard(g);
    rv = mk_consensus_force(g->drive.raft, mk_drive_now_ms(g));
    mk_group_wake(g);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "recovery: %s", mk_strerror(rv));
}
