/* spread.c - offers each stored proposal to the other members of its committees.
 *
 * An offer is repeated when the proposal changes, when a member's link comes up, and after pauses
 * that double. So nothing needs to be remembered about who has what. A node that proposes its own
 * seat knows no present roster; it offers to whoever says that it runs those committees. */
#include "node/host/freed.h"
#include "node/proposals/parts.h"

#include <string.h>

#define SPREAD_FIRST_NS (2 * MK_S)
#define SPREAD_LONGEST_NS (600 * MK_S)
#define SPREAD_NEWCOMER_NS (3 * MK_S) /* members keep a stranger's proposal only while offered */
#define SPREAD_LOOK_NS (2 * MK_S)     /* for new members */
#define SPREAD_ANSWER_NS (120 * MK_S)
#define SPREAD_CANDIDATES_MAX 64u /* of each committee, by discovery */

struct spread_delivery {
    struct mk_list node;
    struct mk_proposals *p;
    struct mk_id hash;
    struct mk_peer peer;
    struct mk_conv *conv;
    uint64_t due_ns, pause_ns, sent_ns;
    unsigned offers;      /* of this attempt */
    bool needed;          /* in the last round */
    bool dials;           /* this delivery keeps the link */
    bool shares, shared;  /* it is linked in one of the committees: in this round, and the last */
    struct mk_id refusal; /* the hash of the last that was logged */
};

static void spread_soon(struct mk_proposals *p)
{
    mk_timer_start(p->node->env, &p->timer, 0);
}

static void spread_hang_up(struct spread_delivery *d)
{
    if (d->conv != NULL)
        mk_conv_close(d->conv, MK_CLOSE_NONE, NULL);
    d->conv = NULL;
}

static void spread_free(struct spread_delivery *d)
{
    spread_hang_up(d);
    if (d->dials)
        mk_discovery_unwant(d->p->node->network->discovery, &d->peer);
    mk_list_del(&d->node);
    mk_free(d);
}

static bool spread_is_newcomers(const struct mk_proposals *p, const struct mk_proposal_entry *e)
{
    const struct mk_proposal_header *h = &e->is.record.header;

    if (e->is.outcome.n > 0 || !mk_peer_eq(&h->proposer, mk_network_peer(p->node->network)))
        return false;
    for (size_t i = 0; i < h->committees.n; i++) {
        const struct mk_host *host = mk_node_host_of(p->node, &h->committees.v[i].deployment);

        if (host != NULL && !mk_roster_has(mk_host_deciders(host), &h->proposer))
            return true;
    }
    return false;
}

/* --- one offer -------------------------------------------------------------------------------- */

static void spread_on_answer(struct mk_conv *c, struct mk_bytes m);

static void spread_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct spread_delivery *d = c->owner;

    (void)close;
    (void)detail;
    d->conv = NULL;
}

/* place is NULL for an offer without a chunk. */
static void spread_send(struct spread_delivery *d, const struct mk_proposal_entry *e,
                        const struct mk_proposal_place *place)
{
    static const struct mk_conv_cbs cbs = {.message = spread_on_answer, .closed = spread_on_closed};
    struct mk_proposal_request r = {.question = {mk_proposal_question_Offer}};
    struct mk_link *link = mk_net_link(d->p->node->network->net, &d->peer);
    const struct mk_proposal_content *c =
        place != NULL ? mk_proposal_find_content(&e->is.record, &place->content) : NULL;
    struct mk_proposal_offer *offer = &r.question.u.offer;
    struct mk_buf content = {0};

    offer->record = e->is.record;
    if (c != NULL && mk_proposals_read(d->p, &content, &e->hash, c) == 0) {
        offer->place = *place;
        offer->chunk = mk_proposal_chunk_at(mk_buf_bytes(&content), place->offset);
    }
    d->sent_ns = mk_now(d->p->node->env);
    if (link == NULL || (place != NULL && offer->chunk.n == 0) ||
        mk_conv_open_datum(link, &d->conv, MK_PROPOSALS_PROTOCOL, &mk_proposal_request_type, &r,
                           &cbs, d) != 0)
        d->conv = NULL;
    mk_buf_done(&content);
}

static void spread_log_refusal(struct spread_delivery *d, const char *why)
{
    const struct mk_id said = mk_hash(mk_str_bytes(mk_str_of(why)));

    if (!mk_id_eq(&said, &d->refusal))
        mk_node_log(d->p->node, NULL, "proposal", /* warning= */ true,
                    "%.16s: %.16s does not take it: %s", MK_HEX(&d->hash), MK_HEX(&d->peer), why);
    d->refusal = said;
}

/* A newcomer is offered nothing, so it learns of decisions from the answers. */
static void spread_take_decisions(struct spread_delivery *d, const struct mk_proposal_view *v)
{
    struct mk_proposal_offer offer = {v->record};
    struct mk_proposal_answer unused;

    if (mk_id_eq(&v->hash, &d->hash) && v->record.header.content.size == 0)
        mk_proposals_take(d->p, &unused, &offer, &d->peer, NULL);
}

static void spread_on_answer(struct mk_conv *c, struct mk_bytes m)
{
    struct spread_delivery *d = c->owner;
    const struct mk_proposal_entry *e = mk_proposals_find(d->p, &d->hash);
    struct mk_proposal_answer answer;
    struct mk_arena arena = {0};
    struct mk_fault why = {{0}};
    const int rv = mk_proposal_answer_read(&answer, mk_arena_bytes(&arena, m), &arena, &why);

    spread_hang_up(d);
    if (e != NULL && rv != 0 && e->is.outcome.n == 0)
        spread_log_refusal(d, why.text);
    else if (e != NULL && rv == 0 && answer.tag == mk_proposal_answer_Want &&
             d->offers++ < MK_PROPOSAL_OFFERS_MAX)
        spread_send(d, e, &answer.u.want);
    else if (e != NULL && rv == 0 && answer.tag == mk_proposal_answer_View)
        spread_take_decisions(d, &answer.u.view);
    mk_arena_done(&arena);
    spread_soon(d->p);
}

/* --- rounds ----------------------------------------------------------------------------------- */

struct spread_round {
    struct mk_proposals *p;
    const struct mk_proposal_entry *e;
    unsigned candidates;
};

static struct spread_delivery *spread_need(const struct spread_round *r, const struct mk_peer *peer)
{
    struct spread_delivery *d;

    if (mk_peer_eq(peer, mk_network_peer(r->p->node->network)))
        return NULL;
    mk_list_each_of (struct spread_delivery, known, &r->p->deliveries, node) {
        if (mk_id_eq(&known->hash, &r->e->hash) && mk_peer_eq(&known->peer, peer)) {
            known->needed = true;
            return known;
        }
    }
    d = mk_alloc(sizeof *d);
    *d = (struct spread_delivery){.p = r->p, .hash = r->e->hash, .peer = *peer, .needed = true};
    mk_list_add_tail(&r->p->deliveries, &d->node);
    return d;
}

static void spread_candidate_cb(void *arg, const struct mk_peer *peer,
                                const struct mk_str *addresses, size_t n_addresses)
{
    struct spread_round *r = arg;

    (void)addresses;
    (void)n_addresses;
    if (r->candidates++ < SPREAD_CANDIDATES_MAX)
        spread_need(r, peer);
}

/* A member that catches up on one rotation can only then take the proposal of the next. */
static void spread_note_links(const struct spread_round *r, const struct mk_group *g)
{
    char detail[MK_REASON_MAX];
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    for (unsigned i = 0; mk_group_member(g, i, &peer, &linked, &match, detail); i++) {
        struct spread_delivery *d =
            linked && mk_roster_has(mk_group_roster(g), &peer) ? spread_need(r, &peer) : NULL;

        if (d != NULL && !d->shared)
            d->due_ns = d->pause_ns = 0;
        if (d != NULL)
            d->shares = true;
    }
}

/* A host that waits for a seat in that committee must learn of its successor. */
static void spread_find_applicants(const struct spread_round *r, const struct mk_id *deployment)
{
    mk_list_each_of (const struct mk_proposal_entry, e, &r->p->entries, node) {
        const struct mk_proposal_header *h = &e->is.record.header;

        for (size_t i = 0; e->is.outcome.n == 0 && h->content.size == 0 && i < h->committees.n;
             i++) {
            if (mk_id_eq(&h->committees.v[i].deployment, deployment) &&
                !mk_proposals_is_insider(r->p, h, &h->proposer) &&
                mk_proposals_is_backed(r->p, &e->is.record))
                spread_need(r, &h->proposer);
        }
    }
}

static void spread_find_recipients(struct mk_proposals *p, const struct mk_proposal_entry *e)
{
    const struct mk_proposal_committees *all = &e->is.record.header.committees;

    for (size_t i = 0; i < all->n; i++) {
        const struct mk_host *h = mk_node_host_or_successor(p->node, &all->v[i].deployment);
        const struct mk_roster *roster = h != NULL ? mk_host_deciders(h) : NULL;
        struct spread_round r = {p, e};

        for (size_t k = 0; roster != NULL && k < roster->peers.n; k++)
            spread_need(&r, &roster->peers.v[k]);
        if (h != NULL)
            spread_note_links(&r, h->group);
        if (e->is.record.header.content.size > 0)
            spread_find_applicants(&r, &all->v[i].deployment);
        if (roster != NULL && spread_is_newcomers(p, e) &&
            !mk_roster_has(roster, mk_network_peer(p->node->network)))
            mk_discovery_find(p->node->network->discovery, &h->deployment, spread_candidate_cb, &r);
    }
}

/* One at a time, since a receiver keeps one upload for each sender. */
static bool spread_is_busy(const struct mk_proposals *p, const struct mk_peer *peer)
{
    mk_list_each_of (const struct spread_delivery, d, &p->deliveries, node) {
        if (d->conv != NULL && mk_peer_eq(&d->peer, peer))
            return true;
    }
    return false;
}

static void spread_advance(struct spread_delivery *d, const struct mk_proposal_entry *e)
{
    struct mk_network *net = d->p->node->network;
    const uint64_t now = mk_now(net->env);
    const bool newcomer = spread_is_newcomers(d->p, e);

    if (newcomer && !d->dials) {
        mk_discovery_want(net->discovery, &d->peer, NULL);
        d->dials = true;
    }
    if (now >= d->sent_ns + SPREAD_ANSWER_NS)
        spread_hang_up(d);
    if (now < d->due_ns || mk_net_link(net->net, &d->peer) == NULL ||
        spread_is_busy(d->p, &d->peer))
        return;
    d->pause_ns = mk_min(mk_max(2 * d->pause_ns, SPREAD_FIRST_NS),
                         newcomer ? SPREAD_NEWCOMER_NS : SPREAD_LONGEST_NS);
    d->due_ns = now + d->pause_ns;
    d->offers = 0;
    spread_send(d, e, NULL);
}

static void spread_timer_cb(struct mk_timer *t)
{
    struct mk_proposals *p = mk_container_of(t, struct mk_proposals, timer);

    mk_proposals_expire(p);
    mk_proposals_drop_uploads(p, /* all= */ false);
    mk_list_each_of (const struct mk_proposal_entry, e, &p->entries, node) {
        if (e->is.sponsor.some)
            spread_find_recipients(p, e);
    }
    mk_list_each_of (struct spread_delivery, d, &p->deliveries, node) {
        const struct mk_proposal_entry *e = mk_proposals_find(p, &d->hash);

        if (e == NULL || !d->needed) {
            spread_free(d);
            continue;
        }
        d->shared = d->shares;
        d->needed = d->shares = false;
        spread_advance(d, e);
    }
    if (!mk_list_empty(&p->entries) || !mk_list_empty(&p->uploads))
        mk_timer_start(p->node->env, t, mk_now(p->node->env) + SPREAD_LOOK_NS);
}

void mk_proposals_spread(struct mk_proposals *p, const struct mk_id *hash)
{
    mk_list_each_of (struct spread_delivery, d, &p->deliveries, node) {
        if (mk_id_eq(&d->hash, hash))
            d->due_ns = d->pause_ns = 0;
    }
    spread_soon(p);
}

static void spread_link_up(struct mk_net_watch *w, struct mk_link *l)
{
    struct mk_proposals *p = mk_container_of(w, struct mk_proposals, links);

    mk_list_each_of (struct spread_delivery, d, &p->deliveries, node) {
        if (mk_peer_eq(&d->peer, mk_link_peer(l))) {
            d->due_ns = d->pause_ns = 0;
            spread_soon(p);
        }
    }
}

void mk_proposals_spread_open(struct mk_proposals *p)
{
    mk_list_init(&p->deliveries);
    p->timer.cb = spread_timer_cb;
    p->links.up = spread_link_up;
    mk_net_watch(p->node->network->net, &p->links);
    spread_soon(p);
}

void mk_proposals_spread_close(struct mk_proposals *p)
{
    mk_timer_stop(&p->timer);
    mk_net_unwatch(&p->links);
    mk_list_each_of (struct spread_delivery, d, &p->deliveries, node)
        spread_free(d);
}
