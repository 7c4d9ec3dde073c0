/* store.c - opens and closes a member's file store, and orders its work. */
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/files/disk.h"
#include "group/files/files.h"
#include "group/files/parts.h"
#include "group/files/wire.h"
#include "state/revision.h"

#include <mosaik/wallet.h>

/* --- turns ------------------------------------------------------------------------------------ */

void mk_filestore_wake(struct mk_filestore *s)
{
    mk_later(s->env, &s->task);
}

void mk_filestore_due(struct mk_filestore *s, uint64_t at_ns)
{
    s->due_ns = mk_min(s->due_ns, at_ns);
}

bool mk_filestore_spend(struct mk_filestore *s, size_t bytes)
{
    if (s->spent >= MK_FILE_TURN_BYTES) {
        mk_filestore_due(s, 0);
        return false;
    }
    s->spent += bytes;
    return true;
}

static bool store_has_replayed(struct mk_group *g)
{
    return g->order.is_open && mk_group_may(g, MK_DELETE_FILES) &&
           mk_state_index(g->st) >= mk_min(g->heads.caught_up, mk_order_index(g, MK_ORDER_LAST));
}

bool mk_filestore_tells_index(struct mk_filestore *s)
{
    return (mk_order_is(s->g, MK_ORDER_LEADERLESS) || mk_order_is_hub(s->g)) &&
           store_has_replayed(s->g) && mk_order_is(s->g, MK_ORDER_INHERITED);
}

static bool store_has_reached(struct mk_filestore *s, const struct mk_peer *peer)
{
    const struct mk_file_peer *p = mk_file_peer_find(s, peer);

    if (mk_peer_eq(peer, mk_net_self(s->g->net)))
        return mk_filestore_tells_index(s);
    return p != NULL && p->has_summary && p->summary.index != 0 &&
           mk_state_index(s->g->st) >= p->summary.index;
}

/* A member's own commit index says nothing while it catches up. It needs the leader's, or a
 * quorum's where no one member orders the log. */
bool mk_filestore_is_current(struct mk_filestore *s)
{
    struct mk_group *g = s->g;
    size_t reached = 0;

    if (!mk_order_is(g, MK_ORDER_LEADERLESS)) {
        const struct mk_member *leader = g->ordering->hub(g);

        return leader != NULL && store_has_replayed(g) && store_has_reached(s, &leader->peer);
    }
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        reached += store_has_reached(s, &g->reseat.roster.peers.v[i]);
    return mk_filestore_tells_index(s) && reached >= mk_group_quorum(g);
}

static void store_turn(struct mk_task *t)
{
    struct mk_filestore *s = mk_container_of(t, struct mk_filestore, task);

    s->due_ns = UINT64_MAX;
    mk_file_index_refresh(s);
    mk_file_peers_turn(s);
    mk_file_fetches_turn(s);
    mk_file_receive_turn(s);
    mk_file_upkeep_turn(s);
    mk_file_adds_turn(s);
    mk_file_serve_turn(s);
    mk_file_peers_tell(s);
    if (s->was_complete != mk_filestore_is_complete(s)) {
        s->was_complete = !s->was_complete;
        mk_group_changed(s->g);
    }
    if (!s->has_caught_up && s->was_complete && mk_order_is(s->g, MK_ORDER_CAUGHT_UP)) {
        s->has_caught_up = true;
        mk_group_changed(s->g);
    }
    if (s->counts.missing > 0) /* a link falls silent without an event */
        mk_filestore_due(s, mk_now(s->env) + MK_S);
    if (s->due_ns == UINT64_MAX)
        mk_timer_stop(&s->timer);
    else if (!s->timer.armed || s->timer.at_ns > s->due_ns)
        mk_timer_start(s->env, &s->timer, s->due_ns);
}

static void store_timer_cb(struct mk_timer *t)
{
    struct mk_filestore *s = mk_container_of(t, struct mk_filestore, timer);

    s->spent = 0;
    mk_filestore_wake(s);
}

static void store_group_changed(struct mk_group_watch *w)
{
    mk_filestore_wake(mk_container_of(w, struct mk_filestore, watch));
}

static void store_link_up(struct mk_net_watch *w, struct mk_link *l)
{
    struct mk_filestore *s = mk_container_of(w, struct mk_filestore, links);

    if (mk_file_peer_find(s, mk_link_peer(l)) != NULL)
        mk_filestore_wake(s);
}

/* --- conversations ---------------------------------------------------------------------------- */

struct mk_file_hello mk_filestore_hello(const struct mk_filestore *s,
                                        struct mk_bytes room[MK_TICKETS_MAX],
                                        struct mk_file_request request)
{
    const struct mk_group *g = s->g;

    return (struct mk_file_hello){
        g->deployment,
        {room, mk_tickets_choose(room, g->wallet->v, g->wallet->n, &g->stable_id)},
        request};
}

static unsigned store_accept(struct mk_filestore *s, struct mk_conv *c, struct mk_bytes first,
                             char detail[MK_REASON_MAX])
{
    struct mk_arena arena = {0};
    struct mk_file_hello hello;
    struct mk_bearer b;
    unsigned close;

    if (mk_decode(&hello, &mk_file_hello_type, first, &arena, NULL) != 0) {
        mk_arena_done(&arena);
        return MK_CLOSE_MALFORMED;
    }
    b = (struct mk_bearer){*mk_link_peer(c->link), hello.tickets.v, hello.tickets.n};
    mk_file_index_refresh(s);
    if (!mk_id_eq(&hello.deployment, &s->g->deployment))
        close = MK_CLOSE_OTHER_DEPLOYMENT;
    else if (hello.request.tag == mk_file_request_Get)
        close = mk_file_serve_accept(s, c, &b, &hello.request.u.get, detail);
    else if (hello.request.tag == mk_file_request_Put)
        close = mk_file_receive_accept(s, c, &b, &hello.request.u.put, detail);
    else
        close = mk_file_peers_accept(s, c);
    mk_arena_done(&arena);
    return close;
}

static unsigned store_accept_outer(struct mk_service *service, struct mk_conv *c,
                                   struct mk_bytes first, char detail[MK_REASON_MAX])
{
    return store_accept(mk_container_of(service, struct mk_filestore, outer), c, first, detail);
}

static unsigned store_accept_inner(struct mk_service *service, struct mk_conv *c,
                                   struct mk_bytes first, char detail[MK_REASON_MAX])
{
    return store_accept(mk_container_of(service, struct mk_filestore, inner), c, first, detail);
}

/* --- opening and closing ---------------------------------------------------------------------- */

static struct mk_filestore *store_new(struct mk_group *g)
{
    struct mk_filestore *s = mk_alloc(sizeof *s);
    struct mk_list *const lists[] = {&s->writers,    &s->partials,   &s->fetches,
                                     &s->downloads,  &s->uploads,    &s->adds,
                                     &s->outer.node, &s->inner.node, &s->links.node};

    s->g = g;
    s->env = g->env;
    s->hooks = mk_state_own_machine(g->st)->ops->file_hooks;
    s->task.cb = store_turn;
    s->timer.cb = store_timer_cb;
    s->watch.changed = store_group_changed;
    s->links.up = store_link_up;
    s->outer.proto = s->inner.proto = mk_file_protocol(s->protocol, &g->deployment);
    s->outer.accept = store_accept_outer;
    s->inner.accept = store_accept_inner;
    s->was_complete = true;
    for (size_t i = 0; i < MK_COUNT(lists); i++)
        mk_list_init(lists[i]);
    for (unsigned i = 0; i < MK_FILE_QUEUES; i++)
        mk_list_init(&s->queues[i]);
    return s;
}

int mk_filestore_open(struct mk_group *g, struct mk_filestore **ret, struct mk_fault *reterr)
{
    struct mk_filestore *s;
    int rv;

    *ret = NULL;
    if (mk_state_own_machine(g->st)->ops->file_hooks == NULL)
        return 0;
    s = store_new(g);
    rv = mk_file_index_open(s);
    if (rv == 0)
        rv = mk_net_serve(g->outer, &s->outer);
    if (rv == 0 && g->net != g->outer)
        rv = mk_net_serve(g->net, &s->inner);
    if (rv != 0) {
        mk_filestore_close(s);
        return mk_fault(reterr, rv, "%s: %s", mk_file_folder(&g->deployment).text, mk_strerror(rv));
    }
    mk_file_upkeep_open(s);
    mk_group_watch(g, &s->watch);
    mk_net_watch(g->net, &s->links);
    if (s->hooks->set_store != NULL)
        s->hooks->set_store(mk_state_own_machine(g->st), s);
    mk_filestore_wake(s);
    *ret = s;
    return 0;
}

void mk_filestore_close(struct mk_filestore *s)
{
    if (s == NULL)
        return;
    if (s->hooks->set_store != NULL)
        s->hooks->set_store(mk_state_own_machine(s->g->st), NULL);
    mk_group_unwatch(&s->watch);
    mk_net_unwatch(&s->links);
    mk_net_unserve(&s->outer);
    mk_net_unserve(&s->inner);
    mk_file_adds_close(s);
    mk_file_serve_close(s);
    mk_file_receive_close(s);
    mk_file_fetches_close(s);
    mk_file_peers_close(s);
    mk_file_writers_close(s);
    mk_file_index_close(s);
    mk_later_cancel(&s->task);
    mk_timer_stop(&s->timer);
    mk_free(s);
}

struct mk_filestore *mk_group_filestore(const struct mk_group *g)
{
    return g->files;
}

/* --- reading ---------------------------------------------------------------------------------- */

bool mk_filestore_has(const struct mk_filestore *s, const struct mk_file_id *id)
{
    const struct mk_file_entry *f = s != NULL ? mk_file_find(s, id) : NULL;

    return f != NULL && f->present;
}

int mk_filestore_read(struct mk_filestore *s, struct mk_buf *out, const struct mk_file_id *id,
                      uint64_t offset, size_t length)
{
    int rv;

    if (length > MK_FILE_PIECE_MAX ||
        !mk_file_get_is_valid(&(struct mk_file_get){*id, offset, length}))
        return MK_EINVALID;
    if (!mk_filestore_has(s, id))
        return MK_ENOTFOUND;
    rv = mk_file_read_piece(s->env, out, &s->g->deployment, id, offset, length);
    if (rv == 0 || rv == MK_EIO)
        return rv;
    mk_file_damaged(s, mk_file_find(s, id));
    return MK_ECORRUPT;
}
