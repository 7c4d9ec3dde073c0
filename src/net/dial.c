/* dial.c - keeps dialing the peers that we want links to.
 *
 *   wait until due -> connect -> TLS -> hello -> up: nothing to do until it breaks
 *        ^                |       |       |       |
 *        '----------------'-------'-------'-------'   back-off
 *
 * Each address goes through this by itself, so a silent one holds up no other (RFC 8305), and
 * relays join the race later (dial_relays.c). The first route on which the peer shows its key wins.
 * Only that one says hello, since two links dialed by the same side would each take the other for
 * dead (table.c). Waits are jittered by up to a half, so that peers that lost each other at the
 * same moment do not meet at the same moment.
 *
 * A link whose ping is overdue is doubted (liveness.c): it stays up while a replacement is
 * dialed. A dead connection is thus replaced, and a slow peer answers first and keeps its link.
 * While a link is relayed, the addresses are still tried, with a back-off that begins anew. They
 * are also tried while only a process that does not listen is linked: another may have its key. */
#include "net/dial.h"
#include "net/redial.h"
#include "net/strangers.h"
#include "http/ws_sock.h"

#include <internal/reach.h>
#include <stdio.h>
#include <string.h>

#define DIAL_SETTLED_MS 1000u      /* a link that lasted so long ends the back-off */
#define DIAL_STAGGER_MS 100u       /* between the starts of two addresses */
#define DIAL_RELAYED_MAX_MS 30000u /* the back-off while a relayed link serves */

/* --- routes ----------------------------------------------------------------------------------- */

struct net_route *mk_route_new(struct net_dialer *d, struct mk_list *list)
{
    struct net_route *r = mk_alloc(sizeof *r);

    r->dialer = d;
    r->due_ns = UINT64_MAX;
    r->backoff_ms = NET_DIAL_MIN_MS;
    mk_list_add_tail(list, &r->node);
    return r;
}

static void dial_free_route(struct net_route *r)
{
    mk_list_del(&r->node);
    mk_free(r->address);
    mk_free(r);
}

static void dial_release_link(struct net_route *r)
{
    if (r->link != NULL)
        r->link->route = NULL;
    r->link = NULL;
    if (r->dialer->winner == r)
        r->dialer->winner = NULL;
}

static bool dial_is_websocket(const struct net_route *r)
{
    return r->address != NULL && mk_address_is_url(mk_str_of(r->address));
}

void mk_route_stop(struct net_route *r)
{
    if (r->link != NULL)
        mk_link_fail(r->link, MK_CLOSE_DUPLICATE, /* tell= */ true, "no longer needed");
    dial_release_link(r);
    if (dial_is_websocket(r))
        mk_ws_connect_cancel(&r->connect);
    else
        mk_connect_cancel(&r->connect);
    r->connecting = false;
    r->due_ns = UINT64_MAX;
    if (r->ask != NULL)
        mk_conv_close(r->ask, MK_CLOSE_NONE, NULL);
    if (r->address == NULL)
        dial_free_route(r);
}

static bool dial_is_busy(const struct net_route *r)
{
    return r->connecting || r->link != NULL;
}

static const struct net_route *dial_first_busy(const struct mk_list *routes)
{
    mk_list_each_of (const struct net_route, r, routes, node) {
        if (dial_is_busy(r))
            return r;
    }
    return NULL;
}

bool mk_dial_direct_is_busy(const struct net_dialer *d)
{
    return dial_first_busy(&d->addresses) != NULL;
}

/* --- planning --------------------------------------------------------------------------------- */

/* The link that there is, unless it is doubted. */
static const struct mk_link *dial_good_link(const struct net_dialer *d)
{
    const struct mk_link *l = mk_net_table_find(d->net, &d->pub->peer);

    return l != NULL && !l->doubted ? l : NULL;
}

uint64_t mk_dial_jittered(const struct net_dialer *d, unsigned ms)
{
    unsigned most = dial_good_link(d) != NULL
                        ? DIAL_RELAYED_MAX_MS
                        : (unsigned)mk_min(d->net->keepalive_ms, NET_DIAL_MAX_MS);
    unsigned jitter;

    ms = ms < most ? ms : most;
    mk_entropy(d->net->env, &jitter, sizeof jitter);
    return mk_now(d->net->env) + (ms / 2 + jitter % (ms / 2 + 1)) * MK_MS;
}

void mk_dial_plan(struct net_dialer *d)
{
    const struct mk_link *l = dial_good_link(d);
    bool direct =
        d->winner == NULL && (l == NULL || l->path.kind == MK_PATH_RELAYED || !l->listens);

    mk_list_each_of (struct net_route, r, &d->addresses, node) {
        if (!direct && r != d->winner)
            mk_route_stop(r);
        else if (direct && !dial_is_busy(r) && r->due_ns == UINT64_MAX)
            r->due_ns = mk_dial_jittered(d, r->backoff_ms);
        mk_net_wake_at(d->net, r->due_ns);
    }
    mk_dial_relays_plan(d, d->winner == NULL && l == NULL);
}

static void dial_end_backoff(struct net_dialer *d)
{
    d->ask_backoff_ms = DIAL_RELAY_DELAY_MS;
    mk_list_each_of (struct net_route, r, &d->addresses, node) {
        r->backoff_ms = NET_DIAL_MIN_MS;
        r->due_ns = UINT64_MAX;
    }
}

static void dial_back_off(struct net_route *r)
{
    r->due_ns = mk_dial_jittered(r->dialer, r->backoff_ms);
    r->backoff_ms = (unsigned)mk_min(2 * (uint64_t)r->backoff_ms, DIAL_RELAYED_MAX_MS);
}

/* Without a proxy, only a web server gives a reason. */
static struct mk_id dial_proxy_failure(const struct net_route *r)
{
    const struct mk_connect *c = &r->connect;

    return c->why[0] != '\0' && (c->proxied || !mk_address_is_url(mk_str_of(r->address)))
               ? mk_hash(mk_str_bytes(mk_str_of(c->why)))
               : MK_ZERO_ID;
}

static void dial_note(struct net_dialer *d, unsigned close, enum mk_cause cause, const char *detail)
{
    struct mk_fault all;

    if (close == MK_CLOSE_DUPLICATE || dial_good_link(d) != NULL)
        return;
    mk_fault(&all, 0, "%s%s%s", detail, d->refusal[0] != '\0' ? "; " : "", d->refusal);
    d->pub->last_close = close;
    d->pub->last_cause = cause;
    snprintf(d->pub->last_detail, sizeof d->pub->last_detail, "%.255s", all.text);
}

static bool dial_direct_is_shaking_hands(const struct net_dialer *d)
{
    mk_list_each_of (const struct net_route, r, &d->addresses, node) {
        if (r->link != NULL)
            return true;
    }
    return false;
}

/* r may be gone afterwards. A relay's failure is not reported while a direct handshake is under
 * way: callers would give up on a peer that is about to be linked. */
static void dial_failed(struct net_route *r, unsigned close, const char *detail)
{
    struct net_dialer *d = r->dialer;

    if (r->address != NULL || !dial_direct_is_shaking_hands(d))
        dial_note(d, close, r->connect.cause, detail);
    r->connect.cause = MK_CAUSE_NONE;
    dial_release_link(r);
    if (r->address == NULL) {
        d->relay_stagger_ns = 0;
        dial_free_route(r);
    } else {
        d->stagger_ns = 0;
        dial_back_off(r);
    }
    mk_dial_plan(d);
    mk_net_wake_at(d->net, mk_now(d->net->env)); /* the next route need not wait for this one */
}

/* --- an attempt ------------------------------------------------------------------------------- */

void mk_route_shake_hands(struct net_route *r, struct mk_sock *s)
{
    struct mk_link *l = mk_link_new(r->dialer->net, s, /* dialed= */ true);

    if (l == NULL) {
        mk_sock_close(s);
        dial_failed(r, MK_CLOSE_BAD_HANDSHAKE, "nobody vouches for the other end");
        return;
    }
    if (r->connect.proxied) {
        l->path.kind = MK_PATH_PROXY;
        snprintf(l->remote, sizeof l->remote, "%s", r->address);
    }
    if (r->address != NULL && !dial_is_websocket(r) && l->net->tls != NULL)
        mk_chan_tls_name(l->chan, r->address);
    l->expected = r->dialer->pub->peer;
    l->route = r;
    r->link = l;
    mk_link_start(l);
}

static void dial_connect_cb(struct mk_connect *c, struct mk_sock *s, int status)
{
    struct net_route *r = mk_container_of(c, struct net_route, connect);
    uint64_t now = mk_now(c->env);
    char text[2 * MK_REASON_MAX];

    r->connecting = false;
    if (status == 0) {
        mk_route_shake_hands(r, s);
        return;
    }
    snprintf(text, sizeof text, "no connection to %s%s%s", r->address,
             c->why[0] != '\0' ? ": " : "", c->why);
    r->dialer->pub->proxy_failure = dial_proxy_failure(r);
    dial_failed(r, MK_CLOSE_UNREACHABLE, text);
    /* An attempt that met silence has waited already; a partition may end at any moment. */
    if (r->due_ns != UINT64_MAX)
        r->due_ns -= mk_min(r->due_ns - now, now - r->began_ns);
}

static void dial_try(struct net_route *r, uint64_t now)
{
    struct net_dialer *d = r->dialer;
    char text[MK_REASON_MAX];

    r->due_ns = UINT64_MAX;
    r->began_ns = now;
    d->stagger_ns = now + DIAL_STAGGER_MS * MK_MS;
    d->net->stats.dials++;
    r->connect.cb = dial_connect_cb;
    r->connect.self = &d->net->key->peer;
    r->connecting = (dial_is_websocket(r) ? mk_ws_connect : mk_connect)(d->net->env, &r->connect,
                                                                        r->address) == 0;
    if (r->connecting)
        return;
    snprintf(text, sizeof text, "%.200s is not an address", r->address);
    dial_failed(r, MK_CLOSE_UNREACHABLE, text);
}

uint64_t mk_dial_tick(struct mk_net *net, uint64_t now)
{
    uint64_t at = UINT64_MAX;

    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (now < d->yield_until_ns) {
            at = mk_min(at, d->yield_until_ns);
            continue;
        }
        mk_list_each_of (struct net_route, r, &d->addresses, node) {
            if (r->due_ns > now)
                at = mk_min(at, r->due_ns);
            else if (now < d->stagger_ns && mk_dial_direct_is_busy(d))
                at = mk_min(at, d->stagger_ns);
            else
                dial_try(r, now);
        }
        at = mk_min(at, mk_dial_relays_tick(d, now));
    }
    return at;
}

/* --- what links tell -------------------------------------------------------------------------- */

static bool dial_is_for(const struct net_dialer *d, const struct mk_peer *peer)
{
    return mk_peer_eq(&d->pub->peer, peer);
}

bool mk_dial_authenticated(struct mk_link *l)
{
    mk_list_each_of (const struct net_dialer, d, &l->net->dialers, node) {
        if (dial_is_for(d, &l->peer) && d->winner != NULL)
            return false;
    }
    l->route->met_stranger = false;
    l->route->dialer->winner = l->route;
    mk_dial_plan(l->route->dialer);
    return true;
}

void mk_dial_doubt(struct mk_link *l, bool doubted)
{
    if (l->doubted == doubted)
        return;
    l->doubted = doubted;
    mk_list_each_of (struct net_dialer, d, &l->net->dialers, node) {
        if (!dial_is_for(d, &l->peer))
            continue;
        if (doubted) {
            d->suspect = l->path.relay;
            dial_end_backoff(d);
        } else if (d->winner != NULL &&
                   (l->path.kind != MK_PATH_RELAYED || d->winner->address == NULL)) {
            mk_route_stop(d->winner); /* the old link answered */
        }
        mk_dial_plan(d);
    }
}

/* A relayed link shows that the peer is back, so earlier failures say nothing about it. */
static void dial_retry_addresses(struct net_dialer *d)
{
    mk_list_each_of (struct net_route, r, &d->addresses, node) {
        r->backoff_ms = NET_DIAL_MIN_MS;
        if (!dial_is_busy(r))
            r->due_ns = mk_now(d->net->env);
    }
}

void mk_net_redial(struct mk_net *net, const struct mk_peer *peer)
{
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (!dial_is_for(d, peer) || mk_net_table_find(net, peer) != NULL)
            continue;
        mk_list_each_of (struct net_route, r, &d->addresses, node) {
            if (!dial_is_busy(r))
                r->due_ns = mk_now(net->env);
        }
        mk_dial_plan(d);
    }
}

void mk_dial_link_up(struct mk_net *net, struct mk_link *l)
{
    struct net_route *r = l->route;

    if (r != NULL) {
        dial_release_link(r);
        mk_route_stop(r);
    }
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (!dial_is_for(d, &l->peer))
            continue;
        if (l->path.kind == MK_PATH_RELAYED)
            dial_retry_addresses(d);
        mk_dial_plan(d);
        d->pub->last_close = MK_CLOSE_NONE;
        d->pub->last_cause = MK_CAUSE_NONE;
        d->pub->last_detail[0] = d->refusal[0] = '\0';
    }
    mk_dial_relays_offer(l);
}

/* A link that was up is gone. */
static void dial_again(struct net_dialer *d, const struct mk_link *l)
{
    const struct mk_link *left = mk_net_table_find(d->net, &l->peer);

    mk_dial_yield(d, l);
    if (mk_now(d->net->env) - l->since_ns >= DIAL_SETTLED_MS * MK_MS)
        dial_end_backoff(d);
    if (d->winner != NULL || (left != NULL && left->listens)) {
        mk_dial_plan(d);
        return;
    }
    dial_note(d, l->close, MK_CAUSE_NONE, l->detail);
    mk_list_each_of (struct net_route, r, &d->addresses, node) {
        if (!dial_is_busy(r))
            dial_back_off(r);
    }
    mk_dial_plan(d);
}

void mk_dial_link_down(struct mk_net *net, struct mk_link *l)
{
    if (l->route != NULL) {
        l->route->met_stranger =
            l->close == MK_CLOSE_WRONG_PEER && !mk_peer_eq(&l->peer, &l->expected);
        l->route->stranger = l->peer;
        mk_dial_yield(l->route->dialer, l);
        dial_failed(l->route, l->close, l->detail);
        return;
    }
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (dial_is_for(d, &l->peer))
            dial_again(d, l);
    }
}

bool mk_dial_wanted(struct mk_net *net, const struct mk_peer *peer)
{
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (dial_is_for(d, peer))
            return true;
    }
    return false;
}

void mk_dial_stop_all(struct mk_net *net)
{
    while (!mk_list_empty(&net->dialers))
        mk_net_undial(mk_container_of(net->dialers.next, struct net_dialer, node)->pub);
}

/* --- the public face -------------------------------------------------------------------------- */

void mk_net_dial(struct mk_net *net, struct mk_dial *pub, const struct mk_peer *peer,
                 const char *address)
{
    struct net_dialer *d = mk_alloc(sizeof *d);

    MK_ASSERT(!net->closing);
    *pub = (struct mk_dial){.peer = *peer, .impl = d};
    d->pub = pub;
    d->net = net;
    d->ask_ns = UINT64_MAX;
    d->ask_backoff_ms = DIAL_RELAY_DELAY_MS;
    mk_list_init(&d->addresses);
    mk_list_init(&d->relays);
    mk_list_add_tail(&net->dialers, &d->node);
    mk_net_each_link_to (l, net, peer) {
        net->n_strangers -= l->stranger ? 1 : 0;
        l->stranger = false;
    }
    if (address != NULL)
        mk_dial_add_address(pub, address);
}

static void dial_drop_address(struct net_route *r)
{
    mk_route_stop(r);
    dial_free_route(r);
}

void mk_dial_add_address(struct mk_dial *pub, const char *address)
{
    struct net_dialer *d = pub->impl;
    struct net_route *added;
    size_t n = 0;

    if (strcmp(address, MK_ADDRESS_RELAYED) == 0)
        return;
    mk_list_each_of (const struct net_route, r, &d->addresses, node) {
        if (strcmp(r->address, address) == 0)
            return;
        n++;
    }
    if (n == NET_DIAL_ADDRESSES_MAX) /* the oldest gives its place */
        dial_drop_address(mk_container_of(d->addresses.next, struct net_route, node));
    added = mk_route_new(d, &d->addresses);
    added->address = mk_strdup(address);
    added->due_ns = mk_now(d->net->env);
    mk_dial_plan(d);
}

void mk_dial_set_addresses(struct mk_dial *pub, struct mk_bytes all)
{
    struct net_dialer *d = pub->impl;
    const char *p = (const char *)all.p;

    mk_list_each_of (struct net_route, r, &d->addresses, node) {
        size_t at = 0;

        while (at < all.n && strcmp(p + at, r->address) != 0)
            at += strlen(p + at) + 1;
        if (at >= all.n && r != d->winner)
            dial_drop_address(r);
    }
    for (size_t at = 0; at < all.n; at += strlen(p + at) + 1)
        mk_dial_add_address(pub, p + at);
}

bool mk_net_first_dial(struct mk_net *net, const struct mk_peer *peer)
{
    if (mk_net_table_find(net, peer) != NULL)
        return false;
    mk_list_each_of (const struct net_dialer, d, &net->dialers, node) {
        if (dial_is_for(d, peer) && !mk_list_empty(&d->addresses) &&
            d->pub->last_close == MK_CLOSE_NONE)
            return true;
    }
    return false;
}

void mk_net_strangers(struct mk_net *net, const struct mk_peer *dialed,
                      void (*cb)(void *arg, const struct mk_peer *stranger, const char *address),
                      void *arg)
{
    mk_list_each_of (const struct net_dialer, d, &net->dialers, node) {
        if (!dial_is_for(d, dialed) || dial_good_link(d) != NULL)
            continue;
        mk_list_each_of (const struct net_route, r, &d->addresses, node) {
            if (r->met_stranger && !mk_peer_eq(&r->stranger, &net->key->peer))
                cb(arg, &r->stranger, r->address);
        }
    }
}

struct mk_id mk_dial_proxy_failure(const struct mk_dial *pub)
{
    const struct net_dialer *d = pub->impl;
    const struct net_route *r = d != NULL ? dial_first_busy(&d->addresses) : NULL;

    if (pub->last_close != MK_CLOSE_NONE)
        return pub->last_close == MK_CLOSE_UNREACHABLE ? pub->proxy_failure : MK_ZERO_ID;
    return r != NULL && r->connecting ? dial_proxy_failure(r) : MK_ZERO_ID;
}

bool mk_dial_waits(const struct mk_dial *pub, char ret[MK_REASON_MAX])
{
    const struct net_dialer *d = pub->impl;
    const struct net_route *r = d != NULL ? dial_first_busy(&d->addresses) : NULL;
    const char *also = d != NULL && d->refusal[0] != '\0' ? "; " : "";
    unsigned long long ms;

    if (d == NULL || (r == NULL && !mk_list_empty(&d->addresses)))
        return false;
    ms = r != NULL ? (mk_now(d->net->env) - r->began_ns) / MK_MS : 0;
    if (r == NULL)
        snprintf(ret, MK_REASON_MAX, "no address of this peer is known%s%.200s", also, d->refusal);
    else if (r->connecting && r->connect.why[0] != '\0') /* the proxy failed, and is passed by */
        snprintf(ret, MK_REASON_MAX, "%.48s: no direct connection after %u ms: %.160s", r->address,
                 (unsigned)ms, r->connect.why);
    else if (r->connecting)
        snprintf(ret, MK_REASON_MAX, "%.80s: no connection%s after %llu ms%s%.100s", r->address,
                 r->connect.proxied ? " through the proxy" : "", ms, also, d->refusal);
    else
        snprintf(ret, MK_REASON_MAX, "%.160s accepted the connection and was silent for %llu ms",
                 r->address, ms);
    return true;
}

void mk_net_undial(struct mk_dial *pub)
{
    struct net_dialer *d = pub->impl;

    if (d == NULL)
        return;
    mk_list_del(&d->node);
    if (d->winner != NULL)
        mk_link_fail(d->winner->link, MK_CLOSE_NONE, /* tell= */ true, "no longer needed");
    mk_list_each_of (struct net_route, r, &d->addresses, node)
        dial_drop_address(r);
    mk_list_each_of (struct net_route, r, &d->relays, node)
        mk_route_stop(r);
    mk_net_each_link_to (l, d->net, &pub->peer)
        mk_link_check_use(l);
    mk_free(d);
    pub->impl = NULL;
}
