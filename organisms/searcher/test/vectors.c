/* vectors.c - the sections of searcher.json. */
#include "judge.h"

#include "compute/compute.h"
#include "searcher/calls.h"
#include "searcher/exact.h"
#include "searcher/home.h"
#include "searcher/lines.h"
#include "searcher/swaps.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static mk_u128_d vectors_amount(struct judge *j, json_t *c, const char *key)
{
    return (mk_u128_d)judge_integer(j, c, key);
}

static uint16_t vectors_bps(struct judge *j, json_t *c, const char *key)
{
    return (uint16_t)judge_unsigned(j, c, key, SEARCHER_BPS);
}

static uint32_t vectors_count(struct judge *j, json_t *c, const char *key)
{
    return (uint32_t)judge_unsigned(j, c, key, UINT32_MAX);
}

static struct evm_address vectors_address(struct judge *j, json_t *c, const char *key)
{
    return searcher_address(judge_fixed(j, c, key, sizeof(struct evm_address)));
}

static void vectors_same_if(struct judge *j, json_t *c, const char *key, bool some, mk_u128_d got)
{
    if (some)
        judge_same_integer(j, c, key, (mk_i128_d)got);
    else
        judge_same_json(j, c, key, json_null());
}

static void vectors_same(struct judge *j, json_t *c, const char *key, mk_u128_d got)
{
    vectors_same_if(j, c, key, true, got);
}

/** The common section judges the layouts' texts. This one holds the compiled types to them. */
static void vectors_surfaces(struct judge *j, json_t *c)
{
    json_t *surfaces = judge_object(j, c, "surfaces");
    struct mk_buf *layout = judge_buf(j);

    if (json_object_get(surfaces, "observations") == NULL)
        return;
    mk_layout(layout, &searcher_content_type);
    judge_same_text(j, c, "content_layout", mk_buf_str(layout));
    for (unsigned i = 0; i < SEARCHER_SURFACES; i++)
        judge_same_id(j, judge_at(j, surfaces, searcher_surfaces[i].name), "id",
                      mk_surface_id(&searcher_surfaces[i], judge_id(j, c, "stable_id")));
}
JUDGE_SECTION("surfaces", "content_layout", vectors_surfaces)

/* --- two pools -------------------------------------------------------------------------------- */

static struct searcher_pool vectors_pool(struct judge *j, json_t *row)
{
    return (struct searcher_pool){.coin = vectors_amount(j, row, "0"),
                                  .amount = vectors_amount(j, row, "1"),
                                  .fee_bps = vectors_bps(j, row, "2")};
}

static void vectors_same_trade(struct judge *j, json_t *c, const struct searcher_trade *t)
{
    vectors_same_if(j, c, "t", t->buy != NULL, t->t);
    vectors_same_if(j, c, "x", t->buy != NULL, t->x);
    vectors_same_if(j, c, "y", t->buy != NULL, t->y);
}

static void vectors_best(struct judge *j, json_t *c)
{
    const struct searcher_pool buy = vectors_pool(j, judge_at(j, c, "buy")),
                               sell = vectors_pool(j, judge_at(j, c, "sell"));
    struct searcher_trade t = {0};
    const bool found = searcher_best(&t, &buy, &sell);

    judge_optional(j, c, "case");
    vectors_same_trade(j, c, &t);
    vectors_same_if(j, c, "gain", found, t.y - t.x);
}
JUDGE_SECTION("best", "sell", vectors_best)

static void vectors_swap(struct judge *j, json_t *c)
{
    const mk_u128_d in = vectors_amount(j, c, "reserve_in"),
                    out = vectors_amount(j, c, "reserve_out");
    const uint16_t fee_bps = vectors_bps(j, c, "fee_bps");
    const mk_u128_d got = searcher_out(vectors_amount(j, c, "amount_in"), in, out, fee_bps);

    vectors_same(j, c, "out", got);
    vectors_same(j, c, "need", searcher_need(got, in, out, fee_bps));
}
JUDGE_SECTION("swap", "need", vectors_swap)

/* The pools of `brute` are drawn by Python's random.Random(1), a Mersenne Twister. */
enum { TWISTER_WORDS = 624, TWISTER_SHIFT = 397, TWISTER_SEED = 1 };
struct twister {
    uint32_t word[TWISTER_WORDS];
    unsigned at;
};

static void vectors_seed(struct twister *r)
{
    uint32_t last = 19650218;

    for (unsigned i = 1; i < TWISTER_WORDS; i++)
        last = r->word[i] = (last ^ last >> 30) * 1812433253 + i;
    last = 19650218;
    for (unsigned step = 0; step < 2 * TWISTER_WORDS - 1; step++) {
        const unsigned i = 1 + step % (TWISTER_WORDS - 1);

        last ^= last >> 30;
        last = r->word[i] = step < TWISTER_WORDS ? (r->word[i] ^ last * 1664525) + TWISTER_SEED
                                                 : (r->word[i] ^ last * 1566083941) - i;
    }
    r->word[0] = 1u << 31;
    r->at = 0;
}

static uint32_t vectors_draw_below(struct twister *r, uint32_t n)
{
    const unsigned i = r->at++ % TWISTER_WORDS;
    uint32_t y = (r->word[i] & 1u << 31) | (r->word[(i + 1) % TWISTER_WORDS] & INT32_MAX);

    y = r->word[i] = r->word[(i + TWISTER_SHIFT) % TWISTER_WORDS] ^ y >> 1 ^ (y & 1) * 0x9908b0df;
    y ^= y >> 11;
    y ^= y << 7 & 0x9d2c5680;
    y ^= y << 15 & 0xefc60000;
    y = (y ^ y >> 18) >> __builtin_clz(n);
    return y < n ? y : vectors_draw_below(r, n);
}

static struct searcher_pool vectors_draw_pool(struct twister *r)
{
    static const uint16_t least = 20, most[] = {100, 1000, 10000}, fees[] = {0, 5, 25, 30, 100};
    struct searcher_pool p = {0};

    p.coin = least + vectors_draw_below(r, most[vectors_draw_below(r, 3)] - least + 1);
    p.amount = least + vectors_draw_below(r, most[vectors_draw_below(r, 3)] - least + 1);
    p.fee_bps = fees[vectors_draw_below(r, 5)];
    return p;
}

static mk_u128_d vectors_try_all(const struct searcher_pool *a, const struct searcher_pool *b)
{
    mk_u128_d top = 0, x = 0;

    for (mk_u128_d t = 1; t < a->amount && x < b->coin; t++) {
        const mk_u128_d y = searcher_out(t, b->amount, b->coin, b->fee_bps);

        x = searcher_need(t, a->coin, a->amount, a->fee_bps);
        top = y > x + top ? y - x : top;
    }
    return top;
}

static void vectors_brute(struct judge *j, json_t *c)
{
    json_t *less_by = json_object();
    unsigned with_gain = 0;
    struct twister r;

    vectors_seed(&r);
    for (uint32_t n = vectors_count(j, c, "pairs"); n > 0; n--) {
        const struct searcher_pool a = vectors_draw_pool(&r), b = vectors_draw_pool(&r);
        const mk_u128_d top = vectors_try_all(&a, &b);
        struct searcher_trade t = {0};
        char text[EVM_AMOUNT_TEXT];
        const char *key;

        searcher_best(&t, &a, &b);
        key = evm_wei_text(top - (t.y - t.x), text);
        with_gain += top > 0;
        if (top > 0)
            json_object_set_new(
                less_by, key, json_integer(json_integer_value(json_object_get(less_by, key)) + 1));
    }
    judge_same_json(j, c, "less_by", less_by);
    vectors_same(j, c, "with_gain", with_gain);
}
JUDGE_SECTION("brute", "less_by", vectors_brute)

/* --- money ------------------------------------------------------------------------------------ */

static void vectors_base_fee(struct judge *j, json_t *c)
{
    vectors_same(j, c, "next",
                 searcher_next_base_fee(vectors_amount(j, c, "base"), vectors_count(j, c, "used"),
                                        vectors_count(j, c, "limit")));
}
JUDGE_SECTION("base_fee", "used", vectors_base_fee)

static void vectors_bid(struct judge *j, json_t *c)
{
    const struct searcher_view v = {
        .base_fee = vectors_amount(j, c, "base_fee"),
        .reserve = vectors_amount(j, c, "reserve"),
        .terms = {.gas = vectors_count(j, c, "gas"), .least = vectors_amount(j, c, "least")}};
    const evm_wei gross = vectors_amount(j, c, "gross"),
                  pay = searcher_pay(&v, gross, vectors_bps(j, c, "share_bps"));

    vectors_same_if(j, c, "pay", pay > 0, pay);
    vectors_same_if(j, c, "kept", pay > 0,
                    gross - searcher_gas_cost(v.terms.gas, v.base_fee) - pay);
}
JUDGE_SECTION("bid", "gross", vectors_bid)

static void vectors_split(struct judge *j, json_t *c)
{
    const struct searcher_budget b =
        searcher_split(vectors_amount(j, c, "inflow"), vectors_bps(j, c, "experiment_bps"));

    vectors_same(j, c, "operating", b.operating);
    vectors_same(j, c, "experiment", b.experiment);
}
JUDGE_SECTION("split", "inflow", vectors_split)

static struct price_decimal vectors_price(struct judge *j, json_t *c)
{
    return (struct price_decimal){judge_integer(j, c, "price_mantissa"),
                                  (uint8_t)judge_unsigned(j, c, "price_scale", UINT8_MAX)};
}

static void vectors_top_up(struct judge *j, json_t *c)
{
    const struct compute_rate rate = {
        {0}, vectors_count(j, c, "core_hour_microusd"), vectors_count(j, c, "gib_hour_microusd")};
    const struct compute_workload w = {
        {{0}}, vectors_count(j, c, "millicores"), vectors_count(j, c, "ram_mib")};
    const mk_u128_d cost = compute_cost(&rate, &w, vectors_count(j, c, "duration_sec"));
    const struct price_decimal price = vectors_price(j, c);

    vectors_same(j, c, "cost_microusd", cost);
    vectors_same(j, c, "cost_wei", searcher_in_wei(cost, SEARCHER_MICROUSD_DECIMALS, &price));
}
JUDGE_SECTION("top_up", "cost_wei", vectors_top_up)

static void vectors_verdict(struct judge *j, json_t *c)
{
    const struct searcher_experiment e = {.own = vectors_amount(j, c, "own"),
                                          .other = vectors_amount(j, c, "other"),
                                          .slots = vectors_count(j, c, "slots")};
    const unsigned verdict =
        searcher_verdict(&e, vectors_count(j, c, "least"), vectors_bps(j, c, "margin_bps"));

    judge_same_text(j, c, "verdict", mk_str_of(agent_verdict_type.fields[verdict].name));
}
JUDGE_SECTION("verdict", "other", vectors_verdict)

static void vectors_quotes(struct judge *j, json_t *c)
{
    static const char *const sides[SEARCHER_SIDES] = {"gives_coin", "gives_token"};
    const struct searcher_desk desk = {{{0}},
                                       (uint8_t)judge_unsigned(j, c, "decimals", UINT8_MAX),
                                       vectors_amount(j, c, "coin"),
                                       vectors_amount(j, c, "token"),
                                       vectors_price(j, c),
                                       vectors_bps(j, c, "half_bps"),
                                       vectors_bps(j, c, "skew_bps"),
                                       vectors_bps(j, c, "size_bps")};
    struct searcher_quote quotes[SEARCHER_SIDES];
    const int lean_bps = searcher_desk_quotes(quotes, &desk, &desk.token);
    json_t *out = judge_optional(j, c, "out");

    if (out == NULL && quotes[SEARCHER_GIVES_COIN].most == 0 &&
        quotes[SEARCHER_GIVES_TOKEN].most == 0)
        return;
    judge_same_integer(j, judge_object(j, c, "out"), "lean_bps", lean_bps);
    for (unsigned i = 0; i < SEARCHER_SIDES; i++) {
        vectors_same(j, judge_at(j, out, sides[i]), "0", quotes[i].most);
        vectors_same(j, judge_at(j, out, sides[i]), "1", quotes[i].price);
    }
}
JUDGE_SECTION("quotes", "skew_bps", vectors_quotes)

/* --- signatures ------------------------------------------------------------------------------- */

static void vectors_bundle(struct judge *j, json_t *c)
{
    struct searcher_view v = {.reserve = vectors_amount(j, c, "pay"),
                              .terms = {vectors_address(j, c, "contract"),
                                        .settlement = vectors_address(j, c, "settlement"),
                                        .gas = vectors_count(j, c, "gas") / SEARCHER_GAS_MARGIN}};
    struct searcher_pool buy = {0}, sell = {0};
    const struct searcher_trade trade = {&buy, &sell, vectors_amount(j, c, "t"),
                                         vectors_amount(j, c, "x"), vectors_amount(j, c, "y")};
    const struct mk_str key = judge_text(j, c, "key");
    struct searcher_answer answer = {0};
    struct evm_account account;
    struct mk_bytes raw;
    struct evm_word hash;
    struct evm_tx tx;

    memcpy(buy.address, vectors_address(j, c, "buy").b, sizeof buy.address);
    memcpy(buy.token, vectors_address(j, c, "token").b, sizeof buy.token);
    memcpy(sell.address, vectors_address(j, c, "sell").b, sizeof sell.address);
    memset(&v.terms.wrapped, json_is_true(judge_at(j, c, "first")) ? 0 : UINT8_MAX,
           sizeof v.terms.wrapped);
    if (evm_account_parse(&account, MK_BYTES(key.p, key.n), NULL) != 0 ||
        !searcher_bid(&answer, &v, &trade, 0))
        judge_stop(j, c, "key", "the code makes no bid with it");
    tx = searcher_call_tx(answer.calls, vectors_count(j, c, "chain_id"),
                          vectors_count(j, c, "nonce"), vectors_amount(j, c, "base_fee"));
    raw = evm_tx_signed(&tx, &account, judge_arena(j));
    hash = evm_tx_hash(raw);
    judge_same_bytes(j, c, "account", MK_ID_BYTES(&account.address));
    judge_same_bytes(j, c, "call", tx.data);
    judge_same_bytes(j, c, "tx", raw);
    judge_same_bytes(j, c, "hash", MK_ID_BYTES(&hash));
}
JUDGE_SECTION("bundle", "settlement", vectors_bundle)

static void vectors_quote(struct judge *j, json_t *c)
{
    struct searcher_quote q = {0,
                               vectors_address(j, c, "gives"),
                               vectors_address(j, c, "takes"),
                               vectors_amount(j, c, "most"),
                               vectors_amount(j, c, "price"),
                               judge_unsigned(j, c, "until", UINT64_MAX),
                               judge_unsigned(j, c, "nonce", UINT64_MAX)};
    const struct evm_address desk = vectors_address(j, c, "desk");
    const struct evm_word digest =
        searcher_quote_digest(&q, vectors_count(j, c, "chain_id"), &desk);
    json_t *bundle = json_object_get(judge_root(j), "bundle");
    const struct mk_id key =
        bundle != NULL ? *judge_id(j, bundle, "key") : mk_id_of_text(MK_STR("searcher vector"));

    judge_same_bytes(j, c, "digest", MK_ID_BYTES(&digest));
    mk_evm_sign(q.signature.b, key.b, digest.b);
    judge_same_bytes(j, c, "signature", MK_ID_BYTES(&q.signature));
}
JUDGE_SECTION("quote", "desk", vectors_quote)

/* --- real blocks ------------------------------------------------------------------------------ */

struct wanted {
    struct searcher_replay replay;
    struct searcher_hindsight found;
    struct evm_address buy, sell;
};

static void vectors_replayed(struct searcher_replay *r, const struct searcher_hindsight *h)
{
    struct wanted *w = mk_container_of(r, struct wanted, replay);

    if (!evm_address_eq(&h->token, &w->found.token))
        return;
    w->found = *h;
    if (h->best.buy != NULL) {
        w->buy = searcher_address(h->best.buy->address);
        w->sell = searcher_address(h->best.sell->address);
    }
}

static void vectors_backtest(struct judge *j, json_t *c)
{
    const char *vectors = getenv("MK_VECTORS"); /* tidy: ok, as all tests find the data */
    const char *path = mk_arena_printf(
        judge_arena(j), "%s/open/defi/mainnet-v2-swaps/block_%u.json",
        vectors != NULL ? vectors : "../shared/vectors", vectors_count(j, c, "block"));
    struct wanted w = {
        {searcher_setting_address(MK_STR(SEARCHER_MAINNET_WETH)), .token = vectors_replayed},
        .found.token = searcher_setting_address(judge_text(j, c, "token"))};
    struct web_reader block = {json_load_file(path, 0, NULL), judge_arena(j)};
    const struct searcher_trade *best = &w.found.best;

    if (block.root == NULL)
        judge_leave(j, "the swaps are not in $MK_VECTORS/open/defi");
    searcher_replay_block(&w.replay, &block);
    (void)web_reader_close(&block, NULL); /* a failure shows in the values that are judged */
    vectors_same(j, c, "pools", w.found.n_pools);
    vectors_same(j, c, "best", best->y - best->x);
    vectors_same(j, c, "at_end", w.found.at_end);
    vectors_same_if(j, c, "after_swap", best->buy != NULL, w.found.after_swap);
    if (best->buy == NULL) {
        judge_same_json(j, c, "trade", json_null());
        return;
    }
    c = judge_object(j, c, "trade");
    vectors_same_trade(j, c, best);
    judge_same_json(j, c, "buy", evm_json_address(&w.buy));
    judge_same_json(j, c, "sell", evm_json_address(&w.sell));
}
JUDGE_SECTION("backtest", "at_end", vectors_backtest)
