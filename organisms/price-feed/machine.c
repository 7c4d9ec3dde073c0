/* machine.c - quotes in, ticks out: one stream a pair of the content.
 *
 * Only a member of the feed's own roster may commit quotes. No state of its own: a
 * tick's seq is its commit's index, which ascends by one and survives restarts. */
#include "price-feed/price_feed.h"

#include <mosaik/roster.h>
#include <mosaik/values.h>

#include <string.h>

struct price_feed {
    struct mk_machine machine;
    struct mk_machine_ops ops; /* surfaces differ from feed to feed */
    struct mk_arena arena;
    struct coa_price_feed_content content;
    struct mk_b32 source_set; /* H(stable_id): this feed is its only source */
};

static void feed_publish(struct price_feed *f, struct mk_apply *a, const struct price_quote *q)
{
    const struct coa_pair *pair = &f->content.pairs.v[q->pair];
    struct price_tick t = {.timestamp_ms = q->time_ms,
                           .pair = {pair->base, pair->quote},
                           .price = {q->mantissa, pair->scale},
                           .confidence = {0, pair->scale},
                           .source_set_digest = f->source_set,
                           .source_count = 1,
                           .stale = true, /* a single source: services.md, "Feeds" */
                           .seq = mk_surface_index(mk_apply_surfaces(a), q->pair) + 1};

    mk_apply_append(a, q->pair, &t);
}

static int feed_check_quotes(struct price_feed *f, struct mk_apply *a, const struct price_quotes *q)
{
    const struct mk_peer *sender = mk_apply_sender(a);

    if (sender == NULL || !mk_roster_has(mk_apply_roster(a), sender))
        return mk_refuse(a, "sender: only a member of the feed's own committee commits quotes");
    for (size_t i = 0; i < q->n; i++) {
        if (q->v[i].pair >= f->content.pairs.n)
            return mk_refuse(a, "pair: number %u, the feed has %zu", q->v[i].pair,
                             f->content.pairs.n);
        if (q->v[i].mantissa <= 0)
            return mk_refuse(a, "price: must be above zero");
    }
    return 0;
}

static int feed_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct price_feed *f = mk_container_of(m, struct price_feed, machine);
    const struct price_command *c = mk_apply_command(a, &price_command_type, command);
    int rv = c != NULL ? feed_check_quotes(f, a, &c->u.quotes) : MK_EREFUSED;

    for (size_t i = 0; rv == 0 && i < c->u.quotes.n; i++)
        feed_publish(f, a, &c->u.quotes.v[i]);
    return rv;
}

static int feed_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                      struct mk_buf *answer, struct mk_fault *reterr)
{
    return price_feed_query_last(m, m->ops->n_surfaces, s, query, answer, reterr);
}

static void feed_free(struct mk_machine *m)
{
    struct price_feed *f = mk_container_of(m, struct price_feed, machine);

    mk_arena_done(&f->arena);
    mk_free(f);
}

static const struct mk_machine_ops base_ops = {.name = "price-feed",
                                               .version = 1,
                                               .apply = feed_apply,
                                               .query = feed_query,
                                               .free = feed_free};

int price_feed_machine_new(struct mk_machine **ret, struct mk_bytes content,
                           const struct mk_id *stable_id, struct mk_fault *reterr)
{
    struct price_feed *f = mk_alloc(sizeof *f);
    struct mk_bytes own = mk_arena_bytes(&f->arena, content);
    struct mk_surface_spec *surfaces;
    struct mk_id digest = mk_hash(MK_ID_BYTES(stable_id));
    int rv = mk_decode(&f->content, &coa_price_feed_content_type, own, &f->arena, reterr);

    if (rv == 0 && (f->content.pairs.n == 0 || f->content.pairs.n > MK_SURFACES_MAX))
        rv = mk_fault(reterr, MK_ELIMIT, "a feed has 1 to %u pairs", MK_SURFACES_MAX);
    if (rv != 0) {
        feed_free(&f->machine);
        return rv;
    }
    surfaces = mk_arena_take(&f->arena, f->content.pairs.n * sizeof *surfaces);
    price_feed_surfaces(&f->content.pairs, surfaces, &f->arena);
    memcpy(f->source_set.b, digest.b, sizeof digest.b);
    f->ops = base_ops;
    f->ops.surfaces = surfaces;
    f->ops.n_surfaces = (unsigned)f->content.pairs.n;
    f->machine.ops = &f->ops;
    *ret = &f->machine;
    return 0;
}
