/* head.c - polls the chain's newest block, with the account and a desk's inventory at it. */
#include "searcher/bot.h"

#include <inttypes.h>

#define POLLS_A_SLOT 24u

/* The calls of the batch. The last are about a maker's desk, or the contract's wrapped(). */
enum {
    HEAD_BLOCK,
    HEAD_NONCE,
    HEAD_PENDING,
    HEAD_BALANCE,
    HEAD_COIN,
    HEAD_AMOUNT,
    HEAD_DECIMALS,
    HEAD_STANDING
};

static bool head_read_contract(struct searcher_bot *b, const json_t *results)
{
    if (b->maker != NULL)
        return searcher_get_number(&b->desk.coin, json_array_get(results, HEAD_COIN), 0) &&
               searcher_get_number(&b->desk.amount, json_array_get(results, HEAD_AMOUNT), 0);
    return b->settings.wrapped.n > 0 ||
           searcher_get_address(&b->terms.wrapped, json_array_get(results, HEAD_COIN), 0);
}

/** With wrong decimals a quote would give one side of the inventory away. */
static bool head_check_decimals(struct searcher_bot *b, const json_t *results)
{
    mk_u128_d stated = b->desk.decimals;

    searcher_get_number(&stated, json_array_get(results, HEAD_DECIMALS), 0);
    if (stated != b->desk.decimals)
        return searcher_trouble(b, "decimals: the token has %u, not %u; correct the setting",
                                (unsigned)stated, b->desk.decimals);
    return true;
}

static bool head_read(struct searcher_bot *b, const json_t *results)
{
    struct searcher_head *h = &b->head;
    uint64_t pending;

    if (evm_block_read(&h->block, json_array_get(results, HEAD_BLOCK), NULL) != 0 ||
        evm_json_get_u64(&h->nonce, json_array_get(results, HEAD_NONCE)) != 0 ||
        evm_json_get_u64(&pending, json_array_get(results, HEAD_PENDING)) != 0)
        return searcher_trouble(b, "rpc: the node's head or nonce is malformed");
    h->block.txs = NULL;
    if (evm_json_get_quantity(&h->balance, json_array_get(results, HEAD_BALANCE)) != 0)
        h->balance = SEARCHER_SATURATED; /* as on test chains */
    if (!head_read_contract(b, results))
        return searcher_trouble(
            b, "rpc: `contract`, `wrapped` or `token` does not answer; is it on this chain?");
    if (pending > h->nonce && b->maker == NULL)
        searcher_trouble(
            b, "account: it is in use elsewhere; bids take the parent's nonce %" PRIu64, h->nonce);
    searcher_standing_hear(&b->standing, results, HEAD_STANDING);
    return b->maker == NULL || head_check_decimals(b, results);
}

static void head_answered(struct evm_rpc *rpc, int status, json_t *results,
                          const struct mk_fault *fault)
{
    struct searcher_bot *b = mk_container_of(rpc, struct searcher_bot, head.rpc);

    b->head.reading = false;
    b->head.again_ms = searcher_now_ms(b) + b->base.clock.slot_ms / POLLS_A_SLOT;
    b->head.slot = status == 0 && head_read(b, results) ? b->round.slot : 0;
    if (status != 0)
        searcher_trouble(b, "rpc: %s", fault->text);
    lattice_wake(&b->base);
}

static void head_add_call(json_t *batch, json_t *call)
{
    evm_batch_add(batch, "eth_call", json_pack("[os]", call, "latest"));
}

static void head_ask(struct searcher_bot *b)
{
    json_t *batch = json_array(), *account = evm_json_address(&b->account.address);

    evm_batch_add(batch, "eth_getBlockByNumber", json_pack("[sb]", "latest", false));
    evm_batch_add(batch, "eth_getTransactionCount", json_pack("[Os]", account, "latest"));
    evm_batch_add(batch, "eth_getTransactionCount", json_pack("[Os]", account, "pending"));
    evm_batch_add(batch, "eth_getBalance", json_pack("[os]", account, "latest"));
    if (b->maker != NULL) {
        head_add_call(batch, searcher_balance_call(&b->terms.wrapped, &b->terms.contract));
        head_add_call(batch, searcher_balance_call(&b->desk.token, &b->terms.contract));
        head_add_call(batch, searcher_read_call(&b->desk.token, "decimals()", NULL));
        searcher_standing_ask(b, batch);
    } else if (b->settings.wrapped.n == 0) {
        head_add_call(batch, searcher_read_call(&b->terms.contract, "wrapped()", NULL));
    }
    b->head.reading = true;
    b->head.rpc.done = head_answered;
    evm_batch_start(b->base.loop, &b->head.rpc, b->rpc_url, batch, b->base.clock.slot_ms);
}

bool searcher_head_step(struct searcher_bot *b)
{
    const uint64_t slot = b->round.slot, due = searcher_block_time(b, slot - 1);
    const struct searcher_head *h = &b->head;

    if (!h->reading && lattice_reached(&b->base, h->again_ms))
        head_ask(b);
    if (h->slot != slot)
        return false;
    /* Early in a slot the last block may still be on its way. */
    if (h->block.time < due &&
        lattice_reached(&b->base, lattice_time_ms(&b->base.clock, slot, b->pool_ms)))
        searcher_trouble(b, "rpc: head is %" PRIu64 " s old", due - h->block.time);
    return h->block.time >= due;
}
