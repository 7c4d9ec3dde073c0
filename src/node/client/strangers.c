/* strangers.c - see strangers.h.
 *
 * A peer that the agent's own net dials gets tickets in three ways: as a relay, by gossip, and when
 * they are renewed. So strangers are dialed on a separate net, which has a throwaway key and serves
 * nothing. What a bond has noted outlasts its move to a successor, whose roster has no addresses.
 */
#include "node/client/strangers.h"

#include "net/strangers.h"
#include "node/client/addresses.h"

#include <stdio.h>
#include <string.h>

struct mk_strangers_net {
    struct mk_network *network;
    struct mk_key key;
    struct mk_net *net;
    struct mk_net_watch links;
};

struct mk_stranger {
    char address[MK_HOST_PORT_MAX]; /* empty: the slot is free */
    struct mk_peer peer;
    bool seen;  /* by the last search; the others give way when all slots are taken */
    bool asked; /* see mk_stranger_peer() */
    struct mk_dial dial;
};

static void strangers_link_up(struct mk_net_watch *w, struct mk_link *l)
{
    struct mk_network *n = mk_container_of(w, struct mk_strangers_net, links)->network;

    (void)l;
    mk_list_each_of (struct mk_bond, b, &n->bonds, node) {
        if (b->succession != NULL)
            mk_succession_advance(b);
    }
}

/* NULL: it cannot be opened now. */
static struct mk_net *strangers_net(struct mk_network *n)
{
    struct mk_strangers_net *x = n->strangers;
    uint8_t seed[32];

    if (x != NULL)
        return x->net;
    x = n->strangers = mk_alloc(sizeof *x);
    *x = (struct mk_strangers_net){n, .links.up = strangers_link_up};
    mk_entropy(n->env, seed, sizeof seed);
    mk_key_from_seed(&x->key, seed);
    mk_wipe(seed, sizeof seed);
    if (mk_net_open_apart(n->net, &x->net, &x->key) != 0) {
        mk_strangers_close_net(n);
        return NULL;
    }
    mk_net_watch(x->net, &x->links);
    return x->net;
}

static void strangers_release(struct mk_stranger *s)
{
    s->asked = false;
    mk_net_undial(&s->dial);
}

/* Slots are filled in order, and never emptied. */
static struct mk_stranger *strangers_slot(struct mk_bond *b, const char *address)
{
    struct mk_stranger *unseen = NULL;

    if (b->strangers == NULL)
        b->strangers = mk_alloc(MK_STRANGERS_MAX * sizeof *b->strangers);
    for (struct mk_stranger *s = b->strangers; s < b->strangers + MK_STRANGERS_MAX; s++) {
        if (s->address[0] == '\0' || strcmp(s->address, address) == 0)
            return s;
        if (!s->seen)
            unseen = s;
    }
    return unseen;
}

static void strangers_note(void *bond, const struct mk_peer *peer, const char *address)
{
    struct mk_stranger *s = strangers_slot(bond, address);

    if (s == NULL || s->seen)
        return;
    if (!mk_peer_eq(&s->peer, peer) || strcmp(s->address, address) != 0)
        strangers_release(s);
    (void)snprintf(s->address, sizeof s->address, "%s", address);
    s->peer = *peer;
    s->seen = true;
}

static unsigned strangers_count(const struct mk_bond *b)
{
    unsigned n = 0;

    while (b->strangers != NULL && n < MK_STRANGERS_MAX && b->strangers[n].address[0] != '\0')
        n++;
    return n;
}

void mk_strangers_promote(struct mk_bond *b)
{
    for (unsigned i = 0; i < strangers_count(b); i++) {
        struct mk_stranger *s = &b->strangers[i];

        if (!mk_peer_among(&s->peer, b->members, b->n_members))
            continue;
        strangers_release(s);
        /* The hint stays, because the bond wants its members. */
        mk_discovery_want(b->network->discovery, &s->peer, s->address);
        mk_discovery_unwant(b->network->discovery, &s->peer);
    }
}

void mk_strangers_dial(struct mk_bond *b)
{
    struct mk_network *n = b->network;

    if (b->strangers == NULL)
        mk_addresses_recall_later(b, strangers_note);
    for (unsigned i = 0; i < strangers_count(b); i++)
        b->strangers[i].seen = false;
    for (size_t i = 0; i < b->component.roster.peers.n; i++)
        mk_net_strangers(n->net, &b->component.roster.peers.v[i], strangers_note, b);
    for (size_t i = 0; i < b->n_members; i++)
        mk_net_strangers(n->net, &b->members[i], strangers_note, b);
    mk_strangers_promote(b);
    for (unsigned i = 0; i < strangers_count(b); i++) {
        struct mk_stranger *s = &b->strangers[i];

        s->asked = !mk_peer_among(&s->peer, b->members, b->n_members);
        if (s->asked && s->dial.impl == NULL && mk_net_link(n->net, &s->peer) == NULL &&
            strangers_net(n) != NULL)
            mk_net_dial(n->strangers->net, &s->dial, &s->peer, s->address);
    }
}

void mk_strangers_undial(struct mk_bond *b)
{
    for (unsigned i = 0; i < strangers_count(b); i++)
        strangers_release(&b->strangers[i]);
}

const struct mk_peer *mk_stranger_peer(const struct mk_bond *b, unsigned i)
{
    return b->strangers != NULL && b->strangers[i].asked ? &b->strangers[i].peer : NULL;
}

struct mk_link *mk_stranger_link(const struct mk_bond *b, const struct mk_peer *peer)
{
    const struct mk_network *n = b->network;
    struct mk_link *l = mk_net_link(n->net, peer); /* it may serve another bond */

    return l == NULL && n->strangers != NULL ? mk_net_link(n->strangers->net, peer) : l;
}

void mk_strangers_close(struct mk_bond *b)
{
    mk_strangers_undial(b);
    mk_free(b->strangers);
    b->strangers = NULL;
}

void mk_strangers_close_net(struct mk_network *n)
{
    if (n->strangers == NULL)
        return;
    mk_net_close(n->strangers->net);
    mk_key_done(&n->strangers->key);
    mk_free(n->strangers);
    n->strangers = NULL;
}
