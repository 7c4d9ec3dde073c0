/* seating.c - turns the owners' consent to a change of hosts, or of the quorum, into one
 * committee's next roster.
 *
 * Whether a change is done is read from the committee's chain of rosters, and not from a file of
 * this node. So a restored backup or a lost disk cannot make old consent count again. */
#include <internal/gather.h>

#include "group/admin/admin.h"
#include "node/proposals/parts.h"
#include "node/status/stall.h"

#include <internal/hosted.h>
#include <internal/libc.h>

struct seating_history {
    bool joined;                    /* the newcomer has been on a roster */
    bool left;                      /* the other has been off one, after it was on one */
    const struct mk_roster *before; /* the last before the change; NULL: none is known */
};

static const struct mk_roster *seating_roster_at(const struct mk_host *h, uint64_t epoch)
{
    const struct mk_roster *present = mk_group_roster(h->group);
    const struct mk_roster_change *change = mk_group_change(h->group, epoch);

    if (epoch == present->epoch)
        return present;
    return change != NULL ? &change->roster : &h->roster;
}

static struct seating_history seating_history_of(const struct mk_host *h,
                                                 const struct mk_seating *s)
{
    const uint64_t last = mk_group_roster(h->group)->epoch;
    struct seating_history x = {0};
    bool was_member = false;

    for (uint64_t epoch = mk_max(s->committee.epoch, h->roster.epoch); epoch <= last; epoch++) {
        const struct mk_roster *r = seating_roster_at(h, epoch);
        const bool is_member = s->leaves != NULL && mk_roster_has(r, s->leaves);

        x.joined |= s->joins != NULL && mk_roster_has(r, s->joins);
        x.left |= was_member && !is_member;
        was_member |= is_member;
        if (!(s->joins != NULL ? x.joined : x.left))
            x.before = r;
    }
    return x;
}

bool mk_seating_is_done(struct mk_node *n, const struct mk_seating *s)
{
    const struct mk_host *h = mk_node_host_of(n, &s->committee.deployment);
    struct seating_history x;

    if (h == NULL)
        return false;
    x = seating_history_of(h, s);
    return s->joins != NULL ? x.joined : x.left;
}

bool mk_seating_was_agreed(struct mk_node *n, const struct mk_seating *s,
                           const struct mk_proposal_record *r)
{
    const struct mk_host *h = mk_node_host_of(n, &s->committee.deployment);
    const struct mk_roster *before =
        mk_seating_is_done(n, s) ? seating_history_of(h, s).before : NULL;

    return before != NULL &&
           mk_proposal_count(r, before) >= mk_trust_quorum(mk_group_trust(h->group), before);
}

bool mk_seating_roster(struct mk_node *n, const struct mk_roster **ret,
                       const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    bool over;

    if (h == NULL || mk_group_marker(h->group, &over).n > 0)
        return false;
    *ret = mk_group_roster(h->group);
    return true;
}

const struct mk_roster *mk_seating_roster_at(struct mk_node *n,
                                             const struct mk_proposal_committee *at)
{
    const struct mk_host *h = mk_node_host_of(n, &at->deployment);

    if (h == NULL || at->epoch > mk_group_roster(h->group)->epoch)
        return NULL;
    return seating_roster_at(h, mk_max(at->epoch, h->roster.epoch));
}

static int seating_order(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

/* A host that has left and come back since the proposal stays. */
static struct mk_roster seating_next(const struct mk_host *h, const struct mk_seating *s,
                                     struct mk_peer v[MK_ROSTER_MAX + 1])
{
    const struct mk_roster *r = mk_group_roster(h->group);
    const bool removes = s->leaves != NULL && !seating_history_of(h, s).left;
    size_t n = 0;

    for (size_t i = 0; i < r->peers.n; i++) {
        if (!removes || !mk_peer_eq(&r->peers.v[i], s->leaves))
            v[n++] = r->peers.v[i];
    }
    if (s->joins != NULL)
        v[n++] = *s->joins;
    mk_sort(v, n, sizeof *v, seating_order);
    return (struct mk_roster){r->deployment, r->epoch + 1, mk_roster_id(r), {v, n}};
}

static int seating_check_size(const struct mk_hosted *c, const struct mk_roster *next,
                              struct mk_fault *reterr)
{
    const size_t least = c->trust.rule != MK_TRUST_ALL ? MK_TRUST_MEMBERS_MIN : 1;

    if (next->peers.n < least)
        return mk_fault(reterr, MK_EREFUSED,
                        "the committee needs at least %zu members; another host must join first",
                        least);
    if (next->peers.n > MK_ROSTER_MAX)
        return mk_fault(reterr, MK_EREFUSED, "a committee has at most %u members; remove one first",
                        MK_ROSTER_MAX);
    return 0;
}

/* A signature stays valid for the whole epoch, so none is made for a change that may not come. */
int mk_seating_check_consent(struct mk_node *n, const struct mk_hosted *c,
                             const struct mk_proposal_record *r, struct mk_fault *reterr)
{
    const size_t quorum = mk_trust_quorum(&c->trust, c->roster);
    const size_t agreed = mk_proposal_count(r, c->roster);

    if (!mk_proposal_agreed_by(r, mk_network_peer(n->network)))
        return mk_fault(reterr, MK_ENOMAJORITY, "this node's owner has not agreed");
    if (agreed < quorum)
        return mk_fault(reterr, MK_ENOMAJORITY, "%zu of the %zu owners that are needed have agreed",
                        agreed, quorum);
    return 0;
}

int mk_gather_seating(struct mk_node *n, const struct mk_seating *s,
                      const struct mk_proposal_record *r, struct mk_fault *reterr)
{
    struct mk_host *h = mk_node_host_of(n, &s->committee.deployment);
    struct mk_peer peers[MK_ROSTER_MAX + 1];
    struct mk_roster next;
    struct mk_hosted c;
    bool over, takes;
    int rv;

    if (mk_seating_is_done(n, s))
        return mk_fault(reterr, MK_EEXISTS, "the change is done");
    if (h != NULL && mk_group_marker(h->group, &over).n > 0)
        return mk_fault(reterr, MK_ERETIRED, "the committee is retired");
    if (h == NULL || !mk_hosted_state(n, &c, &h->deployment) || c.replaying ||
        c.roster->epoch < s->committee.epoch)
        return mk_fault(reterr, MK_ENOTFOUND, "this node is not a current member of the committee");
    next = seating_next(h, s, peers);
    rv = r != NULL ? mk_seating_check_consent(n, &c, r, reterr) : 0;
    if (rv == 0)
        rv = seating_check_size(&c, &next, reterr);
    if (rv != 0)
        return rv;
    mk_host_dial_roster(h, &next);
    if (s->joins != NULL && !mk_network_reaches(n->network, s->joins))
        return mk_fault(reterr, MK_EUNREACHABLE, "the new host does not answer; start it");
    /* The leader drops an unfinished change for another, so two must not take turns. */
    if (mk_signature_pool_has_rival(n, &next))
        return mk_fault(reterr, MK_EFULL, "another change of its hosts comes first");
    takes = s->takes_trust && c.trust.rule == MK_TRUST_ALL &&
            c.roster->peers.n < MK_TRUST_MEMBERS_MIN && next.peers.n >= MK_TRUST_MEMBERS_MIN;
    return mk_gather_roster(n, &next, takes ? MK_TRUST_MAJORITY : MK_TRUST_ALL, reterr);
}

int mk_gather_raise(struct mk_node *n, const struct mk_id *deployment,
                    const struct mk_proposal_record *r, struct mk_fault *reterr)
{
    const struct mk_roster *present;
    struct mk_roster next;
    struct mk_hosted c;
    int rv;

    if (!mk_hosted_state(n, &c, deployment) || c.replaying)
        return mk_fault(reterr, MK_ENOTFOUND, "this node is not a current member of the committee");
    if (c.trust.rule == MK_TRUST_TWO_THIRDS)
        return mk_fault(reterr, MK_EEXISTS, "two thirds sign already");
    if (!mk_seating_roster(n, &present, deployment))
        return mk_fault(reterr, MK_ERETIRED, "the committee is retired");
    if (c.trust.rule != MK_TRUST_MAJORITY)
        return mk_fault(reterr, MK_EREFUSED, "the committee lacks trust = \"majority\"");
    rv = r != NULL ? mk_seating_check_consent(n, &c, r, reterr) : 0;
    /* A raise that cannot be made must not hold up the change of hosts that would allow it. */
    if (rv == 0)
        rv = mk_level_check_raise(mk_node_host_of(n, deployment)->group, reterr);
    if (rv != 0)
        return rv;
    next =
        (struct mk_roster){*deployment, present->epoch + 1, mk_roster_id(present), present->peers};
    if (mk_signature_pool_has_rival(n, &next))
        return mk_fault(reterr, MK_EFULL, "a change of its hosts comes first");
    return mk_gather_roster(n, &next, MK_TRUST_TWO_THIRDS, reterr);
}

/* A host that the successor has had, or has dropped, is left alone. So its own changes hold too. */
static struct mk_seating seating_inherited(const struct mk_host *old,
                                           const struct mk_proposal_committee *since,
                                           const struct mk_host *next)
{
    const struct mk_roster *wanted = mk_group_roster(old->group);
    const struct mk_roster *has = mk_group_roster(next->group);
    struct mk_seating s = {{next->deployment},
                           .takes_trust = mk_group_trust(old->group)->rule != MK_TRUST_ALL &&
                                          mk_group_trust(old->group)->since > since->epoch};

    for (size_t i = 0; s.joins == NULL && i < wanted->peers.n; i++) {
        const struct mk_peer *host = &wanted->peers.v[i];

        if (!seating_history_of(next, &(struct mk_seating){s.committee, host}).joined)
            s.joins = host;
    }
    for (size_t i = 0; s.leaves == NULL && i < has->peers.n; i++) {
        const struct mk_peer *host = &has->peers.v[i];

        if (!mk_roster_has(wanted, host) &&
            seating_history_of(old, &(struct mk_seating){*since, .leaves = host}).left &&
            !seating_history_of(next, &(struct mk_seating){s.committee, .leaves = host}).left)
            s.leaves = host;
    }
    return s;
}

int mk_gather_succession(struct mk_node *n, const struct mk_proposal_committee *since,
                         const struct mk_id *successor, struct mk_fault *reterr)
{
    const struct mk_host *old = mk_node_host_of(n, &since->deployment);
    const struct mk_roster *present;
    const struct mk_host *next;
    struct mk_seating s;

    if (old == NULL || !mk_seating_roster(n, &present, successor) ||
        !mk_roster_has(present, mk_network_peer(n->network)))
        return MK_EEXISTS;
    next = mk_node_host_of(n, successor);
    /* The operator alone can change such a roster, and must not gain that power over the next. */
    if (mk_group_trust(old->group)->rule == MK_TRUST_ALL &&
        mk_group_trust(next->group)->rule != MK_TRUST_ALL)
        return MK_EEXISTS;
    s = seating_inherited(old, since, next);
    if (s.joins != NULL || s.leaves != NULL)
        return mk_gather_seating(n, &s, NULL, reterr);
    if (mk_group_raised(old->group) > since->epoch &&
        mk_group_trust(next->group)->rule == MK_TRUST_MAJORITY)
        return mk_gather_raise(n, successor, NULL, reterr);
    return MK_EEXISTS;
}

int mk_seating_check_service(struct mk_node *n, const struct mk_id *deployment,
                             struct mk_fault *reterr)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_buf cause = {0}, advice = {0};
    const struct mk_roster *roster;
    int rv;

    if (!mk_seating_roster(n, &roster, deployment) ||
        !mk_roster_has(roster, mk_network_peer(n->network)) || mk_group_certifies(h->group))
        return 0;
    if (mk_stall_explain(h, &cause, &advice))
        rv = mk_fault(reterr, MK_ETIMEDOUT, "%s; %s", mk_buf_text(&cause), mk_buf_text(&advice));
    else
        rv = mk_fault(reterr, MK_ENOMAJORITY, "the new roster has not certified anything yet");
    mk_buf_done(&cause);
    mk_buf_done(&advice);
    return rv;
}
