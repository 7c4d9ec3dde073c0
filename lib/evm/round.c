/* round.c - reads the chain, updates the journal, and decides what a round does (manager.h).
 *
 * Each step takes one result and starts the next call, so they stand here in reverse order. */
#include "evm/errors.h"
#include "evm/manager.h"

#include <coalition/service.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <inttypes.h>

#define ROUND_FINAL_DEPTH 128u /* blocks, where the node does not know the tag `finalized` */

bool evm_round_hash(struct mk_id *ret, const json_t *object, const char *key)
{
    return evm_json_get_exact(ret->b, sizeof ret->b, json_object_get(object, key)) == 0;
}

/* --- deciding --------------------------------------------------------------------------------- */

static bool round_resumes(const struct txmgr *x, const struct evm_entry *entry)
{
    struct evm_tx last;

    if (!mk_id_eq(&entry->operation, &x->operation))
        return false;
    if (!entry->acknowledged)
        return true;
    /* Whoever repeats a call that a reorganisation has undone wants it once, not twice. */
    last = evm_entry_tx(entry, entry->attempts.n - 1);
    return entry->nonce >= x->nonce && entry->used_block <= x->head &&
           evm_submit_is_requested(x, &last);
}

static int round_resume(struct txmgr *x, struct evm_entry *entry)
{
    int rv;

    entry->acknowledged = false;
    entry->max_fee = x->request.max_fee;
    entry->expires_ms = evm_submit_expiry_ms(x);
    rv = evm_journal_save(&x->journal, &x->why);
    if (rv != 0)
        return rv;
    x->own = (struct evm_reservation){true, entry->nonce, .offered = x->request.resume_only,
                                      .may_restart = entry->nonce < x->nonce};
    x->owner->resumed = true;
    x->owner->receipt.hash = evm_tx_hash(entry->attempts.v[entry->attempts.n - 1]);
    return evm_txmgr_report(x, mk_fault(&x->why, 0, "resuming the earlier transaction 0x%s",
                                        MK_HEX(&x->owner->receipt.hash)));
}

static int round_send(struct txmgr *x, struct evm_entry *next)
{
    struct evm_entry *own;
    int rv = 0;

    for (size_t i = 0; rv == 0 && !x->own.held && i < x->journal.n; i++)
        if (round_resumes(x, &x->journal.v[i]))
            rv = round_resume(x, &x->journal.v[i]);
    if (rv != 0)
        return rv;
    if (!x->own.held && x->request.resume_only)
        return mk_fault(&x->why, MK_ENOTFOUND, "there is no transaction to resume");
    if (!x->own.held)
        return next != NULL ? evm_submit_again(x, next) : evm_submit_new(x);
    own = evm_journal_at(&x->journal, x->own.nonce);
    if (own == NULL || !mk_id_eq(&own->operation, &x->operation)) {
        x->own.held = false;
        return mk_fault(&x->why, MK_EUNKNOWN,
                        "transaction 0x%s was removed from the journal; look it up before you "
                        "try again",
                        MK_HEX(&x->owner->receipt.hash));
    }
    if (own->nonce >= x->nonce)
        return evm_submit_again(x, next != NULL ? next : own);
    if (own->final || !x->settings.wait_until_final)
        return evm_outcome_find(x, own);
    mk_timer_start(x->env, &x->deadline, mk_now(x->env) + COA_HOUR_MS * MK_MS);
    return evm_txmgr_report(
        x,
        mk_fault(&x->why, EVM_LATER, "waiting until block %" PRIu64 " is final", own->used_block));
}

static int round_follow(struct txmgr *x)
{
    size_t open = 0;

    for (size_t i = 0; i < x->journal.n; i++)
        open += !x->journal.v[i].final;
    if (open == 0)
        return EVM_SUCCEEDED;
    mk_fault(&x->why, 0, "transactions that are not final yet: %zu", open);
    return x->goal == EVM_FOLLOW ? EVM_LATER : evm_txmgr_report(x, EVM_LATER);
}

static int round_decide(struct txmgr *x)
{
    struct evm_entry *next = evm_journal_at(&x->journal, x->nonce);
    const int rv = evm_journal_save(&x->journal, &x->why);

    if (rv != 0)
        return rv;
    if (evm_txmgr_sends(x))
        return round_send(x, next);
    if (next != NULL)
        return evm_submit_again(x, next);
    return x->goal == EVM_CANCEL ? evm_submit_new(x) : round_follow(x);
}

/* --- finality --------------------------------------------------------------------------------- */

static bool round_awaits_finality(const struct txmgr *x, const struct evm_entry *entry)
{
    return !entry->final && entry->nonce < x->nonce;
}

/* This compares hashes, because few nodes keep the state of a rollup's finalized block. */
static int round_got_used_block(struct txmgr *x, json_t *block)
{
    struct mk_id hash;

    if (!evm_round_hash(&hash, block, "hash"))
        return round_decide(x);
    if (mk_id_eq(&hash, &x->entry->used_hash)) {
        for (size_t i = 0; i < x->journal.n; i++)
            if (x->journal.v[i].nonce <= x->entry->nonce)
                x->journal.v[i].final = true;
    } else {
        x->entry->used_block = x->head;
        x->entry->used_hash = x->head_hash;
    }
    return round_decide(x);
}

static int round_got_finalized(struct txmgr *x, json_t *block)
{
    uint64_t number;

    if (x->refused && x->rpc.temporary && evm_error_of(block) != EVM_ERROR_LAG)
        return round_decide(x);
    if (evm_json_get_u64(&number, json_object_get(block, "number")) != 0)
        number = mk_sub_sat(x->head, ROUND_FINAL_DEPTH);
    x->entry = NULL;
    for (size_t i = 0; i < x->journal.n; i++)
        if (round_awaits_finality(x, &x->journal.v[i]) && x->journal.v[i].used_block <= number)
            x->entry = &x->journal.v[i];
    if (x->entry == NULL)
        return round_decide(x);
    return evm_txmgr_try(x, "eth_getBlockByNumber",
                         json_pack("[ob]", evm_json_quantity(x->entry->used_block), 0),
                         round_got_used_block);
}

/* --- reading the chain ------------------------------------------------------------------------ */

static int round_got_nonce(struct txmgr *x, json_t *result)
{
    bool awaits = false;
    int rv;

    if (evm_json_get_u64(&x->nonce, result) != 0)
        return evm_txmgr_malformed(x);
    rv = evm_journal_load(&x->journal, &x->why);
    if (rv != 0)
        return rv;
    if (!x->own.held)
        evm_journal_prune(&x->journal, mk_wall_ms(x->env));
    for (size_t i = 0; i < x->journal.n; i++) {
        struct evm_entry *entry = &x->journal.v[i];

        if (x->goal == EVM_CANCEL && entry->nonce >= x->nonce)
            entry->expires_ms = EVM_EXPIRED;
        if (entry->nonce < x->nonce && entry->used_block == 0) {
            entry->used_block = x->head;
            entry->used_hash = x->head_hash;
        } else if (round_awaits_finality(x, entry)) {
            awaits = true;
        }
    }
    if (!awaits || mk_now(x->env) < x->finality_ns)
        return round_decide(x);
    x->finality_ns = mk_now(x->env) + evm_txmgr_interval_ns(x);
    return evm_txmgr_try(x, "eth_getBlockByNumber", json_pack("[sb]", "finalized", 0),
                         round_got_finalized);
}

/* Later calls name this block: behind a load balancer, "latest" differs from call to call. */
static int round_got_head(struct txmgr *x, json_t *block)
{
    if (json_is_null(block))
        return mk_fault(&x->why, EVM_LATER, "the node has no latest block");
    if (evm_json_get_u64(&x->head, json_object_get(block, "number")) != 0 ||
        !evm_round_hash(&x->head_hash, block, "hash"))
        return evm_txmgr_malformed(x);
    x->prices.dynamic =
        evm_json_get_quantity(&x->prices.base, json_object_get(block, "baseFeePerGas")) == 0;
    return evm_txmgr_ask(
        x, "eth_getTransactionCount",
        json_pack("[oo]", evm_json_address(&x->account.address), evm_json_quantity(x->head)),
        round_got_nonce);
}

static void round_locate_journal(struct txmgr *x)
{
    const char *file = x->request.account_file;
    const bool chosen = x->settings.journal.n > 0;
    const char *folder = chosen ? mk_files_beside(&x->round_arena, file, x->settings.journal)
                                : mk_arena_printf(&x->round_arena, "%s.journal", file);

    x->journal.lock_path = file;
    if (chosen || evm_journal_fits_beside(file, folder))
        x->journal.path = mk_arena_printf(&x->arena, "%s/%" PRIu64 "-%s", folder, x->call.chain_id,
                                          MK_HEX(&x->account.address));
}

static int round_got_genesis(struct txmgr *x, json_t *block)
{
    if (!evm_round_hash(&x->journal.genesis, block, "hash")) /* the node may have pruned it */
        x->journal.genesis = (struct mk_id){{0}};
    x->identified = true;
    return evm_round_start(x);
}

static int round_got_chain(struct txmgr *x, json_t *result)
{
    const int rv = x->call.chain_id != 0 ? evm_chain_check(result, x->call.chain_id, &x->why) : 0;

    if (rv != 0)
        return rv;
    if (evm_json_get_u64(&x->call.chain_id, result) != 0)
        return evm_txmgr_malformed(x);
    x->owner->receipt.chain_id = x->call.chain_id;
    return evm_txmgr_try(x, "eth_getBlockByNumber", json_pack("[sb]", "0x0", 0), round_got_genesis);
}

/* Each round reads the settings, so a raised limit frees a transaction that is already waiting. */
int evm_round_start(struct txmgr *x)
{
    int rv;

    mk_arena_done(&x->round_arena);
    rv = evm_settings_load(x->env, &x->settings, x->request.account_file, &x->round_arena, &x->why);
    if (rv != 0)
        return rv;
    if (x->goal == EVM_SEND_UNLIMITED)
        x->settings.max_gas_price_gwei = x->settings.max_fee_gwei = UINT64_MAX;
    if (!x->identified)
        return evm_txmgr_ask(x, "eth_chainId", NULL, round_got_chain);
    if (x->request.account_file != NULL && x->journal.path == NULL)
        round_locate_journal(x);
    x->has_limits = evm_settings_complete(&x->settings, x->call.chain_id);
    return evm_txmgr_ask(x, "eth_getBlockByNumber", json_pack("[sb]", "latest", 0), round_got_head);
}
