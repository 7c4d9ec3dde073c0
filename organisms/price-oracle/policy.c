/* policy.c - from the values of a pair's sources to its tick.
 *
 * Prices are below 10^30 and the weights sum to at most 15 * 10^6, so 128 bits hold every step. */
#include "price-oracle/internal.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

/* The sources of a set, which has a bit for each. */
#define POLICY_EACH(i, set)                    \
    for (unsigned i = 0; (set) >> i != 0; i++) \
        if ((set) >> i & 1)

static unsigned policy_count(unsigned set)
{
    return (unsigned)__builtin_popcount(set);
}

static mk_i128_d policy_distance(mk_i128_d a, mk_i128_d b)
{
    return a > b ? a - b : b - a;
}

static int policy_order(const void *a, const void *b)
{
    const mk_i128_d *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

static mk_i128_d policy_lower_median(mk_i128_d *v, size_t n)
{
    mk_sort(v, n, sizeof *v, policy_order);
    return v[(n - 1) / 2];
}

mk_i128_d price_oracle_agree(mk_i128_d *seen, size_t n, unsigned seen_by, size_t roster_size)
{
    return n >= (seen_by > 0 ? seen_by : roster_size / 2 + 1) ? policy_lower_median(seen, n) : 0;
}

/* The sources within k median absolute deviations of the median, or within the floor. */
static unsigned policy_inliers(const struct price_oracle_filter *f, const mk_i128_d *values,
                               unsigned available)
{
    mk_i128_d v[PRICE_ORACLE_PAIR_SOURCES_MAX], median, limit, least_limit;
    unsigned inliers = 0, n = 0;

    POLICY_EACH(i, available)
    {
        v[n++] = values[i];
    }
    median = policy_lower_median(v, n);
    for (unsigned i = 0; i < n; i++)
        v[i] = policy_distance(v[i], median);
    limit = f->k * policy_lower_median(v, n);
    least_limit = (median * f->floor_bps + PRICE_ORACLE_BPS - 1) / PRICE_ORACLE_BPS;
    POLICY_EACH(i, available)
    {
        if (policy_distance(values[i], median) <= (limit > least_limit ? limit : least_limit))
            inliers |= 1u << i;
    }
    return inliers;
}

static mk_i128_d policy_weight_up_to(const uint32_t *weights, const mk_i128_d *values, unsigned set,
                                     mk_i128_d bound)
{
    mk_i128_d sum = 0;

    POLICY_EACH(i, set)
    {
        sum += values[i] <= bound ? weights[i] : 0;
    }
    return sum;
}

static mk_i128_d policy_price(const struct price_oracle_pair *pair, const mk_i128_d *values,
                              unsigned set)
{
    const uint32_t *weights = pair->weights.v;
    mk_i128_d total = policy_weight_up_to(weights, values, set, SOURCES_PRICE_MAX);
    mk_i128_d sum = 0, median = SOURCES_PRICE_MAX;

    POLICY_EACH(i, set)
    {
        sum += weights[i] * values[i];
        if (values[i] < median && 2 * policy_weight_up_to(weights, values, set, values[i]) >= total)
            median = values[i];
    }
    return pair->policy.tag == price_oracle_policy_Vwap ? (sum + total / 2) / total : median;
}

bool price_oracle_aggregate(struct price_oracle_result *ret, const struct price_oracle_pair *pair,
                            const mk_i128_d *values)
{
    unsigned available = 0, kept;
    bool split;

    for (unsigned i = 0; i < pair->weights.n; i++)
        available |= values[i] > 0 ? 1u << i : 0;
    if (available == 0)
        return false;
    kept = policy_inliers(&pair->policy.u.weighted_median, values, available);
    split = 2 * policy_count(kept) <= policy_count(available);
    if (split)
        kept = available;
    if (policy_count(kept) < pair->min_sources)
        return false;
    *ret = (struct price_oracle_result){.price = policy_price(pair, values, kept), .sources = kept};
    ret->quoted = available;
    ret->stale = split || policy_count(kept) < 2 || policy_count(available) < pair->fresh_sources;
    POLICY_EACH(i, kept)
    {
        if (policy_distance(values[i], ret->price) > ret->confidence)
            ret->confidence = policy_distance(values[i], ret->price);
    }
    return true;
}

static struct mk_b32 policy_set_digest(const struct mk_id *ids, unsigned set)
{
    struct mk_id chosen[PRICE_ORACLE_PAIR_SOURCES_MAX], hash;
    struct mk_b32 digest;
    size_t n = 0;

    POLICY_EACH(i, set)
    {
        chosen[n++] = ids[i];
    }
    hash = mk_hash(MK_BYTES(chosen, n * sizeof *chosen));
    memcpy(digest.b, hash.b, sizeof digest.b);
    return digest;
}

struct price_tick price_oracle_tick_of(const struct price_oracle_pair *pair,
                                       const struct mk_id *ids, const struct price_oracle_result *r)
{
    return (struct price_tick){.pair = {pair->base, pair->quote},
                               .price = {r->price, pair->scale},
                               .confidence = {r->confidence, pair->scale},
                               .source_set_digest = policy_set_digest(ids, r->sources),
                               .source_count = (uint8_t)policy_count(r->sources),
                               .stale = r->stale};
}

unsigned price_oracle_tick_sources(const struct price_oracle_pair *pair, const struct price_tick *t)
{
    struct mk_id ids[PRICE_ORACLE_PAIR_SOURCES_MAX];

    for (size_t i = 0; i < pair->sources.n; i++)
        ids[i] = price_oracle_source_id(&pair->sources.v[i]);
    for (unsigned set = 1; set < 1u << pair->sources.n; set++)
        if (policy_count(set) == t->source_count &&
            memcmp(policy_set_digest(ids, set).b, t->source_set_digest.b, sizeof(struct mk_b32)) ==
                0)
            return set;
    return 0;
}
