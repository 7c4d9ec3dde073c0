/* lost.c - see lost.h. */
#include "node/host/lost.h"

#include "group/core/core.h"
#include "node/node.h"
#include "store/presence.h"

#include <mosaik/member.h>

static bool lost_has_copies(void *arg)
{
    const struct mk_node *n = arg;

    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        const struct mk_roster *roster = mk_group_roster(h->group);

        if (roster->peers.n == 1 && mk_peer_eq(&roster->peers.v[0], &n->network->key.peer) &&
            mk_host_marker(h).n == 0)
            return false;
    }
    return true;
}

/* An idle member would not learn that the store is dead, and would go on confirming its leader. */
static void lost_stop_members(void *arg, const char *why)
{
    struct mk_node *n = arg;

    mk_node_log(n, NULL, "lost", true, "%s, so this node no longer holds a copy, and stops", why);
    mk_list_each_of (struct mk_host, h, &n->hosts, node)
        mk_life_stop(h->group, why);
    mk_node_component_failed(n, why);
}

static void lost_log_rewritten(void *arg, const char *path)
{
    mk_node_log(arg, NULL, "lost", true,
                "%s was deleted or replaced while the node ran, and has been written again", path);
}

void mk_node_watch_files(struct mk_node *n)
{
    static const struct mk_presence_cbs cbs = {lost_has_copies, lost_stop_members,
                                               lost_log_rewritten};

    mk_presence_watch(n->store, &cbs, n);
}

const char *mk_node_settle_files(struct mk_node *n)
{
    return mk_presence_settle(n->store);
}
