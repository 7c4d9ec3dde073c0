/* link_greet.c - how a connection becomes a link.
 *
 * The channel's handshake is complete: the key at the other end is known (mk_link_greet). A HELLO
 * each way (mk_link_recv_hello) compares protocols and networks, and may move the link to a network
 * beside ours. Then the peer with the lesser id judges which of two links of one pair stays
 * (table.c) and says READY; the other one waits for it (mk_link_recv_ready). A link that is up is
 * in the table, watchers know it, and conversations may begin.
 *
 * A listener's HELLO goes out earlier where it can (mk_link_step).
 *
 * A refused peer gets the reason, in the same words on both sides. */
#include "net/inner.h"
#include "net/net_int.h"

#include <string.h>

/* --- hello --------------------------------------------------------------------------- */

static const uint8_t link_no_listener[MK_FRAME_INSTANCE / 2];

/* It names the first protocol as its oldest, so that a peer which is too old does not end the link
 * itself, and reads our reason. Only the newer side knows what the other must do. */
static void link_put_hello(struct mk_buf *out, const struct mk_net *net)
{
    uint8_t instance[MK_FRAME_INSTANCE];

    memcpy(instance, net->instance, sizeof instance);
    if (mk_list_empty(net->shared != NULL ? &net->shared->listeners : &net->listeners))
        memcpy(instance, link_no_listener, sizeof link_no_listener);
    mk_frame_put_hello(out, (struct mk_protocols){MK_PROTOCOL_FIRST, net->protocols.newest},
                       &net->network, instance);
}

static void link_say_hello(struct mk_link *l)
{
    if (l->greeted)
        return;
    l->greeted = true;
    link_put_hello(&l->ctl, l->net);
    mk_link_later(l);
}

/* A hello holds nothing that a stranger with a fresh key would not get. Sent with the listener's
 * part of the handshake, it saves a dialer with the lesser id a round trip. */
int mk_link_step(struct mk_link *l)
{
    struct mk_buf hello = {0};
    int rv;

    if (!l->dialed && !l->greeted && mk_list_empty(&l->net->besides))
        link_put_hello(&hello, l->net);
    l->chan->early = mk_buf_bytes(&hello);
    rv = l->chan->ops->step(l->chan);
    l->chan->early = MK_BYTES(NULL, 0);
    l->greeted = l->greeted || l->chan->said_early;
    mk_buf_done(&hello);
    return rv;
}

/* Each step of the handshake has its own time, or a long round trip would use it up. */
static void link_allow_next_step(struct mk_link *l)
{
    l->deadline_ns = mk_now(l->net->env) + l->net->handshake_ms * MK_MS;
}

/* The other side named a network beside ours: the link is of that one from here on. */
static void link_move(struct mk_link *l, struct mk_net *to)
{
    char why[MK_REASON_MAX];

    if (!to->inside.admits(to->inside.arg, &l->peer, why)) {
        mk_link_fail(l, MK_CLOSE_REFUSED, /* tell= */ true, "%s", why);
        return;
    }
    mk_list_del(&l->node);
    l->net = to;
    l->chan->wire = &to->wire;
    mk_list_add_tail(&to->greeting, &l->node);
    mk_net_wake_at(to, l->deadline_ns);
}

/* The handshake is complete: compare, and say hello. If other networks share our listener, the
 * dialing side first says which one it wants. */
void mk_link_greet(struct mk_link *l)
{
    l->peer = l->chan->peer;
    if (l->dialed && !mk_peer_eq(&l->peer, &l->expected)) {
        mk_link_fail(l, MK_CLOSE_WRONG_PEER, /* tell= */ true, "%s answered at %s",
                     MK_HEX(&l->peer), l->remote);
        return;
    }
    if (mk_peer_eq(&l->peer, &l->net->key->peer)) {
        mk_link_fail(l, MK_CLOSE_DUPLICATE, /* tell= */ true, "the other side has our own key");
        return;
    }
    if (l->dialed && !mk_dial_authenticated(l)) {
        mk_link_fail(l, MK_CLOSE_DUPLICATE, /* tell= */ true, "another connection was faster");
        return;
    }
    if (l->dialed) {
        mk_link_guess_rtt(l); /* TLS has taken one */
        link_allow_next_step(l);
    }
    if (l->dialed || mk_list_empty(&l->net->besides))
        link_say_hello(l);
}

static void link_refuse_protocols(struct mk_link *l)
{
    const struct mk_protocols own = l->net->protocols;
    const bool is_behind = own.newest < l->protocols.newest;
    const struct mk_peer *us = &l->net->key->peer;

    mk_link_fail(
        l, MK_CLOSE_OTHER_VERSION, /* tell= */ true,
        "node %.16s speaks protocols up to %u, and node %.16s needs %u: upgrade the "
        "first; its data opens as it is",
        MK_HEX(is_behind ? us : &l->peer), (unsigned)mk_min(own.newest, l->protocols.newest),
        MK_HEX(is_behind ? &l->peer : us), (unsigned)mk_max(own.oldest, l->protocols.oldest));
}

void mk_link_recv_hello(struct mk_link *l, const struct mk_frame *f)
{
    struct mk_net *net = l->net, *named = l->dialed ? net : mk_net_named(net, &f->network);

    if (l->known) {
        mk_link_fail(l, MK_CLOSE_BAD_FRAME, /* tell= */ true, "a second hello");
        return;
    }
    if (!l->dialed) {
        net->n_handshakes--;
        net->n_probation -= l->probation ? 1 : 0;
        if (!l->probation)
            mk_net_source_known(net, l->remote);
    }
    l->known = true;
    if (!l->dialed || net->tls == NULL)
        mk_link_guess_rtt(l);
    link_allow_next_step(l);
    memcpy(l->instance, f->instance, sizeof l->instance);
    l->listens = memcmp(l->instance, link_no_listener, sizeof link_no_listener) != 0;
    l->protocols = f->protocols;
    if (named != NULL && named != net)
        link_move(l, named);
    if (l->state != LINK_GREETING)
        return;
    net = l->net;
    link_say_hello(l);
    if (!mk_protocols_meet(f->protocols, net->protocols))
        link_refuse_protocols(l);
    else if (!mk_id_eq(&f->network, &net->network))
        mk_link_fail(l, MK_CLOSE_OTHER_NETWORK, /* tell= */ true, "network %.16s met network %.16s",
                     MK_HEX(&f->network), MK_HEX(&net->network));
    else if (!l->dialed && net->n_inbound >= MK_NET_LINKS_MAX && !mk_dial_wanted(net, &l->peer))
        mk_link_fail(l, MK_CLOSE_BUSY, /* tell= */ true, "%u links are open", net->n_inbound);
    else if (!l->dialed && !mk_dial_wanted(net, &l->peer) &&
             !mk_net_source_stranger(net, l->remote))
        mk_link_fail(l, MK_CLOSE_BUSY, /* tell= */ true, "too many connections from its address");
    else if (!l->dialed && net->n_waiting >= NET_WAITING_MAX)
        mk_link_fail(l, MK_CLOSE_BUSY, /* tell= */ true, "%u links wait to be ready",
                     net->n_waiting);
    else
        mk_instances_refuse_copy(l);
    if (l->state != LINK_GREETING)
        return;
    l->state = LINK_WAITING;
    net->n_waiting += l->dialed ? 0 : 1;
    if (mk_peer_cmp(&net->key->peer, &l->peer) < 0)
        mk_net_table_judge(l);
}

/* --- up ------------------------------------------------------------------------------ */

static void link_note_stranger(struct mk_link *l)
{
    struct mk_net *net = l->net;

    if (l->dialed)
        return;
    net->n_inbound++;
    l->stranger = !mk_dial_wanted(net, &l->peer);
    net->n_strangers += l->stranger ? 1 : 0;
    if (net->n_strangers <= NET_STRANGERS_MAX)
        return;
    mk_list_each_of (struct mk_link, old, &net->links, node) {
        if (old->stranger) {
            mk_link_fail(old, MK_CLOSE_BUSY, /* tell= */ true,
                         "too many peers without a conversation");
            return;
        }
    }
}

void mk_link_up(struct mk_link *l)
{
    struct mk_net *net = l->net;

    MK_ASSERT(l->state == LINK_WAITING);
    mk_siblings_probe(l);
    mk_link_tell_older(l);
    if (l->state >= LINK_UP)
        return; /* a watcher closed or raised it */
    if (mk_net_table_rival(l) != NULL) {
        mk_net_table_judge(l); /* telling the older one's end let a third one take its place */
        return;
    }
    if (!mk_siblings_admit(l))
        return;
    net->n_waiting -= l->dialed ? 0 : 1;
    l->state = LINK_UP;
    l->was_up = true;
    l->deadline_ns = 0;
    l->since_ns = mk_now(net->env);
    mk_list_del(&l->node);
    mk_list_add_tail(&net->links, &l->node);
    mk_net_table_add(l);
    net->stats.links++;
    if (mk_peer_cmp(&net->key->peer, &l->peer) < 0)
        mk_frame_put_header(&l->ctl, MK_FRAME_READY, 0, 0);
    mk_link_ping(l);
    link_note_stranger(l);
    mk_net_wake_at(net, mk_now(net->env) + net->keepalive_ms * MK_MS);
    mk_dial_link_up(net, l);
    mk_net_notify_up(l);
    mk_link_check_use(l);
}

void mk_link_check_use(struct mk_link *l)
{
    if (l->state == LINK_UP && l->dialed && l->n_convs == 0 &&
        (mk_link_is_inner(l) || !mk_dial_wanted(l->net, &l->peer)))
        mk_link_fail(l, MK_CLOSE_NONE, /* tell= */ true, "not needed any more");
}

void mk_link_recv_ready(struct mk_link *l)
{
    struct mk_link *old;

    if (l->state != LINK_WAITING || mk_peer_cmp(&l->net->key->peer, &l->peer) < 0) {
        mk_link_fail(l, MK_CLOSE_BAD_FRAME, /* tell= */ true, "an unexpected ready frame");
        return;
    }
    while ((old = mk_net_table_rival(l)) != NULL)
        mk_link_fail(old, MK_CLOSE_DUPLICATE, /* tell= */ true, "the peer chose a newer link");
    mk_link_up(l);
}

/* The older link did not show that it lives. */
void mk_link_win(struct mk_link *l)
{
    struct mk_link *old = mk_net_table_rival(l);

    if (old != NULL)
        mk_link_fail(old, MK_CLOSE_LOST, /* tell= */ true, "it did not answer, a newer link did");
    mk_link_up(l);
}
