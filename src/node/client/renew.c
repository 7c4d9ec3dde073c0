/* renew.c - replaces the tickets that an agent shows, while it runs; the protocol "tickets".
 *
 *   we                                     each peer that we have a link to
 *   pc(tickets) opens it, and closes  ---> members, clients, readers, subscribers and producers of
 *                                          ours there are judged by them, now
 *
 * New conversations show the new ones by themselves. So an admission goes on from one ticket to the
 * next without a gap, and ends when what is shown no longer suffices. A peer that does not know the
 * protocol ends it when the ticket that it knows has expired, and admits the next conversation.
 *
 * The tickets apply only to the link on which they came, since another process with that key may
 * hold others. Judging costs signatures, so for one peer it is done at once and then once a second
 * at most: what comes in between replaces what waits from the same link. */
#include "group/core/wire.h"
#include "net/siblings.h"
#include "node/network.h"
#include "tickets/copy.h"
#include <mosaik/issuance.h>
#include <mosaik/ticket.h>
#include <mosaik/wallet.h>

#include <stdio.h>

#define WAITS_MAX (MK_TICKETS_MAX * (MK_TICKET_MAX + 8u)) /* bytes that wait for one link */

/* --- told by others ------------------------------------------------------------------------ */

static void renewal_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m; /* the opening said it */
    mk_conv_close(c, MK_CLOSE_MALFORMED, "tickets takes no messages");
}

static const struct mk_conv_cbs conv_cbs = {.message = renewal_on_message};

#define EVERY_NS (1000 * MK_MS)

struct renewal_waiting {
    struct mk_list node;
    const struct mk_link *from; /* it may have ended */
    struct mk_buf tickets;
};

/** A peer whose new tickets were judged within the last second. */
struct renewal {
    struct mk_list node; /* of network->renewed, by time */
    struct mk_peer peer;
    uint64_t judged_ns;
    struct mk_list waits; /* of struct renewal_waiting; one is judged each second */
};

/** Judges by them what the peer holds here. */
static int renewal_retake(struct mk_network *n, const struct mk_link *from, struct mk_bytes bytes,
                          struct mk_fault *fault)
{
    struct mk_arena arena = {0};
    struct mk_wire_tickets tickets;
    int rv = mk_decode(&tickets, &mk_wire_tickets_type, bytes, &arena, fault);

    if (rv == 0) {
        struct mk_stream_tickets shown = {tickets.v, tickets.n};

        if (n->retake != NULL)
            n->retake(n->tell_arg, from, &tickets);
        mk_streams_retake(&n->streams, from, &shown);
    }
    mk_arena_done(&arena);
    return rv;
}

static void renewal_drop(struct renewal_waiting *w)
{
    mk_list_del(&w->node);
    mk_buf_done(&w->tickets);
    mk_free(w);
}

static void renewal_drop_ended(struct mk_network *n, struct renewal *r)
{
    mk_list_each_of (struct renewal_waiting, w, &r->waits, node) {
        if (!mk_net_has_link(n->net, &r->peer, w->from))
            renewal_drop(w);
    }
}

static void renewal_queue(struct renewal *r, const struct mk_link *from, struct mk_bytes tickets)
{
    struct renewal_waiting *w = NULL;

    mk_list_each_of (struct renewal_waiting, earlier, &r->waits, node)
        w = earlier->from == from ? earlier : w;
    if (w == NULL) {
        w = mk_alloc(sizeof *w);
        w->from = from;
        mk_list_add_tail(&r->waits, &w->node);
    }
    mk_buf_clear(&w->tickets);
    mk_buf_put(&w->tickets, tickets.p, tickets.n);
}

static void renewal_free(struct renewal *r)
{
    mk_list_del(&r->node);
    mk_list_each_of (struct renewal_waiting, w, &r->waits, node)
        renewal_drop(w);
    mk_free(r);
}

static void renewal_arm(struct mk_network *n)
{
    if (!mk_list_empty(&n->renewed))
        mk_timer_start(n->env, &n->renewing,
                       mk_container_of(n->renewed.next, struct renewal, node)->judged_ns +
                           EVERY_NS);
}

/** The second of the first ones has passed: what waits is judged, the others are forgotten. */
static void renewal_timer_cb(struct mk_timer *t)
{
    struct mk_network *n = mk_container_of(t, struct mk_network, renewing);
    uint64_t now = mk_now(n->env);

    while (!mk_list_empty(&n->renewed)) {
        struct renewal *r = mk_container_of(n->renewed.next, struct renewal, node);
        struct renewal_waiting *w;

        if (r->judged_ns + EVERY_NS > now)
            break;
        if (mk_list_empty(&r->waits)) {
            renewal_free(r);
            continue;
        }
        w = mk_container_of(r->waits.next, struct renewal_waiting, node);
        if (mk_net_has_link(n->net, &r->peer, w->from))
            renewal_retake(n, w->from, mk_buf_bytes(&w->tickets), NULL);
        renewal_drop(w);
        r->judged_ns = now;
        mk_list_del(&r->node);
        mk_list_add_tail(&n->renewed, &r->node);
    }
    renewal_arm(n);
}

static struct renewal *renewal_of(struct mk_network *n, const struct mk_peer *peer)
{
    mk_list_each_of (struct renewal, r, &n->renewed, node) {
        if (mk_peer_eq(&r->peer, peer))
            return r;
    }
    return NULL;
}

void mk_network_renewals_link_down(struct mk_network *n, const struct mk_peer *peer)
{
    struct renewal *r = renewal_of(n, peer);

    if (r != NULL)
        renewal_drop_ended(n, r);
}

static unsigned renewal_tickets_accept(struct mk_service *s, struct mk_conv *c,
                                       struct mk_bytes first, char detail[MK_REASON_MAX])
{
    struct mk_network *n = mk_container_of(s, struct mk_network, renewals);
    const struct mk_peer *peer = mk_link_peer(c->link);
    struct renewal *r = renewal_of(n, peer);
    struct mk_fault fault = {{0}};

    if (r != NULL && first.n <= WAITS_MAX) {
        renewal_queue(r, c->link, first);
    } else if (r != NULL || renewal_retake(n, c->link, first, &fault) != 0) {
        snprintf(detail, MK_REASON_MAX, "%.200s", r != NULL ? "too long" : fault.text);
        return MK_CLOSE_MALFORMED;
    } else {
        r = mk_alloc(sizeof *r);
        r->peer = *peer;
        mk_list_init(&r->waits);
        r->judged_ns = mk_now(n->env);
        mk_list_add_tail(&n->renewed, &r->node);
        renewal_arm(n);
    }
    c->cbs = &conv_cbs;
    return 0;
}

int mk_network_renewals_serve(struct mk_network *n)
{
    mk_list_init(&n->renewed);
    n->renewing.cb = renewal_timer_cb;
    n->renewals = (struct mk_service){.proto = "tickets", .accept = renewal_tickets_accept};
    return mk_net_serve(n->net, &n->renewals);
}

void mk_network_renewals_end(struct mk_network *n)
{
    mk_net_unserve(&n->renewals);
    mk_timer_stop(&n->renewing);
    while (!mk_list_empty(&n->renewed))
        renewal_free(mk_container_of(n->renewed.next, struct renewal, node));
}

/* --- ours ---------------------------------------------------------------------------------- */

void mk_network_keep_tickets(struct mk_network *n, const struct mk_bytes *tickets, size_t n_tickets)
{
    struct mk_arena arena = {0};
    struct mk_bytes *v = mk_tickets_copy(tickets, n_tickets, &arena);

    mk_arena_done(&n->arena);
    n->arena = arena;
    n->wallet = (struct mk_wallet){v, n_tickets, n->wallet.version + 1};
}

/* One of an issuer that names another peer would be refused wherever it is shown. */
static int renewal_check_bearer(const struct mk_network *n, const struct mk_bytes *tickets,
                                size_t n_tickets, struct mk_fault *reterr)
{
    const struct mk_peer *self = mk_network_peer(n);

    for (size_t i = 0; i < n_tickets; i++) {
        struct mk_claims claims;

        if (mk_ticket_claims(&claims, tickets[i]) && !mk_peer_eq(&claims.sub, self))
            return mk_fault(reterr, MK_EREFUSED,
                            "ticket %zu is another peer's: its sub is %.16s, this is %.16s", i,
                            MK_HEX(&claims.sub), MK_HEX(self));
    }
    return 0;
}

static int renewal_check(const struct mk_bytes *tickets, size_t n_tickets, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    int rv = mk_tickets_fit(tickets, n_tickets, reterr);

    for (size_t i = 0; i < n_tickets && rv == 0; i++) {
        struct mk_fault why = {{0}};
        struct mk_ticket t;

        if (tickets[i].n > MK_TICKET_MAX)
            rv = mk_fault(reterr, MK_ELIMIT, "ticket %zu has more than %u bytes", i, MK_TICKET_MAX);
        else if (mk_decode(&t, &mk_ticket_type, tickets[i], &arena, &why) != 0)
            rv = mk_fault_from(reterr, MK_EMALFORMED, &why, "ticket %zu is none: %s", i, why.text);
    }
    mk_arena_done(&arena);
    return rv;
}

static void renewal_announce(struct mk_network *n)
{
    struct mk_wire_tickets shown = {n->wallet.v, n->wallet.n};
    struct mk_buf first = {0};

    mk_encode(&first, &mk_wire_tickets_type, &shown);
    for (struct mk_link *l = NULL; (l = mk_net_next_link(n->net, l)) != NULL;) {
        struct mk_conv *c;

        if (mk_conv_open(l, &c, "tickets", mk_buf_bytes(&first), &conv_cbs, n) == 0)
            mk_conv_close(c, MK_CLOSE_NONE, NULL);
    }
    mk_buf_done(&first);
}

int mk_network_renew(struct mk_network *n, const struct mk_bytes *tickets, size_t n_tickets,
                     struct mk_fault *reterr)
{
    int rv = renewal_check(tickets, n_tickets, reterr);

    if (rv == 0)
        rv = renewal_check_bearer(n, tickets, n_tickets, reterr);
    if (rv != 0)
        return rv;
    mk_network_keep_tickets(n, tickets, n_tickets);
    /* Too large for an entry is no fault: bonds show them all the same. */
    if (mk_discovery_show(n->discovery, n->wallet.v, n->wallet.n) != 0)
        mk_discovery_show(n->discovery, NULL, 0);
    mk_streams_renewed(&n->streams, n->wallet.v, n->wallet.n);
    /* Peers take an announcement for the whole wallet, so a part would end the others' admissions.
     */
    if (n_tickets <= MK_TICKETS_MAX)
        renewal_announce(n);
    return 0;
}
