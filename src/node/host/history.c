/* history.c - see history.h. */
#include "node/host/history.h"

#include "group/roster/carry.h"
#include "node/host/tombstones.h"
#include "node/proof/ancestry.h"

#include <internal/following.h>
#include <internal/freed.h>

#include <stdio.h>

struct mk_bytes mk_history_fact(struct mk_store *s, const struct mk_id *deployment, const char *key)
{
    const struct mk_store_group *disk = mk_store_find(s, deployment);
    struct mk_bytes fact;

    return disk != NULL && mk_store_get(disk, &fact, key) == 0 ? fact : MK_BYTES(NULL, 0);
}

static struct mk_ancestry_first history_first(struct mk_node *n, const struct mk_id *deployment,
                                              struct mk_arena *arena)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_ancestry_first first = {0};

    if (h != NULL)
        return (struct mk_ancestry_first){true, h->roster};
    first.some =
        mk_decode(&first.v, &mk_roster_type,
                  mk_history_fact(n->store, deployment, MK_FACT_FIRST_ROSTER), arena, NULL) == 0;
    return first;
}

/* --- handshakes ------------------------------------------------------------------------------- */

struct history_handshake {
    struct mk_list node;
    struct mk_id deployment;
    bool is_made;
    struct mk_buf text;
};

static struct history_handshake *history_wanted(struct mk_node *n)
{
    mk_list_each_of (struct history_handshake, h, &n->past->handshakes, node) {
        if (!h->is_made)
            return h;
    }
    return NULL;
}

bool mk_node_wants_handshake(struct mk_node *n, struct mk_id *ret_deployment)
{
    const struct history_handshake *h = history_wanted(n);

    if (h != NULL)
        *ret_deployment = h->deployment;
    return h != NULL;
}

void mk_node_offer_handshake(struct mk_node *n, struct mk_bytes text)
{
    struct history_handshake *h = history_wanted(n);

    MK_ASSERT(h != NULL);
    h->is_made = true;
    mk_buf_put(&h->text, text.p, text.n);
}

void mk_node_drop_handshakes(struct mk_node *n)
{
    mk_list_each_of (struct history_handshake, h, &n->past->handshakes, node) {
        mk_list_del(&h->node);
        mk_buf_done(&h->text);
        mk_free(h);
    }
}

static bool history_handshake(struct mk_node *n, struct mk_bytes *ret,
                              const struct mk_id *deployment)
{
    struct history_handshake *wanted;

    if (mk_node_host_of(n, deployment) == NULL)
        return true;
    mk_list_each_of (struct history_handshake, h, &n->past->handshakes, node) {
        if (!mk_id_eq(&h->deployment, deployment))
            continue;
        if (h->text.n > 0)
            *ret = mk_buf_bytes(&h->text);
        return h->is_made;
    }
    wanted = mk_alloc(sizeof *wanted);
    wanted->deployment = *deployment;
    mk_list_add_tail(&n->past->handshakes, &wanted->node);
    return false;
}

/* --- answering -------------------------------------------------------------------------------- */

bool mk_history_ancestors(const struct mk_host *h, struct mk_ancestors *ret, struct mk_arena *arena)
{
    *ret = (struct mk_ancestors){.steps = mk_group_ancestry(h->group)};
    if (ret->steps.n == 0)
        return true;
    ret->first = history_first(h->of, &ret->steps.v[0].from, arena);
    return ret->steps.v[ret->steps.n - 1].carried.some;
}

static bool history_ancestry(struct mk_node *n, struct mk_bytes *ret,
                             const struct mk_id *deployment, struct mk_arena *arena)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_ancestors a;

    if (h == NULL || !mk_host_founded(h) || !mk_history_ancestors(h, &a, arena))
        return false;
    if (a.steps.n > 0)
        *ret = mk_encode_in(arena, &mk_ancestors_type, &a);
    return true;
}

/* False: ask again later. */
static bool history_answer(struct mk_node *n, struct mk_bytes *ret,
                           const struct mk_history_question *q, struct mk_arena *arena)
{
    struct mk_ancestry_first first = {0};
    struct mk_tombstones all = {0};

    switch ((enum mk_history_topic)q->topic) {
    case MK_HISTORY_ANCESTRY:
        return history_ancestry(n, ret, &q->deployment, arena);
    case MK_HISTORY_HANDSHAKE:
        return history_handshake(n, ret, &q->deployment);
    case MK_HISTORY_FIRST:
        first = history_first(n, &q->deployment, arena);
        break;
    case MK_HISTORY_FROM:
        all = mk_tombstones_from(n, &q->deployment, arena);
        break;
    case MK_HISTORY_BEFORE:
        all = mk_tombstones_before(n, &q->deployment, arena);
        break;
    }
    if (first.some)
        *ret = mk_encode_in(arena, &mk_roster_type, &first.v);
    if (all.n > 0)
        *ret = mk_encode_in(arena, &mk_tombstones_type, &all);
    return true;
}

static void history_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    mk_conv_close(c, MK_CLOSE_MALFORMED, "history takes no messages");
}

static unsigned history_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                               char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = history_on_message};
    struct mk_node *n = mk_container_of(s, struct mk_history, service)->node;
    unsigned close = MK_CLOSE_NOT_READY;
    struct mk_bytes all = MK_BYTES("", 0);
    struct mk_history_question q;
    struct mk_arena arena = {0};

    if (mk_decode(&q, &mk_history_question_type, first, NULL, NULL) != 0) {
        (void)snprintf(detail, MK_REASON_MAX,
                       "history is opened with a topic, a deployment and a page");
        return MK_CLOSE_MALFORMED;
    }
    if (history_answer(n, &all, &q, &arena)) {
        const size_t at = (size_t)mk_min((uint64_t)q.page * MK_HISTORY_PAGE, all.n);

        c->cbs = &cbs;
        close = mk_conv_send(c, MK_BYTES(all.p + at, mk_min(all.n - at, MK_HISTORY_PAGE))) == 0
                    ? MK_CLOSE_NONE
                    : MK_CLOSE_BUSY;
    }
    mk_arena_done(&arena);
    return close;
}

/* --- opening ---------------------------------------------------------------------------------- */

static unsigned history_accept_freed(struct mk_hub_reader *r, struct mk_conv *c,
                                     const struct mk_id *deployment,
                                     const struct mk_surface_hello *hello,
                                     char detail[MK_REASON_MAX])
{
    struct mk_history *x = mk_container_of(r, struct mk_history, hub);
    struct mk_arena arena = {0};
    const struct mk_tombstone *t = mk_node_has_freed(x->node, deployment)
                                       ? mk_tombstone_of(x->node, deployment, &arena)
                                       : NULL;
    const unsigned close = t == NULL ? MK_CLOSE_OTHER_DEPLOYMENT
                           : hello == NULL
                               ? mk_tombstone_accept_client(x->node, c, t)
                               : mk_tombstone_accept_reader(&x->guests, c, t, hello, detail);

    mk_arena_done(&arena);
    return close;
}

void mk_history_serve_freed(struct mk_node *n)
{
    if (n->past->hub.hub == NULL)
        (void)mk_hub_add_reader(n->env, n->network->net, &n->past->hub);
}

void mk_history_open(struct mk_node *n)
{
    const struct mk_id *id;
    int rv;

    n->past = mk_alloc(sizeof *n->past);
    *n->past = (struct mk_history){n,
                                   {.proto = MK_HISTORY_PROTO, .accept = history_accept},
                                   .hub.accept_other = history_accept_freed};
    mk_list_init(&n->past->guests);
    mk_list_init(&n->past->handshakes);
    rv = mk_net_serve(n->network->net, &n->past->service);
    MK_ASSERT(rv == 0);
    for (size_t cursor = 0; (id = mk_store_next(n->store, &cursor)) != NULL;) {
        if (mk_node_has_freed(n, id))
            mk_history_serve_freed(n);
    }
}

void mk_history_close(struct mk_node *n)
{
    mk_history_cancel(&n->past->download);
    mk_tombstone_dismiss_all(&n->past->guests);
    mk_hub_remove_reader(&n->past->hub);
    mk_net_unserve(&n->past->service);
    mk_node_drop_handshakes(n);
    mk_buf_done(&n->past->asked);
    mk_free(n->past);
}
