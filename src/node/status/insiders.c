/* insiders.c - how much of a node's status an asker gets.
 *
 * A member or the operator of a component gets all of that component. Links and streams belong to
 * no single one, so they go only to the node's own key, and to an insider of everything that runs
 * here. */
#include "group/parts/parts.h"
#include "node/node.h"
#include "node/host/carry.h"
#include "node/status.h"
#include "state/retirement.h"

static bool insiders_has(const struct mk_host *h, const struct mk_peer *asker)
{
    return asker != NULL &&
           (mk_peer_eq(asker, mk_network_peer(h->of->network)) || mk_group_obeys(h->group, asker));
}

/* A later member or operator is unknown to a deployment that has ended. */
static bool insiders_has_all(const struct mk_node *n, const struct mk_peer *asker)
{
    bool runs_any = false;

    if (asker == NULL)
        return false;
    if (mk_peer_eq(asker, mk_network_peer(n->network)))
        return true;
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        if (mk_host_has_ended(h) || mk_state_retired(h->group->st))
            continue;
        if (!insiders_has(h, asker))
            return false;
        runs_any = true;
    }
    mk_list_each_of (const struct mk_mirror, m, &n->mirrors, node) {
        if (!mk_peer_eq(asker, &m->bond->operator_))
            return false;
        runs_any = true;
    }
    return runs_any;
}

static const struct mk_host *insiders_host_of(struct mk_node *n, const json_t *component)
{
    const char *text = json_string_value(json_object_get(component, "deployment"));
    struct mk_id deployment;

    return text != NULL && mk_id_unhex(&deployment, mk_str_of(text)) == 0
               ? mk_node_host_of(n, &deployment)
               : NULL;
}

bool mk_host_tells_writers(const struct mk_host *h, const struct mk_peer *asker)
{
    return !mk_host_gates_readers(h) || insiders_has(h, asker);
}

void mk_status_restrict(json_t *io, struct mk_node *n, const struct mk_peer *asker)
{
    json_t *components = json_object_get(io, "components");
    json_t *replicas = json_object_get(io, "replicas"), *whole;

    if (insiders_has_all(n, asker))
        return;
    whole = json_array();
    for (size_t i = 0; i < json_array_size(components); i++) {
        json_t *c = json_array_get(components, i);
        const struct mk_host *h = insiders_host_of(n, c);
        const bool is_insider = h != NULL && insiders_has(h, asker);

        json_array_append_new(whole, is_insider ? json_deep_copy(c) : json_null());
        if (h == NULL || mk_host_gates_readers(h))
            mk_status_withhold_sizes(c);
    }
    for (size_t i = 0; i < json_array_size(replicas); i++)
        mk_status_withhold_sizes(json_array_get(replicas, i));
    mk_status_withhold(io, asker);
    for (size_t i = 0; i < json_array_size(whole); i++) {
        if (!json_is_null(json_array_get(whole, i)))
            json_array_set(components, i, json_array_get(whole, i));
    }
    json_decref(whole);
}
