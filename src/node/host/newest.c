/* newest.c - see newest.h. */
#include "node/host/newest.h"

#include "group/roster/carry.h"
#include "node/host/freed.h"

/* How many rotations lie between that deployment and h's; 0: h does not descend from it. */
static size_t newest_distance(const struct mk_host *h, const struct mk_id *deployment)
{
    const struct mk_carry_steps steps = mk_group_ancestry(h->group);

    for (size_t i = 0; i < steps.n; i++) {
        if (mk_id_eq(&steps.v[i].from, deployment))
            return steps.n - i;
    }
    return 0;
}

/* Another organism's committee could claim any ancestry, so only the same stable id counts. */
struct mk_host *mk_node_newest_host(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_host *newest = mk_node_host_or_successor(n, deployment);

    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        if (newest != NULL && mk_id_eq(&h->stable_id, &newest->stable_id) &&
            newest_distance(h, deployment) > newest_distance(newest, deployment))
            newest = h;
    }
    return newest;
}
