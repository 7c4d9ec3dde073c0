/* submit.c - signs, replaces, cancels and broadcasts the transaction of one nonce (manager.h).
 *
 * Each step takes one result and starts the next call, so they stand here in reverse order. */
#include "evm/errors.h"
#include "evm/manager.h"

#include <coalition/service.h>

#include <inttypes.h>
#include <string.h>

#define SUBMIT_CANCEL_GAS 100000u /* if the node gives no estimate */

static bool submit_same_call(const struct evm_tx *a, const struct evm_tx *b)
{
    return a->creates == b->creates && (a->creates || evm_address_eq(&a->to, &b->to)) &&
           a->value == b->value && mk_bytes_eq(a->data, b->data);
}

static struct evm_tx submit_cancellation(const struct txmgr *x)
{
    return (struct evm_tx){.chain_id = x->call.chain_id, .to = x->account.address};
}

bool evm_submit_is_requested(const struct txmgr *x, const struct evm_tx *tx)
{
    return evm_txmgr_sends(x) && submit_same_call(&x->call, tx);
}

bool evm_submit_is_cancellation(const struct txmgr *x, const struct evm_tx *tx)
{
    const struct evm_tx nothing = submit_cancellation(x);

    return submit_same_call(&nothing, tx);
}

uint64_t evm_submit_expiry_ms(const struct txmgr *x)
{
    if (x->request.expires_ms != 0)
        return x->request.expires_ms;
    return x->goal == EVM_SEND_UNLIMITED ? UINT64_MAX : mk_wall_ms(x->env) + COA_HOUR_MS;
}

static bool submit_is_own(const struct txmgr *x)
{
    return evm_txmgr_sends(x) && x->own.held && x->entry->nonce == x->own.nonce;
}

static int submit_refused(struct txmgr *x, const json_t *error)
{
    const struct mk_fault cause = x->why;
    char address[EVM_ADDRESS_TEXT];

    if (!evm_error_is_about(error, EVM_TOPIC_FUNDS))
        return MK_EREFUSED;
    return mk_fault_from(&x->why, MK_EREFUSED, &cause, "%s; add funds to %s", cause.text,
                         evm_address_text(&x->account.address, address));
}

/* --- broadcasting ----------------------------------------------------------------------------- */

/** No node has the transaction, so its nonce is free again. */
static int submit_withdraw(struct txmgr *x, const json_t *error)
{
    int rv;

    evm_journal_remove(&x->journal, x->entry);
    rv = evm_journal_save(&x->journal, &x->why);
    if (rv != 0)
        return rv;
    x->own.held = false;
    return submit_refused(x, error);
}

static int submit_got_answer(struct txmgr *x, json_t *result)
{
    const enum evm_error error = evm_error_of(result);
    const bool first = x->first_broadcast && !x->rpc.maybe_delivered;

    if (x->refused && x->rpc.temporary)
        return EVM_LATER;
    x->sent_nonce = x->entry->nonce;
    x->resend_ns = mk_now(x->env) + x->settings.replace_after_ms * MK_MS;
    if (!x->refused || error == EVM_ERROR_KNOWN) {
        if (submit_is_own(x))
            return mk_fault(&x->why, EVM_LATER, "it is not mined yet");
        return mk_fault(&x->why, EVM_LATER,
                        "the account's transaction with nonce %" PRIu64
                        " is not mined yet; see `coalition account follow --help`",
                        x->entry->nonce);
    }
    if (error == EVM_ERROR_NONCE_USED) {
        x->own.may_restart = x->own.may_restart || first;
        return EVM_LATER;
    }
    /* After an unknown error, a gateway may have passed the transaction on all the same. */
    if (first && (error == EVM_ERROR_INVALID || x->goal == EVM_SEND_UNLIMITED))
        return submit_withdraw(x, result);
    x->resend_ns = mk_now(x->env) + evm_txmgr_interval_ns(x);
    return evm_txmgr_report(x, EVM_LATER);
}

static int submit_broadcast(struct txmgr *x)
{
    const struct mk_bytes raw = x->entry->attempts.v[x->entry->attempts.n - 1];

    if (submit_is_own(x))
        x->owner->receipt.hash = evm_tx_hash(raw);
    return evm_txmgr_try(x, "eth_sendRawTransaction", json_pack("[o]", evm_json_data(raw)),
                         submit_got_answer);
}

/* --- signing ---------------------------------------------------------------------------------- */

static bool submit_affordable(struct txmgr *x, evm_wei ceiling)
{
    const bool reported = x->too_expensive;
    const char *file = x->request.account_file != NULL ? x->request.account_file : "ACCOUNT";
    const evm_wei gwei = x->prices.total / EVM_GWEI + (x->prices.total % EVM_GWEI != 0);
    const bool by_price = gwei > x->settings.max_gas_price_gwei;
    char text[EVM_AMOUNT_TEXT];

    x->too_expensive = x->prices.total > ceiling;
    if (!x->too_expensive)
        return true;
    if (x->prices.total <= evm_fees_ceiling(&x->settings, 0, x->draft.gas))
        mk_fault(&x->limit, 0, "the fee is above this transaction's limit of %s ether",
                 evm_ether_text(ceiling * x->draft.gas, text));
    else
        mk_fault(&x->limit, 0,
                 "the %s of %s gwei is above the limit of %" PRIu64 " (set %s in %s.toml)",
                 by_price ? "gas price" : "fee",
                 evm_wei_text(by_price ? gwei : gwei * x->draft.gas, text),
                 by_price ? x->settings.max_gas_price_gwei : x->settings.max_fee_gwei,
                 by_price ? "max_gas_price_gwei" : "max_fee_gwei", file);
    if (!reported)
        evm_txmgr_report(x, mk_fault_from(&x->why, 0, &x->limit, "waiting: %s", x->limit.text));
    return false;
}

static int submit_sign(struct txmgr *x)
{
    evm_journal_sign(&x->journal, x->entry, &x->draft, &x->account);
    return evm_journal_save(&x->journal, &x->why);
}

static int submit_first(struct txmgr *x)
{
    const evm_wei ceiling = evm_fees_ceiling(&x->settings, x->request.max_fee, x->draft.gas);
    const struct evm_entry entry = {.nonce = x->draft.nonce,
                                    .operation = x->operation,
                                    .max_fee = x->request.max_fee,
                                    .expires_ms = evm_submit_expiry_ms(x),
                                    .first_block = x->head,
                                    .acknowledged = !evm_txmgr_sends(x)};
    int rv;

    if (!submit_affordable(x, ceiling))
        return EVM_LATER;
    evm_fees_offer(&x->draft, NULL, &x->prices, ceiling);
    for (unsigned i = 0; i < x->request.tx.replace && i < EVM_ATTEMPTS_MAX; i++) {
        struct evm_tx raised = x->draft;

        if (evm_fees_offer(&raised, &x->draft, &x->prices, ceiling))
            x->draft = raised;
    }
    x->entry = evm_journal_add(&x->journal, &entry);
    rv = submit_sign(x);
    if (rv != 0)
        return rv;
    x->own = (struct evm_reservation){evm_txmgr_sends(x), entry.nonce, .offered = true};
    x->first_broadcast = true;
    x->pause_ns = EVM_PAUSE_MIN_NS;
    return submit_broadcast(x);
}

static bool submit_is_stuck(const struct txmgr *x, const struct evm_tx *last)
{
    const uint64_t now_ms = mk_wall_ms(x->env);

    return last->max_fee < x->prices.total || now_ms < x->entry->signed_ms ||
           now_ms - x->entry->signed_ms >= x->settings.replace_after_ms;
}

static int submit_replacement(struct txmgr *x)
{
    const size_t n = x->entry->attempts.n;
    const struct evm_tx last = evm_entry_tx(x->entry, n - 1);
    const bool cancels = evm_submit_is_cancellation(x, &x->draft);
    const bool differs = !submit_same_call(&last, &x->draft);
    const evm_wei ceiling =
        evm_fees_ceiling(&x->settings, cancels ? 0 : x->entry->max_fee, x->draft.gas);
    const bool outbids = evm_fees_offer(&x->draft, &last, &x->prices, ceiling);
    const bool useful =
        submit_affordable(x, ceiling) && outbids && (differs || submit_is_stuck(x, &last));
    struct evm_word hash;
    int rv;

    /* A cancellation is signed even if it cannot outbid: the node may have dropped the original.
     * Half of an entry's attempts are reserved for it. */
    if (!(useful || (cancels && differs)) || n >= EVM_ATTEMPTS_MAX / (cancels ? 1 : 2))
        return submit_broadcast(x);
    rv = submit_sign(x);
    if (rv != 0)
        return rv;
    x->own.offered = x->own.offered || submit_is_own(x);
    hash = evm_tx_hash(x->entry->attempts.v[n]);
    evm_txmgr_report(x, mk_fault(&x->why, 0, "%s the transaction of nonce %" PRIu64 " with 0x%s",
                                 cancels ? "cancelling" : "replacing", last.nonce, MK_HEX(&hash)));
    return submit_broadcast(x);
}

static int submit_got_price(struct txmgr *x, json_t *result)
{
    if (evm_json_get_quantity(&x->prices.total, result) != 0)
        return evm_txmgr_malformed(x);
    return x->entry == NULL ? submit_first(x) : submit_replacement(x);
}

static int submit_got_gas(struct txmgr *x, json_t *result)
{
    uint64_t gas = SUBMIT_CANCEL_GAS;

    if (x->refused && x->rpc.temporary)
        return EVM_LATER;
    if (x->refused && x->entry == NULL)
        return submit_refused(x, result);
    if (x->refused && !evm_submit_is_cancellation(x, &x->draft)) {
        x->own.offered = true; /* the new data would revert, so the pending transaction stays */
        return EVM_LATER;
    }
    if (!x->refused && evm_json_get_u64(&gas, result) != 0)
        return evm_txmgr_malformed(x);
    x->draft.gas = mk_add_sat(gas, gas / 4);
    return evm_txmgr_ask(x, "eth_gasPrice", NULL, submit_got_price);
}

static int submit_draft(struct txmgr *x, struct evm_tx tx, uint64_t nonce)
{
    x->draft = tx;
    x->draft.nonce = nonce;
    if (tx.gas != 0)
        return evm_txmgr_ask(x, "eth_gasPrice", NULL, submit_got_price);
    return evm_txmgr_try(x, "eth_estimateGas",
                         json_pack("[{soso*soso}o]", "from", evm_json_address(&x->account.address),
                                   "to", tx.creates ? NULL : evm_json_address(&tx.to), "value",
                                   evm_json_quantity(tx.value), "data", evm_json_data(tx.data),
                                   evm_json_quantity(x->head)),
                         submit_got_gas);
}

/* --- choosing what to send -------------------------------------------------------------------- */

int evm_submit_again(struct txmgr *x, struct evm_entry *entry)
{
    const struct evm_tx last = evm_entry_tx(entry, entry->attempts.n - 1);
    const bool sent = x->resend_ns != 0 && x->sent_nonce == entry->nonce;
    const bool expired = mk_wall_ms(x->env) >= entry->expires_ms;
    const bool lags = entry->used_block > x->head; /* or the chain has become shorter */

    x->entry = entry;
    x->first_broadcast = false;
    if (expired && !evm_submit_is_cancellation(x, &last))
        return submit_draft(x, submit_cancellation(x), entry->nonce);
    if (sent && mk_now(x->env) < x->resend_ns)
        return EVM_LATER;
    if (entry->used_block != 0 && !lags)
        evm_txmgr_report(x, mk_fault(&x->why, 0,
                                     "a reorganisation removed the transaction of nonce %" PRIu64
                                     "; sending it again",
                                     entry->nonce));
    if (entry->used_block != 0 && !sent)
        return submit_broadcast(x);
    if (submit_is_own(x) && !x->own.offered && !expired && !submit_same_call(&last, &x->call))
        return submit_draft(x, x->call, entry->nonce);
    return submit_draft(x, last, entry->nonce);
}

static int submit_got_pending(struct txmgr *x, json_t *result)
{
    uint64_t pending;

    if (evm_json_get_u64(&pending, result) != 0)
        return evm_txmgr_malformed(x);
    if (x->goal == EVM_CANCEL)
        return pending > x->nonce ? submit_draft(x, submit_cancellation(x), x->nonce)
                                  : EVM_SUCCEEDED;
    if (pending <= x->nonce || x->request.tx.replace > 0)
        return submit_draft(x, x->call, x->nonce);
    if (x->goal == EVM_SEND_UNLIMITED && evm_journal_at(&x->journal, pending) == NULL)
        return submit_draft(x, x->call, pending);
    /* Queueing behind it would leave a gap in the nonces if it were dropped. */
    return evm_txmgr_report(
        x, mk_fault(&x->why, EVM_LATER,
                    "waiting for another transaction of this account; if it is stuck, use "
                    "`coalition account follow --cancel`"));
}

int evm_submit_new(struct txmgr *x)
{
    const char *file = x->request.account_file;

    x->entry = NULL;
    if (evm_txmgr_sends(x) && file != NULL && x->journal.path == NULL)
        return mk_fault(&x->why, MK_EINVALID,
                        "no journal can be kept beside %s, so a restart could pay twice; use a "
                        "regular account file, and if its folder is read-only, set `journal` in "
                        "%s.toml",
                        file, file);
    if (evm_txmgr_sends(x) && !x->has_limits)
        return mk_fault(&x->why, MK_EINVALID,
                        "chain %" PRIu64 " has no default fee limits; set max_gas_price_gwei and "
                        "max_fee_gwei in %s.toml",
                        x->call.chain_id, file != NULL ? file : "ACCOUNT");
    if (mk_wall_ms(x->env) >= evm_submit_expiry_ms(x))
        return mk_fault(&x->why, MK_EREFUSED, "the transaction expired before it could be sent");
    return evm_txmgr_ask(x, "eth_getTransactionCount",
                         json_pack("[os]", evm_json_address(&x->account.address), "pending"),
                         submit_got_pending);
}
