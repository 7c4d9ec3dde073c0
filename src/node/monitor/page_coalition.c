/* page_coalition.c - the coalition, its hosts and its open proposals, for the operators' page.
 *
 * The outline is kept as the JSON that the page gets. Each request fills a copy with what changes:
 * rosters, operators, links and proposals. Names come from the outline alone. */
#include "node/page.h"
#include "node/proposals/parts.h"
#include "node/status/ordering.h"

#include <internal/outline.h>
#include <mosaik/member.h>

static json_t *coalition_peer_list(struct mk_peers peers)
{
    json_t *list = json_array();

    for (size_t i = 0; i < peers.n; i++)
        json_array_append_new(list, json_id(&peers.v[i]));
    return list;
}

static json_t *coalition_part(const struct mk_outline_part *p)
{
    return json_pack("{s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:b}", "name", json_text(p->name), "kind",
                     p->kind, "stable_id", json_id(&p->stable_id), "deployment",
                     json_id(&p->deployment), "operator",
                     p->operator_.some ? json_id(&p->operator_.v) : NULL, "operator_name",
                     json_text(p->operator_name), "hosts", coalition_peer_list(p->first_hosts),
                     "present", false);
}

void mk_node_set_outline(struct mk_node *n, const struct mk_outline *o)
{
    json_t *parts = json_array(), *hosts = json_object(), *relays = json_array();

    for (size_t i = 0; i < o->n_relays; i++)
        json_array_append_new(relays, json_text(o->relays[i]));
    for (size_t i = 0; i < o->parts.n; i++)
        json_array_append_new(parts, coalition_part(&o->parts.v[i]));
    for (const struct mk_outline_host *h = o->hosts; h < o->hosts + o->n_hosts; h++)
        json_object_set_new(hosts, MK_HEX(&h->peer),
                            json_pack("{s:o, s:o}", "name",
                                      h->name.n > 0 ? json_text(h->name) : NULL, "address",
                                      json_text(h->address)));
    json_decref(n->outline);
    n->outline = json_pack("{s:o, s:o, s:o, s:o, s:s}", "name", json_text(o->name), "fingerprint",
                           o->name.p != NULL ? json_id(&o->fingerprint) : NULL, "parts", parts,
                           "hosts", hosts, "agree_command", o->agree_command);
    json_object_set_new(n->outline, "relays", relays);
}

static struct mk_str coalition_text(const json_t *text)
{
    return (struct mk_str){json_string_value(text), json_string_length(text)};
}

/** The newest roster of a deployment that the node runs or follows; NULL: it does neither. */
static const struct mk_roster *coalition_roster(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL)
        return mk_group_roster(h->group);
    mk_list_each_of (struct mk_bond, b, &n->network->bonds, node) {
        if (b->bound && mk_id_eq(&b->component.deployment, deployment))
            return mk_bond_newest_roster(b);
    }
    return NULL;
}

static void coalition_update_part(struct mk_node *n, json_t *part)
{
    const struct mk_roster *roster = NULL;
    struct mk_id deployment;

    if (mk_id_unhex(&deployment, coalition_text(json_object_get(part, "deployment"))) == 0)
        roster = coalition_roster(n, &deployment);
    if (roster == NULL)
        return;
    json_object_set_new(part, "hosts", coalition_peer_list(roster->peers));
    json_object_set_new(part, "present", json_true());
}

/* A node keeps links only to the committees that it runs or follows. */
static const char *coalition_host_state(struct mk_node *n, const struct mk_peer *peer, bool dialed)
{
    if (mk_peer_eq(peer, &n->network->key.peer))
        return "this node";
    if (mk_net_link(n->network->net, peer) != NULL)
        return "answers";
    return dialed ? "does not answer" : "not contacted";
}

static void coalition_update_host(struct mk_node *n, json_t *hosts, struct mk_str hex, bool dialed)
{
    json_t *host = json_object_get(hosts, hex.p);
    struct mk_peer_entry entry;
    struct mk_peer peer;

    if (mk_peer_unhex(&peer, hex) != 0)
        return;
    if (host == NULL) {
        host = json_pack("{s:n, s:n}", "name", "address");
        json_object_set_new(hosts, hex.p, host);
    }
    if (mk_discovery_entry(n->network->discovery, &entry, &peer) == 0 && entry.addresses.n > 0)
        json_object_set_new(host, "advertised", json_text(entry.addresses.v[0]));
    if (dialed || json_object_get(host, "state") == NULL)
        json_object_set_new(host, "state", json_string(coalition_host_state(n, &peer, dialed)));
}

static json_t *coalition_committee(const struct mk_host *h)
{
    json_t *o =
        json_pack("{s:o, s:[]}", "id", json_hex(h->deployment.b, MK_PAGE_ID_BYTES), "conflicting");
    struct mk_ordering x;

    mk_ordering_of(h->group, &x);
    mk_ordering_put_status(o, &x);
    for (size_t i = 0; i < x.n; i++)
        if (x.members[i].has_conflict)
            json_array_append_new(json_object_get(o, "conflicting"), json_id(&x.members[i].peer));
    return o;
}

static json_t *coalition_committees(struct mk_node *n)
{
    json_t *list = json_array();

    mk_list_each_of (const struct mk_host, h, &n->hosts, node)
        if (json_array_size(list) < MK_PAGE_COMPONENTS && mk_host_marker(h).n == 0)
            json_array_append_new(list, coalition_committee(h));
    return list;
}

json_t *mk_page_coalition(struct mk_node *n)
{
    json_t *o = n->outline != NULL ? json_deep_copy(n->outline)
                                   : json_pack("{s:n, s:[], s:{}}", "name", "parts", "hosts");
    json_t *part, *peer;
    size_t i, k;

    json_array_foreach(json_object_get(o, "parts"), i, part)
    {
        coalition_update_part(n, part);
        json_array_foreach(json_object_get(part, "hosts"), k, peer)
        {
            coalition_update_host(n, json_object_get(o, "hosts"), coalition_text(peer),
                                  json_is_true(json_object_get(part, "present")));
        }
    }
    json_object_set_new(o, "committees", coalition_committees(n));
    json_object_set_new(o, "self", json_id(&n->network->key.peer));
    json_object_set_new(o, "proposals", mk_proposals_json(n->proposals));
    return o;
}
