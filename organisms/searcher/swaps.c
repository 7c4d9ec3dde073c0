/* swaps.c - see swaps.h. */
#include "searcher/swaps.h"
#include "searcher/calls.h"
#include "searcher/lines.h"

#include <string.h>

struct swap {
    struct evm_word tx;
    bool counts; /* it is of the wrapped coin, and kept to Uniswap's fee */
    struct searcher_pool before, after;
};
struct block {
    uint64_t number;
    struct swap *swaps;
    size_t n;
};

static struct swap swaps_read(struct web_reader *j, const json_t *o,
                              const struct evm_address *wrapped)
{
    static const char *const before[] = {"reserve0", "reserve1"};
    static const char *const after[] = {"balance0_after", "balance1_after"};
    struct swap s = {.before.fee_bps = SEARCHER_UNISWAP_FEE_BPS};
    struct evm_address tokens[2] = {0};
    unsigned coin;

    web_read_fixed(j, &s.tx, sizeof s.tx, o, "tx");
    web_read_fixed(j, s.before.address, sizeof s.before.address, o, "pair");
    web_read_fixed(j, &tokens[0], sizeof tokens[0], o, "token0");
    web_read_fixed(j, &tokens[1], sizeof tokens[1], o, "token1");
    coin = !evm_address_eq(&tokens[0], wrapped);
    s.counts = evm_address_eq(&tokens[coin], wrapped) &&
               !json_is_false(json_object_get(o, "k_holds_30bps"));
    memcpy(s.before.token, tokens[!coin].b, sizeof s.before.token);
    s.after = s.before;
    s.before.coin = searcher_json_amount(j, o, before[coin]);
    s.before.amount = searcher_json_amount(j, o, before[!coin]);
    s.after.coin = searcher_json_amount(j, o, after[coin]);
    s.after.amount = searcher_json_amount(j, o, after[!coin]);
    return s;
}

/** The least token above `last`, which may be NULL; NULL if there is none. */
static const uint8_t *swaps_next_token(const struct block *b, const uint8_t *last)
{
    const uint8_t *next = NULL;

    for (size_t i = 0; i < b->n; i++) {
        const struct searcher_pool *p = &b->swaps[i].before;

        if ((last == NULL || memcmp(p->token, last, sizeof p->token) > 0) &&
            (next == NULL || memcmp(p->token, next, sizeof p->token) < 0))
            next = p->token;
    }
    return next;
}

/** The place of the swap's pool, or n. */
static size_t swaps_find(const struct searcher_pool *pools, size_t n, const struct swap *s)
{
    size_t at = 0;

    while (at < n && memcmp(pools[at].address, s->before.address, sizeof pools[at].address) != 0)
        at++;
    return at;
}

static void swaps_play(struct searcher_replay *r, struct searcher_hindsight *h,
                       const struct block *b, struct searcher_pool *pools)
{
    bool changed = true;

    for (size_t i = 0; i < b->n; i++) {
        const size_t at = swaps_find(pools, h->n_pools, &b->swaps[i]);
        struct searcher_trade trade = {0};

        if (at < h->n_pools) {
            pools[at] = b->swaps[i].after;
            changed = true;
        }
        if (!changed || (i + 1 < b->n && evm_word_eq(&b->swaps[i].tx, &b->swaps[i + 1].tx)))
            continue;
        changed = false;
        if (r->state != NULL)
            r->state(r, b->number, pools, h->n_pools);
        searcher_detect(&trade, pools, h->n_pools);
        h->at_end = trade.y - trade.x;
        if (h->at_end > h->best.y - h->best.x) {
            h->best = trade;
            h->after_swap = i;
        }
    }
    r->token(r, h);
}

void searcher_replay_block(struct searcher_replay *r, struct web_reader *j)
{
    const json_t *list = web_read_list(j, j->root, "swaps");
    struct block b = {web_read_number(j, j->root, "block"), .n = json_array_size(list)};
    const uint8_t *token = NULL;
    struct searcher_pool *pools;

    if (b.n > SEARCHER_POOLS_MAX) {
        web_reader_fail(j, "swaps", "a block has at most 1,024");
        return;
    }
    pools = mk_arena_take(j->arena, b.n * sizeof *pools);
    b.swaps = mk_arena_take(j->arena, b.n * sizeof *b.swaps);
    for (size_t i = 0; i < b.n; i++)
        b.swaps[i] = swaps_read(j, json_array_get(list, i), &r->wrapped);
    while (!j->failed && (token = swaps_next_token(&b, token)) != NULL) {
        struct searcher_hindsight h = {b.number, searcher_address(token)};

        for (const struct swap *s = b.swaps; s < b.swaps + b.n; s++) {
            if (s->counts && memcmp(s->before.token, token, sizeof s->before.token) == 0 &&
                swaps_find(pools, h.n_pools, s) == h.n_pools)
                pools[h.n_pools++] = s->before;
        }
        if (h.n_pools > 1)
            swaps_play(r, &h, &b, pools);
    }
}
