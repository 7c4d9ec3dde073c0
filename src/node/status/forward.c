/* forward.c - a member asks another for its status, for an operator who cannot dial that one.
 *
 * Anybody may ask, as for a node's own status. So only a member of a committee that runs here is
 * asked, only over a link that exists, and its answer is cut down to the components that the two
 * share: what else a node behind a firewall runs, and with whom it talks, stays there. That member
 * has answered an insider, so the rest is cut down again to what the asker may know. */
#include "node/node.h"
#include "node/status.h"

#include <stdio.h>
#include <string.h>

#define FORWARDS_MAX 64u /* at a time, so that strangers cannot use up a link between members */

struct forward {
    struct mk_list item; /* of node->forwards */
    struct mk_node *node;
    struct mk_conv *asker, *member; /* NULL: closed */
    struct mk_peer asks_as;
};

static bool forward_shares(const struct mk_node *n, const struct mk_peer *peer,
                           const char *deployment /* NULL: any */)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node)
        if (mk_roster_has(mk_group_roster(h->group), peer) &&
            (deployment == NULL || strcmp(deployment, MK_HEX(&h->deployment)) == 0))
            return true;
    return false;
}

static json_t *forward_excerpt(const struct mk_node *n, const struct mk_peer *peer, json_t *status)
{
    static const char *const kept[] = {"unix_ms", "build",   "oldest_protocol",
                                       "issuers", "damaged", "newest_protocol"};
    json_t *o = json_object(), *components = json_array(), *c;
    size_t i;

    json_object_set_new(o, "peer", json_id(peer));
    json_object_set_new(o, "through", json_id(mk_network_peer(n->network)));
    for (i = 0; i < MK_COUNT(kept); i++)
        json_object_set(o, kept[i], json_object_get(status, kept[i]));
    json_array_foreach(json_object_get(status, "components"), i, c)
    {
        const char *deployment = json_string_value(json_object_get(c, "deployment"));

        if (deployment != NULL && forward_shares(n, peer, deployment))
            json_array_append(components, c);
    }
    json_object_set_new(o, "components", components);
    return o;
}

static void forward_end(struct forward *f, const char *detail)
{
    if (f->asker != NULL)
        mk_conv_close(f->asker, MK_CLOSE_NONE, detail);
    if (f->member != NULL)
        mk_conv_close(f->member, MK_CLOSE_NONE, NULL);
    mk_list_del(&f->item);
    mk_free(f);
}

static void forward_message(struct mk_conv *c, struct mk_bytes m)
{
    struct forward *f = c->owner;
    json_t *status = c == f->member ? json_loadb((const char *)m.p, m.n, 0, NULL) : NULL;
    struct mk_buf json = {0};

    if (status != NULL) {
        json_t *excerpt = forward_excerpt(f->node, mk_link_peer(c->link), status);

        mk_status_restrict(excerpt, f->node, &f->asks_as);
        mk_json_write(&json, excerpt);
        (void)mk_conv_send(f->asker, mk_buf_bytes(&json)); /* else the asker sees the close */
    }
    mk_buf_done(&json);
    json_decref(status);
    forward_end(f, NULL);
}

static void forward_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct forward *f = c->owner;

    (void)close;
    *(c == f->asker ? &f->asker : &f->member) = NULL;
    forward_end(f, detail);
}

static const struct mk_conv_cbs forward_cbs = {.message = forward_message,
                                               .closed = forward_closed};

static unsigned forward_count(struct mk_node *n)
{
    unsigned count = 0;

    mk_list_each(item, &n->forwards) count++;
    return count;
}

static unsigned forward_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                               char detail[MK_REASON_MAX])
{
    struct mk_node *n = mk_container_of(s, struct mk_node, status_of);
    const struct mk_peer asks_as = mk_asker_take(&first, c->link);
    struct mk_link *link = NULL;
    struct mk_peer peer;
    struct forward *f;

    if (first.n < sizeof peer.b) {
        snprintf(detail, MK_REASON_MAX, "expected a peer id");
        return MK_CLOSE_MALFORMED;
    }
    memcpy(peer.b, first.p, sizeof peer.b);
    if (forward_shares(n, &peer, NULL))
        link = mk_net_link(n->network->net, &peer);
    if (link == NULL || link == c->link) {
        snprintf(detail, MK_REASON_MAX, "no such member is linked to this node");
        return MK_CLOSE_NOT_READY;
    }
    f = mk_alloc(sizeof *f);
    *f = (struct forward){.node = n, .asker = c, .asks_as = asks_as};
    if (forward_count(n) == FORWARDS_MAX ||
        mk_conv_open(link, &f->member, "status",
                     MK_BYTES(first.p + sizeof peer.b, first.n - sizeof peer.b), &forward_cbs,
                     f) != 0) {
        mk_free(f);
        snprintf(detail, MK_REASON_MAX, "too many questions are open; ask again");
        return MK_CLOSE_BUSY;
    }
    mk_list_add_tail(&n->forwards, &f->item);
    c->cbs = &forward_cbs;
    c->owner = f;
    return 0;
}

int mk_status_forward_serve(struct mk_node *n)
{
    mk_list_init(&n->forwards);
    n->status_of = (struct mk_service){.proto = MK_STATUS_OF, .accept = forward_accept};
    return mk_net_serve(n->network->net, &n->status_of);
}

void mk_status_forward_close(struct mk_node *n)
{
    mk_list_each_of (struct forward, f, &n->forwards, item)
        forward_end(f, NULL);
    mk_net_unserve(&n->status_of);
}
