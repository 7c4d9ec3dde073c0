/* gather.c - the protocol "signatures", and the calls of internal/gather.h that use it.
 *
 * A signature is verified only when this member signs the same change, and is forgotten unless its
 * signer repeats it. */
#include <internal/gather.h>

#include "collections/signatures.h"
#include "group/admin/access.h"
#include "group/admin/insist.h"
#include "group/core/core.h"
#include "group/recovery/loss.h"
#include "node/host/newest.h"
#include "node/proposals/parts.h"
#include "state/retirement.h"

#include <internal/carry.h>
#include <internal/cleanup.h>
#include <internal/hosted.h>
#include <mosaik/cause.h>
#include <stdio.h>

#define GATHER_PROTOCOL "signatures"
#define GATHER_PER_SIGNER 256u
#define GATHER_KEEP_NS (15 * MK_S)
#define GATHER_RESEND_NS (900 * MK_MS)
#define GATHER_ASKED_NS (3 * MK_S)
#define GATHER_ANSWER_PAUSE_NS (10 * MK_S)

struct gather_heard {
    struct mk_list node;
    struct mk_peer signer;
    struct mk_gathered is;
    uint64_t at_ns;
    bool is_roster; /* known only of this member's own */
};

struct mk_signature_pool {
    struct mk_node *node;
    struct mk_service service;
    struct mk_list heard; /* oldest first; this member's own are among them */
};

/* --- what was heard --------------------------------------------------------------------------- */

static void gather_forget(struct gather_heard *h)
{
    mk_list_del(&h->node);
    mk_free(h);
}

static bool gather_is_fresh(const struct mk_signature_pool *g, const struct gather_heard *h)
{
    return mk_now(g->node->env) < h->at_ns + GATHER_KEEP_NS;
}

static const struct gather_heard *gather_find(const struct mk_signature_pool *g,
                                              const struct mk_peer *signer,
                                              const struct mk_id *subject)
{
    mk_list_each_of (const struct gather_heard, h, &g->heard, node) {
        if (mk_peer_eq(&h->signer, signer) && mk_id_eq(&h->is.subject, subject) &&
            gather_is_fresh(g, h))
            return h;
    }
    return NULL;
}

static struct gather_heard *gather_keep(struct mk_signature_pool *g, const struct mk_peer *signer,
                                        const struct mk_gathered *x)
{
    struct gather_heard *oldest = NULL, *added = mk_alloc(sizeof *added);
    size_t n = 0;

    mk_list_each_of (struct gather_heard, h, &g->heard, node) {
        const bool theirs = mk_peer_eq(&h->signer, signer);

        if (!gather_is_fresh(g, h) || (theirs && mk_id_eq(&h->is.subject, &x->subject)))
            gather_forget(h);
        else if (theirs && n++ == 0)
            oldest = h;
    }
    if (oldest != NULL && n >= GATHER_PER_SIGNER)
        gather_forget(oldest);
    *added = (struct gather_heard){.signer = *signer, .is = *x, .at_ns = mk_now(g->node->env)};
    mk_list_add_tail(&g->heard, &added->node);
    return added;
}

void mk_gather_hear(struct mk_node *n, const struct mk_id *roster,
                    const struct mk_peer_signature *signature)
{
    if (!mk_peer_eq(&signature->peer, mk_network_peer(n->network)))
        gather_keep(n->signatures, &signature->peer,
                    &(struct mk_gathered){.subject = *roster, .signature = signature->signature});
}

static void gather_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    mk_conv_close(c, MK_CLOSE_MALFORMED, "signatures takes no further messages");
}

static const struct mk_conv_cbs gather_cbs = {.message = gather_on_message};

static unsigned gather_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                              char detail[MK_REASON_MAX])
{
    struct mk_signature_pool *g = mk_container_of(s, struct mk_signature_pool, service);
    const struct mk_host *h;
    struct mk_gathered x;

    if (mk_decode(&x, &mk_gathered_type, first, NULL, NULL) != 0)
        return MK_CLOSE_MALFORMED;
    h = mk_node_host_of(g->node, &x.deployment);
    /* A member that has lost its disk may know a roster that it has not applied. */
    if (h == NULL || !(mk_roster_has(mk_group_roster(h->group), mk_link_peer(c->link)) ||
                       mk_roster_has(mk_rosters_newest(h->group), mk_link_peer(c->link)))) {
        snprintf(detail, MK_REASON_MAX, "only members of that committee send signatures");
        return MK_CLOSE_REFUSED;
    }
    gather_keep(g, mk_link_peer(c->link), &x);
    c->cbs = &gather_cbs;
    return 0;
}

void mk_signature_pool_open(struct mk_node *n)
{
    struct mk_signature_pool *g = mk_alloc(sizeof *g);
    int rv;

    *g = (struct mk_signature_pool){n, {.proto = GATHER_PROTOCOL, .accept = gather_accept}};
    mk_list_init(&g->heard);
    rv = mk_net_serve(n->network->net, &g->service);
    MK_ASSERT(rv == 0); /* nobody else serves it */
    n->signatures = g;
}

void mk_signature_pool_close(struct mk_node *n)
{
    mk_net_unserve(&n->signatures->service);
    mk_list_each_of (struct gather_heard, h, &n->signatures->heard, node)
        gather_forget(h);
    mk_free(n->signatures);
}

/* --- one attempt ------------------------------------------------------------------------------ */

struct gathering {
    struct mk_id deployment, subject;
    struct mk_buf message;
    struct mk_peer_signature v[MK_ROSTER_MAX];
    size_t n;
    bool is_roster;
};

static void gather_sign(struct mk_node *n, const struct gathering *x, const struct mk_roster *to)
{
    const struct mk_peer *self = mk_network_peer(n->network);
    const struct gather_heard *own = gather_find(n->signatures, self, &x->subject);
    struct mk_gathered made = {x->deployment, x->subject};

    if (own != NULL && mk_now(n->env) < own->at_ns + GATHER_RESEND_NS)
        return;
    mk_sign(&n->network->key, mk_buf_bytes(&x->message), &made.signature);
    gather_keep(n->signatures, self, &made)->is_roster = x->is_roster;
    for (size_t i = 0; i < to->peers.n; i++) {
        struct mk_link *link = mk_net_link(n->network->net, &to->peers.v[i]);
        struct mk_conv *c;

        if (link != NULL && mk_conv_open_datum(link, &c, GATHER_PROTOCOL, &mk_gathered_type, &made,
                                               &gather_cbs, NULL) == 0)
            mk_conv_close(c, MK_CLOSE_NONE, NULL);
    }
}

/* Fills x->v. 0 if that is a quorum. */
static int gather_count(struct mk_node *n, struct gathering *x, const struct mk_hosted *c,
                        struct mk_fault *reterr)
{
    const size_t quorum = mk_trust_quorum(&c->trust, c->roster);

    for (size_t i = 0; i < c->roster->peers.n; i++) {
        const struct gather_heard *h =
            gather_find(n->signatures, &c->roster->peers.v[i], &x->subject);

        if (h != NULL && mk_verify(&h->signer, mk_buf_bytes(&x->message), &h->is.signature) == 0)
            mk_signatures_insert(x->v, &x->n, &h->signer, &h->is.signature);
    }
    if (x->n >= quorum)
        return 0;
    return mk_fault(reterr, MK_ENOMAJORITY, "%zu of the %zu members that are needed have signed",
                    x->n, quorum);
}

/* The same, after this member has signed. */
static int gather_quorum(struct mk_node *n, struct gathering *x, struct mk_fault *reterr)
{
    struct mk_hosted c;

    if (!mk_hosted_state(n, &c, &x->deployment) ||
        !mk_roster_has(c.roster, mk_network_peer(n->network)))
        return mk_fault(reterr, MK_ENOTFOUND, "this node is not a running member of the committee");
    gather_sign(n, x, c.roster);
    return gather_count(n, x, &c, reterr);
}

int mk_signature_pool_recovery(struct mk_node *n, struct mk_peer_signatures *ret,
                               struct mk_peer_signature room[MK_ROSTER_MAX],
                               const struct mk_hosted *c, const struct mk_recovery *r,
                               const struct mk_log_end *end, bool signs, struct mk_fault *reterr)
{
    struct gathering x = {r->deployment};
    int rv;

    mk_loss_put_message(&x.message, r, end);
    x.subject = mk_hash(mk_buf_bytes(&x.message));
    if (signs)
        gather_sign(n, &x, c->roster);
    rv = gather_count(n, &x, c, reterr);
    mk_buf_done(&x.message);
    for (size_t i = 0; i < x.n; i++)
        room[i] = x.v[i];
    *ret = (struct mk_peer_signatures){room, x.n};
    return rv;
}

int mk_gather_roster(struct mk_node *n, const struct mk_roster *next, enum mk_trust_rule takes,
                     struct mk_fault *reterr)
{
    struct gathering x = {next->deployment, mk_roster_id(next), .is_roster = true};
    int rv;

    mk_trust_proposal_message(&x.message, next, takes);
    rv = gather_quorum(n, &x, reterr);
    mk_buf_done(&x.message);
    return rv != 0 ? rv : mk_hosted_propose(n, next, (struct mk_peer_signatures){x.v, x.n}, reterr);
}

int mk_gather_retirement(struct mk_node *n, const struct mk_id *deployment,
                         const struct mk_retirement_marker *marker, struct mk_fault *reterr)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct gathering x = {*deployment};
    bool over;
    int rv;

    if (h == NULL)
        return mk_fault_for(reterr, MK_ENOTFOUND, MK_CAUSE_NOT_RUN,
                            "that deployment is not run here");
    if (mk_group_marker(h->group, &over).n > 0) /* it tells the same marker from another */
        return mk_group_retire(h->group, &(struct mk_retire){*marker}, reterr);
    mk_retire_message(&x.message, deployment, marker);
    x.subject = mk_hash(mk_buf_bytes(&x.message));
    rv = gather_quorum(n, &x, reterr);
    mk_buf_done(&x.message);
    return rv != 0 ? rv
                   : mk_group_retire(h->group, &(struct mk_retire){*marker, {x.v, x.n}}, reterr);
}

bool mk_hosted_access(struct mk_node *n, const char **ret_name, uint64_t *ret_version,
                      const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_newest_host(n, deployment);

    if (h == NULL)
        return false;
    *ret_name = h->label.p;
    *ret_version = mk_group_access_version(h->group);
    return true;
}

int mk_gather_access(struct mk_node *n, const struct mk_id *deployment,
                     const struct mk_access_change *c, const struct mk_proposal_record *r,
                     struct mk_fault *reterr)
{
    const struct mk_host *h = mk_node_newest_host(n, deployment);
    struct gathering x = {.n = 0};
    struct mk_hosted present;
    bool over;
    int rv;

    if (h == NULL || !mk_hosted_state(n, &present, &h->deployment))
        return mk_fault_for(reterr, MK_ENOTFOUND, MK_CAUSE_NOT_RUN,
                            "that deployment is not run here");
    rv = mk_group_check_access(h->group, c, reterr);
    if (rv == MK_ERETIRED && !mk_marker_carries(mk_group_marker(h->group, &over)))
        return MK_EREFUSED;
    if (rv == 0)
        rv = mk_seating_check_consent(n, &present, r, reterr);
    if (rv != 0)
        return rv;
    x.deployment = h->deployment;
    mk_access_message(&x.message, &x.deployment, c);
    x.subject = mk_hash(mk_buf_bytes(&x.message));
    rv = gather_quorum(n, &x, reterr);
    mk_buf_done(&x.message);
    if (rv != 0)
        return rv;
    return mk_group_change_access(h->group, &(struct mk_signed_access){*c, {x.v, x.n}}, reterr);
}

int mk_gather_finish(struct mk_node *n, const struct mk_id *deployment, uint16_t protocol,
                     uint16_t revision, const struct mk_proposal_record *r, struct mk_fault *reterr)
{
    const struct mk_host *h = mk_node_newest_host(n, deployment);
    struct mk_hosted present;

    if (h == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "this node is not a member of the committee");
    MK_TRY(mk_insist_check(h->group, protocol, revision, reterr));
    if (!mk_hosted_state(n, &present, &h->deployment))
        return mk_fault(reterr, MK_ENOTLEADER, "this node's member does not run");
    MK_TRY(mk_seating_check_consent(n, &present, r, reterr));
    mk_insist_for_owners(h->group);
    return 0;
}

static struct gathering gather_renunciation_of(const struct mk_id *deployment,
                                               const struct mk_id *proposal)
{
    struct gathering x = {*deployment};

    mk_buf_put_str(&x.message, "mosaik.proposal.renounce.v1");
    mk_encode(&x.message, &mk_id_type, deployment);
    mk_encode(&x.message, &mk_id_type, proposal);
    x.subject = mk_hash(mk_buf_bytes(&x.message));
    return x;
}

/* The pause is longer than a request counts, so that two who only answer fall silent. */
void mk_gather_answer_renunciation(struct mk_node *n, const struct mk_id *deployment,
                                   const struct mk_id *proposal)
{
    struct gathering x = gather_renunciation_of(deployment, proposal);
    const struct gather_heard *own =
        gather_find(n->signatures, mk_network_peer(n->network), &x.subject);
    const uint64_t now = mk_now(n->env);
    bool is_asked = false;

    mk_list_each_of (const struct gather_heard, h, &n->signatures->heard, node)
        is_asked |= mk_id_eq(&h->is.subject, &x.subject) && now < h->at_ns + GATHER_ASKED_NS;
    if (is_asked && (own == NULL || now >= own->at_ns + GATHER_ANSWER_PAUSE_NS))
        (void)gather_quorum(n, &x, NULL);
    mk_buf_done(&x.message);
}

int mk_gather_renunciation(struct mk_node *n, const struct mk_id *deployment,
                           const struct mk_id *proposal, struct mk_fault *reterr)
{
    struct gathering x = gather_renunciation_of(deployment, proposal);
    struct mk_hosted c;
    size_t needed;
    int rv;

    rv = gather_quorum(n, &x, reterr);
    mk_buf_done(&x.message);
    if (rv == MK_ENOTFOUND || !mk_hosted_state(n, &c, deployment))
        return MK_ENOTFOUND;
    needed = c.roster->peers.n - mk_trust_quorum(&c.trust, c.roster) +
             mk_trust_to_forge(&c.trust, c.roster);
    return x.n >= needed
               ? 0
               : mk_fault(reterr, MK_ENOMAJORITY,
                          "%zu of the %zu members that are needed have confirmed it", x.n, needed);
}

bool mk_signature_pool_has_rival(const struct mk_node *n, const struct mk_roster *next)
{
    const struct mk_id subject = mk_roster_id(next);

    mk_list_each_of (const struct gather_heard, h, &n->signatures->heard, node) {
        if (h->is_roster && mk_id_eq(&h->is.deployment, &next->deployment) &&
            mk_id_cmp(&h->is.subject, &subject) < 0 && mk_now(n->env) < h->at_ns + 3 * MK_S)
            return true;
    }
    return false;
}
