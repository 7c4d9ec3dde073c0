/* auction.c - random rounds against a reference that tries every provider and shares no code. */
#include "compute/auction.h"
#include "bed.h"
#include "prng.h"

#define PARTIES_MAX 64

static struct {
    struct prng prng;
    uint64_t size_max, price_max;
    struct compute_card cards[PARTIES_MAX];
    struct compute_rate rates[PARTIES_MAX][3];
    struct compute_seller sellers[PARTIES_MAX];
    struct compute_workload workloads[PARTIES_MAX];
    struct mk_id ids[PARTIES_MAX];
    struct compute_buyer buyers[PARTIES_MAX];
    struct compute_needs needs[PARTIES_MAX];
    struct mk_bytes avoided[PARTIES_MAX];
} market;

/* "B" and "a" share a bit in the tree's summaries. */
static const struct mk_str regions[] = {MK_STR_INIT("a"), MK_STR_INIT("eu"), MK_STR_INIT("B"),
                                        MK_STR_INIT("")};

/* Each name is that of the scheme at its place. "$" and "a" share a bit. */
static const struct mk_str schemes[] = {MK_STR_INIT("a x"), MK_STR_INIT("ab"),
                                        MK_STR_INIT("$ a b")};
static const struct mk_str names[] = {MK_STR_INIT("a"), MK_STR_INIT("ab"), MK_STR_INIT("$")};

/* With the schemes that each is the first words of, as bits. */
static const struct {
    const char *name;
    unsigned schemes;
} rails[] = {{"a", 1}, {"a x", 1}, {"ab", 2}, {"$ a", 4}, {"$ a b c", 0}, {"a y", 0}};

static bool auction_distrusts(const struct compute_buyer *b, const struct compute_seller *s)
{
    return (b->id->b[1] + s->card->provider_id.b[0]) % 3 != 0;
}

static uint64_t auction_upto(uint64_t most)
{
    return prng_one_in(&market.prng, 8) ? most : prng_below(&market.prng, most + 1);
}

static void auction_draw_seller(size_t i)
{
    for (size_t k = 0; k < 3; k++)
        market.rates[i][k] = (struct compute_rate){
            {0}, auction_upto(market.price_max), auction_upto(market.price_max)};
    market.cards[i] = (struct compute_card){
        .provider_id = {{(uint8_t)i}},
        .capabilities = {{regions + auction_upto(2), auction_upto(2)}, auction_upto(1)},
        .declared_rates = {market.rates[i], auction_upto(3)},
        .schemes = {schemes + auction_upto(1), auction_upto(2)}};
    market.sellers[i] = (struct compute_seller){&market.cards[i],
                                                auction_upto(market.size_max),
                                                auction_upto(market.size_max),
                                                auction_upto(9) * PARTIES_MAX + i,
                                                (uint16_t)auction_upto(auction_upto(3) ? 10000 : 2),
                                                auction_upto(3) ? 0 : 1u << auction_upto(24)};
}

/* A price is that of some offer, or one less, so that the boundary is met. */
static void auction_draw_limits(struct compute_buyer *b)
{
    const mk_u128_d price =
        compute_cost(market.rates[auction_upto(9)], b->workload, b->duration_sec);

    b->limits.max_price =
        (struct compute_opt_price){!auction_upto(2), (uint64_t)price - auction_upto(1)};
    if (auction_upto(3) == 0)
        b->limits.rail = mk_str_of(rails[auction_upto(MK_COUNT(rails) - 1)].name);
}

static void auction_draw_buyer(size_t i)
{
    market.ids[i] = (struct mk_id){{(uint8_t)i, (uint8_t)auction_upto(255)}};
    market.workloads[i] = (struct compute_workload){
        .min_cpu_millicores = auction_upto(market.size_max) >> auction_upto(3),
        .min_ram_mib = auction_upto(market.size_max) >> auction_upto(3),
        .tdx = !auction_upto(3),
        .region = {!auction_upto(2), regions[auction_upto(3)]}};
    market.buyers[i] =
        (struct compute_buyer){&market.ids[i], &market.workloads[i],
                               1 + (uint32_t)auction_upto((1u << auction_upto(24)) - 1)};
    auction_draw_limits(&market.buyers[i]);
    if (auction_upto(2) != 0)
        return;
    market.avoided[i] =
        MK_BYTES(&market.cards[auction_upto(9)].provider_id, COMPUTE_AVOID_PREFIX_MIN);
    market.needs[i] = (struct compute_needs){{names + auction_upto(1), auction_upto(2)},
                                             {&market.avoided[i], auction_upto(1)}};
    market.buyers[i].needs = &market.needs[i];
    market.buyers[i].distrusts = auction_upto(1) ? auction_distrusts : NULL;
}

static mk_u128_d auction_price(const struct compute_buyer *b, const struct compute_rate *r)
{
    const mk_u128_d seconds = b->duration_sec, hour = 3686400000u;
    mk_u128_d sum = seconds * b->workload->min_cpu_millicores * r->core_hour_microusd * 1024 +
                    seconds * b->workload->min_ram_mib * r->gib_hour_microusd * 1000;

    return sum / hour + (sum % hour > 0);
}

static bool auction_is_wanted(const struct compute_needs *needs, const struct compute_card *card)
{
    unsigned matches = 0;

    for (size_t i = 0; i < needs->schemes.n; i++)
        for (size_t k = 0; k < card->schemes.n; k++)
            matches += &needs->schemes.v[i] - names == &card->schemes.v[k] - schemes;
    return (needs->schemes.n == 0 || matches > 0) &&
           (needs->avoid.n == 0 ||
            memcmp(needs->avoid.v->p, &card->provider_id, needs->avoid.v->n) != 0);
}

static bool auction_is_payable(const struct compute_buyer *b, const struct compute_card *card,
                               const struct compute_rate *rate)
{
    unsigned matches = b->limits.rail.n == 0;

    for (size_t i = 0; i < MK_COUNT(rails); i++)
        for (size_t k = 0; rails[i].name == b->limits.rail.p && k < card->schemes.n; k++)
            matches += rails[i].schemes >> (&card->schemes.v[k] - schemes) & 1;
    return matches > 0 &&
           (!b->limits.max_price.some || auction_price(b, rate) <= b->limits.max_price.v);
}

/* The seller's cheapest rate; NULL if it is not eligible. */
static const struct compute_rate *auction_quote(const struct compute_buyer *b,
                                                const struct compute_seller *s)
{
    const struct compute_capabilities *c = &s->card->capabilities;
    const struct compute_workload *w = b->workload;
    const struct compute_rate *best = NULL, *v = s->card->declared_rates.v;
    unsigned matches = 0;

    for (size_t i = 0; i < c->regions.n; i++)
        matches += c->regions.v[i].p == w->region.v.p;
    if (w->region.some > matches || w->tdx > c->tdx_capable ||
        w->min_cpu_millicores > s->free_millicores || w->min_ram_mib > s->free_ram_mib)
        return NULL;
    if ((s->max_duration_sec != 0 && b->duration_sec > s->max_duration_sec) ||
        (b->needs != NULL && !auction_is_wanted(b->needs, s->card)))
        return NULL;
    for (size_t i = 0; i < s->card->declared_rates.n; i++)
        if (best == NULL || auction_price(b, &v[i]) < auction_price(b, best))
            best = &v[i];
    return best != NULL && auction_is_payable(b, s->card, best) ? best : NULL;
}

static struct mk_id auction_tie(const struct compute_buyer *b, const struct compute_seller *s)
{
    uint8_t text[73] = "clearing|";

    memcpy(text + 9, b->id, 32);
    memcpy(text + 41, &s->card->provider_id, 32);
    return mk_hash(MK_BYTES(text, sizeof text));
}

static void auction_expect(unsigned rule, const struct compute_buyer *b, struct compute_seller *v,
                           size_t n)
{
    struct compute_seller *best = NULL;
    mk_u128_d least = 0;

    for (struct compute_seller *s = v; s < v + n; s++) {
        const struct compute_rate *rate = auction_quote(b, s);
        mk_u128_d cost = rate != NULL ? auction_price(b, rate) : 0;
        mk_u128_d keys[] = {cost, s->registration,
                            cost * 10000 / (s->score_bps ? s->score_bps : 1)};

        if (b->distrusts != NULL && b->distrusts(b, s))
            keys[rule] += (mk_u128_d)1 << 120; /* after all others */
        if (rate != NULL && (best == NULL || keys[rule] < least ||
                             (keys[rule] == least &&
                              memcmp(auction_tie(b, s).b, auction_tie(b, best).b, 32) < 0))) {
            best = s;
            least = keys[rule];
        }
    }
    assert_ptr_equal(b->winner, best != NULL ? &market.sellers[best - v] : NULL);
    if (best == NULL)
        return;
    assert_ptr_equal(b->rate, auction_quote(b, best));
    best->free_millicores -= b->workload->min_cpu_millicores;
    best->free_ram_mib -= b->workload->min_ram_mib;
}

void test_clearings_equal_brute_force(void **state)
{
    uint64_t rounds = getenv("TEST_LONG") != NULL ? 1000000 : 10000, won = 0;

    (void)state;
    for (uint64_t seed = 0; seed < rounds; seed++) {
        size_t most = seed % 64 == 0 ? PARTIES_MAX : 10, n_sellers, n_buyers;
        struct compute_seller before[PARTIES_MAX];

        market.prng = prng_of(seed, 1);
        market.size_max = 1ull << auction_upto(32);
        market.price_max = 1ull << auction_upto(40);
        n_sellers = auction_upto(most);
        n_buyers = auction_upto(most);
        for (size_t i = 0; i < n_sellers; i++)
            auction_draw_seller(i);
        for (size_t i = 0; i < n_buyers; i++)
            auction_draw_buyer(i);
        memcpy(before, market.sellers, sizeof before);
        won +=
            compute_auction(seed % 3, market.sellers, n_sellers, market.buyers, n_buyers, SIZE_MAX);
        for (size_t i = 0; i < n_buyers; i++)
            auction_expect(seed % 3, &market.buyers[i], before, n_sellers);
    }
    assert_true(won > 3 * rounds / 2);
}
