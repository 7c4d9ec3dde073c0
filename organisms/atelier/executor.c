/* executor.c - see executor.h. */
#include "atelier/executor.h"
#include "evm/block.h"
#include "lattice/earned.h"
#include "evm/errors.h"

#include <string.h>

#define ROUNDS_MAX 3u /* what reverts in the simulation after these stays, and pays */
/* A call cannot read a balance, so a payer's simulations put code that returns the fee recipient's
 * at an unused address: COINBASE BALANCE, PUSH1 0 MSTORE, PUSH1 32 PUSH1 0 RETURN. */
#define PROBE_ADDRESS "0x000000000000000000000000006c617474696365"
#define PROBE_CODE "0x413160005260206000f3"

static atelier_step executor_simulated, executor_refused;

void atelier_executor_end(struct atelier_executor *x, const struct mk_fault *fault)
{
    x->running = false;
    x->done(x, fault);
}

/* --- simulating ------------------------------------------------------------------------------- */

json_t *atelier_executor_block(const struct atelier_executor *x, json_t *calls)
{
    const uint64_t due_ms = lattice_time_ms(&x->content->clock, x->run.list.slot, 0);
    const struct lattice_attributes *a = &x->run.attributes;
    json_t *overrides = json_pack("{sosososo}", "number", evm_json_quantity(x->run.built.number),
                                  "time", evm_json_quantity(due_ms / 1000), "feeRecipient",
                                  evm_json_address(&x->content->fee_recipient), "baseFeePerGas",
                                  evm_json_quantity(x->run.base_fee));

    if (x->run.announced) {
        json_object_set_new(overrides, "prevRandao", evm_json_data(MK_ID_BYTES(&a->prev_randao)));
        json_object_set_new(overrides, "beaconRoot",
                            evm_json_data(MK_ID_BYTES(&a->parent_beacon_block_root)));
    }
    return json_pack("{soso}", "blockOverrides", overrides, "calls", calls);
}

json_t *atelier_executor_simulation(const struct atelier_executor *x, json_t *blocks,
                                    bool validation)
{
    return json_pack("[{sosb}o]", "blockStateCalls", blocks, "validation", validation,
                     evm_json_data(MK_ID_BYTES(&x->run.built.parent)));
}

void atelier_executor_ask(struct atelier_executor *x, json_t *batch, atelier_step *next,
                          atelier_step *refused)
{
    x->step = next;
    x->refused = refused;
    evm_batch_start(x->loop, &x->rpc, x->rpc_url, batch, x->content->clock.slot_ms);
}

/** Adds a call that reads the income, and returns its place. */
static size_t executor_add_probe(const struct atelier_content *c, json_t *calls)
{
    json_t *call =
        c->payer ? json_pack("{ss}", "to", PROBE_ADDRESS) : tally_contract_earned(&c->settlement);

    json_object_set_new(call, "gas", evm_json_quantity(ATELIER_READ_GAS));
    json_array_append_new(calls, call);
    return json_array_size(calls) - 1;
}

static void executor_add_kept(const struct atelier_run *r, json_t *calls, size_t first, size_t end)
{
    for (size_t i = first; i < end && i < r->tried; i++) {
        if (lattice_bit(r->built.kept, i))
            json_array_append_new(calls,
                                  evm_json_tx(&r->txs[i], &atelier_list_at(&r->list, i)->sender));
    }
}

/** Simulates what is kept of the first n entries, with reads of the income around the bundle, and
 * has the node validate it. */
static void executor_try(struct atelier_executor *x, size_t n)
{
    json_t *calls = json_array(), *block = atelier_executor_block(x, calls);
    json_t *blocks = json_pack("[o]", block), *batch = json_array();

    x->run.tried = n;
    atelier_screen(x); /* for the nonces after just these */
    executor_add_kept(&x->run, calls, 0, x->run.list.orders.n);
    x->run.probe_before = executor_add_probe(x->content, calls);
    executor_add_kept(&x->run, calls, x->run.list.orders.n, n);
    x->run.probe_after = executor_add_probe(x->content, calls);
    if (x->reads != NULL) {
        const uint64_t gas = x->run.parent_gas_limit + json_array_size(x->reads) * ATELIER_READ_GAS;

        json_array_extend(calls, x->reads);
        json_object_set_new(json_object_get(block, "blockOverrides"), "gasLimit",
                            evm_json_quantity(gas));
    }
    if (x->content->payer)
        json_object_set_new(block, "stateOverrides",
                            json_pack("{s{ss}}", PROBE_ADDRESS, "code", PROBE_CODE));
    if (x->nonces == ATELIER_NONCES_IGNORED)
        json_array_append_new(blocks, atelier_validate_nonces_block(x));
    evm_batch_add(batch, "eth_simulateV1",
                  atelier_executor_simulation(x, blocks, /* validation= */ false));
    atelier_validate_ask(x, batch);
    atelier_executor_ask(x, batch, executor_simulated, executor_refused);
}

void atelier_executor_round(struct atelier_executor *x)
{
    x->run.built.header = (struct mk_bytes){0};
    x->run.built.tail = (struct lattice_blobs){0};
    x->run.tried = atelier_list_len(&x->run.list);
    atelier_screen(x);
    if (x->rpc_url == NULL || !x->run.list.fixed ||
        (x->reads == NULL && lattice_bit_count(x->run.built.kept) == 0))
        atelier_executor_end(x, NULL);
    else
        executor_try(x, atelier_list_len(&x->run.list));
}

/** One step of the search. MK_EREFUSED: the node fails without any transaction too. */
static int executor_bisect(struct atelier_executor *x, bool failed)
{
    struct atelier_run *r = &x->run;

    if (!r->bisecting)
        r->low = 0;
    if (failed)
        r->high = r->tried;
    else
        r->low = r->tried + 1;
    r->bisecting = r->low < r->high;
    if (r->high == 0)
        return MK_EREFUSED;
    if (r->bisecting) {
        executor_try(x, (r->low + r->high) / 2);
    } else {
        atelier_leave_out(r, r->high - 1, atelier_why_error);
        atelier_executor_round(x);
    }
    return 0;
}

static int executor_refused(struct atelier_executor *x, json_t *error, struct mk_fault *reterr)
{
    (void)error;
    (void)reterr;
    return executor_bisect(x, /* failed= */ true);
}

static bool executor_read_probe(evm_wei *ret, const json_t *call)
{
    return evm_json_succeeded(call) &&
           evm_json_get_quantity(ret, json_object_get(call, "returnData")) == 0;
}

/** Leaves out the orders that reverted; `calls` begins with those that are kept. True if any did.
 */
static bool executor_drop_reverted(struct atelier_run *r, const json_t *calls)
{
    const size_t kept = lattice_bit_count(r->built.kept);

    for (size_t i = 0, at = 0; i < r->list.orders.n; i++) {
        if (lattice_bit(r->built.kept, i) && !evm_json_succeeded(json_array_get(calls, at++)))
            atelier_leave_out(r, i, atelier_why_reverted);
    }
    return lattice_bit_count(r->built.kept) < kept;
}

/** Leaves out a bundle that reverted or pays less than it offered. It comes last, so the orders
 * need not run again without it. */
static void executor_judge_bundle(struct atelier_run *r, evm_wei income_before)
{
    bool ran = true;

    for (size_t at = r->probe_before + 1; at < r->probe_after; at++)
        ran &= evm_json_succeeded(json_array_get(r->calls, at));
    if (!ran || r->income < income_before + r->list.winner.offered) {
        atelier_leave_out(r, r->list.orders.n, ran ? atelier_why_underpaid : atelier_why_reverted);
        r->income = income_before;
    }
    r->brought = r->income - income_before;
}

static int executor_simulated(struct atelier_executor *x, json_t *results, struct mk_fault *reterr)
{
    const json_t *blocks = json_array_get(results, 0);
    json_t *calls = json_object_get(json_array_get(blocks, 0), "calls");
    struct atelier_run *r = &x->run;
    const size_t kept = lattice_bit_count(r->built.kept);
    evm_wei before;
    int rv = atelier_validate_read(x, json_array_get(results, 1), reterr);

    if (rv == MK_EREFUSED || !atelier_validate_nonces(x, json_array_get(blocks, 1)))
        return executor_bisect(x, /* failed= */ true);
    if (rv != 0)
        return rv;
    if (r->bisecting)
        return executor_bisect(x, /* failed= */ false);
    if (json_array_size(calls) != r->probe_after + 1 + json_array_size(x->reads))
        return mk_fault(reterr, MK_EPROTOCOL, "eth_simulateV1: the result lacks calls");
    if (!executor_read_probe(&before, json_array_get(calls, r->probe_before)) ||
        !executor_read_probe(&r->income, json_array_get(calls, r->probe_after)))
        return mk_fault(reterr, MK_EPROTOCOL, TALLY_CONTRACT_MISSING);
    if (r->rounds < ROUNDS_MAX && executor_drop_reverted(r, calls)) {
        r->rounds++;
        atelier_executor_round(x);
        return 0;
    }
    json_decref(r->calls);
    r->calls = json_incref(calls);
    executor_judge_bundle(r, before);
    if (x->content->payer && x->reads == NULL && lattice_bit_count(r->built.kept) > 0)
        return atelier_payer_start(x, reterr);
    /* The payload still has a bundle that was just left out. */
    if (r->announced && lattice_bit_count(r->built.kept) < kept)
        atelier_executor_round(x);
    else
        atelier_executor_end(x, NULL);
    return 0;
}

/* --- the head and the accounts ---------------------------------------------------------------- */

static int executor_accounts_came(struct atelier_executor *x, json_t *results,
                                  struct mk_fault *reterr)
{
    for (size_t i = 0, at = 0; i < x->accounts.n; i++) {
        struct atelier_account *a = coa_table_at(&x->accounts, i);

        if (a->known)
            continue;
        if (evm_json_get_u64(&a->nonce, json_array_get(results, at++)) != 0)
            return mk_fault(reterr, MK_EPROTOCOL,
                            "eth_getTransactionCount: the result is no number");
        /* Test chains have balances of more than 128 bits. */
        if (evm_json_get_quantity(&a->balance, json_array_get(results, at++)) != 0)
            a->balance = ~(evm_wei)0;
        a->known = true;
    }
    atelier_executor_round(x);
    return 0;
}

static void executor_ask_accounts(struct atelier_executor *x)
{
    const struct atelier_run *r = &x->run;
    json_t *batch = json_array();

    if (!evm_word_eq(&x->accounts_at, &r->built.parent))
        coa_table_clear(&x->accounts);
    x->accounts_at = r->built.parent;
    if (x->content->payer)
        coa_table_ensure(&x->accounts, &(struct atelier_account){x->payer.address});
    for (size_t i = 0; i < atelier_list_len(&r->list); i++) {
        if (lattice_bit(r->built.kept, i))
            coa_table_ensure(&x->accounts,
                             &(struct atelier_account){atelier_list_at(&r->list, i)->sender});
    }
    for (size_t i = 0; i < x->accounts.n; i++) {
        const struct atelier_account *a = coa_table_at(&x->accounts, i);

        if (!a->known) {
            json_t *params =
                json_pack("[oo]", evm_json_address(&a->address), evm_json_block(&x->accounts_at));

            evm_batch_add(batch, "eth_getTransactionCount", json_incref(params));
            evm_batch_add(batch, "eth_getBalance", params);
        }
    }
    if (json_array_size(batch) > 0) {
        atelier_executor_ask(x, batch, executor_accounts_came, NULL);
    } else {
        json_decref(batch);
        atelier_executor_round(x);
    }
}

static int executor_nonces_judged(struct atelier_executor *x, json_t *answer,
                                  struct mk_fault *reterr)
{
    (void)reterr;
    if (json_is_array(answer))
        x->nonces = ATELIER_NONCES_IGNORED;
    else if (evm_error_is_about(answer, EVM_TOPIC_NONCE)) /* else it asks again */
        x->nonces = ATELIER_NONCES_CHECKED;
    executor_ask_accounts(x);
    return 0;
}

static void executor_ask_nonces(struct atelier_executor *x)
{
    json_t *batch = json_array();

    evm_batch_add(batch, "eth_simulateV1", atelier_validate_wrong_nonce(x));
    atelier_executor_ask(x, batch, executor_nonces_judged, executor_nonces_judged);
}

static int executor_take_attributes(struct atelier_executor *x, struct mk_fault *reterr)
{
    struct atelier_run *r = &x->run;
    const struct lattice_announcement *a = atelier_beacon_find(x->beacon, r->list.slot, reterr);

    if (a == NULL)
        return MK_ENOTFOUND;
    if (a->payload_attributes.timestamp !=
        lattice_time_ms(&x->content->clock, r->list.slot, 0) / 1000)
        return mk_fault(reterr, MK_EINVALID,
                        "the clock is not the beacon chain's; `lattice new --beacon` takes it");
    /* geth builds on nothing but its head. */
    if (!evm_word_eq(&a->parent_block_hash, &r->built.parent))
        return mk_fault(reterr, MK_ESTALE, "the node's head is not the beacon node's parent");
    mk_datum_copy(&r->attributes, &lattice_attributes_type, &a->payload_attributes, &r->arena);
    r->attributes.suggested_fee_recipient = x->content->fee_recipient;
    r->announced = true;
    r->amsterdam |= r->attributes.slot_number.some;
    return 0;
}

static int executor_head_came(struct atelier_executor *x, json_t *results, struct mk_fault *reterr)
{
    const json_t *fees = json_array_get(results, 2);
    struct evm_block head;
    uint64_t fees_of;
    int rv = evm_chain_check(json_array_get(results, 0), x->content->chain_id, reterr);

    if (rv == 0)
        rv = evm_block_read(&head, json_array_get(results, 1), reterr);
    if (rv != 0)
        return rv;
    if (evm_json_get_u64(&fees_of, json_object_get(fees, "oldestBlock")) != 0 ||
        fees_of != head.number ||
        evm_json_get_quantity(&x->run.base_fee,
                              json_array_get(json_object_get(fees, "baseFeePerGas"), 1)) != 0)
        return mk_fault(reterr, MK_EPROTOCOL, "eth_feeHistory: it lacks the next base fee");
    x->run.built.parent = head.hash;
    x->run.built.number = head.number + 1;
    x->run.parent_gas_limit = head.gas_limit;
    x->run.amsterdam = head.amsterdam;
    if (x->beacon != NULL && x->run.list.fixed)
        rv = executor_take_attributes(x, reterr);
    if (rv == 0 && x->beacon == NULL && x->nonces == ATELIER_NONCES_UNKNOWN)
        executor_ask_nonces(x);
    else if (rv == 0)
        executor_ask_accounts(x);
    return rv;
}

static void executor_ask_head(struct atelier_executor *x)
{
    json_t *batch = json_array();

    evm_batch_add(batch, "eth_chainId", NULL);
    evm_batch_add(batch, "eth_getBlockByNumber", json_pack("[sb]", "latest", false));
    evm_batch_add(batch, "eth_feeHistory", json_pack("[ss[]]", "0x1", "latest"));
    atelier_executor_ask(x, batch, executor_head_came, NULL);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void executor_answered(struct evm_rpc *rpc, int status, json_t *result,
                              const struct mk_fault *why)
{
    struct atelier_executor *x = mk_container_of(rpc, struct atelier_executor, rpc);
    struct mk_fault fault = *why;

    if (status == 0)
        status = x->step(x, result, &fault);
    else if (status == MK_EREFUSED && x->refused != NULL)
        status = x->refused(x, result, &fault);
    if (status != 0)
        atelier_executor_end(x, &fault);
}

static void executor_cancel(struct atelier_executor *x)
{
    evm_rpc_cancel(&x->rpc);
    mk_http_cancel(&x->duty);
    json_decref(x->run.calls);
    mk_arena_done(&x->run.arena);
    x->run = (struct atelier_run){0};
    x->running = false;
}

void atelier_executor_start(struct atelier_executor *x, const struct atelier_list *l)
{
    const size_t n = atelier_list_len(l);
    struct atelier_run *r = &x->run;

    executor_cancel(x);
    x->running = true;
    x->rpc.done = executor_answered;
    x->accounts.type = &atelier_account_type;
    x->accounts.key_size = sizeof(struct evm_address);
    mk_datum_copy(&r->list, &atelier_list_type, l, &r->arena);
    r->txs = mk_arena_take(&r->arena, n * sizeof *r->txs);
    r->kept = mk_arena_take(&r->arena, LATTICE_BITMAP_LEN(n));
    r->built = (struct atelier_built){l->slot, .kept = {r->kept, LATTICE_BITMAP_LEN(n)}};
    for (size_t i = 0; i < n; i++) {
        /* One that does not decode has no gas, so the screen leaves it out. */
        (void)evm_tx_decode(&r->txs[i], NULL, atelier_list_at(&r->list, i)->raw, NULL);
        lattice_bit_set(r->kept, i);
    }
    if (l->bundle.n > ATELIER_BUNDLE_MAX)
        atelier_leave_out(r, l->orders.n, atelier_why_gas);
    if (x->rpc_url != NULL)
        executor_ask_head(x);
    else
        atelier_executor_round(x);
}

void atelier_executor_stop(struct atelier_executor *x)
{
    executor_cancel(x);
    coa_table_clear(&x->accounts);
}
