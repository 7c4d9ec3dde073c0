/* outcome.c - finds out which transaction used the request's nonce (manager.h). */
#include "evm/manager.h"

#define OUTCOME_SEARCH_MAX 256u /* blocks */
#define OUTCOME_REORG_DEPTH 32u /* a transaction can land below the head at which it was signed */

static int outcome_next_receipt(struct txmgr *x);

/** Releases the nonce. If a reorganisation frees it, it is cancelled and not sent again. */
static int outcome_fail(struct txmgr *x, int status, const char *what)
{
    const bool restarts = x->own.may_restart && status == MK_EREFUSED;
    int rv;

    x->entry->acknowledged = true;
    x->entry->expires_ms = EVM_EXPIRED;
    rv = evm_journal_save(&x->journal, &x->why);
    if (rv != 0)
        return rv;
    x->own = (struct evm_reservation){0};
    mk_fault(&x->why, status, "transaction 0x%s %s", MK_HEX(&x->owner->receipt.hash), what);
    if (!restarts)
        return status;
    x->owner->resumed = false;
    return evm_txmgr_report(x, EVM_LATER);
}

/* --- without a receipt ------------------------------------------------------------------------ */

static int outcome_wait(struct txmgr *x)
{
    return mk_fault(&x->why, EVM_LATER, "the node has no receipt yet");
}

static bool outcome_is_listed(const struct evm_entry *entry, const json_t *hashes)
{
    for (size_t i = 0; i < entry->attempts.n; i++) {
        const struct evm_word own = evm_tx_hash(entry->attempts.v[i]);
        struct evm_word hash;

        for (size_t k = 0; k < json_array_size(hashes); k++)
            if (evm_json_get_exact(hash.b, sizeof hash.b, json_array_get(hashes, k)) == 0 &&
                evm_word_eq(&hash, &own))
                return true;
    }
    return false;
}

static int outcome_ask_block(struct txmgr *x, const struct mk_id *hash, evm_step *next)
{
    return evm_txmgr_ask(x, "eth_getBlockByHash",
                         json_pack("[ob]", evm_json_data(MK_ID_BYTES(hash)), 0), next);
}

/* A missing receipt proves nothing, since a node's index may lag. The blocks themselves do. */
static int outcome_got_ancestor(struct txmgr *x, json_t *block)
{
    const json_t *hashes = json_object_get(block, "transactions");
    struct mk_id parent;

    if (!json_is_array(hashes) || !evm_round_hash(&parent, block, "parentHash") ||
        outcome_is_listed(x->entry, hashes))
        return outcome_wait(x);
    x->searched++;
    if (mk_sub_sat(x->head, x->searched) <= mk_sub_sat(x->entry->first_block, OUTCOME_REORG_DEPTH))
        return outcome_fail(x, MK_EREFUSED, "lost its nonce to another transaction of the account");
    if (x->searched == OUTCOME_SEARCH_MAX)
        return outcome_fail(x, MK_EUNKNOWN,
                            "is unknown to the node, but its nonce is used; check the account's "
                            "history before you try again");
    return outcome_ask_block(x, &parent, outcome_got_ancestor);
}

/* The round read the nonce by the block's number, which a reorganisation may have reassigned. */
static int outcome_got_nonce(struct txmgr *x, json_t *result)
{
    uint64_t nonce;

    if (evm_json_get_u64(&nonce, result) != 0 || nonce <= x->entry->nonce)
        return outcome_wait(x);
    x->searched = 0;
    return outcome_ask_block(x, &x->head_hash, outcome_got_ancestor);
}

static int outcome_search(struct txmgr *x)
{
    if (x->own.missing_ns == 0)
        x->own.missing_ns = mk_now(x->env);
    if (mk_now(x->env) - x->own.missing_ns < evm_txmgr_interval_ns(x))
        return outcome_wait(x);
    x->own.missing_ns = 0;
    return evm_txmgr_ask(x, "eth_getTransactionCount",
                         json_pack("[o{so}]", evm_json_address(&x->account.address), "blockHash",
                                   evm_json_data(MK_ID_BYTES(&x->head_hash))),
                         outcome_got_nonce);
}

/* --- with a receipt --------------------------------------------------------------------------- */

static int outcome_conclude(struct txmgr *x)
{
    const struct evm_tx tx = evm_entry_tx(x->entry, x->attempt);

    x->owner->receipt.hash = evm_tx_hash(x->entry->attempts.v[x->attempt]);
    if (evm_submit_is_cancellation(x, &tx) && !evm_submit_is_requested(x, &tx))
        return outcome_fail(x, MK_EREFUSED, "cancelled the request before it was mined");
    if (x->reverted)
        return outcome_fail(x, MK_EREFUSED, "reverted");
    x->owner->data = mk_arena_bytes(&x->arena, tx.data);
    return EVM_SUCCEEDED;
}

/* A node may still serve the receipt of a block that was replaced. */
static int outcome_got_block(struct txmgr *x, json_t *block)
{
    struct mk_id hash;

    if (!evm_round_hash(&hash, block, "hash"))
        return outcome_wait(x);
    return mk_id_eq(&hash, &x->receipt_block) ? outcome_conclude(x) : outcome_next_receipt(x);
}

static evm_wei outcome_amount(const json_t *receipt, const char *key, evm_wei otherwise)
{
    evm_wei amount;

    return evm_json_get_quantity(&amount, json_object_get(receipt, key)) == 0 ? amount : otherwise;
}

static int outcome_got_receipt(struct txmgr *x, json_t *result)
{
    const struct evm_tx tx = evm_entry_tx(x->entry, x->attempt);
    struct evm_receipt *r = &x->owner->receipt;
    uint64_t succeeded;

    if (json_is_null(result))
        return outcome_next_receipt(x);
    if (evm_json_get_u64(&succeeded, json_object_get(result, "status")) != 0 ||
        evm_json_get_u64(&r->block, json_object_get(result, "blockNumber")) != 0 ||
        evm_json_get_u64(&r->gas_used, json_object_get(result, "gasUsed")) != 0 ||
        !evm_round_hash(&x->receipt_block, result, "blockHash"))
        return evm_txmgr_malformed(x);
    x->reverted = succeeded == 0;
    if (tx.creates && !x->reverted &&
        evm_json_get_exact(r->contract.b, sizeof r->contract.b,
                           json_object_get(result, "contractAddress")) != 0)
        return evm_txmgr_malformed(x);
    x->owner->fee = r->gas_used * outcome_amount(result, "effectiveGasPrice", tx.max_fee) +
                    outcome_amount(result, "l1Fee", 0);
    if (mk_id_eq(&x->receipt_block, &x->head_hash))
        return outcome_conclude(x);
    return evm_txmgr_ask(x, "eth_getBlockByNumber",
                         json_pack("[ob]", evm_json_quantity(r->block), 0), outcome_got_block);
}

static int outcome_next_receipt(struct txmgr *x)
{
    struct evm_word hash;

    if (x->attempt == 0)
        return outcome_search(x);
    hash = evm_tx_hash(x->entry->attempts.v[--x->attempt]);
    return evm_txmgr_ask(x, "eth_getTransactionReceipt",
                         json_pack("[o]", evm_json_data(MK_ID_BYTES(&hash))), outcome_got_receipt);
}

int evm_outcome_find(struct txmgr *x, struct evm_entry *entry)
{
    x->entry = entry;
    x->attempt = entry->attempts.n;
    x->too_expensive = false;
    x->resend_ns = 0; /* so that it is resent at once if it leaves the chain */
    return outcome_next_receipt(x);
}
