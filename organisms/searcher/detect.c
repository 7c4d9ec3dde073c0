/* detect.c - finds the best pair among many pools, by branch and bound.
 *
 * Floating point gives each pair a cheap upper bound on its gain. Only a pair whose bound reaches
 * the best exact gain so far is computed exactly, so rounding never changes the result. */
#include "searcher/exact.h"

#include <float.h> /* tidy: ok, for bounds only */
#include <string.h>

typedef double estimate; /* tidy: ok, for bounds only */

#define SLACK (1 + 1e-13) /* covers the rounding of hundreds of operations */
#define BUCKET_BITS 12u
#define BUCKETS (1u << BUCKET_BITS)
#define GOLDEN_RATIO 0x9e3779b97f4a7c15ull
#define NONE UINT16_MAX

struct rough_pool {
    estimate coin, amount, kept; /* kept: what the fee leaves of 1 */
    estimate ask, bid;           /* the price of the token's first unit */
    uint16_t next;               /* of the same token, or NONE */
};

struct rough_token {
    uint16_t first; /* of its pools */
    estimate lowest_ask, highest_bid;
};

struct search {
    const struct searcher_pool *pools;
    struct rough_pool *rough;
    struct rough_token *tokens;
    size_t n_tokens;
    /* The first pass only ranks the bounds. A second is needed if the runner-up could still win. */
    bool ranking;
    estimate top, runner_up;
    uint16_t top_buy, top_sell;
    struct searcher_trade best;
    estimate needed; /* to reach that */
};

static estimate detect_estimate(mk_u128_d n)
{
    const unsigned half = SEARCHER_RESERVE_BITS / 2;
    const int64_t unit = (int64_t)1 << half;

    return (estimate)(int64_t)(n >> half) * (estimate)unit + (estimate)(int64_t)(n & (unit - 1));
}

/** The token of pool p; it is added if it is new. */
static struct rough_token *detect_token_of(struct search *s, uint16_t *buckets,
                                           const struct searcher_pool *p)
{
    uint64_t at;

    memcpy(&at, p->token + sizeof p->token - sizeof at, sizeof at);
    at = at * GOLDEN_RATIO >> (64 - BUCKET_BITS);
    while (buckets[at] != NONE &&
           memcmp(s->pools[s->tokens[buckets[at]].first].token, p->token, sizeof p->token) != 0)
        at = (at + 1) % BUCKETS;
    if (buckets[at] == NONE) {
        buckets[at] = (uint16_t)s->n_tokens++;
        s->tokens[buckets[at]] = (struct rough_token){NONE, .lowest_ask = DBL_MAX};
    }
    return &s->tokens[buckets[at]];
}

static void detect_group(struct search *s, size_t n)
{
    uint16_t buckets[BUCKETS];

    memset(buckets, UINT8_MAX, sizeof buckets);
    for (uint16_t i = 0; i < n; i++) {
        const struct searcher_pool *p = &s->pools[i];
        struct rough_pool *r = &s->rough[i];
        struct rough_token *t;

        if (!searcher_pool_is_usable(p))
            continue;
        r->coin = detect_estimate(p->coin);
        r->amount = detect_estimate(p->amount);
        r->kept = (SEARCHER_BPS - p->fee_bps) * (1.0 / SEARCHER_BPS);
        r->ask = r->coin / (r->amount * r->kept);
        r->bid = r->ask * r->kept * r->kept * SLACK;
        t = detect_token_of(s, buckets, p);
        r->next = t->first;
        t->first = i;
        t->lowest_ask = r->ask < t->lowest_ask ? r->ask : t->lowest_ask;
        t->highest_bid = r->bid > t->highest_bid ? r->bid : t->highest_bid;
    }
}

/** Both swaps together turn x into n x / (m + k x), which gains at most
 * (n - m)^2 / (k (n + m + 2 sqrt(n m))). The harmonic mean, which is less, stands for the root. */
static estimate detect_bound(const struct rough_pool *a, const struct rough_pool *b)
{
    const estimate n = a->kept * b->kept * a->amount * b->coin * SLACK;
    const estimate m = a->coin * b->amount;
    const estimate k = a->kept * (b->amount + b->kept * a->amount);
    const estimate sum = n + m;

    return SLACK * (n - m) * (n - m) * sum / (k * (sum * sum + 4 * n * m));
}

static bool detect_beats(const struct searcher_trade *a, const struct searcher_trade *b)
{
    int order;

    if (a->y - a->x != b->y - b->x)
        return a->y - a->x > b->y - b->x;
    order = memcmp(a->buy->address, b->buy->address, sizeof a->buy->address);
    if (order == 0)
        order = memcmp(a->sell->address, b->sell->address, sizeof a->sell->address);
    return order < 0;
}

static void detect_compute(struct search *s, uint16_t buy, uint16_t sell)
{
    struct searcher_trade trade;

    if (searcher_best(&trade, &s->pools[buy], &s->pools[sell]) && detect_beats(&trade, &s->best)) {
        s->best = trade;
        s->needed = detect_estimate(trade.y - trade.x);
    }
}

static void detect_pair(struct search *s, uint16_t buy, uint16_t sell)
{
    const estimate bound = detect_bound(&s->rough[buy], &s->rough[sell]);

    if (!s->ranking) {
        if (bound >= s->needed && (buy != s->top_buy || sell != s->top_sell))
            detect_compute(s, buy, sell);
    } else if (bound > s->top) {
        s->runner_up = s->top;
        s->top = bound;
        s->top_buy = buy;
        s->top_sell = sell;
    } else if (bound > s->runner_up) {
        s->runner_up = bound;
    }
}

/** Visits the pairs of one token in which one pool bids more than the other asks. */
static void detect_token(struct search *s, const struct rough_token *t)
{
    const struct rough_pool *r = s->rough;
    uint16_t buys[SEARCHER_POOLS_MAX], sells[SEARCHER_POOLS_MAX];
    size_t n_buys = 0, n_sells = 0;

    for (uint16_t i = t->first; i != NONE; i = r[i].next) {
        if (r[i].ask < t->highest_bid)
            buys[n_buys++] = i;
        if (r[i].bid > t->lowest_ask)
            sells[n_sells++] = i;
    }
    for (size_t i = 0; i < n_buys; i++) {
        for (size_t k = 0; k < n_sells; k++) {
            if (r[sells[k]].bid > r[buys[i]].ask)
                detect_pair(s, buys[i], sells[k]);
        }
    }
}

static void detect_pass(struct search *s, bool ranking)
{
    s->ranking = ranking;
    for (size_t i = 0; i < s->n_tokens; i++) {
        if (s->tokens[i].highest_bid > s->tokens[i].lowest_ask)
            detect_token(s, &s->tokens[i]);
    }
}

bool searcher_detect(struct searcher_trade *ret, const struct searcher_pool *pools, size_t n)
{
    struct rough_pool rough[SEARCHER_POOLS_MAX];
    struct rough_token tokens[SEARCHER_POOLS_MAX];
    struct search s = {pools, rough, tokens, .needed = 1};

    detect_group(&s, n < SEARCHER_POOLS_MAX ? n : SEARCHER_POOLS_MAX);
    detect_pass(&s, /* ranking= */ true);
    if (s.top >= s.needed)
        detect_compute(&s, s.top_buy, s.top_sell);
    if (s.runner_up >= s.needed)
        detect_pass(&s, /* ranking= */ false);
    if (s.best.buy != NULL)
        *ret = s.best;
    return s.best.buy != NULL;
}
