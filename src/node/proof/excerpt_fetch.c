/* excerpt_fetch.c - gathering an excerpt of a stream (mosaik/excerpt.h).
 *
 * The stream is followed from the commit before the first one that is wanted. The follower shows
 * verified commits in bursts, each of which ends at a certified head, and one burst is enough: its
 * first commits are kept whole, and all of them as links. */
#include <mosaik/excerpt.h>

#include "node/client/ancestors.h"
#include "node/client/carried.h"
#include "node/evidence.h"

struct gathering {
    struct mk_bond_part part;
    struct mk_bond *bond; /* NULL once it has ended */
    struct mk_excerpt_fetch *request;
    struct mk_follow *follow;
    struct mk_timer timer;
    const struct mk_surface_spec *spec;
    struct mk_id deployment, before;
    uint64_t first;
    struct mk_buf items, links; /* arrays of struct mk_bytes and struct mk_excerpt_link */
    struct mk_arena payloads;
    size_t bytes; /* of the payloads of all links */
};

static void excerpt_forget(struct gathering *g)
{
    mk_buf_clear(&g->items);
    mk_buf_clear(&g->links);
    g->bytes = 0;
}

static void excerpt_detach(struct gathering *g)
{
    g->request->impl = NULL;
    mk_timer_stop(&g->timer);
    mk_follow_close(g->follow);
    if (g->bond != NULL)
        mk_list_del(&g->part.node);
}

static void excerpt_free(struct gathering *g)
{
    mk_buf_done(&g->items);
    mk_buf_done(&g->links);
    mk_arena_done(&g->payloads);
    mk_free(g);
}

static void excerpt_fail(struct gathering *g, int status, const struct mk_fault *fault)
{
    struct mk_fault why; /* a copy, since the follower's own goes with it */

    mk_fault_from(&why, status, fault, "%s", fault != NULL ? fault->text : mk_strerror(status));
    excerpt_detach(g);
    g->request->cb(g->request, status, NULL, &why);
    excerpt_free(g);
}

static void excerpt_finish(struct gathering *g, const struct mk_certificate *c)
{
    size_t n_links = g->links.n / sizeof(struct mk_excerpt_link);
    struct mk_excerpt e = {.deployment = c->head.deployment,
                           .first = c->head.index - n_links + 1,
                           .items = {(void *)g->items.p, g->items.n / sizeof(struct mk_bytes)}};
    struct mk_exhibit way = {0};
    struct mk_proof_chain chain;
    struct mk_buf proof = {0};

    mk_exhibit_certify(&way, g->bond, c, &g->payloads);
    chain =
        mk_ancestors_add(g->bond, (struct mk_proof_chain){way.chain.v, way.chain.n}, &g->payloads);
    mk_encode(&proof, &mk_excerpt_proof_type,
              &(struct mk_excerpt_proof){.record = way.record,
                                         .chain = chain,
                                         .certificate = *c,
                                         .before = g->before,
                                         .links = {(void *)g->links.p, n_links}});
    e.proof = mk_buf_bytes(&proof);
    mk_bond_remember(g->bond, false);
    excerpt_detach(g);
    g->request->cb(g->request, 0, &e, NULL);
    mk_buf_done(&proof);
    excerpt_free(g);
}

static void excerpt_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload,
                           bool marker)
{
    struct gathering *g = mk_follow_owner(f);
    const struct mk_certificate *c = mk_follow_certificate(f);
    struct mk_excerpt_link link = {marker, mk_follow_payload_hash(f, payload)};
    const bool erased = mk_follow_is_erased(f);

    /* Nothing follows a marker, so the follower then reports the retirement. */
    if (c->head.index - index >= MK_EXCERPT_LINKS_MAX || ((marker || erased) && g->links.n == 0))
        return;
    if (g->links.n == 0)
        g->before = *mk_follow_before(f);
    mk_buf_put(&g->links, &link, sizeof link);
    g->bytes += erased ? MK_EXCERPT_BYTES_MAX + 1 : payload.n; /* the items end before it */
    if (!marker && g->bytes <= MK_EXCERPT_BYTES_MAX &&
        g->links.n <= MK_EXCERPT_ITEMS_MAX * sizeof link) {
        struct mk_bytes item = mk_arena_bytes(&g->payloads, payload);

        mk_buf_put(&g->items, &item, sizeof item);
    }
    if (index != c->head.index)
        return;
    if (mk_ancestors_again_ms(g->bond, g->timer.at_ns) > 0)
        g->part.rebind(&g->part);
    else
        excerpt_finish(g, c);
}

static void excerpt_gap(struct mk_follow *f, uint64_t from, uint64_t to)
{
    (void)from;
    (void)to;
    excerpt_forget(mk_follow_owner(f));
}

static void excerpt_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    excerpt_fail(mk_follow_owner(f), status, fault);
}

static int excerpt_follow(struct gathering *g)
{
    static const struct mk_follow_cbs cbs = {
        .commit = excerpt_commit, .gap = excerpt_gap, .failed = excerpt_failed};
    const struct mk_id *bound = &g->bond->component.deployment;
    struct mk_follow_options o = {.from = mk_from_Oldest};

    if (mk_id_is_zero(&g->deployment))
        g->deployment = *bound;
    if (mk_bond_continues(g->bond, &g->deployment))
        o = (struct mk_follow_options){.from = mk_from_After, .after.index = g->first - 1};
    excerpt_forget(g);
    (void)mk_ancestors_ask(g->bond);
    return mk_bond_follow(g->bond, &g->follow, g->spec, o, &cbs, g);
}

static void excerpt_rebind(struct mk_bond_part *part)
{
    struct gathering *g = mk_container_of(part, struct gathering, part);
    int rv = excerpt_follow(g);

    if (rv != 0)
        excerpt_fail(g, rv, NULL);
}

static void excerpt_unbound(struct mk_bond_part *part, int status, const struct mk_fault *fault)
{
    struct gathering *g = mk_container_of(part, struct gathering, part);

    g->bond = NULL;
    excerpt_fail(g, status, fault);
}

static void excerpt_expire(struct mk_timer *t)
{
    excerpt_fail(mk_container_of(t, struct gathering, timer), MK_ETIMEDOUT, NULL);
}

int mk_excerpt_fetch(struct mk_bond *b, struct mk_excerpt_fetch *f,
                     const struct mk_surface_spec *spec, const struct mk_id *deployment,
                     uint64_t first, uint32_t timeout_ms)
{
    struct mk_env *env = b->network->env;
    struct gathering *g;
    int rv;

    if (spec->kind != MK_SURFACE_STREAM || first == 0)
        return MK_EINVALID;
    if (b->state == MK_BOND_FAILED)
        return b->error;
    g = mk_alloc(sizeof *g);
    *g = (struct gathering){
        .part = {.rebind = excerpt_rebind, .end = excerpt_unbound, .follows_state = true},
        .bond = b,
        .request = f,
        .timer.cb = excerpt_expire,
        .spec = spec,
        .deployment = *deployment,
        .first = first};
    f->impl = g;
    mk_list_add_tail(&b->parts, &g->part.node);
    mk_timer_start(env, &g->timer, mk_now(env) + timeout_ms * MK_MS);
    rv = b->bound ? excerpt_follow(g) : 0;
    if (rv != 0)
        mk_excerpt_cancel(f);
    return rv;
}

void mk_excerpt_cancel(struct mk_excerpt_fetch *f)
{
    struct gathering *g = f->impl;

    if (g == NULL)
        return;
    excerpt_detach(g);
    excerpt_free(g);
}
