/* lobby.c - connections that have not said anything yet.
 *
 * The dialing side speaks first in TLS, so a connection without a byte needs no channel of ours and
 * none of the places among the handshakes: it waits here, as a socket and nothing else, until its
 * first bytes bring it to mk_net_admit(). A crowd that opens connections and stays silent therefore
 * keeps nobody out: the oldest gives its place to the newest, first that of an address with more
 * than its share, and a genuine newcomer speaks within a round trip.
 *
 * One that begins with GET comes from a web page or a reverse proxy. It stays here, under the same
 * limits, until the first bytes arrive inside its WebSocket.
 *
 * Ends: bytes (handed on), the end of the connection, a newer one, the time for a handshake. */
#include "http/ws_sock.h"
#include "net/net_int.h"

#include <stdio.h>
#include <string.h>

struct guest {
    struct mk_net *net;
    struct mk_sock *sock;
    uint64_t since_ns;
    char host[64];
    struct mk_list node;
};

void mk_net_allow_origins(struct mk_net *net, struct mk_origins origins)
{
    net->origins = origins;
}

static void lobby_guest_free(struct guest *g)
{
    mk_list_del(&g->node);
    g->net->n_lobby--;
    mk_free(g);
}

static void lobby_guest_refuse(struct guest *g, unsigned close, const char *why)
{
    g->net->stats.handshakes_refused++;
    mk_net_count_refusal(g->net, close, mk_sock_remote(g->sock), why);
    mk_sock_close(g->sock);
    lobby_guest_free(g);
}

static void lobby_guest_read(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct guest *g = s->owner;
    struct mk_net *net = g->net;

    if (s->ops == NULL && n > 0 && p[0] == 'G') {
        mk_ws_accept(&g->sock, MK_BYTES(p, n), net->origins);
        return;
    }
    lobby_guest_free(g);
    mk_net_admit(net, s, MK_BYTES(p, n));
}

static void lobby_guest_writable(struct mk_sock *s)
{
    (void)s; /* nothing is written here */
}

static void lobby_guest_end(struct mk_sock *s, int status)
{
    if (status == MK_EPROTOCOL) {
        lobby_guest_refuse(s->owner, MK_CLOSE_BAD_HANDSHAKE, mk_ws_failure(s));
        return;
    }
    lobby_guest_refuse(s->owner, MK_CLOSE_LOST,
                       status == 0 ? "the other side ended the connection before its hello"
                                   : "the connection broke before its hello");
}

static const struct mk_sock_cbs guest_cbs = {
    .read = lobby_guest_read, .writable = lobby_guest_writable, .end = lobby_guest_end};

static struct guest *lobby_guest_of(struct mk_list *n)
{
    return mk_container_of(n, struct guest, node);
}

/* The oldest from host, when those are over their share; else NULL. */
static struct guest *lobby_over_share(struct mk_net *net, const char *host)
{
    struct guest *oldest = NULL;
    unsigned n = 0;

    if (net->n_lobby < NET_LOBBY_SOURCE_MAX)
        return NULL;
    mk_list_each_of (struct guest, g, &net->lobby, node) {
        if (strcmp(g->host, host) != 0)
            continue;
        oldest = oldest == NULL ? g : oldest;
        n++;
    }
    return n >= NET_LOBBY_SOURCE_MAX ? oldest : NULL;
}

void mk_net_lobby_enter(struct mk_net *net, struct mk_sock *s)
{
    struct guest *g = mk_alloc(sizeof *g), *old;

    g->net = net;
    g->sock = s;
    g->since_ns = mk_now(net->env);
    mk_net_source_host(mk_sock_remote(s), g->host);
    old = lobby_over_share(net, g->host);
    if (old != NULL)
        lobby_guest_refuse(old, MK_CLOSE_BUSY, "too many silent connections from its address");
    else if (net->n_lobby >= NET_LOBBY_MAX)
        lobby_guest_refuse(lobby_guest_of(net->lobby.next), MK_CLOSE_BUSY,
                           "too many silent connections");
    s->cbs = &guest_cbs;
    s->owner = g;
    mk_list_add_tail(&net->lobby, &g->node);
    net->n_lobby++;
    mk_net_wake_at(net, g->since_ns + net->handshake_ms * MK_MS);
}

uint64_t mk_net_lobby_tick(struct mk_net *net, uint64_t now)
{
    char text[MK_REASON_MAX];

    mk_list_each_of (struct guest, g, &net->lobby, node) {
        uint64_t due = g->since_ns + net->handshake_ms * MK_MS;

        if (now < due)
            return due;
        snprintf(text, sizeof text, "no hello within %u ms", net->handshake_ms);
        lobby_guest_refuse(g, MK_CLOSE_BAD_HANDSHAKE, text);
    }
    return UINT64_MAX;
}

void mk_net_lobby_end(struct mk_net *net)
{
    mk_list_each_of (struct guest, g, &net->lobby, node) {
        mk_sock_close(g->sock);
        lobby_guest_free(g);
    }
}
