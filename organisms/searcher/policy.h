/* policy.h - a strategy is one function from a slot's view to an answer. The bot does the rest:
 * keys, simulation, sealing, bids, reports and money.
 *
 *     static int decide(struct searcher_policy *p, const struct searcher_view *v,
 *                       struct searcher_answer *ret)
 *     {
 *         struct searcher_trade trade;
 *
 *         if (searcher_detect(&trade, v->pools, v->n_pools))
 *             searcher_bid(ret, v, &trade, 8500);
 *         return 0;
 *     }
 *
 *     searcher_run("bot/node.toml", &(struct searcher_policy){decide}, &fault); */
#ifndef ORGANISMS_SEARCHER_POLICY_H
#define ORGANISMS_SEARCHER_POLICY_H

#include "price-feed/price_feed.h"
#include "searcher/searcher.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SEARCHER_POOLS_MAX 1024u
#define SEARCHER_UNISWAP_FEE_BPS 30u
#define SEARCHER_CALLS_MAX 4u
#define SEARCHER_QUOTES_MAX 8u
#define SEARCHER_RUN_LEN (4u + 9 * 32) /* bytes of a call of Arbitrage.run */

/** A pool of Uniswap V2's kind, as it stands behind all orders of the slot. */
struct searcher_pool {
    uint8_t address[20], token[20];
    mk_u128_d coin, amount; /* its reserves of the wrapped coin and of the token */
    uint16_t fee_bps;
};
struct searcher_order {
    uint8_t hash[32];
    const uint16_t *pools; /* those that it touches, by their place in the view */
    size_t n_pools;
};

/** What the bot's files say. They are part of the view, so that the view alone decides. */
#define SEARCHER_TERMS_TABLE(F, S)                              \
    F(S, lattice_address, contract)                             \
    F(S, lattice_address, wrapped)                              \
    F(S, lattice_address, settlement) /* where `pay` must go */ \
    F(S, mk_u32, gas)                                           \
    F(S, mk_u16, share_bps)                                     \
    F(S, mk_u128, least)
MK_STRUCT_DECLARE(searcher_terms, SEARCHER_TERMS_TABLE)
/** A market maker's inventory and settings. */
#define SEARCHER_DESK_TABLE(F, S)                                  \
    F(S, lattice_address, token)                                   \
    F(S, mk_u8, decimals) /* of the token; the coin has 18 */      \
    F(S, mk_u128, coin)                                            \
    F(S, mk_u128, amount)                                          \
    F(S, price_decimal, price) /* whole tokens for a whole coin */ \
    F(S, mk_u16, half_bps)                                         \
    F(S, mk_u16, skew_bps)                                         \
    F(S, mk_u16, size_bps)
MK_STRUCT_DECLARE(searcher_desk, SEARCHER_DESK_TABLE)
MK_OPTION_DECLARE(searcher_opt_desk, searcher_desk)

/** Lent for one call of decide(). */
struct searcher_view {
    uint64_t slot, number, time; /* of the block to come */
    mk_u128_d base_fee, reserve; /* reserve: the least that the auction takes */
    uint32_t left_ms;            /* for the answer */
    const struct searcher_pool *pools;
    size_t n_pools;
    const struct searcher_order *orders;
    size_t n_orders;
    struct searcher_terms terms;
    struct searcher_opt_desk desk;   /* only a market maker has one */
    struct searcher_reports reports; /* made since the policy was last asked */
};

struct searcher_call {
    uint8_t to[20];
    struct mk_bytes data; /* the policy's memory, until it is asked again */
    uint32_t gas;         /* what it expects to use; the limit is twice that */
};
/** All zero: no bid and no quotes. */
struct searcher_answer {
    mk_u128_d pay; /* what the calls send to the settlement */
    struct searcher_call calls[SEARCHER_CALLS_MAX];
    size_t n_calls;
    struct searcher_quote quotes[SEARCHER_QUOTES_MAX]; /* gives, takes, most and price of each */
    size_t n_quotes;
    uint8_t run[SEARCHER_RUN_LEN]; /* the data of searcher_bid()'s call */
};

struct searcher_policy {
    /** Fills in *ret, which is zero before. A result other than 0 means no bid. */
    int (*decide)(struct searcher_policy *p, const struct searcher_view *v,
                  struct searcher_answer *ret);
    /** Called with each new report before the next decision. May be NULL. */
    void (*report)(struct searcher_policy *p, const struct searcher_report *r);
};

/** Runs the bot of a node file until it ends, and calls the policy on this thread. The bot is a
 * child process, `coalition` of PATH, which keeps the keys and ends with this process. MK_EIO: it
 * could not start, or has failed; it says why on standard error. */
int searcher_run(const char *node_file, struct searcher_policy *p, struct mk_fault *reterr);
/** The reference as a decide(): the best trade between two pools, or a desk's two quotes. */
int searcher_two_pools(struct searcher_policy *p, const struct searcher_view *v,
                       struct searcher_answer *ret);

/* --- the reference's arithmetic, which is exact ----------------------------------------------- */

/** Buys t of the token in one pool for x wei, and sells it in another for y. */
struct searcher_trade {
    const struct searcher_pool *buy, *sell;
    mk_u128_d t, x, y;
};
/** What a pool gives for x, and the least that it takes for t (which saturates). */
mk_u128_d searcher_out(mk_u128_d x, mk_u128_d reserve_in, mk_u128_d reserve_out, uint16_t fee_bps);
mk_u128_d searcher_need(mk_u128_d t, mk_u128_d reserve_in, mk_u128_d reserve_out, uint16_t fee_bps);
/** The best trade in this direction. False: none gains, or a reserve is 0 or has over 112 bits. */
bool searcher_best(struct searcher_trade *ret, const struct searcher_pool *buy,
                   const struct searcher_pool *sell);
/** The best over all pairs of one token among the first SEARCHER_POOLS_MAX; of equal ones, that
 * with the lesser addresses. */
bool searcher_detect(struct searcher_trade *ret, const struct searcher_pool *pools, size_t n);
/** What to offer: that share of what gas leaves of gross, but at least the reserve. 0: no bid. */
evm_wei searcher_pay(const struct searcher_view *v, evm_wei gross, uint16_t share_bps);
/** Makes *ret the bid for a trade. False: it is not worth one, and *ret stays. */
bool searcher_bid(struct searcher_answer *ret, const struct searcher_view *v,
                  const struct searcher_trade *trade, uint16_t share_bps);
/** The base fee after a block, by EIP-1559 with Ethereum's constants. */
evm_wei searcher_next_base_fee(evm_wei base_fee, uint64_t gas_used, uint64_t gas_limit);

enum { SEARCHER_GIVES_COIN, SEARCHER_GIVES_TOKEN, SEARCHER_SIDES };
/** A desk's quote for each side; `most` is 0 where it has none. Returns by how many basis points
 * they lean towards selling coins. */
int searcher_desk_quotes(struct searcher_quote ret[SEARCHER_SIDES], const struct searcher_desk *d,
                         const struct evm_address *wrapped);
/** What so many units of a token with these decimals are worth, rounded up. It saturates. */
evm_wei searcher_in_wei(mk_u128_d units, unsigned decimals, const struct price_decimal *price);
/** What a taker pays for a part of a quote, rounded up. */
mk_u128_d searcher_quote_cost(const struct searcher_quote *q, mk_u128_d amount);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SEARCHER_POLICY_H */
