/* watcher.c - finds a candidate's block on the chain, and reads what it earned (internal.h). The
 * second request names blocks by hash, so a reorganisation in between mixes nothing up. */
#include "evm/block.h"
#include "tally/internal.h"

#include <internal/cleanup.h>

#include <inttypes.h>

#define SYSTEM_TYPE_OP_STACK 0x7eu
#define SYSTEM_TYPE_ARBITRUM 0x6au
#define TIMEOUT_MIN_MS 2000u

#define WATCHER_OF(r) mk_container_of(r, struct tally_watcher, rpc)

static void watcher_ask(struct tally_watcher *w, json_t *batch)
{
    evm_batch_start(w->loop, &w->rpc, w->url, batch,
                    TIMEOUT_MIN_MS + w->content->clock.slot_ms / 2);
}

static int watcher_foreign(const struct tally_watcher *w, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_ECONFLICT,
                    "block %" PRIu64 " of the chain is not the accepted one, so nothing is paid",
                    w->candidate.number);
}

static int watcher_read_income(struct tally_watcher *w, const json_t *results,
                               struct mk_fault *reterr)
{
    const json_t *receipts = json_array_get(results, 2);
    evm_wei before, after, *fees = mk_arena_take(&w->arena, w->candidate.orders.n * sizeof *fees);

    if (evm_json_get_quantity(&before, json_array_get(results, 0)) != 0 ||
        evm_json_get_quantity(&after, json_array_get(results, 1)) != 0)
        return mk_fault(reterr, MK_EPROTOCOL, TALLY_CONTRACT_MISSING);
    for (size_t i = 0; i < w->ahead; i++) {
        uint64_t type = 0;

        /* A receipt without a type is not of a system transaction. */
        (void)evm_json_get_u64(&type, json_object_get(json_array_get(receipts, i), "type"));
        if (type != SYSTEM_TYPE_OP_STACK && type != SYSTEM_TYPE_ARBITRUM)
            return watcher_foreign(w, reterr);
    }
    for (size_t i = 0; i < w->candidate.orders.n; i++) {
        const json_t *receipt = json_array_get(receipts, w->ahead + i);
        uint64_t gas;

        if (evm_json_get_u64(&gas, json_object_get(receipt, "gasUsed")) != 0 ||
            evm_json_get_quantity(&fees[i], json_object_get(receipt, "effectiveGasPrice")) != 0)
            return mk_fault(reterr, MK_EPROTOCOL, "eth_getBlockReceipts: a receipt is missing");
        fees[i] *= gas;
    }
    w->seen.earned = after - before;
    w->seen.fees = (struct tally_fees){fees, w->candidate.orders.n};
    return tally_seen_check(&w->seen, &w->candidate, reterr) == 0 ? 0 : MK_ECONFLICT;
}

static void watcher_income_came(struct evm_rpc *r, int status, json_t *results,
                                const struct mk_fault *why)
{
    struct tally_watcher *w = WATCHER_OF(r);
    struct mk_fault fault = *why;

    w->done(w, status != 0 ? status : watcher_read_income(w, results, &fault), &fault);
}

static void watcher_ask_income(struct tally_watcher *w)
{
    json_t *batch = json_array(), *earned = tally_contract_earned(&w->content->settlement);

    evm_batch_add(batch, "eth_call",
                  json_pack("[Oo]", earned, evm_json_block(&w->candidate.parent)));
    evm_batch_add(batch, "eth_call", json_pack("[oo]", earned, evm_json_block(&w->seen.block)));
    evm_batch_add(batch, "eth_getBlockReceipts",
                  json_pack("[o]", evm_json_data(MK_ID_BYTES(&w->seen.block))));
    w->rpc.done = watcher_income_came;
    watcher_ask(w, batch);
}

static int watcher_read_block(struct tally_watcher *w, const json_t *results,
                              struct mk_fault *reterr)
{
    const struct atelier_candidate *c = &w->candidate;
    const uint64_t needed = c->number + w->content->confirmations;
    struct evm_block b;
    uint64_t head;

    MK_TRY(evm_chain_check(json_array_get(results, 0), w->content->chain_id, reterr));
    if (evm_json_get_u64(&head, json_array_get(results, 1)) != 0)
        return mk_fault(reterr, MK_EPROTOCOL, "eth_blockNumber: the result is no number");
    if (head < needed) {
        w->missing = needed - head;
        return MK_ESTALE;
    }
    MK_TRY(evm_block_read(&b, json_array_get(results, 2), reterr));
    if (!evm_word_eq(&b.parent, &c->parent) || b.time != c->time ||
        !evm_block_ends_with(&b, w->block.txs.v, w->block.txs.n))
        return watcher_foreign(w, reterr);
    w->seen.block = b.hash;
    w->ahead = json_array_size(b.txs) - w->block.txs.n;
    return 0;
}

static void watcher_block_came(struct evm_rpc *r, int status, json_t *results,
                               const struct mk_fault *why)
{
    struct tally_watcher *w = WATCHER_OF(r);
    struct mk_fault fault = *why;

    if (status == 0)
        status = watcher_read_block(w, results, &fault);
    if (status == 0)
        watcher_ask_income(w);
    else
        w->done(w, status, &fault);
}

void tally_watcher_start(struct tally_watcher *w, const struct atelier_candidate *c,
                         const struct atelier_block *b)
{
    json_t *batch = json_array();

    tally_watcher_stop(w);
    mk_datum_copy(&w->candidate, &atelier_candidate_type, c, &w->arena);
    mk_datum_copy(&w->block, &atelier_block_type, b, &w->arena);
    w->seen = (struct tally_seen){c->slot, c->number};
    evm_batch_add(batch, "eth_chainId", NULL);
    evm_batch_add(batch, "eth_blockNumber", NULL);
    evm_batch_add(batch, "eth_getBlockByNumber",
                  json_pack("[ob]", evm_json_quantity(c->number), false));
    w->rpc.done = watcher_block_came;
    watcher_ask(w, batch);
}

void tally_watcher_stop(struct tally_watcher *w)
{
    evm_rpc_cancel(&w->rpc);
    mk_arena_done(&w->arena);
}
