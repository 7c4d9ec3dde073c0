/* service.c - keeps the top of each feed's last proven snapshot, and publishes the best of them. */
#include "best-bid/best_bid.h"

#include "oracle/oracle.h"

#include <coalition/service.h>
#include <string.h>

struct service_machine {
    struct mk_machine machine;
    struct mk_machine_ops ops;
    struct mk_arena arena;
    struct best_bid_content content;
    struct mk_surface_spec own, books;
    struct mk_evidence_surface cited;
    struct best_bid_top tops[COA_ORACLE_SOURCES_MAX];
};
#define MACHINE_OF(m) mk_container_of(m, struct service_machine, machine)

static struct feed_market service_market(const struct best_bid_content *c)
{
    return (struct feed_market){c->base, c->quote, c->scale, c->size_scale, FEED_LEVELS_MAX};
}

static struct coa_oracle_sources service_feeds(const struct best_bid_content *c)
{
    return (struct coa_oracle_sources){c->feeds.v, c->feeds.n};
}

/* The place of a feed that the content lists. */
static size_t service_find(const struct best_bid_content *c, const struct mk_id *stable_id)
{
    size_t i = 0;

    while (!mk_id_eq(&c->feeds.v[i].stable_id, stable_id))
        i++;
    return i;
}

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct best_bid_content *c = content;
    struct feed_market market = service_market(c);
    const char *rule = feed_market_rule(&market);

    for (size_t i = 0; i < c->feeds.n; i++)
        if (service_find(c, &c->feeds.v[i].stable_id) != i)
            return mk_fault(reterr, MK_EMALFORMED, "feeds.%zu: this feed appears twice", i);
    return rule == NULL ? 0 : mk_fault(reterr, MK_EMALFORMED, "%s", rule);
}

static unsigned service_surfaces(const void *content, struct mk_surface_spec *ret,
                                 struct mk_arena *a)
{
    *ret =
        feed_surface(&(struct feed_datum){feed_datum_Depth, .u.depth = service_market(content)}, a);
    ret->value = &best_bid_type;
    return 1;
}

static struct best_bid_opt_level service_best(struct feed_levels side, const struct mk_resolved *r)
{
    if (side.n == 0)
        return (struct best_bid_opt_level){0};
    return (struct best_bid_opt_level){true, {side.v[0].price, side.v[0].size, r->pointer}};
}

static bool service_follows(const struct service_machine *m, const struct mk_apply *a,
                            const struct best_bid_top *top, const struct mk_resolved *r,
                            uint64_t timestamp_ms)
{
    /* A top keeps its snapshot's seq only in the evidence of its levels. */
    const struct best_bid_opt_level *level = top->bid.some ? &top->bid : &top->ask;

    return timestamp_ms > top->timestamp_ms ||
           (m->machine.revision > 0 &&
            oracle_corrects_clock(a, r, top->timestamp_ms,
                                  level->some ? level->v.evidence.clock : 0));
}

/* NULL, or why the commit was passed over. */
static const char *service_observe(struct service_machine *m, struct mk_apply *a,
                                   const struct mk_resolved *r)
{
    struct best_bid_top *top = &m->tops[service_find(&m->content, &r->stable_id)];
    struct feed_market market = service_market(&m->content);
    const char *rule = "evidence: not a snapshot";
    struct feed_depth d = {0};

    if (!r->marker && mk_decode(&d, &feed_depth_type, r->payload, mk_apply_arena(a), NULL) == 0)
        rule = service_follows(m, a, top, r, d.timestamp_ms) ? feed_depth_rule(&d, &market)
                                                             : "time: not after the feed's last";
    if (rule == NULL)
        *top =
            (struct best_bid_top){d.timestamp_ms, service_best(d.bids, r), service_best(d.asks, r)};
    return rule;
}

static int service_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct service_machine *m = MACHINE_OF(base);
    const char *rule = "evidence: none";
    struct best_bid best;
    size_t n, taken = 0;
    const struct mk_resolved *r = mk_apply_evidence(a, &n);

    (void)command; /* it only lists the evidence */
    for (size_t i = 0; i < n; i++) {
        rule = service_observe(m, a, &r[i]);
        taken += rule == NULL;
    }
    if (taken == 0)
        return mk_refuse(a, "%s", rule);
    best = best_bid_merge(&m->content, m->tops);
    best.seq = mk_surface_index(mk_apply_surfaces(a), 0) + 1;
    mk_apply_append(a, 0, &best);
    return 0;
}

static int service_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    return price_feed_query_last(m, 1, s, query, answer, reterr);
}

static void service_snapshot(const struct mk_machine *base, struct mk_buf *out)
{
    const struct service_machine *m = MACHINE_OF(base);

    mk_encode(out, &best_bid_tops_type, &(struct best_bid_tops){m->tops, m->content.feeds.n});
}

static int service_restore(struct mk_machine *base, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct service_machine *m = MACHINE_OF(base);
    struct mk_arena arena = {0};
    struct best_bid_tops tops;
    int rv = mk_decode(&tops, &best_bid_tops_type, snapshot, &arena, reterr);

    if (rv == 0 && tops.n == m->content.feeds.n)
        memcpy(m->tops, tops.v, tops.n * sizeof *tops.v);
    else if (rv == 0)
        rv = mk_fault(reterr, MK_EMALFORMED, "snapshot: another number of feeds");
    mk_arena_done(&arena);
    return rv;
}

static void service_free(struct mk_machine *m)
{
    mk_arena_done(&MACHINE_OF(m)->arena);
    mk_free(MACHINE_OF(m));
}

static int service_anchor(const struct mk_machine *base, const struct mk_apply *a,
                          const struct mk_id *stable_id, struct mk_evidence_anchor *ret)
{
    const struct service_machine *m = MACHINE_OF(base);

    (void)a;
    return oracle_anchor(ret, service_feeds(&m->content), stable_id, &m->cited, 1);
}

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    static const struct mk_evidence_hooks hooks = {service_anchor, oracle_cites};
    struct service_machine *m = mk_alloc(sizeof *m);

    (void)reterr;
    mk_datum_copy(&m->content, &best_bid_content_type, s->content, &m->arena);
    service_surfaces(&m->content, &m->own, &m->arena);
    m->books = m->own;
    m->books.value = &feed_depth_type;
    m->cited = (struct mk_evidence_surface){&m->books, "seq"};
    m->ops = (struct mk_machine_ops){.name = "best-bid",
                                     .version = 1,
                                     .surfaces = &m->own,
                                     .n_surfaces = 1,
                                     .apply = service_apply,
                                     .query = service_query,
                                     .snapshot = service_snapshot,
                                     .restore = service_restore,
                                     .free = service_free,
                                     .revision = 1,
                                     .baseline = 1};
    m->machine.ops = &m->ops;
    *ret = mk_evidenced_machine_new(&m->machine, &hooks);
    return 0;
}

static int service_driver(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    const struct best_bid_content *c = s->content;
    struct coa_pair pair = {c->base, c->quote, c->scale};

    (void)reterr;
    if (s->member)
        *ret =
            oracle_follower_new((struct coa_pairs){&pair, 1}, service_feeds(c), &feed_depth_type);
    return 0;
}

const struct coa_service best_bid_service = {
    .type = "best-bid",
    .about = "Publishes the best bid and ask of several order-book feeds, with evidence.",
    .content = {.type = &best_bid_content_type,
                .needs = "scale size_scale max_age_ms",
                .check = service_check},
    .surfaces = service_surfaces,
    .machine = service_machine,
    .driver = service_driver,
    .values = (const struct mk_type *const[]){&best_bid_type, NULL},
    .command = &oracle_command_type,
    .evidenced = true,
    .metrics = oracle_metrics,
};
