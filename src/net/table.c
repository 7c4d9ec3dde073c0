/* table.c - which link to a peer is the link to that peer.
 *
 * Two peers may dial each other at once, or one may have lost a link that the other
 * still believes in. So one of the two judges, the one with the lesser id: when
 * the hello of a link is in and there is no other, it sends READY and the link is
 * up on its side; the other side takes it up on READY, and drops what it had.
 *
 * When the judge has a link to that peer already:
 *   - another instance (the process was restarted): the old link is dead;
 *   - the old one is relayed and the new one is not: the new one is better;
 *   - the new one is relayed and the old one is not: ask, as below;
 *   - dialed by the same side: that side dials only when it has no link, so the old
 *     one is dead;
 *   - dialed by different sides: a race, or the other side lost the old link. Ask:
 *     ping the old link. If it answers, the new one is a DUPLICATE; if not within
 *     two round trips, the old one is LOST and the new one is up. */
#include "net/net_int.h"

#include <string.h>

static struct mk_link **table_bucket(struct mk_net *net, const struct mk_peer *peer)
{
    return &net->peers[(peer->b[0] ^ peer->b[9]) % NET_PEER_BUCKETS];
}

struct mk_link *mk_net_table_find(struct mk_net *net, const struct mk_peer *peer)
{
    for (struct mk_link *l = *table_bucket(net, peer); l != NULL; l = l->peer_next)
        if (mk_peer_eq(&l->peer, peer))
            return l;
    return NULL;
}

void mk_net_table_add(struct mk_link *l)
{
    struct mk_link **b = table_bucket(l->net, &l->peer);

    MK_ASSERT(mk_net_table_find(l->net, &l->peer) == NULL);
    l->peer_next = *b;
    *b = l;
}

void mk_net_table_remove(struct mk_link *l)
{
    for (struct mk_link **p = table_bucket(l->net, &l->peer); *p != NULL; p = &(*p)->peer_next) {
        if (*p == l) {
            *p = l->peer_next;
            return;
        }
    }
}

static bool table_replaces(const struct mk_link *l, const struct mk_link *old)
{
    bool relayed = l->path.kind == MK_PATH_RELAYED;

    if (memcmp(old->instance, l->instance, sizeof l->instance) != 0)
        return true;
    return relayed != (old->path.kind == MK_PATH_RELAYED) ? !relayed : old->dialed == l->dialed;
}

void mk_net_table_judge(struct mk_link *l)
{
    struct mk_link *old = mk_net_table_find(l->net, &l->peer);

    MK_ASSERT(mk_peer_cmp(&l->net->key->peer, &l->peer) < 0);
    if (old == NULL) {
        mk_link_up(l);
        return;
    }
    if (table_replaces(l, old)) {
        mk_link_fail(old, MK_CLOSE_DUPLICATE, /* tell= */ true, "a newer link took its place");
        mk_link_up(l);
        return;
    }
    l->deadline_ns = mk_now(l->net->env) + mk_link_patience_ns(old, NET_PROBE_MS, 2);
    mk_net_wake_at(l->net, l->deadline_ns);
    mk_link_ping(old);
}

void mk_net_table_settle(struct mk_net *net, const struct mk_peer *peer, bool lives)
{
    if (net->closing || mk_peer_cmp(&net->key->peer, peer) > 0)
        return; /* not ours to judge */
    mk_list_each_of (struct mk_link, l, &net->greeting, node) {
        if (l->state != LINK_WAITING || !mk_peer_eq(&l->peer, peer))
            continue;
        if (lives) {
            mk_link_fail(l, MK_CLOSE_DUPLICATE, /* tell= */ true, "there is a link already");
        } else {
            mk_link_up(l);
            return;
        }
    }
}
