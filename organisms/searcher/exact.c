/* exact.c - all integer arithmetic of trades, bids, quotes and budgets. Products have up to 512
 * bits. */
#include "searcher/exact.h"
#include "sources/ratio.h"

#define BPS SEARCHER_BPS
#define COIN_DECIMALS 18u
#define BASE_FEE_STEP 8u /* it changes by at most an eighth */

static struct sources_big exact_times(struct sources_big a, mk_u128_d b)
{
    return sources_big_mul(a, sources_big_of(b));
}

static struct sources_big exact_product(mk_u128_d a, mk_u128_d b)
{
    return exact_times(sources_big_of(a), b);
}

static mk_u128_d exact_saturate(struct sources_big a)
{
    return a.overflow || sources_big_bits(a) > 128 ? SEARCHER_SATURATED : sources_big_low(a);
}

static mk_u128_d exact_floor(struct sources_big a, struct sources_big b)
{
    return exact_saturate(sources_big_div(a, b));
}

static mk_u128_d exact_ceiling(struct sources_big a, struct sources_big b)
{
    return exact_floor(sources_big_sub(sources_big_add(a, b), sources_big_of(1)), b);
}

mk_u128_d searcher_share(mk_u128_d whole, uint16_t bps)
{
    return whole / BPS * bps + whole % BPS * bps / BPS;
}

/** The square root, rounded down, bit by bit. */
static struct sources_big exact_root(struct sources_big rest)
{
    struct sources_big root = {0};

    for (unsigned pair = (sources_big_bits(rest) + 1) / 2; pair-- > 0;) {
        const uint64_t bit = 1ull << 2 * pair % 64;
        const unsigned limb = 2 * pair / 64;
        struct sources_big trial = root;

        trial.limb[limb] |= bit;
        root = sources_big_shr(root, 1);
        if (sources_big_cmp(rest, trial) >= 0) {
            rest = sources_big_sub(rest, trial);
            root.limb[limb] |= bit;
        }
    }
    return root;
}

/* --- two pools -------------------------------------------------------------------------------- */

mk_u128_d searcher_out(mk_u128_d x, mk_u128_d reserve_in, mk_u128_d reserve_out, uint16_t fee_bps)
{
    const struct sources_big after_fee = exact_product(x, BPS - fee_bps);

    return exact_floor(exact_times(after_fee, reserve_out),
                       sources_big_add(exact_product(reserve_in, BPS), after_fee));
}

mk_u128_d searcher_need(mk_u128_d t, mk_u128_d reserve_in, mk_u128_d reserve_out, uint16_t fee_bps)
{
    if (t >= reserve_out)
        return SEARCHER_SATURATED;
    return exact_ceiling(exact_times(exact_product(t, reserve_in), BPS),
                         exact_product(reserve_out - t, BPS - fee_bps));
}

/** The amount at which both pools have the same marginal price, rounded down. It saturates where
 * the prices are closer than the fees. */
static mk_u128_d exact_optimum(const struct searcher_pool *a, const struct searcher_pool *b)
{
    const uint32_t kept_b = BPS - b->fee_bps, kept_both = (BPS - a->fee_bps) * kept_b;
    const struct sources_big invariant = exact_product(a->coin, a->amount);
    const struct sources_big proceeds = exact_product(b->coin, kept_both);
    struct sources_big root, above, below;

    if (sources_big_cmp(exact_times(proceeds, a->amount),
                        exact_product(a->coin * BPS, b->amount * BPS)) <= 0)
        return SEARCHER_SATURATED;
    root = exact_root(sources_big_mul(invariant, exact_times(proceeds, b->amount)));
    above = sources_big_sub(exact_times(root, a->amount), exact_times(invariant, b->amount * BPS));
    below = sources_big_add(exact_times(invariant, kept_b), root);
    return exact_floor(above, below);
}

bool searcher_best(struct searcher_trade *ret, const struct searcher_pool *buy,
                   const struct searcher_pool *sell)
{
    mk_u128_d optimum, gross = 0;

    if (!searcher_pool_is_usable(buy) || !searcher_pool_is_usable(sell))
        return false;
    optimum = exact_optimum(buy, sell);
    for (mk_u128_d t = optimum; t < buy->amount && t <= optimum + 1; t++) {
        const mk_u128_d x = searcher_need(t, buy->coin, buy->amount, buy->fee_bps);
        const mk_u128_d y = searcher_out(t, sell->amount, sell->coin, sell->fee_bps);

        if (y > x && y - x > gross) {
            gross = y - x;
            *ret = (struct searcher_trade){buy, sell, t, x, y};
        }
    }
    return gross > 0;
}

/* --- money ------------------------------------------------------------------------------------ */

evm_wei searcher_gas_cost(uint64_t gas, evm_wei base_fee)
{
    return exact_saturate(exact_product(gas, base_fee));
}

evm_wei searcher_pay(const struct searcher_view *v, evm_wei gross, uint16_t share_bps)
{
    const evm_wei cost = searcher_gas_cost(v->terms.gas, v->base_fee);
    const evm_wei left = gross > cost ? gross - cost : 0;
    const evm_wei share = searcher_share(left, share_bps);
    const evm_wei pay = share > v->reserve ? share : v->reserve;

    return pay <= left && left - pay >= v->terms.least ? pay : 0;
}

evm_wei searcher_next_base_fee(evm_wei base_fee, uint64_t gas_used, uint64_t gas_limit)
{
    const uint64_t target = gas_limit / 2;
    const uint64_t off = gas_used > target ? gas_used - target : target - gas_used;
    const evm_wei step =
        exact_floor(exact_product(base_fee, off), exact_product(target, BASE_FEE_STEP));

    if (gas_used <= target)
        return base_fee - step;
    return base_fee + (step > 0 ? step : 1);
}

mk_i128_d searcher_gain(evm_wei after, evm_wei before)
{
    const evm_wei apart = after > before ? after - before : before - after;
    const mk_i128_d size =
        apart < (evm_wei)SEARCHER_GAIN_LIMIT ? (mk_i128_d)apart : SEARCHER_GAIN_LIMIT - 1;

    return after > before ? size : -size;
}

struct searcher_budget searcher_split(evm_wei gain, uint16_t experiment_bps)
{
    const evm_wei experiment = searcher_share(gain, experiment_bps);

    return (struct searcher_budget){gain - experiment, experiment};
}

enum agent_verdict_tag searcher_verdict(const struct searcher_experiment *e, uint32_t least,
                                        uint16_t margin_bps)
{
    const struct sources_big bar = exact_product(e->own, BPS + margin_bps);

    if (e->slots < least)
        return agent_verdict_Inconclusive;
    if (e->other > 0 && sources_big_cmp(exact_product(e->other, BPS), bar) >= 0)
        return agent_verdict_Adopt;
    return e->other < e->own ? agent_verdict_Reject : agent_verdict_Inconclusive;
}

/* --- quotes ----------------------------------------------------------------------------------- */

/** Units of the token for one wei. */
static struct sources_ratio exact_rate(unsigned decimals, const struct price_decimal *price)
{
    const mk_u128_d mantissa = price->mantissa > 0 ? (mk_u128_d)price->mantissa : 0;

    return (struct sources_ratio){
        sources_big_scale(sources_big_of(mantissa), decimals),
        sources_big_scale(sources_big_of(1), price->scale + COIN_DECIMALS)};
}

evm_wei searcher_in_wei(mk_u128_d units, unsigned decimals, const struct price_decimal *price)
{
    const struct sources_ratio rate = exact_rate(decimals, price);

    return exact_ceiling(exact_times(rate.q, units), rate.p);
}

mk_u128_d searcher_quote_cost(const struct searcher_quote *q, mk_u128_d amount)
{
    return exact_ceiling(exact_product(amount, q->price), sources_big_of(q->most));
}

static int exact_lean_bps(const struct searcher_desk *d, const struct sources_ratio *rate)
{
    const struct sources_big coins = sources_big_div(exact_times(rate->p, d->coin), rate->q);
    const mk_u128_d coins_bps =
        exact_floor(exact_times(coins, BPS), sources_big_add(coins, sources_big_of(d->amount)));
    const int even_bps = BPS / 2;

    return coins_bps <= BPS ? ((int)coins_bps - even_bps) * d->skew_bps / even_bps : 0;
}

static void exact_price_quote(struct searcher_quote *q, struct sources_big takes,
                              struct sources_big per)
{
    q->price = exact_ceiling(exact_times(takes, q->most), per);
    if (q->price == 0 || q->price == SEARCHER_SATURATED)
        q->most = q->price = 0;
}

int searcher_desk_quotes(struct searcher_quote ret[SEARCHER_SIDES], const struct searcher_desk *d,
                         const struct evm_address *wrapped)
{
    const struct sources_ratio rate = exact_rate(d->decimals, &d->price);
    const struct sources_big whole = exact_times(rate.q, BPS);
    const int lean_bps = exact_lean_bps(d, &rate), mid_bps = (int)BPS - lean_bps;
    struct searcher_quote *ask = &ret[SEARCHER_GIVES_COIN], *bid = &ret[SEARCHER_GIVES_TOKEN];

    *ask = (struct searcher_quote){.gives = *wrapped, .takes = d->token};
    *bid = (struct searcher_quote){.gives = d->token, .takes = *wrapped};
    if (mid_bps <= d->half_bps)
        return lean_bps;
    ask->most = searcher_share(d->coin, d->size_bps);
    bid->most = searcher_share(d->amount, d->size_bps);
    exact_price_quote(ask, exact_times(rate.p, (unsigned)(mid_bps + d->half_bps)), whole);
    exact_price_quote(bid, whole, exact_times(rate.p, (unsigned)(mid_bps - d->half_bps)));
    return lean_bps;
}
