/* The protocols of groups are served once per net; accept finds the group by the deployment in the
 * first message. A first message that is malformed, or names a deployment that is not here, is
 * refused by name, so that a misconfigured peer sees what differs. */
#include "group/transport/hub.h"

#include "group/core/admission.h"
#include "group/core/core.h"
#include "group/core/hub_int.h"
#include "group/core/restraints.h"
#include "group/core/room.h"
#include "group/raft/raft.h"
#include "group/readers/serve.h"
#include "group/requests/exec.h"
#include "group/roster/diverged.h"
#include "group/roster/roster.h"
#include "group/snapshots/snapshots.h"
#include "group/transport/transport.h"
#include "group/upkeep/comeback.h"

#include <internal/cause.h>

#include <stdio.h>
#include <string.h>

/* Roster changes in one answer; a client that needs more asks again. */
#define HUB_CHANGES_MAX 32u

static struct mk_hub_reader *hub_find_reader(struct mk_hub *h, const struct mk_id *deployment)
{
    mk_list_each_of (struct mk_hub_reader, r, &h->readers, node) {
        if (r->serve != NULL && mk_id_eq(&r->deployment, deployment))
            return r;
    }
    return NULL;
}

static struct mk_group *hub_find_door(struct mk_hub *h, const struct mk_id *deployment)
{
    mk_list_each_of (struct mk_hub_door, d, &h->doors, node) {
        if (mk_id_eq(&d->g->deployment, deployment))
            return d->g;
    }
    return NULL;
}

/** Who serves clients and readers here. */
static struct mk_group *hub_find_served(struct mk_hub *h, const struct mk_id *deployment)
{
    struct mk_group *g = mk_hub_find(h, deployment);

    return g != NULL ? g : hub_find_door(h, deployment);
}

static unsigned hub_not_here(const struct mk_group *g, char detail[MK_REASON_MAX])
{
    snprintf(detail, MK_REASON_MAX, "the members of deployment %.16s use a private network",
             MK_HEX(&g->deployment));
    return MK_CLOSE_OTHER_NETWORK;
}

/** What is run here of that component; NULL: nothing. */
static const struct mk_id *hub_runs_of(const struct mk_hub *h, const struct mk_id *stable_id)
{
    mk_list_each_of (const struct mk_group, g, &h->groups, hub.node) {
        if (mk_id_eq(&g->stable_id, stable_id))
            return &g->deployment;
    }
    mk_list_each_of (struct mk_hub_door, d, &h->doors, node) {
        if (mk_id_eq(&d->g->stable_id, stable_id))
            return &d->g->deployment;
    }
    return NULL;
}

/** stable_id NULL: not known; else what is run of it is named. */
static unsigned hub_no_such(const struct mk_hub *h, const struct mk_id *asked,
                            const struct mk_id *stable_id, char detail[MK_REASON_MAX])
{
    const struct mk_id *actual = stable_id != NULL ? hub_runs_of(h, stable_id) : NULL;

    if (actual != NULL)
        snprintf(detail, MK_REASON_MAX, "deployment %.16s is not run here, but %.16s is",
                 MK_HEX(asked), MK_HEX(actual));
    else
        snprintf(detail, MK_REASON_MAX, "deployment %.16s is not run here%s", MK_HEX(asked),
                 stable_id != NULL ? ", nor another one of this component" : "");
    return MK_CLOSE_OTHER_DEPLOYMENT;
}

static unsigned hub_accept_other(struct mk_hub *h, struct mk_conv *c, const struct mk_id *asked,
                                 const struct mk_id *stable_id,
                                 const struct mk_surface_hello *hello, char detail[MK_REASON_MAX])
{
    const unsigned close = hub_no_such(h, asked, stable_id, detail);

    mk_conv_set_cause(c, MK_TAG_OF(NOT_RUN));
    mk_list_each_of (struct mk_hub_reader, r, &h->readers, node) {
        if (r->accept_other != NULL)
            return r->accept_other(r, c, asked, hello, detail);
    }
    return close;
}

/* A peer that is no longer on the roster, or not yet, serves nobody. */
static bool hub_is_outside(const struct mk_group *g, char detail[MK_REASON_MAX])
{
    if (g->life.state != MK_GROUP_OUTSIDE && !mk_diverged_is_outside(g))
        return false;
    snprintf(detail, MK_REASON_MAX, "this member is not on the roster of epoch %llu",
             (unsigned long long)mk_rosters_epoch(g));
    return true;
}

static unsigned hub_malformed(const struct mk_fault *f, char detail[MK_REASON_MAX])
{
    snprintf(detail, MK_REASON_MAX, "first message: %.200s", f->text);
    return MK_CLOSE_MALFORMED;
}

static unsigned hub_accept_group(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                 char detail[MK_REASON_MAX])
{
    struct mk_hub *h = mk_container_of(s, struct mk_hub, group);
    struct mk_arena arena = {0};
    struct mk_member_message m;
    struct mk_trust_hello hello;
    struct mk_fault f = {{0}};
    struct mk_group *g;
    unsigned close;

    if (mk_decode(&m, &mk_member_message_type, first, &arena, &f) != 0)
        close = hub_malformed(&f, detail);
    else if (!mk_peers_hello_of(&m, &hello))
        close = MK_CLOSE_MALFORMED;
    else if ((g = hub_find_door(h, &hello.hello.deployment)) != NULL)
        close = hub_not_here(g, detail);
    else if ((g = mk_hub_find(h, &hello.hello.deployment)) == NULL)
        close = hub_no_such(h, &hello.hello.deployment, NULL, detail);
    else
        close = mk_peers_accept(g, c, &hello, detail);
    mk_arena_done(&arena);
    return close;
}

/* A conversation whose first message is the deployment's id. */
static unsigned hub_accept_by_id(struct mk_hub *h, struct mk_conv *c, struct mk_bytes first,
                                 unsigned (*accept)(struct mk_group *g, struct mk_conv *c,
                                                    char detail[MK_REASON_MAX]),
                                 char detail[MK_REASON_MAX])
{
    struct mk_id deployment;
    struct mk_group *g;

    if (first.n != sizeof deployment.b)
        return MK_CLOSE_MALFORMED;
    memcpy(deployment.b, first.p, first.n);
    g = mk_hub_find(h, &deployment);
    return g == NULL ? hub_no_such(h, &deployment, NULL, detail) : accept(g, c, detail);
}

static unsigned hub_accept_snapshot(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                    char detail[MK_REASON_MAX])
{
    return hub_accept_by_id(mk_container_of(s, struct mk_hub, snapshot), c, first,
                            mk_snap_give_accept, detail);
}

static unsigned hub_accept_removal(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                   char detail[MK_REASON_MAX])
{
    return hub_accept_by_id(mk_container_of(s, struct mk_hub, removal), c, first, mk_removal_accept,
                            detail);
}

static unsigned hub_accept_roster(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                  char detail[MK_REASON_MAX])
{
    struct mk_hub *h = mk_container_of(s, struct mk_hub, roster);
    struct mk_arena arena = {0};
    struct mk_roster_message m;
    struct mk_fault f = {{0}};
    struct mk_group *g;
    unsigned close;

    if (mk_decode(&m, &mk_roster_message_type, first, &arena, &f) != 0)
        close = hub_malformed(&f, detail);
    else if (m.tag != mk_roster_message_Known)
        close = MK_CLOSE_MALFORMED;
    else if ((g = hub_find_door(h, &m.u.known.deployment)) != NULL)
        close = hub_not_here(g, detail);
    else if ((g = mk_hub_find(h, &m.u.known.deployment)) == NULL)
        close = hub_no_such(h, &m.u.known.deployment, NULL, detail);
    else
        close = mk_lineage_accept(g, c, &m.u.known, detail);
    mk_arena_done(&arena);
    return close;
}

static unsigned hub_accept_room(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                char detail[MK_REASON_MAX])
{
    struct mk_hub *h = mk_container_of(s, struct mk_hub, room);
    struct mk_room_question question;
    struct mk_fault f = {{0}};
    struct mk_group *g;

    if (mk_decode(&question, &mk_room_question_type, first, NULL, &f) != 0)
        return hub_malformed(&f, detail);
    g = mk_hub_find(h, &question.deployment);
    return g == NULL ? hub_no_such(h, &question.deployment, NULL, detail)
                     : mk_comeback_accept(g, c, &question, detail);
}

/* Anybody may have the roster changes after an epoch: a client needs them to find the members that
 * judge its tickets (node/client/succession.c). */
static unsigned hub_accept_rosters(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                   char detail[MK_REASON_MAX])
{
    struct mk_hub *h = mk_container_of(s, struct mk_hub, rosters);
    struct mk_arena arena = {0};
    struct mk_roster_known known;
    struct mk_fault f = {{0}};
    struct mk_group *g;
    int rv = mk_decode(&known, &mk_roster_known_type, first, &arena, &f);

    mk_arena_done(&arena);
    if (rv != 0)
        return hub_malformed(&f, detail);
    g = hub_find_served(h, &known.deployment);
    if (g == NULL)
        return hub_no_such(h, &known.deployment, NULL, detail);
    for (unsigned i = 1; i <= HUB_CHANGES_MAX && rv == 0; i++) {
        struct mk_roster_change change;

        if (!mk_rosters_change(g, &change, known.epoch + i, &arena))
            break;
        rv = mk_conv_send_datum(c, &mk_roster_change_type, &change);
    }
    mk_arena_done(&arena);
    mk_conv_close(c, MK_CLOSE_NONE, "");
    return 0;
}

static unsigned hub_accept_exec(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                char detail[MK_REASON_MAX])
{
    struct mk_hub *h = mk_container_of(s, struct mk_hub, exec);
    struct mk_arena arena = {0};
    struct mk_exec_hello hello;
    struct mk_fault f = {{0}};
    struct mk_group *g;
    unsigned close;

    if (mk_decode(&hello, &mk_exec_hello_type, first, &arena, &f) != 0)
        close = hub_malformed(&f, detail);
    else if ((g = hub_find_served(h, &hello.deployment)) == NULL)
        close = hub_accept_other(h, c, &hello.deployment, &hello.stable_id, NULL, detail);
    else if (hub_is_outside(g, detail))
        close = MK_CLOSE_NOT_READY;
    else
        close = mk_exec_accept(g, c, &hello, detail);
    mk_arena_done(&arena);
    return close;
}

/* A refusal by the ACL outlasts the wait for the floor, so the reader hears that one first. */
static unsigned hub_accept_reader(struct mk_group *g, struct mk_conv *c,
                                  const struct mk_surface_hello *hello, char detail[MK_REASON_MAX])
{
    const struct mk_bearer bearer = {*mk_link_peer(c->link), hello->tickets.v, hello->tickets.n,
                                     MK_SOME_SURFACE};
    struct mk_verdict verdict;

    if (!mk_group_refuses_readers(g, detail))
        return mk_serve_accept(g->serve, c, hello, detail);
    if (mk_group_may(g, MK_SERVE))
        return MK_CLOSE_NOT_READY;
    mk_group_judge(g, &verdict, &bearer, MK_SCOPE_READ);
    if (verdict.admitted || verdict.pending)
        return MK_CLOSE_NOT_READY;
    (void)snprintf(detail, MK_REASON_MAX, "%.250s", verdict.reason);
    mk_conv_set_cause(c, mk_verdict_tag(&verdict));
    return MK_CLOSE_REFUSED;
}

static unsigned hub_accept_surface(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                   char detail[MK_REASON_MAX])
{
    struct mk_hub *h = mk_container_of(s, struct mk_hub, surface);
    struct mk_arena arena = {0};
    struct mk_surface_hello hello;
    struct mk_fault f = {{0}};
    struct mk_hub_reader *r;
    struct mk_group *g;
    unsigned close;

    if (mk_decode(&hello, &mk_surface_hello_type, first, &arena, &f) != 0)
        close = hub_malformed(&f, detail);
    else if ((r = hub_find_reader(h, &hello.deployment)) != NULL)
        close = mk_serve_accept(r->serve, c, &hello, detail);
    else if ((g = hub_find_served(h, &hello.deployment)) == NULL)
        close = hub_accept_other(h, c, &hello.deployment, &hello.stable_id, &hello, detail);
    else if (hub_is_outside(g, detail))
        close = MK_CLOSE_NOT_READY;
    else
        close = hub_accept_reader(g, c, &hello, detail);
    mk_arena_done(&arena);
    return close;
}

static struct mk_hub *hub_new(struct mk_env *env, struct mk_net *net)
{
    struct mk_hub *h = mk_alloc(sizeof *h);

    h->env = env;
    h->net = net;
    mk_list_init(&h->groups);
    mk_list_init(&h->readers);
    mk_list_init(&h->doors);
    mk_list_init(&h->candidacies);
    h->group = (struct mk_service){.proto = "group", .accept = hub_accept_group};
    h->roster = (struct mk_service){.proto = "roster", .accept = hub_accept_roster};
    h->rosters = (struct mk_service){.proto = "rosters", .accept = hub_accept_rosters};
    h->exec = (struct mk_service){.proto = "exec", .accept = hub_accept_exec};
    h->surface = (struct mk_service){.proto = "surface", .accept = hub_accept_surface};
    h->snapshot = (struct mk_service){.proto = "snapshot", .accept = hub_accept_snapshot};
    h->removal = (struct mk_service){.proto = "removal", .accept = hub_accept_removal};
    h->room = (struct mk_service){.proto = "room", .accept = hub_accept_room};
    MK_ASSERT(mk_net_serve(net, &h->group) == 0);
    MK_ASSERT(mk_net_serve(net, &h->room) == 0);
    MK_ASSERT(mk_net_serve(net, &h->removal) == 0);
    MK_ASSERT(mk_net_serve(net, &h->snapshot) == 0);
    MK_ASSERT(mk_net_serve(net, &h->roster) == 0);
    MK_ASSERT(mk_net_serve(net, &h->rosters) == 0);
    MK_ASSERT(mk_net_serve(net, &h->exec) == 0);
    MK_ASSERT(mk_net_serve(net, &h->surface) == 0);
    mk_beats_open(h);
    return h;
}

static struct mk_hub *hub_of(struct mk_env *env, struct mk_net *net)
{
    struct mk_service *served = mk_net_served(net, "group");

    return served == NULL ? hub_new(env, net) : mk_container_of(served, struct mk_hub, group);
}

static int hub_open_door(struct mk_group *g)
{
    struct mk_hub *h = hub_of(g->env, g->outer);

    if (hub_find_served(h, &g->deployment) != NULL || hub_find_reader(h, &g->deployment) != NULL)
        return MK_EEXISTS;
    g->hub.door = (struct mk_hub_door){.hub = h, .g = g};
    mk_list_add_tail(&h->doors, &g->hub.door.node);
    return 0;
}

void mk_hub_init(struct mk_group *g)
{
    mk_list_init(&g->hub.node);
}

int mk_hub_join(struct mk_group *g)
{
    struct mk_hub *h = hub_of(g->env, g->net);

    if (hub_find_served(h, &g->deployment) != NULL || hub_find_reader(h, &g->deployment) != NULL)
        return MK_EEXISTS;
    g->hub.joined = h;
    mk_list_add_tail(&h->groups, &g->hub.node);
    mk_table_add(&h->by_deployment, &g->hub.by_deployment, mk_hub_hash(&g->deployment));
    return g->outer == g->net ? 0 : hub_open_door(g);
}

int mk_hub_add_reader(struct mk_env *e, struct mk_net *net, struct mk_hub_reader *r)
{
    struct mk_hub *h = hub_of(e, net);

    if (hub_find_served(h, &r->deployment) != NULL || hub_find_reader(h, &r->deployment) != NULL)
        return MK_EEXISTS;
    r->hub = h;
    mk_list_add_tail(&h->readers, &r->node);
    return 0;
}

static void hub_end(struct mk_hub *h)
{
    if (!mk_list_empty(&h->groups) || !mk_list_empty(&h->readers) || !mk_list_empty(&h->doors))
        return;
    mk_net_unserve(&h->group);
    mk_net_unserve(&h->room);
    mk_net_unserve(&h->removal);
    mk_net_unserve(&h->snapshot);
    mk_net_unserve(&h->roster);
    mk_net_unserve(&h->rosters);
    mk_net_unserve(&h->exec);
    mk_net_unserve(&h->surface);
    mk_beats_close(h);
    mk_table_done(&h->by_deployment);
    mk_free(h);
}

void mk_hub_leave(struct mk_group *g)
{
    struct mk_hub *h = g->hub.joined;

    if (h == NULL)
        return;
    g->hub.joined = NULL;
    mk_list_del(&g->hub.node);
    mk_table_del(&h->by_deployment, &g->hub.by_deployment);
    hub_end(h);
    if (g->hub.door.hub != NULL) {
        mk_list_del(&g->hub.door.node);
        hub_end(g->hub.door.hub);
        g->hub.door.hub = NULL;
    }
}

void mk_hub_remove_reader(struct mk_hub_reader *r)
{
    struct mk_hub *h = r->hub;

    if (h == NULL)
        return;
    r->hub = NULL;
    mk_list_del(&r->node);
    hub_end(h);
}
