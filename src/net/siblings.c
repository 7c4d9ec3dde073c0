/* siblings.c - see siblings.h.
 *
 * A second process looks like a restart. So when one comes, the key's other links are pinged, and
 * those that stay silent are closed. A link that answers is never closed to make room, since its
 * process would come back and displace the next. */
#include "net/siblings.h"

#include "net/net_int.h"

bool mk_net_has_link(struct mk_net *net, const struct mk_peer *peer, const struct mk_link *l)
{
    mk_net_each_link_to (x, net, peer) {
        if (x == l)
            return true;
    }
    return false;
}

bool mk_link_is_sibling(const struct mk_link *a, const struct mk_link *b)
{
    return a != b && a->net == b->net && mk_peer_eq(&a->peer, &b->peer);
}

bool mk_siblings_end_if_dead(struct mk_link *l)
{
    if (!l->probed || !mk_link_is_silent(l))
        return false;
    mk_link_fail(l, MK_CLOSE_LOST, /* tell= */ true, "it did not answer, a newer link did");
    return true;
}

void mk_siblings_probe(const struct mk_link *l)
{
    mk_net_each_link_to (old, l->net, &l->peer) {
        old->probed = true;
        mk_link_ping(old);
        mk_link_check_soon(old);
        mk_siblings_end_if_dead(old);
    }
}

bool mk_siblings_admit(struct mk_link *l)
{
    unsigned n = 0;

    mk_net_each_link_to (old, l->net, &l->peer)
        n++;
    if (l->dialed || n < MK_NET_PEER_LINKS_MAX)
        return true;
    mk_link_fail(l, MK_CLOSE_KEY_IN_USE, /* tell= */ true,
                 "%u tabs or programs with this key are connected already; close one", n);
    return false;
}

void mk_siblings_end(const struct mk_link *l)
{
    mk_net_each_link_to (other, l->net, &l->peer) {
        if (other != l)
            mk_link_fail(other, MK_CLOSE_DUPLICATE, /* tell= */ true, "a member has only one link");
    }
}

struct net_usage mk_siblings_usage(const struct mk_link *l)
{
    struct net_usage all = {l->n_convs_theirs, l->growth};

    mk_net_each_link_to (other, l->net, &l->peer) {
        if (other != l) {
            all.convs_theirs += other->n_convs_theirs;
            all.growth += other->growth;
        }
    }
    return all;
}
