/* history.c - see history.h. */
#include "node/host/history.h"

#include "group/roster/carry.h"
#include "node/client/history.h"
#include "node/proof/ancestry.h"

#include <mosaik/text.h>
#include <mosaik/values.h>

#include <stdio.h>

#define HISTORY_PAUSE_MIN_MS 250u /* between questions; it doubles */
#define HISTORY_PAUSE_MAX_MS 60000u

struct mk_history {
    struct mk_node *node;
    struct mk_service service;
    struct mk_history_download download;
    struct mk_id wanted; /* the id of the roster that it asks for */
    struct mk_timer timer;
    uint64_t pause_ms;
    size_t turn;
};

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

/* --- answering -------------------------------------------------------------------------------- */

static bool history_ancestry(struct mk_node *n, struct mk_bytes *ret,
                             const struct mk_id *deployment, struct mk_arena *arena)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_ancestors a;

    if (h == NULL || !mk_host_founded(h))
        return false;
    a.steps = mk_group_ancestry(h->group);
    if (a.steps.n == 0)
        return true;
    a.first = history_first(n, &a.steps.v[0].from, arena);
    *ret = mk_encode_in(arena, &mk_ancestors_type, &a);
    return a.steps.v[a.steps.n - 1].carried.some;
}

static bool history_answer(struct mk_node *n, struct mk_bytes *ret,
                           const struct mk_history_topic *topic, struct mk_arena *arena)
{
    struct mk_ancestry_first first;

    switch (topic->tag) {
    case mk_history_topic_Ancestry:
        return history_ancestry(n, ret, &topic->u.ancestry, arena);
    case mk_history_topic_First:
        first = history_first(n, &topic->u.first, arena);
        if (first.some)
            *ret = mk_encode_in(arena, &mk_roster_type, &first.v);
        return first.some;
    }
    return false;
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
        (void)snprintf(detail, MK_REASON_MAX, "history is opened with a topic and a page");
        return MK_CLOSE_MALFORMED;
    }
    if (history_answer(n, &all, &q.topic, &arena)) {
        const size_t at = (size_t)mk_min((uint64_t)q.page * MK_HISTORY_PAGE, all.n);

        c->cbs = &cbs;
        close = mk_conv_send(c, MK_BYTES(all.p + at, mk_min(all.n - at, MK_HISTORY_PAGE))) == 0
                    ? MK_CLOSE_NONE
                    : MK_CLOSE_BUSY;
    }
    mk_arena_done(&arena);
    return close;
}

/* --- asking fellow members -------------------------------------------------------------------- */

static void history_on_first(struct mk_history_download *d, int status, struct mk_bytes answer)
{
    struct mk_history *x = mk_container_of(d, struct mk_history, download);
    struct mk_arena arena = {0};
    const struct mk_roster *r = status == 0 ? mk_decode_in(&arena, &mk_roster_type, answer) : NULL;
    const struct mk_id id = r != NULL ? mk_roster_id(r) : MK_ZERO_ID;

    if (r != NULL && mk_id_eq(&id, &x->wanted) &&
        mk_id_eq(&r->deployment, &d->question.topic.u.first) &&
        mk_store_put(mk_store_group(x->node->store, &r->deployment), NULL, MK_FACT_FIRST_ROSTER,
                     answer) == 0)
        mk_history_wake(x->node);
    mk_arena_done(&arena);
}

/* Without a change, the first roster is the one that the step's certificate names. */
static bool history_lacks_first(const struct mk_host *h)
{
    const struct mk_carry_steps steps = mk_group_ancestry(h->group);

    return steps.n > 0 && steps.v[0].changes.n > 0 &&
           mk_node_host_of(h->of, &steps.v[0].from) == NULL &&
           mk_history_fact(h->of->store, &steps.v[0].from, MK_FACT_FIRST_ROSTER).n == 0;
}

/* Goes round all pairs of a lacking component and a linked member, and returns their number. */
static size_t history_ask_next(struct mk_history *x, bool *ret_lacks)
{
    size_t n = 0;

    mk_list_each_of (const struct mk_host, h, &x->node->hosts, node) {
        const struct mk_carry_step *oldest = mk_group_ancestry(h->group).v;
        const struct mk_peers *peers = &mk_group_roster(h->group)->peers;

        for (size_t i = 0; i < peers->n && history_lacks_first(h); i++) {
            struct mk_link *link = mk_net_link(x->node->network->net, &peers->v[i]);

            *ret_lacks = true;
            if (link == NULL || n++ != x->turn)
                continue;
            x->wanted = oldest->changes.v[0].roster.previous;
            (void)mk_history_download(
                &x->download, link,
                (struct mk_history_topic){mk_history_topic_First, .u.first = oldest->from});
        }
    }
    return n;
}

static void history_timer_cb(struct mk_timer *t)
{
    struct mk_history *x = mk_container_of(t, struct mk_history, timer);
    bool lacks = false;
    const size_t n = history_ask_next(x, &lacks);

    x->turn = x->turn + 1 < n ? x->turn + 1 : 0;
    if (lacks)
        mk_timer_start(x->node->env, t, mk_now(x->node->env) + x->pause_ms * MK_MS);
    x->pause_ms = mk_min(2 * x->pause_ms, HISTORY_PAUSE_MAX_MS);
}

void mk_history_wake(struct mk_node *n)
{
    n->past->pause_ms = HISTORY_PAUSE_MIN_MS;
    mk_timer_start(n->env, &n->past->timer, mk_now(n->env));
}

void mk_history_open(struct mk_node *n)
{
    int rv;

    n->past = mk_alloc(sizeof *n->past);
    *n->past = (struct mk_history){n,
                                   {.proto = MK_HISTORY_PROTO, .accept = history_accept},
                                   .download.cb = history_on_first,
                                   .timer.cb = history_timer_cb};
    rv = mk_net_serve(n->network->net, &n->past->service);
    MK_ASSERT(rv == 0);
}

void mk_history_close(struct mk_node *n)
{
    mk_history_cancel(&n->past->download);
    mk_timer_stop(&n->past->timer);
    mk_net_unserve(&n->past->service);
    mk_free(n->past);
}
