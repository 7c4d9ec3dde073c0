/* callback.c - "dial me": a peer that we cannot dial is asked, through others, to dial us.
 *
 *   asker --"callback"--> neighbour --"callback"--> target --dials--> asker
 *
 * The opening is the whole conversation: asker, target, u64le unix ms, and the asker's signature
 * over "mosaik.callback.v1", the network and those three. A neighbour passes on only the asker's
 * own request, once, and only on a link that it has.
 *
 * A request carries no address. The target dials those of the asker's signed entry, as it would for
 * a neighbour of its own choice, and of them only such as are no more local than the neighbour that
 * brought the request. So a request from the internet never leads into a private network. */
#include "discovery/callback.h"
#include "discovery/discovery_int.h"
#include "env/address.h"
#include "net/path.h"

#include <internal/reach.h>
#include <string.h>

#define CALLBACK_PROTO "callback"
#define CALLBACK_BODY (2 * sizeof(struct mk_peer) + sizeof(uint64_t))
#define CALLBACK_FIRST_MS 250u /* the addresses' head start */
#define CALLBACK_AGAIN_MAX_MS 60000u
#define CALLBACK_NEIGHBOURS_MAX 16u /* asked at once */
#define CALLBACK_PASS_NS                                                                   \
    (100 * MK_MS)               /* a neighbour passes on one of an asker in this time, ... \
                                 */
#define CALLBACK_PASS_BURST 32u /* ... and so many at once */

struct callback_request {
    struct mk_peer asker, target;
    uint64_t at_ms;
    struct mk_signature signature;
};

static bool callback_is_direct(const struct mk_link *l)
{
    return l != NULL && mk_link_path(l).kind != MK_PATH_RELAYED;
}

static void callback_put_signed(struct mk_buf *out, const struct mk_discovery *d,
                                const uint8_t *body)
{
    mk_buf_put_str(out, "mosaik.callback.v1");
    mk_buf_put(out, d->network.b, sizeof d->network.b);
    mk_buf_put(out, body, CALLBACK_BODY);
}

static void callback_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m; /* the opening said it */
    mk_conv_close(c, MK_CLOSE_MALFORMED, NULL);
}

static bool callback_send(struct mk_link *l, struct mk_bytes request)
{
    static const struct mk_conv_cbs cbs = {.message = callback_on_message};
    struct mk_conv *c;

    if (!callback_is_direct(l) || mk_conv_open(l, &c, CALLBACK_PROTO, request, &cbs, NULL) != 0)
        return false;
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
    return true;
}

/* --- asking ----------------------------------------------------------------------------------- */

void mk_callback_put(struct mk_buf *out, const struct mk_discovery *d, const struct mk_peer *target)
{
    struct mk_buf message = {0};
    struct mk_signature signature;

    mk_buf_put(out, d->self.b, sizeof d->self.b);
    mk_buf_put(out, target->b, sizeof target->b);
    mk_buf_put_u64le(out, mk_wall_ms(d->env));
    callback_put_signed(&message, d, out->p + out->n - CALLBACK_BODY);
    mk_sign(d->key, mk_buf_bytes(&message), &signature);
    mk_buf_put(out, signature.b, sizeof signature.b);
    mk_buf_done(&message);
}

static void callback_ask(struct mk_discovery *d, const struct mk_peer *target)
{
    struct mk_buf request = {0};
    unsigned n = 0;

    mk_list_each_of (const struct mk_contact, c, &d->contacts, node) {
        if (c->linked_ns == 0 || n == CALLBACK_NEIGHBOURS_MAX)
            continue;
        if (request.n == 0)
            mk_callback_put(&request, d, target);
        n += callback_send(mk_net_link(d->net, &c->peer), mk_buf_bytes(&request));
    }
    mk_buf_done(&request);
}

uint64_t mk_callback_advance(struct mk_discovery *d, struct mk_contact *c)
{
    uint64_t now = mk_now(d->env);

    if (d->observe_only || d->n_addresses == 0 ||
        callback_is_direct(mk_net_link(d->net, &c->peer))) {
        c->call_pause_ms = 0;
        return UINT64_MAX;
    }
    if (c->call_pause_ms != 0 && now < c->call_ns)
        return c->call_ns;
    if (c->call_pause_ms != 0)
        callback_ask(d, &c->peer);
    c->call_pause_ms = c->call_pause_ms == 0 ? CALLBACK_FIRST_MS
                                             : (uint32_t)mk_min(2 * (uint64_t)c->call_pause_ms,
                                                                CALLBACK_AGAIN_MAX_MS);
    c->call_ns = now + c->call_pause_ms * MK_MS;
    return c->call_ns;
}

void mk_discovery_hide(struct mk_discovery *d, bool hidden)
{
    d->hidden = hidden;
}

/* --- being asked ------------------------------------------------------------------------------ */

static void callback_pass_on(struct mk_discovery *d, const struct callback_request *q,
                             struct mk_bytes bytes)
{
    struct mk_gossip *g = mk_gossip_find(d, &q->asker);
    uint64_t now = mk_now(d->env);

    if (g == NULL || g->calls_ns >= now + CALLBACK_PASS_BURST * CALLBACK_PASS_NS)
        return;
    g->calls_ns = (g->calls_ns > now ? g->calls_ns : now) + CALLBACK_PASS_NS;
    callback_send(mk_net_link(d->net, &q->target), bytes);
}

static enum mk_host_scope callback_scope(struct mk_str address)
{
    char text[MK_ENDPOINT_MAX] = "", host[MK_HOST_MAX];
    uint16_t port;

    memcpy(text, address.p, (size_t)mk_min(address.n, sizeof text - 1));
    return mk_address_split(text, host, &port) == 0 ? mk_host_scope(host) : MK_HOST_LINK_LOCAL;
}

static bool callback_is_signed(const struct mk_discovery *d, const struct callback_request *q,
                               struct mk_bytes bytes)
{
    struct mk_buf message = {0};
    int rv;

    callback_put_signed(&message, d, bytes.p);
    rv = mk_verify(&q->asker, mk_buf_bytes(&message), &q->signature);
    mk_buf_done(&message);
    return rv == 0;
}

static void callback_answer(struct mk_discovery *d, const struct mk_link *from,
                            const struct callback_request *q, struct mk_bytes bytes)
{
    const struct mk_str remote = mk_str_of(mk_link_remote(from));
    /* A reverse proxy hides where the link comes from. */
    enum mk_host_scope least = mk_address_is_url(remote) ? MK_HOST_PUBLIC : callback_scope(remote);
    const struct mk_contact *known = mk_contacts_find(d, &q->asker);
    uint64_t wall_ms = mk_wall_ms(d->env);
    struct mk_buf addresses = {0};
    struct mk_peer_entry e;

    if (d->hidden || mk_contacts_find(d, mk_link_peer(from)) == NULL ||
        mk_peer_eq(&q->asker, &d->self) || d->n_called >= MK_DISCOVERY_CALLED_MAX ||
        (known != NULL && known->dialing) || callback_is_direct(mk_net_link(d->net, &q->asker)) ||
        (wall_ms > q->at_ms ? wall_ms - q->at_ms : q->at_ms - wall_ms) > MK_DISCOVERY_DRIFT_MS ||
        mk_discovery_entry(d, &e, &q->asker) != 0 || !callback_is_signed(d, q, bytes))
        return;
    for (size_t i = 0; i < e.addresses.n; i++) {
        enum mk_host_scope scope = callback_scope(e.addresses.v[i]);

        if (scope == MK_HOST_LINK_LOCAL || scope < least)
            continue;
        mk_buf_put(&addresses, e.addresses.v[i].p, e.addresses.v[i].n);
        mk_buf_put_u8(&addresses, 0);
    }
    if (addresses.n > 0)
        mk_contacts_call(d, &q->asker, mk_buf_bytes(&addresses));
    mk_buf_done(&addresses);
}

static unsigned callback_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                char detail[MK_REASON_MAX])
{
    struct mk_discovery *d = mk_container_of(s, struct mk_discovery, callbacks);
    struct mk_reader in = {.p = first.p, .n = first.n};
    struct callback_request q;

    detail[0] = '\0';
    if (first.n != CALLBACK_BODY + sizeof q.signature.b || !callback_is_direct(c->link))
        return MK_CLOSE_MALFORMED;
    memcpy(q.asker.b, mk_read_bytes(&in, sizeof q.asker.b).p, sizeof q.asker.b);
    memcpy(q.target.b, mk_read_bytes(&in, sizeof q.target.b).p, sizeof q.target.b);
    q.at_ms = mk_read_u64le(&in);
    memcpy(q.signature.b, in.p, sizeof q.signature.b);
    if (mk_peer_eq(&q.target, &d->self))
        callback_answer(d, c->link, &q, first);
    else if (mk_peer_eq(&q.asker, mk_link_peer(c->link)))
        callback_pass_on(d, &q, first);
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
    return 0;
}

void mk_callback_open(struct mk_discovery *d)
{
    d->callbacks = (struct mk_service){.proto = CALLBACK_PROTO, .accept = callback_accept};
    MK_ASSERT(mk_net_serve(d->net, &d->callbacks) == 0);
}
