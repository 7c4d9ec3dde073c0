/* hosted.c - see internal/hosted.h. */
#include <internal/hosted.h>

#include "group/core/core.h"
#include "group/core/handover.h"
#include "group/files/parts.h"
#include "group/transport/replica.h"
#include "group/files/files.h"
#include "group/member/replaying.h"
#include "group/parts/parts.h"
#include "group/roster/carry.h"
#include "group/roster/standby.h"
#include "group/upkeep/headroom.h"
#include "node/node.h"

#include <internal/budgets.h>
#include <mosaik/cause.h>

bool mk_hosted_state(struct mk_node *n, struct mk_hosted *ret, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_group_status st;

    if (h == NULL)
        return false;
    /* A member below the floor counts, since it must find its hosts and can be recovered. */
    mk_group_glance(h->group, &st);
    if (st.state != MK_GROUP_LEADING && st.state != MK_GROUP_FOLLOWING &&
        !mk_standby_is_current(h->group))
        return false;
    *ret = (struct mk_hosted){h->machine,
                              mk_host_surfaces(h),
                              mk_group_roster(h->group),
                              *mk_group_trust(h->group),
                              mk_host_leads(h),
                              st.is_migrating || mk_group_is_replaying(h->group),
                              mk_group_raised(h->group) != 0,
                              st.has_leader,
                              st.applied,
                              mk_group_operator(h->group)};
    return true;
}

bool mk_hosted_runs(struct mk_node *n, const struct mk_id *deployment)
{
    return mk_node_host_of(n, deployment) != NULL;
}

bool mk_hosted_is_retired(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    bool over = false;

    return h != NULL && mk_group_marker(h->group, &over).n > 0 && over;
}

bool mk_hosted_can_carry(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_carry_status s;

    return h != NULL && mk_group_carry_status(h->group, &s) && s.ready;
}

bool mk_hosted_heir(struct mk_node *n, struct mk_id *ret, const struct mk_reference *old)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        const struct mk_carry_steps steps = mk_group_ancestry(h->group);

        for (size_t i = steps.n; mk_id_eq(&h->stable_id, &old->stable_id) && i-- > 0;) {
            if (mk_id_eq(&steps.v[i].from, &old->deployment)) {
                *ret = i + 1 < steps.n ? steps.v[i + 1].from : h->deployment;
                return true;
            }
        }
    }
    return false;
}

struct mk_driver *mk_hosted_driver(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    return h != NULL ? h->driver : NULL;
}

struct mk_node *mk_host_node(const struct mk_host *h)
{
    return h->of;
}

bool mk_hosted_has_log(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_id *id;

    for (size_t cursor = 0; (id = mk_store_next_used(n->store, &cursor)) != NULL;) {
        if (mk_id_eq(id, deployment))
            return true;
    }
    return false;
}

bool mk_hosted_began_log(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    return h != NULL && h->group != NULL && mk_group_began_log(h->group);
}

bool mk_hosted_marker(struct mk_node *n, struct mk_retirement_marker *ret,
                      const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    bool over;

    return h != NULL && mk_host_founded(h) &&
           mk_decode(ret, &mk_retirement_marker_type, mk_group_marker(h->group, &over), NULL,
                     NULL) == 0;
}

bool mk_hosted_change(struct mk_node *n, struct mk_roster_change *ret,
                      const struct mk_id *deployment, uint64_t epoch, struct mk_arena *a)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    return h != NULL && mk_rosters_change(h->group, ret, epoch, a);
}

int mk_hosted_submit(struct mk_node *n, struct mk_exec *x, const struct mk_id *deployment,
                     struct mk_bytes command)
{
    struct mk_host *h = mk_node_host_of(n, deployment);

    if (h == NULL || !mk_roster_has(mk_group_roster(h->group), mk_network_peer(n->network)))
        return MK_ENOTFOUND;
    return mk_host_execute(h, x, command);
}

static void hosted_unawaited_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                                const struct mk_fault *fault)
{
    (void)status;
    (void)outcome;
    (void)fault;
    x->cb = NULL;
}

/* The request lives in the host, because a host that closes drops its commands without an answer.
 */
void mk_hosted_submit_unawaited(struct mk_node *n, const struct mk_id *deployment,
                                struct mk_bytes command)
{
    struct mk_host *h = mk_node_host_of(n, deployment);

    if (h == NULL || h->unawaited.cb != NULL)
        return;
    h->unawaited.cb = hosted_unawaited_cb;
    if (mk_hosted_submit(n, &h->unawaited, deployment, command) != 0)
        h->unawaited.cb = NULL;
}

int mk_hosted_propose(struct mk_node *n, const struct mk_roster *next,
                      struct mk_peer_signatures signatures, struct mk_fault *reterr)
{
    struct mk_host *h = mk_node_host_of(n, &next->deployment);

    if (h == NULL)
        return mk_fault_for(reterr, MK_ENOTFOUND, MK_CAUSE_NOT_RUN,
                            "that deployment is not run here");
    mk_host_dial_roster(h, next);
    return mk_group_propose(h->group, &(struct mk_proposal){*next, signatures}, reterr);
}

void mk_hosted_set_standby(struct mk_node *n, const struct mk_id *deployment,
                           const struct mk_peer *peers, size_t count)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL)
        mk_standby_set(h->group, peers, count);
}

void mk_hosted_set_budget(struct mk_node *n, const struct mk_id *deployment, uint32_t mib)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL)
        mk_headroom_set_budget(h->group, (uint64_t)mib << 20);
}

void mk_hosted_ignore_operator(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL)
        h->group->operate.ignores_operator = true;
}

struct mk_filestore *mk_host_filestore(struct mk_host *h)
{
    return h != NULL && h->group != NULL ? mk_group_filestore(h->group) : NULL;
}

struct mk_filestore *mk_hosted_filestore(struct mk_node *n, const struct mk_id *deployment)
{
    return mk_host_filestore(mk_node_host_of(n, deployment));
}

bool mk_network_reaches(struct mk_network *n, const struct mk_peer *peer)
{
    const struct mk_link *link = mk_net_link(n->net, peer);

    return link != NULL && !mk_link_is_silent(link);
}

struct mk_hosted_watch {
    struct mk_group_watch group;
    void (*cb)(void *arg);
    void *arg;
};

static void hosted_changed_cb(struct mk_group_watch *group)
{
    const struct mk_hosted_watch *w = mk_container_of(group, struct mk_hosted_watch, group);

    w->cb(w->arg);
}

struct mk_hosted_watch *mk_hosted_watch(struct mk_node *n, const struct mk_id *deployment,
                                        void (*cb)(void *arg), void *arg)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_hosted_watch *w;

    if (h == NULL)
        return NULL;
    w = mk_alloc(sizeof *w);
    *w = (struct mk_hosted_watch){{hosted_changed_cb}, cb, arg};
    mk_group_watch(h->group, &w->group);
    return w;
}

void mk_hosted_unwatch(struct mk_hosted_watch *w)
{
    if (w != NULL)
        mk_group_unwatch(&w->group);
    mk_free(w);
}

void mk_hosted_recheck(struct mk_node *n)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node)
        mk_group_rejudge(h->group);
    mk_list_each_of (struct mk_mirror, m, &n->mirrors, node) {
        if (m->replica != NULL)
            mk_replica_rejudge(m->replica);
    }
}
