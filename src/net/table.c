/* table.c - which links to a peer stay.
 *
 * Two peers may dial each other at once, or one may have lost a link that the other
 * still believes in. So one of the two judges, the one with the lesser id: when
 * the hello of a link is in and there is no other, it sends READY and the link is
 * up on its side; the other side takes it up on READY, and drops what it had.
 *
 * Links of different processes stay side by side (siblings.h), unless the peer is a
 * member, or we dialed both. When the judge has a link that cannot stay beside the new one:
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

/* A link keeps its peer_next when it is removed, so `after` may have just ended. */
struct mk_link *mk_net_next_link_to(struct mk_net *net, const struct mk_peer *peer,
                                    const struct mk_link *after)
{
    struct mk_link *l = after != NULL ? after->peer_next : *table_bucket(net, peer);

    while (l != NULL && !mk_peer_eq(&l->peer, peer))
        l = l->peer_next;
    return l;
}

struct mk_link *mk_net_table_find(struct mk_net *net, const struct mk_peer *peer)
{
    struct mk_link *first = NULL;

    mk_net_each_link_to (l, net, peer) {
        if (l->listens)
            return l;
        first = first != NULL ? first : l;
    }
    return first;
}

static bool table_is_same_process(const struct mk_link *a, const struct mk_link *b)
{
    return memcmp(a->instance, b->instance, sizeof a->instance) == 0;
}

/* Both are links to one peer. We dial a second one only to replace the first. */
static bool table_excludes(const struct mk_link *a, const struct mk_link *b)
{
    return table_is_same_process(a, b) || (a->dialed && b->dialed) || mk_instances_is_member(a);
}

struct mk_link *mk_net_table_rival(const struct mk_link *l)
{
    mk_net_each_link_to (old, l->net, &l->peer) {
        if (table_excludes(l, old))
            return old;
    }
    return NULL;
}

void mk_net_table_add(struct mk_link *l)
{
    struct mk_link **end = table_bucket(l->net, &l->peer);

    MK_ASSERT(mk_net_table_rival(l) == NULL);
    while (*end != NULL)
        end = &(*end)->peer_next;
    l->peer_next = NULL;
    *end = l;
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

void mk_net_table_demote(struct mk_link *l)
{
    if (!mk_net_has_link(l->net, &l->peer, l))
        return;
    mk_net_table_remove(l);
    mk_net_table_add(l);
}

static bool table_replaces(const struct mk_link *l, const struct mk_link *old)
{
    bool relayed = l->path.kind == MK_PATH_RELAYED;

    if (!table_is_same_process(l, old))
        return true;
    return relayed != (old->path.kind == MK_PATH_RELAYED) ? !relayed : old->dialed == l->dialed;
}

void mk_net_table_judge(struct mk_link *l)
{
    struct mk_link *old = mk_net_table_rival(l);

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

void mk_net_table_settle(const struct mk_link *old, bool lives)
{
    struct mk_net *net = old->net;

    if (net->closing || mk_peer_cmp(&net->key->peer, &old->peer) > 0)
        return; /* not ours to judge */
    mk_list_each_of (struct mk_link, l, &net->greeting, node) {
        if (l->state != LINK_WAITING || !mk_peer_eq(&l->peer, &old->peer) ||
            !table_excludes(l, old))
            continue;
        if (lives) {
            mk_link_fail(l, MK_CLOSE_DUPLICATE, /* tell= */ true, "there is a link already");
        } else {
            mk_link_up(l);
            return;
        }
    }
}
