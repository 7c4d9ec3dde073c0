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
 * to do. So each of them verifies the signatures itself, and is freed by them. A damaged member
 * discards its data on the same signatures, which name the Raft id that it takes afterwards. */
#include "group/certificates/heads.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/raft/raft_int.h"
#include "group/recovery/mend.h"

bool mk_raft_has_log(const struct mk_group *g)
{
    const struct mk_server *s;

    if (g->drive.raft == NULL || g->life.state == MK_GROUP_FAILED || g->mend.forgot)
        return false;
    s = mk_configuration_find(mk_consensus_configuration(g->drive.raft), g->found.raft_id);
    return s != NULL && s->role == MK_SERVER_VOTER;
}

/* A peer of the newest roster that has no conversation with us; NULL: none. */
static const struct mk_peer *recover_absent(struct mk_group *g)
{
    const struct mk_peers *peers = &mk_rosters_newest(g)->peers;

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

    if (!mk_group_has_log(g, &term) || !mk_roster_has(mk_rosters_newest(g), mk_net_self(g->net)))
        return mk_fault(reterr, MK_EREFUSED, "recovery: this member has no log to go on from");
    if (g->ended.missing != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "recovery: this member's log ends before the certified change to epoch "
                        "%llu; start a member that has a later log, or restore a later backup",
                        (unsigned long long)g->ended.missing);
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

static uint64_t recover_own_disk(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_DAMAGED ? g->mend.next_id : g->found.raft_id;
}

uint64_t mk_group_disk(const struct mk_group *g, bool *ret_silent)
{
    *ret_silent = g->rejoin.sign_wait;
    return recover_own_disk(g);
}

static int recover_check_signed(const struct mk_group *g, const struct mk_recovery *r,
                                const struct mk_peer_signatures *signatures,
                                struct mk_fault *reterr)
{
    const struct mk_roster *roster = mk_rosters_newest(g);
    const size_t quorum = mk_trust_quorum(mk_seals_trust(g), roster);
    struct mk_buf message = {0};
    size_t members = 0; /* distinct: the type says so */
    bool names_disk = false;

    for (size_t i = 0; i < roster->peers.n && r->raft_ids.n == roster->peers.n; i++)
        names_disk |= mk_peer_eq(&roster->peers.v[i], mk_net_self(g->net)) &&
                      r->raft_ids.v[i] == recover_own_disk(g);
    if (!names_disk)
        return mk_fault(reterr, MK_EREFUSED,
                        "recovery: it was signed for another roster, or before this member's "
                        "present disk; collect the signatures again");
    mk_recovery_message(&message, r);
    for (size_t i = 0; i < signatures->n; i++)
        members += mk_roster_has(roster, &signatures->v[i].peer) &&
                   mk_verify(&signatures->v[i].peer, mk_buf_bytes(&message),
                             &signatures->v[i].signature) == 0;
    mk_buf_done(&message);
    if (members < quorum)
        return mk_fault(reterr, MK_EREFUSED,
                        "recovery: under this trust %zu of the %zu members must sign, and the "
                        "operator's key does not count; collect their signatures with --message",
                        quorum, roster->peers.n);
    return 0;
}

/* The survivor's own disk outlasts a later loss, so only the others' ids show that the signatures
 * are old. A damaged member names no id until it has accepted these signatures itself. */
static int recover_check_others(struct mk_group *g, const struct mk_recovery *r,
                                struct mk_fault *reterr)
{
    const struct mk_peers *peers = &mk_rosters_newest(g)->peers;
    const struct mk_peer *self = mk_net_self(g->net);

    MK_ASSERT(r->raft_ids.n == peers->n);
    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_member *m = mk_member_of_peer(g, &peers->v[i]);

        if (mk_peer_eq(&peers->v[i], self) || m == NULL || !m->up)
            continue;
        if (m->raft_id == 0 && mk_peer_eq(&r->survivor, self))
            return mk_fault(reterr, MK_ENOMAJORITY,
                            "recovery: %.16s is damaged, and has not accepted these signatures",
                            MK_HEX(&m->peer));
        if (m->raft_id != 0 && m->raft_id != r->raft_ids.v[i])
            return mk_fault(reterr, MK_EREFUSED,
                            "recovery: it was signed before the present disk of %.16s; collect the "
                            "signatures again",
                            MK_HEX(&m->peer));
    }
    return 0;
}

static int recover_check(struct mk_group *g, const struct mk_recovery *r,
                         const struct mk_peer_signatures *signatures, struct mk_fault *reterr)
{
    const int rv = recover_check_signed(g, r, signatures, reterr);

    return rv != 0 ? rv : recover_check_others(g, r, reterr);
}

/* The damaged data may be the last copy, so it stays unless the survivor is there. */
static int recover_discard(struct mk_group *g, const struct mk_recovery *r, struct mk_fault *reterr)
{
    const struct mk_member *survivor = mk_member_of_peer(g, &r->survivor);

    if (survivor == NULL || !survivor->up || !survivor->founded)
        return mk_fault(reterr, MK_ENOMAJORITY,
                        "recovery: this damaged member has no link to a survivor with a log");
    mk_mend_discard(g);
    return 0;
}

int mk_group_recover_by(struct mk_group *g, const struct mk_recovery *r,
                        const struct mk_peer_signatures *signatures, struct mk_fault *reterr)
{
    uint64_t term;
    int rv;

    if (!mk_trusted_doubts(g))
        return mk_fault(reterr, MK_EREFUSED,
                        "recovery: the file of this member states no trust; give it the "
                        "committee's `trust` and `trust_since`");
    if (g->life.state == MK_GROUP_DAMAGED) {
        rv = recover_check(g, r, signatures, reterr);
        if (rv == 0)
            rv = recover_discard(g, r, reterr);
        if (rv != 0)
            return rv;
    }
    if (!g->found.known)
        return mk_fault(reterr, MK_ENOMAJORITY,
                        "recovery: this member has not heard of the committee yet");
    rv = recover_check(g, r, signatures, reterr);
    /* Only linked voters show that Raft has its majority. The id that we remember of an unlinked
     * member may be that of the disk which it has lost. */
    if (rv == 0 && mk_peer_eq(&r->survivor, mk_net_self(g->net)) &&
        (!mk_group_has_log(g, &term) || !mk_candidacy_can_win(g)))
        rv = mk_group_recover(g, reterr);
    if (rv == 0 && g->rejoin.sign_wait) {
        mk_rejoin_end(g);
        mk_voters_look(g);
        mk_group_wake(g);
    }
    return rv;
}
