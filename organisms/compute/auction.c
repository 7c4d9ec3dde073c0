/* auction.c - clearing by branch and bound (auction.h).
 *
 * Each declared rate is a point (price of a core, price of a GiB), and a request's cost is linear
 * in both, so no single order of the sellers serves all requests. The points form a k-d tree whose
 * nodes summarise what is below them: the lowest prices, the most free capacity, the regions. A
 * search skips subtrees that cannot fit the request or equal the best offer so far. The summaries
 * only prune; leaves are judged by the exact rule, so the shape of the tree never affects the
 * result. */
#include "compute/auction.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define AUCTION_MIB_PER_GIB 1024u
#define AUCTION_MILLI 1000u
#define AUCTION_DIVISOR (3600ull * AUCTION_MILLI * AUCTION_MIB_PER_GIB)
#define AUCTION_UNBOUNDED (~(mk_u128_d)0)
#define AUCTION_REGION_BITS 31u
#define AUCTION_SCHEME_BITS 61u
#define AUCTION_ANY_SCHEME (1ull << AUCTION_SCHEME_BITS)

struct auction_offer {
    uint64_t core, gib; /* as the rule weighs them, rounded down */
    uint64_t traits, schemes;
    uint32_t seller, rate;
};

/* All zero: nothing is left below it. */
struct auction_node {
    uint64_t core, gib;                         /* the lowest */
    uint64_t millicores, ram_mib, duration_sec; /* the most */
    uint64_t traits, schemes;                   /* the union */
    const struct auction_offer *offer;          /* of a leaf */
};

struct auction {
    enum coa_clearing_tag rule;
    struct compute_seller *sellers;
    struct auction_node *nodes;           /* the root is 1; the children of i are 2i and 2i + 1 */
    uint32_t (*leaves)[COMPUTE_LIST_MAX]; /* by seller and rate */
    uint64_t least_millicores, least_ram_mib; /* a seller with less can serve no buyer */
};

struct auction_search {
    struct compute_buyer *buyer;
    uint64_t millicores, ram_mib, trait, schemes, rail;
    bool wary, passed_over; /* of sellers that the buyer distrusts */
    uint64_t core_weight, gib_weight, seconds;
    mk_u128_d best;       /* the winner's key */
    mk_u128_d limit;      /* an offer whose bound is above this has a higher key */
    struct mk_opt_id lot; /* the winner's; hashed only when there is a tie */
};

mk_u128_d compute_cost(const struct compute_rate *rate, const struct compute_workload *w,
                       uint32_t duration_sec)
{
    mk_u128_d hourly =
        (mk_u128_d)w->min_cpu_millicores * rate->core_hour_microusd * AUCTION_MIB_PER_GIB +
        (mk_u128_d)w->min_ram_mib * rate->gib_hour_microusd * AUCTION_MILLI;

    return (duration_sec * hourly + AUCTION_DIVISOR - 1) / AUCTION_DIVISOR;
}

bool compute_suits(const struct compute_capabilities *c, const struct compute_workload *w)
{
    bool covered = !w->region.some;

    for (size_t i = 0; i < c->regions.n && !covered; i++)
        covered = mk_str_eq(c->regions.v[i], w->region.v);
    return covered && (c->tdx_capable || !w->tdx);
}

bool compute_meets(const struct compute_card *card, const struct compute_needs *needs)
{
    bool reachable = needs->schemes.n == 0;

    for (size_t i = 0; i < needs->avoid.n; i++) {
        const struct mk_bytes prefix = needs->avoid.v[i];

        if (mk_bytes_eq(prefix,
                        MK_BYTES(&card->provider_id, mk_min(prefix.n, sizeof card->provider_id))))
            return false;
    }
    for (size_t i = 0; i < card->schemes.n && !reachable; i++)
        for (size_t k = 0; k < needs->schemes.n; k++)
            reachable |= mk_str_eq(compute_scheme_name(card->schemes.v[i]), needs->schemes.v[k]);
    return reachable;
}

static bool auction_is_on_rail(const struct compute_card *card, struct mk_str rail)
{
    bool found = rail.n == 0;

    for (size_t i = 0; i < card->schemes.n && !found; i++) {
        const struct mk_str s = card->schemes.v[i];

        found = s.n >= rail.n && memcmp(s.p, rail.p, rail.n) == 0 &&
                (s.n == rail.n || s.p[rail.n] == ' ');
    }
    return found;
}

/* One bit for the name of each scheme. Names may share a bit. */
static uint64_t auction_scheme_bits(const struct mk_str *schemes, size_t n)
{
    uint64_t bits = 0;

    for (size_t i = 0; i < n; i++) {
        const struct mk_str name = compute_scheme_name(schemes[i]);
        unsigned bit = 0;

        for (size_t k = 0; k < name.n; k++)
            bit = (bit << 8 | (uint8_t)name.p[k]) % AUCTION_SCHEME_BITS;
        bits |= 1ull << bit;
    }
    return bits;
}

/* One bit for a region (NULL: any) with or without TDX. Regions may share a bit. */
static uint64_t auction_trait(const struct mk_str *region, bool tdx)
{
    unsigned bit = region != NULL ? 0 : AUCTION_REGION_BITS;

    for (size_t i = 0; region != NULL && i < region->n; i++)
        bit = (bit << 8 | (uint8_t)region->p[i]) % AUCTION_REGION_BITS;
    return 1ull << (2 * bit + tdx);
}

/* What the rule minimises, for a seller that asks this price. */
static mk_u128_d auction_key(const struct auction *a, const struct compute_seller *s,
                             mk_u128_d price)
{
    if (a->rule == coa_clearing_FirstFit)
        return s->registration;
    return a->rule == coa_clearing_LowestRate ? price
                                              : price * COMPUTE_BPS / mk_max(s->score_bps, 1);
}

/* --- the tree --------------------------------------------------------------------------------- */

static struct auction_offer auction_offer(const struct auction *a, uint32_t seller, uint32_t rate)
{
    const struct compute_seller *s = &a->sellers[seller];
    const struct compute_capabilities *c = &s->card->capabilities;
    const struct compute_rate *r = &s->card->declared_rates.v[rate];
    struct auction_offer o = {
        .core = (uint64_t)auction_key(a, s, r->core_hour_microusd),
        .gib = (uint64_t)auction_key(a, s, r->gib_hour_microusd),
        .schemes = AUCTION_ANY_SCHEME | auction_scheme_bits(s->card->schemes.v, s->card->schemes.n),
        .seller = seller,
        .rate = rate};

    for (size_t i = 0; i <= c->regions.n; i++) {
        const struct mk_str *region = i < c->regions.n ? &c->regions.v[i] : NULL;

        o.traits |= auction_trait(region, false) | auction_trait(region, c->tdx_capable);
    }
    return o;
}

static void auction_set_leaf(struct auction *a, size_t at, const struct auction_offer *o)
{
    const struct compute_seller *s = &a->sellers[o->seller];

    if (s->free_millicores < a->least_millicores || s->free_ram_mib < a->least_ram_mib)
        a->nodes[at] = (struct auction_node){0};
    else
        a->nodes[at] =
            (struct auction_node){o->core,
                                  o->gib,
                                  s->free_millicores,
                                  s->free_ram_mib,
                                  s->max_duration_sec != 0 ? s->max_duration_sec : UINT32_MAX,
                                  o->traits,
                                  o->schemes,
                                  o};
}

/* Recomputes an inner node; false when that changed nothing. */
static bool auction_summarise(struct auction *a, size_t at)
{
    const struct auction_node *left = &a->nodes[2 * at], *right = left + 1;
    const struct auction_node *x = left->traits != 0 ? left : right,
                              *y = right->traits != 0 ? right : left;
    struct auction_node both = {mk_min(x->core, y->core),
                                mk_min(x->gib, y->gib),
                                mk_max(x->millicores, y->millicores),
                                mk_max(x->ram_mib, y->ram_mib),
                                mk_max(x->duration_sec, y->duration_sec),
                                x->traits | y->traits,
                                x->schemes | y->schemes};
    bool changed = memcmp(&both, &a->nodes[at], sizeof both) != 0;

    a->nodes[at] = both;
    return changed;
}

static int auction_by_core(const void *a, const void *b)
{
    const struct auction_offer *x = a, *y = b;

    return (x->core > y->core) - (x->core < y->core);
}

static int auction_by_gib(const void *a, const void *b)
{
    const struct auction_offer *x = a, *y = b;

    return (x->gib > y->gib) - (x->gib < y->gib);
}

static void auction_build(struct auction *a, uint32_t at, struct auction_offer *v, size_t n,
                          bool by_core)
{
    if (n == 1) {
        a->leaves[v->seller][v->rate] = at;
        auction_set_leaf(a, at, v);
        return;
    }
    mk_sort(v, n, sizeof *v, by_core ? auction_by_core : auction_by_gib);
    auction_build(a, 2 * at, v, n / 2, !by_core);
    auction_build(a, 2 * at + 1, v + n / 2, n - n / 2, !by_core);
    auction_summarise(a, at);
}

/* --- one buyer -------------------------------------------------------------------------------- */

static struct mk_id auction_lot(const struct compute_buyer *b, const struct compute_seller *s)
{
    static const char tag[] = "clearing|";
    struct {
        char tag[sizeof tag - 1];
        struct mk_id request, provider;
    } preimage = {.request = *b->id, .provider = s->card->provider_id};

    memcpy(preimage.tag, tag, sizeof preimage.tag);
    return mk_hash(MK_BYTES(&preimage, sizeof preimage));
}

static void auction_judge(const struct auction *a, struct auction_search *q,
                          const struct auction_offer *o)
{
    const struct compute_seller *s = &a->sellers[o->seller];
    struct compute_buyer *b = q->buyer;
    mk_u128_d cost, key;

    if (!compute_suits(&s->card->capabilities, b->workload) ||
        (b->needs != NULL && !compute_meets(s->card, b->needs)) ||
        !auction_is_on_rail(s->card, b->limits.rail) || (b->admits != NULL && !b->admits(b, s)))
        return;
    cost = compute_cost(&s->card->declared_rates.v[o->rate], b->workload, b->duration_sec);
    if (b->limits.max_price.some && cost > b->limits.max_price.v)
        return;
    key = auction_key(a, s, cost);
    if (key <= q->best && q->wary && b->distrusts(b, s)) {
        q->passed_over = true;
    } else if (key < q->best) {
        b->winner = s;
        q->best = key;
        q->limit = (key + 1) * AUCTION_DIVISOR / q->seconds;
        q->lot.some = false;
    } else if (key == q->best && s != b->winner) {
        struct mk_id lot = auction_lot(b, s);

        if (!q->lot.some)
            q->lot = (struct mk_opt_id){true, auction_lot(b, b->winner)};
        if (mk_id_cmp(&lot, &q->lot.v) < 0) {
            b->winner = s;
            q->lot.v = lot;
        }
    }
}

/* A lower bound of the weighted hourly price of the fitting offers below a node. */
static mk_u128_d auction_bound(const struct auction_search *q, const struct auction_node *n)
{
    bool fits = ((n->traits & q->trait) != 0) & (n->millicores >= q->millicores) &
                (n->ram_mib >= q->ram_mib) & ((n->schemes & q->schemes) != 0) &
                ((n->schemes & q->rail) == q->rail) & (n->duration_sec >= q->buyer->duration_sec);

    return fits ? (mk_u128_d)q->core_weight * n->core + (mk_u128_d)q->gib_weight * n->gib
                : AUCTION_UNBOUNDED;
}

static void auction_descend(const struct auction *a, struct auction_search *q, size_t at)
{
    mk_u128_d bounds[2];
    bool cheaper;

    if (a->nodes[at].offer != NULL) {
        auction_judge(a, q, a->nodes[at].offer);
        return;
    }
    bounds[0] = auction_bound(q, &a->nodes[2 * at]);
    bounds[1] = auction_bound(q, &a->nodes[2 * at + 1]);
    cheaper = bounds[1] < bounds[0];
    if (bounds[cheaper] <= q->limit)
        auction_descend(a, q, 2 * at + cheaper);
    if (bounds[!cheaper] <= q->limit)
        auction_descend(a, q, 2 * at + !cheaper);
}

static void auction_sell(struct auction *a, struct compute_buyer *b)
{
    size_t seller = (size_t)(b->winner - a->sellers);
    const struct compute_rates *rates = &b->winner->card->declared_rates;
    mk_u128_d least = AUCTION_UNBOUNDED;

    a->sellers[seller].free_millicores -= b->workload->min_cpu_millicores;
    a->sellers[seller].free_ram_mib -= b->workload->min_ram_mib;
    for (size_t i = 0; i < rates->n; i++) {
        mk_u128_d cost = compute_cost(&rates->v[i], b->workload, b->duration_sec);
        size_t at = a->leaves[seller][i];

        if (cost < least) {
            least = cost;
            b->rate = &rates->v[i];
        }
        auction_set_leaf(a, at, a->nodes[at].offer);
        while (at > 1 && auction_summarise(a, at / 2))
            at /= 2;
    }
}

static bool auction_serve(struct auction *a, struct compute_buyer *b)
{
    const struct compute_workload *w = b->workload;
    bool priced = a->rule != coa_clearing_FirstFit;
    struct auction_search q = {
        .buyer = b,
        .millicores = w->min_cpu_millicores,
        .ram_mib = w->min_ram_mib,
        .trait = auction_trait(w->region.some ? &w->region.v : NULL, w->tdx),
        .schemes = b->needs != NULL && b->needs->schemes.n > 0
                       ? auction_scheme_bits(b->needs->schemes.v, b->needs->schemes.n)
                       : AUCTION_ANY_SCHEME,
        .rail = auction_scheme_bits(&b->limits.rail, b->limits.rail.n > 0),
        .wary = b->distrusts != NULL,
        .core_weight = priced ? w->min_cpu_millicores * AUCTION_MIB_PER_GIB : AUCTION_DIVISOR,
        .gib_weight = priced ? w->min_ram_mib * AUCTION_MILLI : 0,
        .seconds = priced ? mk_max(b->duration_sec, 1) : 1,
        .best = AUCTION_UNBOUNDED,
        .limit = AUCTION_UNBOUNDED - 1,
    };

    if (a->rule == coa_clearing_LowestRate && b->limits.max_price.some)
        q.limit = (mk_u128_d)b->limits.max_price.v * AUCTION_DIVISOR / q.seconds;
    if (auction_bound(&q, &a->nodes[1]) <= q.limit)
        auction_descend(a, &q, 1);
    q.wary = false;
    if (b->winner == NULL && q.passed_over)
        auction_descend(a, &q, 1);
    if (b->winner != NULL)
        auction_sell(a, b);
    return b->winner != NULL;
}

size_t compute_auction(enum coa_clearing_tag rule, struct compute_seller *sellers, size_t n_sellers,
                       struct compute_buyer *buyers, size_t n_buyers, size_t grants_max)
{
    struct auction a = {rule, sellers, .least_millicores = UINT64_MAX, .least_ram_mib = UINT64_MAX};
    struct auction_offer *offers, *next;
    size_t n_offers = 0, won = 0;

    for (size_t i = 0; i < n_sellers; i++)
        n_offers += sellers[i].card->declared_rates.n;
    if (n_offers == 0)
        return 0;
    for (size_t i = 0; i < n_buyers; i++) {
        a.least_millicores = mk_min(a.least_millicores, buyers[i].workload->min_cpu_millicores);
        a.least_ram_mib = mk_min(a.least_ram_mib, buyers[i].workload->min_ram_mib);
    }
    next = offers = mk_alloc(n_offers * sizeof *offers);
    a.nodes = mk_alloc(4 * n_offers * sizeof *a.nodes);
    a.leaves = mk_alloc(n_sellers * sizeof *a.leaves);
    for (uint32_t i = 0; i < n_sellers; i++)
        for (uint32_t k = 0; k < sellers[i].card->declared_rates.n; k++)
            *next++ = auction_offer(&a, i, k);
    auction_build(&a, 1, offers, n_offers, true);
    for (size_t i = 0; i < n_buyers && won < grants_max; i++)
        won += auction_serve(&a, &buyers[i]);
    mk_free(a.leaves);
    mk_free(a.nodes);
    mk_free(offers);
    return won;
}
