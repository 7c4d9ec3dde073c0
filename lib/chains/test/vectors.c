/* vectors.c - the sections of oracle.json about pools. */
#include "judge.h"

#include "chains/pool.h"

#define OBSERVATIONS_SLOT 8u

static struct sources_big vectors_big(struct judge *j, json_t *c, const char *key)
{
    struct mk_str text = judge_text(j, c, key);
    struct sources_big n = {0};

    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < '0' || text.p[i] > '9')
            judge_stop(j, c, key, "not a number");
        n = sources_big_add(sources_big_scale(n, 1), sources_big_of((unsigned)(text.p[i] - '0')));
    }
    return n;
}

static struct sources_amm vectors_pool(struct judge *j, json_t *c, const char *key0,
                                       const char *key1)
{
    /* These two only say where the numbers were found. */
    judge_optional(j, c, "pool");
    judge_optional(j, c, "from");
    return (struct sources_amm){.decimals0 = (uint8_t)judge_unsigned(j, c, key0, UINT8_MAX),
                                .decimals1 = (uint8_t)judge_unsigned(j, c, key1, UINT8_MAX)};
}

static bool vectors_refused(struct judge *j, json_t *c, const char *key, const char *rule)
{
    if (rule != NULL)
        judge_same_json(j, c, key, json_pack("{ss}", "refused", rule));
    return rule != NULL;
}

static void vectors_mantissa(struct judge *j, json_t *c, const char *key,
                             struct sources_ratio price, bool inverse)
{
    unsigned scale = (unsigned)judge_unsigned(j, c, "scale", UINT8_MAX);
    mk_i128_d mantissa;

    if (!vectors_refused(j, c, key, sources_mantissa(&mantissa, &price, scale, inverse)))
        judge_same_integer(j, c, key, mantissa);
}

static void vectors_both_ways(struct judge *j, json_t *c, struct sources_ratio price)
{
    vectors_mantissa(j, c, "mantissa", price, false);
    vectors_mantissa(j, c, "inverse", price, true);
}

static void vectors_v2(struct judge *j, json_t *c)
{
    struct sources_amm pool = vectors_pool(j, c, "decimals0", "decimals1");

    vectors_both_ways(j, c,
                      chains_price_of_amounts(&pool, vectors_big(j, c, "reserve0"),
                                              vectors_big(j, c, "reserve1")));
}
JUDGE_SECTION("uniswap_v2", NULL, vectors_v2)

static void vectors_curve(struct judge *j, json_t *c)
{
    struct sources_amm pool = vectors_pool(j, c, "decimals_i", "decimals_j");

    vectors_both_ways(
        j, c, chains_price_of_amounts(&pool, vectors_big(j, c, "dx"), vectors_big(j, c, "dy")));
}
JUDGE_SECTION("curve_dy", NULL, vectors_curve)

static void vectors_v3(struct judge *j, json_t *c)
{
    struct sources_amm pool = vectors_pool(j, c, "decimals0", "decimals1");

    vectors_both_ways(j, c, chains_price_of_sqrt(&pool, vectors_big(j, c, "sqrt_price_x96")));
}
JUDGE_SECTION("uniswap_v3", NULL, vectors_v3)

static void vectors_tick(struct judge *j, json_t *c)
{
    struct sources_big root;
    const char *rule = chains_sqrt_price_at_tick(&root, (int64_t)judge_integer(j, c, "tick"));

    if (!vectors_refused(j, c, "sqrt_price_x96", rule) &&
        sources_big_cmp(root, vectors_big(j, c, "sqrt_price_x96")) != 0)
        judge_differs(j, c, "sqrt_price_x96", "the code has another root");
}
JUDGE_SECTION("uniswap_v3_ticks", NULL, vectors_tick)

static void vectors_window(struct judge *j, json_t *c)
{
    struct sources_amm pool = vectors_pool(j, c, "decimals0", "decimals1");
    uint32_t seconds = (uint32_t)judge_unsigned(j, c, "seconds", UINT32_MAX);
    bool inverse = json_is_true(judge_at(j, c, "inverse"));
    struct sources_big root;
    int64_t tick;

    if (seconds == 0)
        judge_stop(j, c, "seconds", "must be above 0");
    tick = chains_mean_tick((int64_t)judge_integer(j, c, "then"),
                            (int64_t)judge_integer(j, c, "now"), seconds);
    judge_same_integer(j, c, "tick", tick);
    if (!vectors_refused(j, c, "mantissa", chains_sqrt_price_at_tick(&root, tick)))
        vectors_mantissa(j, c, "mantissa", chains_price_of_sqrt(&pool, root), inverse);
}
JUDGE_SECTION("uniswap_v3_windows", NULL, vectors_window)

static struct evm_word vectors_slot(struct judge *j, json_t *c, uint32_t slot)
{
    json_t *text =
        slot == 0 ? judge_at(j, c, "slot0") : judge_item(j, c, "slots", slot - OBSERVATIONS_SLOT);
    struct evm_word value;

    if (evm_unhex_exact(&value, sizeof value, judge_text(j, text, NULL)) != 0)
        judge_stop(j, text, NULL, "not a word");
    return value;
}

static void vectors_observation(struct judge *j, json_t *c)
{
    uint64_t now = judge_unsigned(j, c, "now", UINT64_MAX);
    uint32_t ago = (uint32_t)judge_unsigned(j, c, "ago", UINT32_MAX);
    struct chains_storage s = {0};
    int64_t cumulative;
    const char *rule;

    do {
        for (; s.known < s.n; s.known++)
            s.values[s.known] = vectors_slot(j, c, s.slots[s.known]);
        rule = chains_tick_cumulative(&cumulative, &s, now, ago);
    } while (s.known < s.n);
    if (!vectors_refused(j, c, "tick_cumulative", rule))
        judge_same_integer(j, c, "tick_cumulative", cumulative);
}
JUDGE_SECTION("uniswap_v3_observations", NULL, vectors_observation)
