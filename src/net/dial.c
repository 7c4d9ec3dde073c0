/* dial.c - keeps dialing the peers that we want links to.
 *
 *   wait until due -> connect -> link (GREETING) -> up: nothing to do until it breaks
 *        ^                |            |             |
 *        '----------------'------------'-------------'   back-off, next address
 *
 * One attempt per peer runs at a time, however many callers want it, since two links dialed by the
 * same side would each take the other for dead (table.c). The wait doubles once all the addresses
 * were tried, is shared out over them, and jittered by up to a half, so that peers that lost each
 * other at the same moment do not meet at the same moment.
 *
 * A link whose ping is overdue is doubted (liveness.c): it stays up while a replacement is
 * dialed. A dead connection is thus replaced, and a slow peer answers first and keeps its link. */
#include "net/net_int.h"

#include <stdio.h>
#include <string.h>

#define DIAL_SETTLED_MS 1000u /* a link that lasted so long ends the back-off */

struct net_dialer {
    struct mk_dial *pub;
    struct mk_net *net;
    struct mk_list node;
    struct mk_connect connect;
    bool connecting;
    struct mk_link *link; /* the attempt's, until it is up or failed */
    char *addresses[NET_DIAL_ADDRESSES_MAX];
    size_t n_addresses, next, tried;
    unsigned backoff_ms;
    uint64_t due_ns;   /* UINT64_MAX: nothing to do for now */
    uint64_t began_ns; /* the last attempt */
};

static void dial_schedule(struct net_dialer *d)
{
    unsigned ms, jitter;

    if (d->n_addresses == 0)
        return;
    ms = d->backoff_ms < d->net->keepalive_ms ? d->backoff_ms : d->net->keepalive_ms;
    ms /= (unsigned)d->n_addresses;
    if (ms < 10)
        ms = 10;
    mk_entropy(d->net->env, &jitter, sizeof jitter);
    ms = ms / 2 + jitter % (ms / 2 + 1);
    d->due_ns = mk_now(d->net->env) + ms * MK_MS;
    mk_net_wake_at(d->net, d->due_ns);
}

static void dial_failed(struct net_dialer *d, unsigned close, const char *detail)
{
    if (close != MK_CLOSE_DUPLICATE) {
        d->pub->last_close = close;
        snprintf(d->pub->last_detail, sizeof d->pub->last_detail, "%s", detail);
    }
    dial_schedule(d);
    if (++d->tried >= d->n_addresses) {
        d->tried = 0;
        d->backoff_ms = 2 * d->backoff_ms < NET_DIAL_MAX_MS ? 2 * d->backoff_ms : NET_DIAL_MAX_MS;
    }
}

/** Of the attempt. */
static const char *dial_address(const struct net_dialer *d)
{
    return d->addresses[(d->next + d->n_addresses - 1) % d->n_addresses];
}

static void dial_connect_cb(struct mk_connect *c, struct mk_sock *s, int status)
{
    struct net_dialer *d = mk_container_of(c, struct net_dialer, connect);
    const char *address = dial_address(d);
    char text[MK_REASON_MAX];

    d->connecting = false;
    if (status != 0) {
        snprintf(text, sizeof text, "no connection to %s", address);
        dial_failed(d, MK_CLOSE_UNREACHABLE, text);
        /* An attempt that met silence has waited already; a partition may end at any moment. */
        d->due_ns -= mk_min(d->due_ns - mk_now(d->net->env), mk_now(d->net->env) - d->began_ns);
        mk_net_wake_at(d->net, d->due_ns);
        return;
    }
    d->link = mk_link_new(d->net, s, /* dialed= */ true);
    if (d->link == NULL) {
        mk_sock_close(s);
        dial_failed(d, MK_CLOSE_BAD_HANDSHAKE, "nobody vouches for the other end");
        return;
    }
    d->link->expected = d->pub->peer;
    d->link->dialer = d;
    mk_link_start(d->link);
}

static void dial_try(struct net_dialer *d)
{
    const char *address = d->addresses[d->next];
    char text[MK_REASON_MAX];

    d->due_ns = UINT64_MAX;
    d->began_ns = mk_now(d->net->env);
    d->next = (d->next + 1) % d->n_addresses;
    d->net->stats.dials++;
    d->connect.cb = dial_connect_cb;
    if (mk_connect(d->net->env, &d->connect, address) == 0) {
        d->connecting = true;
        return;
    }
    snprintf(text, sizeof text, "%.200s is not an address", address);
    dial_failed(d, MK_CLOSE_UNREACHABLE, text);
}

static bool dial_is_busy(const struct net_dialer *d)
{
    return d->connecting || d->link != NULL;
}

static bool dial_peer_is_busy(struct mk_net *net, const struct mk_peer *peer)
{
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (dial_is_busy(d) && mk_peer_eq(&d->pub->peer, peer))
            return true;
    }
    return false;
}

static bool dial_has_link(const struct net_dialer *d)
{
    const struct mk_link *l = mk_net_table_find(d->net, &d->pub->peer);

    return l != NULL && !l->doubted;
}

uint64_t mk_dial_tick(struct mk_net *net, uint64_t now)
{
    uint64_t at = UINT64_MAX;

    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (d->due_ns <= now && dial_has_link(d))
            d->due_ns = UINT64_MAX;
        else if (d->due_ns <= now && dial_peer_is_busy(net, &d->pub->peer))
            d->due_ns = now + NET_DIAL_MIN_MS * MK_MS;
        else if (d->due_ns <= now)
            dial_try(d);
        if (d->due_ns < at)
            at = d->due_ns;
    }
    return at;
}

static void dial_rest(struct net_dialer *d)
{
    if (d->connecting)
        mk_connect_cancel(&d->connect);
    d->connecting = false;
    d->due_ns = UINT64_MAX;
}

void mk_dial_doubt(struct mk_link *l, bool doubted)
{
    if (l->doubted == doubted)
        return;
    l->doubted = doubted;
    mk_list_each_of (struct net_dialer, d, &l->net->dialers, node) {
        if (!mk_peer_eq(&d->pub->peer, &l->peer))
            continue;
        if (!doubted) {
            dial_rest(d);
            if (d->link != NULL)
                mk_link_fail(d->link, MK_CLOSE_DUPLICATE, /* tell= */ true,
                             "the old link answered");
        } else if (!dial_is_busy(d)) {
            d->backoff_ms = NET_DIAL_MIN_MS;
            dial_schedule(d);
        }
    }
}

void mk_dial_link_up(struct mk_net *net, struct mk_link *l)
{
    if (l->dialer != NULL)
        l->dialer->link = NULL;
    l->dialer = NULL;
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (!mk_peer_eq(&d->pub->peer, &l->peer))
            continue;
        dial_rest(d);
        d->pub->last_close = MK_CLOSE_NONE;
        d->pub->last_detail[0] = 0;
    }
}

/* A link that was up is gone. */
static void dial_again(struct net_dialer *d, struct mk_link *l)
{
    if (mk_now(d->net->env) - l->since_ns >= DIAL_SETTLED_MS * MK_MS) {
        d->backoff_ms = NET_DIAL_MIN_MS;
        d->tried = 0;
    }
    if (!dial_is_busy(d) && mk_net_table_find(d->net, &l->peer) == NULL)
        dial_failed(d, l->close, l->detail);
}

void mk_dial_link_down(struct mk_net *net, struct mk_link *l)
{
    struct net_dialer *d = l->dialer;

    if (d != NULL) {
        l->dialer = NULL;
        d->link = NULL;
        dial_failed(d, l->close, l->detail);
        return;
    }
    mk_list_each_of (struct net_dialer, other, &net->dialers, node) {
        if (mk_peer_eq(&other->pub->peer, &l->peer))
            dial_again(other, l);
    }
}

bool mk_dial_wanted(struct mk_net *net, const struct mk_peer *peer)
{
    mk_list_each_of (struct net_dialer, d, &net->dialers, node) {
        if (mk_peer_eq(&d->pub->peer, peer))
            return true;
    }
    return false;
}

void mk_dial_stop_all(struct mk_net *net)
{
    while (!mk_list_empty(&net->dialers))
        mk_net_undial(mk_container_of(net->dialers.next, struct net_dialer, node)->pub);
}

/* --- the public face ----------------------------------------------------------------- */

void mk_net_dial(struct mk_net *net, struct mk_dial *pub, const struct mk_peer *peer,
                 const char *address)
{
    struct net_dialer *d = mk_alloc(sizeof *d);
    struct mk_link *l = mk_net_table_find(net, peer);

    MK_ASSERT(!net->closing);
    *pub = (struct mk_dial){.peer = *peer, .impl = d};
    d->pub = pub;
    d->net = net;
    d->backoff_ms = NET_DIAL_MIN_MS;
    d->due_ns = UINT64_MAX;
    mk_list_add_tail(&net->dialers, &d->node);
    if (l != NULL && l->stranger)
        net->n_strangers--;
    if (l != NULL)
        l->stranger = false;
    if (address != NULL)
        mk_dial_add_address(pub, address);
}

void mk_dial_add_address(struct mk_dial *pub, const char *address)
{
    struct net_dialer *d = pub->impl;

    for (size_t i = 0; i < d->n_addresses; i++)
        if (strcmp(d->addresses[i], address) == 0)
            return;
    if (d->n_addresses == NET_DIAL_ADDRESSES_MAX) { /* the oldest gives its place */
        mk_free(d->addresses[0]);
        memmove(&d->addresses[0], &d->addresses[1], (d->n_addresses - 1) * sizeof(char *));
        d->n_addresses--;
        d->next = d->next > 0 ? d->next - 1 : 0;
    }
    d->addresses[d->n_addresses++] = mk_strdup(address);
    if (dial_is_busy(d) || mk_net_table_find(d->net, &pub->peer) != NULL || d->due_ns != UINT64_MAX)
        return;
    d->due_ns = mk_now(d->net->env);
    mk_net_wake_at(d->net, d->due_ns);
}

bool mk_net_first_dial(struct mk_net *net, const struct mk_peer *peer)
{
    if (mk_net_table_find(net, peer) != NULL)
        return false;
    mk_list_each_of (const struct net_dialer, d, &net->dialers, node) {
        if (mk_peer_eq(&d->pub->peer, peer) && d->n_addresses > 0 &&
            d->pub->last_close == MK_CLOSE_NONE)
            return true;
    }
    return false;
}

bool mk_dial_waits(const struct mk_dial *pub, char ret[MK_REASON_MAX])
{
    const struct net_dialer *d = pub->impl;
    unsigned long long ms;

    if (d == NULL || !dial_is_busy(d))
        return false;
    ms = (mk_now(d->net->env) - d->began_ns) / MK_MS;
    if (d->connecting)
        snprintf(ret, MK_REASON_MAX, "%.160s: no connection after %llu ms", dial_address(d), ms);
    else
        snprintf(ret, MK_REASON_MAX, "%.160s accepted the connection and was silent for %llu ms",
                 dial_address(d), ms);
    return true;
}

void mk_net_undial(struct mk_dial *pub)
{
    struct net_dialer *d = pub->impl;
    struct mk_link *l;

    if (d == NULL)
        return;
    if (d->connecting)
        mk_connect_cancel(&d->connect);
    mk_list_del(&d->node);
    if (d->link != NULL) {
        d->link->dialer = NULL;
        mk_link_fail(d->link, MK_CLOSE_NONE, /* tell= */ true, "no longer needed");
    }
    l = mk_net_table_find(d->net, &pub->peer);
    if (l != NULL)
        mk_link_check_use(l);
    for (size_t i = 0; i < d->n_addresses; i++)
        mk_free(d->addresses[i]);
    mk_free(d);
    pub->impl = NULL;
}
