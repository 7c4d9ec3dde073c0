/* rosters.c - the rosters of a society's committees follow its member list.
 *
 * With fewer than three hosts the founder alone votes, and the others copy its log. It seats them
 * and takes majority trust in one change. From then on hosts come and go one at a time: each host
 * signs the changes that its own list calls for, and the node gathers the signatures
 * (internal/gather.h). */
#include "internal.h"
#include "quorum.h"

#include <internal/cleanup.h>
#include <internal/gather.h>
#include <internal/libc.h>

#include <stdlib.h>

#define NOBODY SIZE_MAX
#define CHANGES_MAX MEMBERSHIP_HOSTS_MAX /* per committee */
#define PATIENCE_NS (10 * MK_S)          /* refusals are normal while a change is under way */

/* --- planning --------------------------------------------------------------------------------- */

/* While the list is in the founder's files, no other host can vote. */
static bool rosters_wants(const struct society_node *s, const struct membership_record *x)
{
    return x != NULL && x->host && x->peer.some && x->ended == membership_standing_Member &&
           (x->approved || s->view.in_files);
}

/* The approved hosts that are running and not on the roster. */
static size_t rosters_newcomers(const struct society_node *s,
                                struct mk_peer ret[MEMBERSHIP_HOSTS_MAX], const struct mk_roster *r)
{
    size_t n = 0;

    for (size_t i = 0; i < s->view.list.n && n < MEMBERSHIP_HOSTS_MAX; i++) {
        const struct membership_record *x = &s->view.list.v[i];

        if (rosters_wants(s, x) && !mk_roster_has(r, &x->peer.v) &&
            mk_network_reaches(s->renewer.net, &x->peer.v))
            ret[n++] = x->peer.v;
    }
    return n;
}

static bool rosters_has_ended(const struct society_node *s, const struct mk_peer *peer)
{
    const struct membership_record *x = membership_list_of(&s->view.list, peer);

    return x != NULL && x->ended != membership_standing_Member;
}

static int rosters_order(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

/* The next roster, without the peer at index `leaves` and with n further peers. */
static struct mk_roster rosters_next(const struct mk_roster *r, size_t leaves,
                                     const struct mk_peer *come, size_t n, struct mk_arena *a)
{
    struct mk_peer *v = mk_arena_take(a, (r->peers.n + n) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = come[i];
    for (size_t i = 0; i < r->peers.n; i++) {
        if (i != leaves)
            v[n++] = r->peers.v[i];
    }
    mk_sort(v, n, sizeof *v, rosters_order);
    return (struct mk_roster){r->deployment, r->epoch + 1, mk_roster_id(r), {v, n}};
}

/* The founder's one change before majority trust. Stored societies may have two voters, of which
 * the second becomes a replica once the member list is in the log. */
static bool rosters_plan_first(struct society_node *s, struct mk_roster *ret,
                               const struct mk_roster *r, struct mk_arena *a)
{
    const size_t missing = mk_sub_sat(MK_TRUST_MEMBERS_MIN, r->peers.n);
    struct mk_peer come[MEMBERSHIP_HOSTS_MAX];
    const bool enough = rosters_newcomers(s, come, r) >= missing;

    for (const struct mk_peer *p = r->peers.v; p < r->peers.v + r->peers.n; p++) {
        if (!mk_peer_eq(p, &s->o.key->peer) &&
            (rosters_has_ended(s, p) || (!enough && s->view.from_log))) {
            *ret = rosters_next(r, (size_t)(p - r->peers.v), NULL, 0, a);
            return true;
        }
    }
    if (enough)
        *ret = rosters_next(r, NOBODY, come, missing, a);
    return enough;
}

/* The changes that the committee could make next, removals first. */
static size_t rosters_plan(struct society_node *s, struct membership_proposal *ret,
                           const struct mk_hosted *c, struct mk_arena *a)
{
    const struct mk_roster *r = c->roster;
    struct mk_peer come[MEMBERSHIP_HOSTS_MAX];
    const size_t n_come = rosters_newcomers(s, come, r);
    size_t n = 0;

    if (c->trust.rule == MK_TRUST_ALL)
        return s->o.signer != NULL && rosters_plan_first(s, &ret->next, r, a);
    for (size_t i = 0; r->peers.n > MK_TRUST_MEMBERS_MIN && i < r->peers.n; i++) {
        if (n < CHANGES_MAX && rosters_has_ended(s, &r->peers.v[i]))
            ret[n++].next = rosters_next(r, i, NULL, 0, a);
    }
    for (size_t i = 0; i < n_come && n < CHANGES_MAX; i++)
        ret[n++].next = rosters_next(r, NOBODY, &come[i], 1, a);
    return n;
}

/* --- proposing -------------------------------------------------------------------------------- */

static int rosters_propose_first(struct society_node *s, const struct membership_proposal *p,
                                 struct mk_fault *reterr)
{
    const enum mk_trust_rule takes =
        p->next.peers.n >= MK_TRUST_MEMBERS_MIN ? MK_TRUST_MAJORITY : MK_TRUST_ALL;
    struct mk_peer_signature made;
    struct mk_buf message = {0};
    struct mk_key operator_;
    int rv;

    if (p->present.peers.n == 1)
        return mk_gather_roster(s->o.node, &p->next, takes, reterr);
    rv = society_operator_key(s, &operator_, reterr);
    if (rv != 0)
        return rv;
    made.peer = operator_.peer;
    mk_trust_proposal_message(&message, &p->next, takes);
    mk_sign(&operator_, mk_buf_bytes(&message), &made.signature);
    mk_buf_done(&message);
    mk_key_done(&operator_);
    return mk_hosted_propose(s->o.node, &p->next, (struct mk_peer_signatures){&made, 1}, reterr);
}

/* Proposes the first change that has its signatures and is not refused. */
static int rosters_propose(struct society_node *s, const struct mk_trust *trust,
                           const struct membership_proposal *v, size_t n, struct mk_fault *reterr)
{
    int rv = 0;

    if (trust->rule == MK_TRUST_ALL)
        return n > 0 ? rosters_propose_first(s, v, reterr) : 0;
    for (size_t i = 0; i < n; i++) {
        struct mk_fault why = {{0}};
        const int tried = mk_gather_roster(s->o.node, &v[i].next, MK_TRUST_ALL, &why);

        if (tried == 0)
            return 0;
        if (tried != MK_ENOMAJORITY)
            rv = mk_fault_from(reterr, tried, &why, "%s", why.text);
    }
    return rv;
}

/* 0: the raise is on its way, and comes before any change of hosts. */
static int rosters_raise(struct society_node *s, const struct mk_hosted *c,
                         const struct membership_proposal *planned, size_t n,
                         struct mk_fault *reterr)
{
    const struct mk_tolerance now = mk_tolerance_of(c->trust.rule, c->roster->peers.n);
    struct mk_fault why = {{0}};
    int rv;

    if (c->trust.rule != MK_TRUST_MAJORITY)
        return MK_ENOTFOUND;
    /* The consent is stored, since the change itself may reach its quorum first. */
    for (size_t i = 0; i < n && !society_quorum_is_wanted(s->o.folder); i++) {
        const struct coa_choices choices = society_quorum_choices(s->o.folder);

        if (coa_choices_next_rule(&choices, &now, planned[i].next.peers.n) > now.rule &&
            society_quorum_choose(s->o.loop, s->o.folder, /* two_thirds= */ true, &why) != 0)
            return mk_fault_from(reterr, MK_EREFUSED, &why, "%s", why.text);
    }
    if (!society_quorum_is_wanted(s->o.folder))
        return MK_ENOTFOUND;
    rv = mk_gather_raise(s->o.node, &c->roster->deployment, NULL, &why);
    return rv == MK_EREFUSED ? mk_fault_from(reterr, rv, &why, "%s", why.text) : rv;
}

int society_rosters_work(struct society_node *s, struct mk_fault *reterr)
{
    const struct membership_charter *charter = s->renewer.m.charter;
    struct mk_fault why = {{0}};
    MK_AUTO_ARENA(arena);
    bool failed = false;

    if (!s->view.from_log && !s->view.in_files)
        return 0;
    for (size_t i = 0; i < charter->n_organisms; i++) {
        struct membership_proposal planned[CHANGES_MAX];
        struct mk_hosted c;
        size_t n;
        int raising;

        if (!mk_hosted_state(s->o.node, &c, &charter->deployments[i]) ||
            !mk_roster_has(c.roster, &s->o.key->peer))
            continue;
        n = rosters_plan(s, planned, &c, &arena);
        for (size_t k = 0; k < n; k++)
            mk_datum_copy(&planned[k].present, &mk_roster_type, c.roster, &arena);
        raising = rosters_raise(s, &c, planned, n, &why);
        failed |= raising == MK_EREFUSED;
        if (raising != 0)
            failed |= rosters_propose(s, &c.trust, planned, n, &why) != 0;
    }
    if (!failed || s->unrefused_ns == 0)
        s->unrefused_ns = mk_now(s->o.loop);
    if (mk_now(s->o.loop) < s->unrefused_ns + PATIENCE_NS)
        return 0;
    return mk_fault_from(reterr, MK_EREFUSED, &why, "a change of hosts must wait: %s", why.text);
}

/* --- replicas, and the former founder --------------------------------------------------------- */

void society_rosters_configure(struct society_node *s)
{
    const struct membership *m = &s->renewer.m;
    const struct mk_peer *self = &s->o.key->peer;
    const bool may_copy = s->o.signer == NULL && !membership_charter_tolerates_liars(m->charter) &&
                          m->state.status.standing == membership_standing_Member;

    for (size_t i = 0; i < m->charter->n_organisms; i++) {
        const struct mk_id *deployment = &m->charter->deployments[i];
        struct mk_peer standby[MEMBERSHIP_HOSTS_MAX] = {*self};
        size_t n = may_copy;
        struct mk_hosted c;

        if (s->o.signer != NULL && mk_hosted_state(s->o.node, &c, deployment) &&
            c.trust.rule == MK_TRUST_ALL)
            n = rosters_newcomers(s, standby, c.roster);
        mk_hosted_set_standby(s->o.node, deployment, standby, n);
        if (rosters_has_ended(s, &m->charter->founder.peer))
            mk_hosted_ignore_operator(s->o.node, deployment);
    }
}
