/* pool.c - see pool.h. */
#include "chains/pool.h"

#define TICK_MAX 887272
#define VIRTUAL_PRICE_DECIMALS 18u
#define V2_RESERVES_SLOT 8u
#define V3_STATE_SLOT 0u
#define V3_OBSERVATIONS_SLOT 8u
#define WORD sizeof(struct evm_word)

static const char other_protocol[] = "pool: not a contract of this protocol";
static const char slots_wanted[] = "pool: more slots are needed";

/* A field of a packed storage word, in bytes from its low end. */
struct pool_field {
    unsigned offset, size;
};
static const struct pool_field v2_reserve0 = {0, 14}, v2_reserve1 = {14, 14};
static const struct pool_field v3_sqrt_price = {0, 20}, v3_tick = {20, 3}, v3_index = {23, 2},
                               v3_cardinality = {25, 2};
static const struct pool_field observed_time = {0, 4}, observed_cumulative = {4, 7},
                               observed_initialized = {31, 1};
static const struct pool_field abi_int56 = {0, 7}, abi_uint256 = {0, 32};

/* Item i is 2^128 / sqrt(1.0001)^(2^i), rounded to nearest: its high and its low half. */
static const uint64_t tick_factors[][2] = {
    {0xfffcb933bd6fad37, 0xaa2d162d1a594001}, {0xfff97272373d4132, 0x59a46990580e213a},
    {0xfff2e50f5f656932, 0xef12357cf3c7fdcc}, {0xffe5caca7e10e4e6, 0x1c3624eaa0941cd0},
    {0xffcb9843d60f6159, 0xc9db58835c926644}, {0xff973b41fa98c081, 0x472e6896dfb254c0},
    {0xff2ea16466c96a38, 0x43ec78b326b52861}, {0xfe5dee046a99a2a8, 0x11c461f1969c3053},
    {0xfcbe86c7900a88ae, 0xdcffc83b479aa3a4}, {0xf987a7253ac41317, 0x6f2b074cf7815e54},
    {0xf3392b0822b70005, 0x940c7a398e4b70f3}, {0xe7159475a2c29b74, 0x43b29c7fa6e889d9},
    {0xd097f3bdfd2022b8, 0x845ad8f792aa5825}, {0xa9f746462d870fdf, 0x8a65dc1f90e061e5},
    {0x70d869a156d2a1b8, 0x90bb3df62baf32f7}, {0x31be135f97d08fd9, 0x81231505542fcfa6},
    {0x09aa508b5b7a84e1, 0xc677de54f3e99bc9}, {0x005d6af8dedb8119, 0x6699c329225ee604},
    {0x00002216e584f5fa, 0x1ea926041bedfe98}, {0x00000000048a1703, 0x91f7dc42444e8fa2},
};

static struct sources_big pool_big(const uint8_t *word, struct pool_field f)
{
    return sources_big_of_bytes(word + WORD - f.offset - f.size, f.size);
}

static int64_t pool_unsigned(const uint8_t *word, struct pool_field f)
{
    return (int64_t)sources_big_low(pool_big(word, f));
}

static int64_t pool_signed(const uint8_t *word, struct pool_field f)
{
    int64_t sign = INT64_C(1) << (8 * f.size - 1);

    return (pool_unsigned(word, f) ^ sign) - sign;
}

static struct sources_big pool_power_of_two(unsigned exponent)
{
    return sources_big_shl(sources_big_of(1), exponent);
}

static struct sources_big pool_power_of_ten(unsigned exponent)
{
    return sources_big_scale(sources_big_of(1), exponent);
}

static struct sources_big pool_ones(unsigned bits)
{
    return sources_big_sub(pool_power_of_two(bits), sources_big_of(1));
}

struct sources_ratio chains_price_of_amounts(const struct sources_amm *pool,
                                             struct sources_big amount0, struct sources_big amount1)
{
    return (struct sources_ratio){sources_big_scale(amount1, pool->decimals0),
                                  sources_big_scale(amount0, pool->decimals1)};
}

struct sources_ratio chains_price_of_sqrt(const struct sources_amm *pool, struct sources_big root)
{
    return chains_price_of_amounts(pool, pool_power_of_two(2 * 96), sources_big_mul(root, root));
}

const char *chains_sqrt_price_at_tick(struct sources_big *ret, int64_t tick)
{
    struct sources_big x128 = pool_power_of_two(128);

    if (tick < -TICK_MAX || tick > TICK_MAX)
        return "tick: out of range";
    for (int64_t rest = tick < 0 ? -tick : tick, i = 0; rest > 0; rest /= 2, i++) {
        mk_u128_d factor = (mk_u128_d)tick_factors[i][0] << 64 | tick_factors[i][1];

        if (rest % 2 == 1)
            x128 = sources_big_shr(sources_big_mul(x128, sources_big_of(factor)), 128);
    }
    if (tick > 0)
        x128 = sources_big_div(pool_ones(256), x128);
    *ret = sources_big_shr(sources_big_add(x128, pool_ones(128 - 96)), 128 - 96);
    return NULL;
}

int64_t chains_mean_tick(int64_t then, int64_t now, uint32_t seconds)
{
    return (now - then) / seconds - ((now - then) % seconds < 0);
}

static const char *pool_window_price(struct sources_ratio *ret, const struct sources_amm *pool,
                                     int64_t then, int64_t now)
{
    int64_t tick = chains_mean_tick(then, now, pool->protocol.u.uniswap_v3.window_s);
    struct sources_big root;
    const char *rule = chains_sqrt_price_at_tick(&root, tick);

    if (rule == NULL)
        *ret = chains_price_of_sqrt(pool, root);
    return rule;
}

/* --- by a call --- */

void chains_pool_call(struct mk_buf *out, const struct sources_amm *pool)
{
    const struct sources_protocol *p = &pool->protocol;

    switch (p->tag) {
    case sources_protocol_UniswapV2:
        evm_abi_call(out, "getReserves()", NULL, 0);
        break;
    case sources_protocol_UniswapV3: {
        const struct evm_abi ago[] = {evm_abi_uint(p->u.uniswap_v3.window_s), evm_abi_uint(0)};
        const struct evm_abi list = evm_abi_array(ago, 2);

        if (p->u.uniswap_v3.window_s == 0)
            evm_abi_call(out, "slot0()", NULL, 0);
        else
            evm_abi_call(out, "observe(uint32[])", &list, 1);
        break;
    }
    case sources_protocol_CurveVirtualPrice:
        evm_abi_call(out, "get_virtual_price()", NULL, 0);
        break;
    case sources_protocol_CurveDy: {
        const struct evm_abi args[] = {
            evm_abi_int(p->u.curve_dy.i), evm_abi_int(p->u.curve_dy.j),
            evm_abi_uint(sources_big_low(pool_power_of_ten(pool->decimals0)))};

        evm_abi_call(out, "get_dy(int128,int128,uint256)", args, 3);
        break;
    }
    }
}

static const char *pool_observed_price(struct sources_ratio *ret, const struct sources_amm *pool,
                                       struct mk_bytes result)
{
    struct mk_bytes ticks;

    if (evm_abi_get_dynamic(&ticks, result, 0, WORD) != 0 || ticks.n != 2 * WORD)
        return other_protocol;
    return pool_window_price(ret, pool, pool_signed(ticks.p, abi_int56),
                             pool_signed(ticks.p + WORD, abi_int56));
}

const char *chains_price_of_result(struct sources_ratio *ret, const struct sources_amm *pool,
                                   struct mk_bytes result)
{
    struct sources_big first;

    if (result.n < WORD)
        return other_protocol;
    first = pool_big(result.p, abi_uint256);
    switch (pool->protocol.tag) {
    case sources_protocol_UniswapV2:
        if (result.n < 2 * WORD)
            return other_protocol;
        *ret = chains_price_of_amounts(pool, first, pool_big(result.p + WORD, abi_uint256));
        break;
    case sources_protocol_UniswapV3:
        if (pool->protocol.u.uniswap_v3.window_s > 0)
            return pool_observed_price(ret, pool, result);
        *ret = chains_price_of_sqrt(pool, first);
        break;
    case sources_protocol_CurveVirtualPrice:
        *ret = (struct sources_ratio){first, pool_power_of_ten(VIRTUAL_PRICE_DECIMALS)};
        break;
    case sources_protocol_CurveDy:
        *ret = chains_price_of_amounts(pool, pool_power_of_ten(pool->decimals0), first);
        break;
    }
    return NULL;
}

/* --- by storage --- */

/* The slot's value, or NULL after noting that it is wanted. */
static const uint8_t *pool_load(struct chains_storage *s, uint32_t slot)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->slots[i] == slot)
            return i < s->known ? s->values[i].b : NULL;
    if (s->n < CHAINS_SLOTS_MAX)
        s->slots[s->n++] = slot;
    return NULL;
}

/* V3's ring of observations at one block. */
struct pool_ring {
    struct chains_storage *storage;
    int64_t newest, size;
    uint32_t now;
};
struct pool_observation {
    bool initialized; /* false also while its slot is wanted */
    int64_t age, cumulative;
};

static struct pool_observation pool_observation(const struct pool_ring *r, int64_t back)
{
    uint32_t index = (uint32_t)((r->newest + r->size - back) % r->size);
    const uint8_t *word = pool_load(r->storage, V3_OBSERVATIONS_SLOT + index);

    if (word == NULL)
        return (struct pool_observation){0};
    /* The pool's clock has 32 bits and wraps around. */
    return (struct pool_observation){pool_unsigned(word, observed_initialized) != 0,
                                     (uint32_t)(r->now - pool_unsigned(word, observed_time)),
                                     pool_signed(word, observed_cumulative)};
}

/* How far back the oldest observation younger than `ago` is, given that the newest is younger. A
 * step costs a round trip, so each probes many observations. */
static int64_t pool_search(const struct pool_ring *r, uint32_t ago)
{
    int64_t young = 0, old = r->size;

    while (old - young > 1 && r->storage->known == r->storage->n) {
        int64_t stride = (old - young + CHAINS_SEARCH_WAYS - 1) / CHAINS_SEARCH_WAYS;

        for (int64_t back = young + stride; back < old; back += stride) {
            struct pool_observation o = pool_observation(r, back);

            if (o.initialized && o.age < ago)
                young = back;
        }
        old = young + stride < old ? young + stride : old;
    }
    return young;
}

static const char *pool_interpolate(int64_t *ret, const struct pool_ring *r, uint32_t ago)
{
    int64_t back = pool_search(r, ago), tick;
    struct pool_observation before, after;

    if (r->storage->known < r->storage->n)
        return slots_wanted;
    after = pool_observation(r, back);
    before = pool_observation(r, back + 1);
    if (!before.initialized || before.age < ago)
        return CHAINS_WINDOW_TOO_OLD;
    tick = (after.cumulative - before.cumulative) / (before.age - after.age);
    *ret = before.cumulative + tick * (before.age - ago);
    return NULL;
}

const char *chains_tick_cumulative(int64_t *ret, struct chains_storage *s, uint64_t time_s,
                                   uint32_t ago)
{
    const uint8_t *state = pool_load(s, V3_STATE_SLOT);
    struct pool_ring ring = {s, .now = (uint32_t)time_s};
    struct pool_observation newest;

    if (state == NULL)
        return slots_wanted;
    if (sources_big_bits(pool_big(state, v3_sqrt_price)) == 0)
        return "price: must be above zero";
    ring.newest = pool_unsigned(state, v3_index);
    ring.size = pool_unsigned(state, v3_cardinality);
    if (ring.newest >= ring.size)
        return other_protocol;
    newest = pool_observation(&ring, 0);
    if (!newest.initialized)
        return s->known < s->n ? slots_wanted : other_protocol;
    if (newest.age < ago)
        return pool_interpolate(ret, &ring, ago);
    *ret = newest.cumulative + pool_signed(state, v3_tick) * (newest.age - ago);
    return NULL;
}

/* Even a spot price reads the newest observation: any contract has something in slot 0. */
static const char *pool_stored_v3(struct sources_ratio *ret, const struct sources_amm *pool,
                                  struct chains_storage *s, uint64_t time_s)
{
    uint32_t window_s = pool->protocol.u.uniswap_v3.window_s;
    int64_t then = 0, now = 0;
    const char *rule = chains_tick_cumulative(&now, s, time_s, 0);

    if (rule != NULL)
        return rule;
    if (window_s == 0) {
        *ret = chains_price_of_sqrt(pool, pool_big(pool_load(s, V3_STATE_SLOT), v3_sqrt_price));
        return NULL;
    }
    rule = chains_tick_cumulative(&then, s, time_s, window_s);
    return rule != NULL ? rule : pool_window_price(ret, pool, then, now);
}

const char *chains_price_of_storage(struct sources_ratio *ret, const struct sources_amm *pool,
                                    struct chains_storage *s, uint64_t time_s)
{
    const uint8_t *word;

    if (pool->protocol.tag == sources_protocol_UniswapV3)
        return pool_stored_v3(ret, pool, s, time_s);
    if (pool->protocol.tag != sources_protocol_UniswapV2)
        return "pool: Curve is read through archive nodes only";
    word = pool_load(s, V2_RESERVES_SLOT);
    if (word == NULL)
        return slots_wanted;
    *ret = chains_price_of_amounts(pool, pool_big(word, v2_reserve0), pool_big(word, v2_reserve1));
    return NULL;
}
