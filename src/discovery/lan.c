/* lan.c - neighbours on the local network, by multicast DNS (RFC 6762) and DNS-SD (RFC 6763).
 *
 * A node that can be dialed announces itself twice, at its start and when an interface comes up.
 * Every node queries at growing intervals, and lists the peers that it knows. The others respond
 * after a short random delay, at most once a second. A response is only a hint: it causes a dial,
 * and TLS establishes who answered.
 *
 * False responses cost at most MK_DISCOVERY_LAN_MAX failing dials, until their lifetime ends.
 * Datagrams above a rate are ignored.
 *
 * Left out of RFC 6762: probing (the name begins with the peer id, so it is unique), IPv6, and
 * negative responses. A QU question is answered by multicast. */
#include "discovery/discovery_int.h"
#include "discovery/lan_wire.h"

#include <stdio.h>
#include <string.h>

#define LAN_ASK_FIRST_MS 1000u   /* between the first two questions; then twice as long, ... */
#define LAN_ASK_LAST_MS 3600000u /* ... up to this: RFC 6762 section 5.2 */
#define LAN_COUNT_NS (60 * MK_S) /* between two checks for lost peers */
#define LAN_DELAY_MIN_MS 20u     /* an answer waits, by chance: RFC 6762 section 6 */
#define LAN_DELAY_MAX_MS 120u
#define LAN_ANSWER_GAP_NS (1 * MK_S)
#define LAN_ANNOUNCEMENTS 2u
#define LAN_RATE 50u /* datagrams a second that are looked at */
#define LAN_BURST 200u

struct lan_known {
    struct mk_peer peer;
    uint64_t until_ns;
};

struct mk_lan {
    struct mk_discovery *d;
    struct mk_cast cast;
    struct mk_timer timer;
    struct mk_lan_peer self; /* port 0: we are not dialed, and only ask */
    uint64_t ask_ns, ask_gap_ms;
    size_t n_entries;   /* that discovery held at the last check */
    uint64_t answer_ns; /* UINT64_MAX: nobody asked */
    uint64_t answered_ns;
    unsigned announcements; /* still to be made */
    struct lan_known known[MK_LAN_PEERS_MAX];
    unsigned n_known;
    uint64_t tokens, filled_ns; /* in 1/1000 */
};

static uint64_t lan_chance_ns(struct mk_lan *l)
{
    uint32_t v;

    mk_entropy(l->d->env, &v, sizeof v);
    return (LAN_DELAY_MIN_MS + v % (LAN_DELAY_MAX_MS - LAN_DELAY_MIN_MS)) * MK_MS;
}

static void lan_arm(struct mk_lan *l)
{
    uint64_t at = l->ask_ns < l->answer_ns ? l->ask_ns : l->answer_ns;
    uint64_t count = mk_now(l->d->env) + LAN_COUNT_NS;

    mk_timer_start(l->d->env, &l->timer, at < count ? at : count);
}

/* --- sending ----------------------------------------------------------------------------- */

/* A node without a fixed IPv4 address gives that of the interface. */
static struct mk_lan_peer lan_self_on(const struct mk_lan *l, const struct mk_cast_route *route,
                                      uint32_t ttl_s)
{
    struct mk_lan_peer self = l->self;

    self.ttl_s = ttl_s;
    if (!self.has_address && route->local[0] != 0) {
        self.has_address = true;
        memcpy(self.address, route->local, sizeof self.address);
    }
    return self;
}

static void lan_answer(struct mk_lan *l, uint32_t ttl_s)
{
    struct mk_buf m = {0};

    for (size_t i = 0; i < l->cast.n_routes; i++) {
        struct mk_lan_peer self = lan_self_on(l, &l->cast.routes[i], ttl_s);

        mk_buf_clear(&m);
        mk_lan_put_answer(&m, &self);
        mk_cast_send(&l->cast, &l->cast.routes[i], mk_buf_bytes(&m));
    }
    mk_buf_done(&m);
    l->answered_ns = mk_now(l->d->env);
    l->answer_ns = UINT64_MAX;
}

static void lan_ask(struct mk_lan *l)
{
    uint64_t now = mk_now(l->d->env);
    struct mk_peer known[MK_LAN_PEERS_MAX];
    struct mk_buf m = {0};
    unsigned n = 0;

    for (unsigned i = 0; i < l->n_known; i++) {
        if (now < l->known[i].until_ns)
            known[n++] = l->known[i].peer;
    }
    mk_lan_put_question(&m, known, n);
    for (size_t i = 0; i < l->cast.n_routes; i++)
        mk_cast_send(&l->cast, &l->cast.routes[i], mk_buf_bytes(&m));
    mk_buf_done(&m);
    l->ask_ns = now + l->ask_gap_ms * MK_MS;
    l->ask_gap_ms = 2 * l->ask_gap_ms < LAN_ASK_LAST_MS ? 2 * l->ask_gap_ms : LAN_ASK_LAST_MS;
}

static void lan_timer_cb(struct mk_timer *t)
{
    struct mk_lan *l = mk_container_of(t, struct mk_lan, timer);
    uint64_t now = mk_now(l->d->env);

    if (now >= l->answer_ns) {
        lan_answer(l, MK_LAN_TTL_S);
        if (l->announcements > 0 && --l->announcements > 0)
            l->answer_ns = now + LAN_ANSWER_GAP_NS;
    }
    if (mk_discovery_size(l->d) < l->n_entries) { /* perhaps a partition, which may heal soon */
        l->ask_gap_ms = LAN_ASK_FIRST_MS;
        l->ask_ns = now;
    }
    l->n_entries = mk_discovery_size(l->d);
    if (now >= l->ask_ns)
        lan_ask(l);
    lan_arm(l);
}

/* --- hearing ----------------------------------------------------------------------------- */

static bool lan_admits(struct mk_lan *l)
{
    uint64_t now = mk_now(l->d->env), gone_ms = (now - l->filled_ns) / MK_MS;

    l->filled_ns += gone_ms * MK_MS;
    /* Each interface returns a copy of what this node sends. */
    l->tokens += gone_ms * (LAN_RATE + 2 * (l->cast.n_routes - 1));
    if (l->tokens > LAN_BURST * 1000)
        l->tokens = LAN_BURST * 1000;
    if (l->tokens < 1000)
        return false;
    l->tokens -= 1000;
    return true;
}

static bool lan_is_sought(const struct mk_lan *l, const struct mk_lan_said *said)
{
    for (unsigned i = 0; i < said->n_known; i++) {
        if (memcmp(said->known[i].b, l->self.peer.b, 20) == 0)
            return false;
    }
    return said->asks;
}

static void lan_reply(struct mk_lan *l, struct mk_bytes query, const struct mk_cast_route *from)
{
    struct mk_lan_peer self = lan_self_on(l, from, MK_LAN_TTL_S);
    struct mk_buf m = {0};

    mk_lan_put_reply(&m, &self, query);
    if (m.n > 0 && self.port != 0)
        mk_cast_send(&l->cast, from, mk_buf_bytes(&m));
    mk_buf_done(&m);
}

static void lan_asked(struct mk_lan *l)
{
    uint64_t at = mk_now(l->d->env) + lan_chance_ns(l);

    if (l->self.port == 0 || l->answer_ns != UINT64_MAX)
        return;
    if (l->answered_ns != 0 && at < l->answered_ns + LAN_ANSWER_GAP_NS)
        at = l->answered_ns + LAN_ANSWER_GAP_NS;
    l->answer_ns = at;
    lan_arm(l);
}

static void lan_remember(struct mk_lan *l, const struct mk_peer *peer, uint64_t until_ns)
{
    unsigned oldest = 0;

    for (unsigned i = 0; i < l->n_known; i++) {
        if (mk_peer_eq(&l->known[i].peer, peer)) {
            l->known[i].until_ns = until_ns;
            return;
        }
        if (l->known[i].until_ns < l->known[oldest].until_ns)
            oldest = i;
    }
    if (l->n_known < MK_LAN_PEERS_MAX)
        oldest = l->n_known++;
    l->known[oldest] = (struct lan_known){*peer, until_ns};
}

/* A peer announces itself, or its departure. */
static void lan_told(struct mk_lan *l, const struct mk_lan_peer *p, const char *from)
{
    struct mk_discovery *d = l->d;
    uint64_t now = mk_now(d->env);
    uint32_t ttl_s = p->ttl_s < MK_LAN_TTL_S ? p->ttl_s : MK_LAN_TTL_S;
    char address[MK_ENTRY_ADDRESS_MAX + 1];

    if (mk_peer_eq(&p->peer, &d->self))
        return;
    if (!mk_id_eq(&p->universe, &d->network)) {
        d->stats.lan_ignored++;
        return;
    }
    d->stats.lan_heard++;
    if (p->has_address)
        snprintf(address, sizeof address, "%u.%u.%u.%u:%u", p->address[0], p->address[1],
                 p->address[2], p->address[3], p->port);
    else
        snprintf(address, sizeof address, "%s:%u", from, p->port);
    lan_remember(l, &p->peer, now + ttl_s * MK_S / 2);
    mk_contacts_lan(d, &p->peer, address, now + ttl_s * MK_S);
}

static void lan_got(struct mk_cast *c, struct mk_bytes datagram, const struct mk_cast_route *from)
{
    struct mk_lan *l = mk_container_of(c, struct mk_lan, cast);
    struct mk_lan_said said;

    if (!lan_admits(l) || mk_lan_read(&said, datagram) != 0) {
        l->d->stats.lan_ignored++;
        return;
    }
    if (from->port != 0) { /* a plain DNS client; RFC 6762 section 6 forbids taking its responses */
        l->d->stats.lan_ignored += said.n_peers;
        lan_reply(l, datagram, from);
        return;
    }
    if (lan_is_sought(l, &said) || mk_lan_asks_details(datagram, &l->self.peer))
        lan_asked(l);
    for (unsigned i = 0; i < said.n_peers; i++)
        lan_told(l, &said.peers[i], from->host);
}

/* --- opening ----------------------------------------------------------------------------- */

/* Where we say that we are: the first address of our entry. */
static void lan_self(struct mk_lan *l)
{
    struct mk_discovery *d = l->d;
    char address[MK_ENTRY_ADDRESS_MAX + 1];

    l->self = (struct mk_lan_peer){.peer = d->self, .universe = d->network};
    if (d->observe_only || d->n_addresses == 0)
        return;
    snprintf(address, sizeof address, "%.*s", (int)d->addresses[0].n,
             (const char *)d->addresses[0].p);
    mk_lan_place(&l->self, address);
}

static void lan_begin(struct mk_cast *c)
{
    struct mk_lan *l = mk_container_of(c, struct mk_lan, cast);
    uint64_t now = mk_now(l->d->env);

    l->announcements = l->self.port != 0 ? LAN_ANNOUNCEMENTS : 0;
    l->answer_ns = l->self.port != 0 ? now + lan_chance_ns(l) : UINT64_MAX;
    l->ask_ns = now + lan_chance_ns(l);
    l->ask_gap_ms = LAN_ASK_FIRST_MS;
    lan_arm(l);
}

int mk_discovery_lan(struct mk_discovery *d, const char *interface, struct mk_fault *reterr)
{
    struct mk_lan *l;
    uint64_t now = mk_now(d->env);
    int rv;

    if (d->lan != NULL)
        return mk_fault(reterr, MK_EEXISTS, "multicast DNS is already on");
    l = mk_alloc(sizeof *l);
    l->d = d;
    l->cast.got = lan_got;
    l->cast.changed = lan_begin;
    l->timer.cb = lan_timer_cb;
    l->tokens = LAN_BURST * 1000;
    l->filled_ns = now;
    rv = mk_cast_open(d->env, &l->cast, MK_LAN_GROUP, interface, reterr);
    if (rv != 0) {
        mk_free(l);
        return rv;
    }
    lan_self(l);
    d->lan = l;
    lan_begin(&l->cast);
    return 0;
}

void mk_lan_close(struct mk_discovery *d)
{
    struct mk_lan *l = d->lan;

    if (l == NULL)
        return;
    if (l->self.port != 0)
        lan_answer(l, 0);
    mk_timer_stop(&l->timer);
    mk_cast_close(&l->cast);
    mk_free(l);
    d->lan = NULL;
}
