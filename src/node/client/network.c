/* network.c - an agent's handle: key, links, discovery. See bond.c for what it binds.
 *
 * Opening does no I/O that can block: the listener is bound, hints are dialed in
 * the background. Closing ends the bonds first (their calls get MK_ECANCELED), then
 * announces the departure, then closes the links. */
#include "node/network.h"

#include "env/address.h"
#include "net/relay.h"
#include "node/client/addresses.h"
#include "node/client/strangers.h"
#include "reader/wire.h"
#include <internal/origins.h>
#include <internal/reach.h>
#include <mosaik/address.h>
#include <mosaik/http_guard.h>
#include <mosaik/reach.h>
#include <mosaik/text.h>
#include <stdio.h>
#include <string.h>

#define FRESH_KEYS 16u

static void network_advance_bonds(struct mk_network *n)
{
    mk_list_each_of (struct mk_bond, b, &n->bonds, node)
        mk_bond_advance(b);
}

static void network_links_up(struct mk_net_watch *w, struct mk_link *l)
{
    (void)l;
    network_advance_bonds(mk_container_of(w, struct mk_network, links));
}

static void network_links_down(struct mk_net_watch *w, const struct mk_peer *peer, unsigned close,
                               const char *detail)
{
    struct mk_network *n = mk_container_of(w, struct mk_network, links);

    (void)close;
    (void)detail;
    mk_network_renewals_link_down(n, peer);
    network_advance_bonds(n);
}

static void network_records_changed(struct mk_discovery_watch *w)
{
    struct mk_network *n = mk_container_of(w, struct mk_network, records);

    mk_network_lists_changed(n);
    mk_addresses_update(n);
    if (n->tags_seen != mk_discovery_tags_seq(n->discovery)) {
        n->tags_seen = mk_discovery_tags_seq(n->discovery);
        mk_streams_rejudge(&n->streams);
    }
    network_advance_bonds(n);
    mk_signal_raise(&n->signal, NULL);
}

/* Signs and spreads the entry anew. */
static void network_offer(struct mk_streams *s)
{
    struct mk_network *n = mk_container_of(s, struct mk_network, streams);
    size_t n_producers = 0;
    struct mk_id *ids;

    mk_list_each(p, &s->producers) n_producers++;
    ids = mk_alloc((n->n_surfaces + n_producers + 1) * sizeof *ids);
    if (n->n_surfaces > 0)
        memcpy(ids, n->surfaces, n->n_surfaces * sizeof *ids);
    mk_streams_surfaces(s, ids + n->n_surfaces);
    mk_discovery_offer(n->discovery, ids, n->n_surfaces + n_producers, n->deployments,
                       n->n_deployments);
    mk_free(ids);
}

static struct mk_id *network_copy_ids(const struct mk_id *ids, size_t n)
{
    return n > 0 ? mk_memdup(ids, n * sizeof *ids) : NULL;
}

void mk_network_offer(struct mk_network *n, const struct mk_id *surfaces, size_t n_surfaces,
                      const struct mk_id *deployments, size_t n_deployments)
{
    mk_free(n->surfaces);
    mk_free(n->deployments);
    n->surfaces = network_copy_ids(surfaces, n_surfaces);
    n->deployments = network_copy_ids(deployments, n_deployments);
    n->n_surfaces = n_surfaces;
    n->n_deployments = n_deployments;
    network_offer(&n->streams);
}

/* A quote was judged, or counts no longer. */
static void network_evidence_changed(struct mk_witness_watch *w, const struct mk_peer *peer)
{
    struct mk_network *n = mk_container_of(w, struct mk_network, evidence);

    (void)peer;
    mk_streams_rejudge(&n->streams);
}

static int network_open_witness(struct mk_network *n, const struct mk_witness_options *o,
                                struct mk_fault *reterr)
{
    int rv;

    if (o == NULL)
        return 0;
    rv = mk_witness_open(n->env, n->net, &n->witness, o, reterr);
    if (rv != 0)
        return rv;
    n->evidence.changed = network_evidence_changed;
    mk_witness_watch(n->witness, &n->evidence);
    n->streams.attestation = mk_witness_attestation(n->witness);
    return 0;
}

static void network_take_key(struct mk_network *n, const struct mk_key *key)
{
    uint8_t seed[32];

    if (key != NULL) {
        mk_key_from_seed(&n->key, key->secret);
        return;
    }
    /* The lesser peer of a link need not wait for the other's READY (net/link_greet.c), so a key
     * that is used once is the least of a few. */
    for (unsigned i = 0; i < FRESH_KEYS; i++) {
        struct mk_key drawn;

        mk_entropy(n->env, seed, sizeof seed);
        mk_key_from_seed(&drawn, seed);
        if (i == 0 || mk_peer_cmp(&drawn.peer, &n->key.peer) < 0)
            n->key = drawn;
        mk_key_done(&drawn);
    }
    mk_wipe(seed, sizeof seed);
}

/* Port 0 let the system choose: says which one it was. Lent from arena. */
static const char *network_with_port(const struct mk_network *n, struct mk_str address,
                                     struct mk_arena *arena)
{
    if (address.n < 2 || memcmp(address.p + address.n - 2, ":0", 2) != 0)
        return mk_arena_str(arena, address).p;
    return mk_arena_printf(arena, "%.*s:%u", (int)(address.n - 2), address.p, mk_net_port(n->net));
}

_Static_assert(MK_ADVERTISE_MAX == MK_ENTRY_ADDRESSES_MAX, "an entry has room for them");

int mk_network_advertise(struct mk_network *n, const struct mk_str *addresses, size_t n_addresses,
                         struct mk_fault *reterr)
{
    const char *v[MK_ADVERTISE_MAX];
    struct mk_arena arena = {0};
    char host[MK_HOST_MAX];
    uint16_t port;
    int rv = 0;

    if (n_addresses > MK_ADVERTISE_MAX)
        return mk_fault(reterr, MK_EINVALID, "advertise: at most %u addresses", MK_ADVERTISE_MAX);
    for (size_t i = 0; i < n_addresses && rv == 0; i++) {
        v[i] = network_with_port(n, addresses[i], &arena);
        if (mk_address_is_url(addresses[i]) ? mk_address_url_refusal(addresses[i]) != NULL
                                            : mk_address_split(v[i], host, &port) != 0)
            rv = mk_fault(reterr, MK_EINVALID,
                          "advertise: \"%s\" is not host:port or wss://host/path", v[i]);
    }
    if (rv == 0 && mk_discovery_advertise(n->discovery, v, n_addresses) != 0)
        rv = mk_fault(reterr, MK_EINVALID, "advertise: an address is too long, or not plain ASCII");
    mk_arena_done(&arena);
    return rv;
}

static void network_hide(struct mk_network *n, bool hidden)
{
    mk_net_hide(n->net, hidden);
    mk_discovery_hide(n->discovery, hidden);
}

/* The owner of a listener on loopback counts on nobody getting in, and may have set no ACL, unless
 * it advertises a way in through a reverse proxy or a relay. */
static bool network_is_private(const struct mk_network_options *o)
{
    const struct mk_str at = mk_str_of(o->advertise != NULL ? o->advertise : "");

    return o->listen != NULL && mk_http_is_loopback(mk_str_of(o->listen)) &&
           !mk_address_is_url(at) && !mk_str_is(at, MK_ADDRESS_RELAYED);
}

void mk_network_allow_origins(struct mk_network *n, struct mk_origins origins)
{
    n->lists_origins = origins.n > 0;
    mk_net_allow_origins(n->net, origins);
}

void mk_network_expose(struct mk_network *n)
{
    network_hide(n, false);
}

/* A relay judges by the same tickets as a member. */
static void network_put_credentials(void *arg, struct mk_buf *out)
{
    const struct mk_wallet *w = &((struct mk_network *)arg)->wallet;

    mk_encode(out, &mk_wire_tickets_type,
              &(struct mk_wire_tickets){w->v, (size_t)mk_min(w->n, MK_TICKETS_MAX)});
}

static int network_open_discovery(struct mk_network *n, const struct mk_network_options *o,
                                  struct mk_fault *reterr)
{
    const char *address = o->advertise != NULL ? o->advertise : o->listen;
    struct mk_arena arena = {0};
    struct mk_discovery_options d = {.network = n->universe,
                                     .key = &n->key,
                                     .observe_only = o->listen == NULL,
                                     .issuers = n->issuers};
    int rv;

    if (address != NULL) {
        address = network_with_port(n, mk_str_of(address), &arena);
        d.addresses = &address;
        d.n_addresses = 1;
    }
    rv = mk_discovery_open(n->env, n->net, &n->discovery, &d);
    mk_arena_done(&arena);
    if (rv != 0)
        return mk_fault(reterr, rv, "cannot open discovery: %s", mk_strerror(rv));
    /* Too many or too large for an entry is no fault: bonds show them all the same. */
    rv = mk_discovery_show(n->discovery, n->wallet.v, n->wallet.n);
    if (rv != 0 && rv != MK_ELIMIT)
        mk_fault(reterr, rv, "a ticket is malformed: %s", mk_strerror(rv));
    else if ((rv = mk_network_tag(n, o->tags, o->n_tags)) != 0)
        mk_fault(reterr, rv, "%zu tags are more than %u", o->n_tags, MK_NETWORK_TAGS_MAX);
    else if (o->lan != NULL)
        rv = mk_discovery_lan(n->discovery, o->lan, reterr);
    if (rv != 0)
        mk_discovery_close(n->discovery);
    return rv;
}

int mk_network_open(struct mk_env *e, struct mk_network **ret, const struct mk_network_options *o,
                    struct mk_fault *reterr)
{
    struct mk_network *n = mk_alloc(sizeof *n);
    struct mk_fault why = {{0}};
    int rv;

    n->env = e;
    n->universe = o->universe != NULL ? *o->universe : MK_UNIVERSE;
    mk_list_init(&n->bonds);
    mk_list_init(&n->capped);
    network_take_key(n, o->key);
    n->issuers = mk_issuer_book_new();
    mk_network_keep_tickets(n, o->tickets, o->n_tickets);

    rv = mk_net_open(
        e, &n->net,
        &(struct mk_net_options){.key = &n->key, .network = n->universe, .vouched = o->vouched});
    if (rv != 0) {
        mk_fault(reterr, rv, "cannot open the network: %s", mk_strerror(rv));
        goto err_key;
    }
    rv = o->listen != NULL ? mk_net_listen(n->net, o->listen, &why) : 0;
    if (rv != 0) {
        mk_fault_from(reterr, rv, &why, "listen: %s", why.text);
        goto err_net;
    }
    rv = network_open_discovery(n, o, reterr);
    if (rv != 0)
        goto err_net;
    for (size_t i = 0; i < o->n_hints; i++) {
        rv = mk_network_hint(n, o->hints[i], reterr);
        if (rv != 0)
            goto err_discovery;
    }
    rv = mk_streams_open(&n->streams, e, n->net, n->discovery, n->wallet.v, n->wallet.n);
    MK_ASSERT(rv == 0); /* nobody else serves it */
    n->streams.changed = network_offer;
    n->standings = mk_standings_new();
    n->streams.standing = mk_standings_standing(n->standings);
    rv = network_open_witness(n, o->witness, reterr);
    if (rv != 0)
        goto err_streams;
    n->links = (struct mk_net_watch){.up = network_links_up, .down = network_links_down};
    mk_net_watch(n->net, &n->links);
    n->records = (struct mk_discovery_watch){.changed = network_records_changed};
    mk_discovery_watch(n->discovery, &n->records);
    mk_net_use_relays(n->net, network_put_credentials, n);
    network_hide(n, network_is_private(o));
    /* A call back would show a client's address to anybody who knows its key. A relay does not. */
    if (o->listen == NULL)
        mk_discovery_hide(n->discovery, true);
    mk_network_lists_recall(n);
    rv = mk_network_renewals_serve(n);
    MK_ASSERT(rv == 0);
    if (o->listen != NULL) {
        rv = mk_network_status_serve(n);
        MK_ASSERT(rv == 0);
    }
    *ret = n;
    return 0;

err_streams:
    mk_standings_free(n->standings);
    mk_streams_done(&n->streams);
err_discovery:
    mk_discovery_close(n->discovery);
err_net:
    mk_net_close(n->net);
err_key:
    mk_issuer_book_free(n->issuers);
    mk_key_done(&n->key);
    mk_arena_done(&n->arena);
    mk_free(n);
    return rv;
}

void mk_network_close(struct mk_network *n)
{
    if (n == NULL)
        return;
    mk_signal_close(&n->signal);
    if (n->status.proto != NULL)
        mk_net_unserve(&n->status);
    mk_network_renewals_end(n);
    mk_standings_free(n->standings);
    mk_bond_end_all(n);
    mk_strangers_close_net(n);
    mk_addresses_close(n);
    mk_network_acks_end(n);
    n->streams.changed = NULL; /* the departure says it all */
    mk_network_lists_end(n);
    mk_streams_done(&n->streams);
    mk_witness_close(n->witness);
    mk_discovery_unwatch(&n->records);
    mk_net_unwatch(&n->links);
    mk_discovery_close(n->discovery);
    mk_net_close(n->net);
    mk_issuer_book_free(n->issuers);
    mk_key_done(&n->key);
    mk_arena_done(&n->arena);
    mk_free(n->surfaces);
    mk_free(n->deployments);
    mk_free(n);
}

const struct mk_peer *mk_network_peer(const struct mk_network *n)
{
    return &n->key.peer;
}

const struct mk_witness *mk_network_witness(const struct mk_network *n)
{
    return n->witness;
}

struct mk_str mk_network_address(const struct mk_network *n, struct mk_arena *arena)
{
    struct mk_entry_addresses all = mk_discovery_addresses(n->discovery, arena);

    return all.n > 0 ? all.v[0] : MK_STR("");
}

uint16_t mk_network_port(const struct mk_network *n)
{
    return mk_net_port(n->net);
}

int mk_network_hint(struct mk_network *n, struct mk_str hint, struct mk_fault *reterr)
{
    struct mk_peer peer;
    char address[MK_HOST_PORT_MAX];
    int rv = mk_net_parse_address(&peer, address, hint, reterr);

    if (rv != 0)
        return rv;
    mk_discovery_hint(n->discovery, &peer, address);
    return 0;
}

bool mk_wait_done(void *wait)
{
    return ((struct mk_wait *)wait)->done;
}
