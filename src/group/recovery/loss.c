/* loss.c - see loss.h. */
#include "group/recovery/loss.h"

#include "group/certificates/heads.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/recovery/mend.h"

MK_STRUCT_DEFINE(mk_log_end, "LogEnd", MK_LOG_END_TABLE)

void mk_loss_put_message(struct mk_buf *out, const struct mk_recovery *r,
                         const struct mk_log_end *end)
{
    if (end == NULL) {
        mk_recovery_message(out, r);
        return;
    }
    mk_buf_put_str(out, "mosaik.recover.end.v1");
    mk_encode(out, &mk_recovery_type, r);
    mk_encode(out, &mk_log_end_type, end);
}

/* A peer of the newest roster that has no conversation with us; NULL: none. */
static const struct mk_peer *loss_absent(struct mk_group *g)
{
    const struct mk_peers *peers = &mk_rosters_newest(g)->peers;

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_member *m = mk_member_of_peer(g, &peers->v[i]);

        if (!mk_peer_eq(&peers->v[i], mk_net_self(g->net)) && (m == NULL || !m->up))
            return &peers->v[i];
    }
    return NULL;
}

int mk_loss_check_links(struct mk_group *g, struct mk_fault *reterr)
{
    const struct mk_peer *absent = loss_absent(g);

    if (absent != NULL)
        return mk_fault(reterr, MK_ENOMAJORITY,
                        "recovery: %.16s has no link to %s, and may still have its log; "
                        "start every member with its own key",
                        MK_HEX(absent),
                        mk_order_is(g, MK_ORDER_HAS_LOG) ? "the survivor" : "this member");
    return 0;
}

int mk_loss_check_survivor(struct mk_group *g, struct mk_fault *reterr)
{
    if (!mk_order_is(g, MK_ORDER_HAS_LOG) ||
        !mk_roster_has(mk_rosters_newest(g), mk_net_self(g->net)))
        return mk_fault(reterr, MK_EREFUSED, "recovery: this member has no log to go on from");
    if (g->ended.missing != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "recovery: this member's log ends before the certified change to epoch "
                        "%llu; start a member that has a later log, or restore a later backup",
                        (unsigned long long)g->ended.missing);
    return mk_loss_check_links(g, reterr);
}

void mk_loss_forget_heads(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            mk_heads_slot_free(g, i); /* it may have signed commits that are lost now */
}

static uint64_t loss_own_disk(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_DAMAGED ? g->mend.next_id : g->found.raft_id;
}

uint64_t mk_group_disk(const struct mk_group *g, bool *ret_silent)
{
    *ret_silent = g->rejoin.sign_wait;
    return loss_own_disk(g);
}

bool mk_loss_disks_differ(struct mk_group *g, const struct mk_recovery *r)
{
    const struct mk_peers *peers = &mk_rosters_newest(g)->peers;
    bool differ = r->raft_ids.n != peers->n;

    for (size_t i = 0; !differ && i < peers->n; i++) {
        const struct mk_member *m = mk_member_of_peer(g, &peers->v[i]);
        const uint64_t disk = mk_peer_eq(&peers->v[i], mk_net_self(g->net)) ? loss_own_disk(g)
                              : m != NULL && mk_member_is_live(m)           ? m->raft_id
                                                                            : 0;

        differ = disk != 0 && disk != r->raft_ids.v[i];
    }
    return differ;
}

struct mk_recovery_progress mk_group_recovery_progress(const struct mk_group *g,
                                                       const struct mk_recovery *r,
                                                       const struct mk_log_end *end)
{
    if (!g->order.is_open)
        return (struct mk_recovery_progress){0};
    if (g->ordering->recovery_progress == NULL)
        return (struct mk_recovery_progress){.is_open = true, .is_unsupported = true};
    return g->ordering->recovery_progress(g, r, end);
}

static int loss_check_signed(const struct mk_group *g, const struct mk_recovery *r,
                             const struct mk_log_end *end,
                             const struct mk_peer_signatures *signatures, struct mk_fault *reterr)
{
    const struct mk_roster *roster = mk_rosters_newest(g);
    const size_t quorum = mk_trust_quorum(mk_seals_trust(g), roster);
    struct mk_buf message = {0};
    size_t members = 0; /* distinct: the type says so */
    bool names_disk = false;

    for (size_t i = 0; i < roster->peers.n && r->raft_ids.n == roster->peers.n; i++)
        names_disk |= mk_peer_eq(&roster->peers.v[i], mk_net_self(g->net)) &&
                      r->raft_ids.v[i] == loss_own_disk(g);
    if (!names_disk)
        return mk_fault(reterr, MK_EREFUSED,
                        "recovery: it was signed for another roster, or before this member's "
                        "present disk; collect the signatures again");
    mk_loss_put_message(&message, r, end);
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
static int loss_check_others(struct mk_group *g, const struct mk_recovery *r,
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
        if (m->raft_id != r->raft_ids.v[i] && !mk_member_is_live(m)) /* a link outlives its disk */
            return mk_fault(reterr, MK_ENOMAJORITY,
                            "recovery: %.16s does not answer; start every member with its own key",
                            MK_HEX(&m->peer));
        if (m->raft_id != 0 && m->raft_id != r->raft_ids.v[i])
            return mk_fault(reterr, MK_EREFUSED,
                            "recovery: it was signed before the present disk of %.16s; collect the "
                            "signatures again",
                            MK_HEX(&m->peer));
    }
    return 0;
}

static int loss_check(struct mk_group *g, const struct mk_recovery *r, const struct mk_log_end *end,
                      const struct mk_peer_signatures *signatures, struct mk_fault *reterr)
{
    const int rv = loss_check_signed(g, r, end, signatures, reterr);

    return rv != 0 ? rv : loss_check_others(g, r, reterr);
}

/* The damaged data may be the last copy, so it stays unless the survivor is there. */
static int loss_discard(struct mk_group *g, const struct mk_recovery *r, struct mk_fault *reterr)
{
    const struct mk_member *survivor = mk_member_of_peer(g, &r->survivor);

    if (survivor == NULL || !survivor->up || !survivor->founded)
        return mk_fault(reterr, MK_ENOMAJORITY,
                        "recovery: this damaged member has no link to a survivor with a log");
    mk_mend_discard(g);
    return 0;
}

int mk_group_recover_by(struct mk_group *g, const struct mk_recovery *r,
                        const struct mk_log_end *end, const struct mk_peer_signatures *signatures,
                        struct mk_fault *reterr)
{
    int rv;

    if (!mk_trusted_doubts(g))
        return mk_fault(reterr, MK_EREFUSED,
                        "recovery: the file of this member states no trust; give it the "
                        "committee's `trust` and `trust_since`");
    if (g->life.state == MK_GROUP_DAMAGED) {
        rv = loss_check(g, r, end, signatures, reterr);
        if (rv == 0)
            rv = loss_discard(g, r, reterr);
        if (rv != 0)
            return rv;
    }
    if (!g->found.known)
        return mk_fault(reterr, MK_ENOMAJORITY,
                        "recovery: this member has not heard of the committee yet");
    rv = loss_check(g, r, end, signatures, reterr);
    return rv != 0 ? rv : g->ordering->recover(g, r, end, reterr);
}
