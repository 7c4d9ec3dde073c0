/* hosted.c - see internal/hosted.h. */
#include <internal/hosted.h>

#include "node/node.h"

bool mk_hosted_state(struct mk_node *n, struct mk_hosted *ret, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    if (h == NULL || !mk_host_founded(h))
        return false;
    *ret = (struct mk_hosted){h->machine, mk_host_surfaces(h)};
    return true;
}

void mk_hosted_revise_first(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL)
        mk_group_revise_first(h->group);
}
