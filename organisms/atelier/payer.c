/* payer.c - ends a block for MEV-Boost: two transfers empty the fee recipient's account. Then the
 * node builds the payload or, without a beacon node, a last simulation gives the header
 * (executor.h). */
#include "atelier/executor.h"
#include "evm/block.h"
#include "evm/mev_boost.h"

#include <inttypes.h>

#define GAS_LIMIT_BOUND_DIVISOR 1024u

/** The real block has not paid what the simulation promised. A transaction can tell the two apart,
 * and must not cost the others their slot. */
static int payer_refused(struct atelier_executor *x, json_t *error, struct mk_fault *reterr)
{
    struct atelier_run *r = &x->run;

    (void)error;
    (void)reterr;
    if (!r->announced || r->tips_only)
        return MK_EREFUSED;
    r->tips_only = !lattice_bit(r->built.kept, r->list.orders.n);
    atelier_leave_out(r, r->list.orders.n, atelier_why_underpaid);
    atelier_executor_round(x);
    return 0;
}

static int payer_block_came(struct atelier_executor *x, json_t *results, struct mk_fault *reterr)
{
    const json_t *json = json_array_get(json_array_get(results, 0), 0);
    const json_t *calls = json_object_get(json, "calls");
    struct atelier_built *b = &x->run.built;
    struct evm_block block;
    int rv = atelier_validate_read(x, json_array_get(results, 1), reterr);

    if (rv != 0)
        return rv;
    for (size_t i = 0; i < ATELIER_TAIL; i++) {
        if (!evm_json_succeeded(json_array_get(calls, lattice_bit_count(b->kept) + i)))
            return mk_fault(reterr, MK_EREFUSED,
                            "the settlement or the proposer refuses its transfer");
    }
    if (!x->run.announced &&
        (evm_block_read(&block, json, NULL) != 0 || !evm_word_eq(&block.parent, &b->parent) ||
         evm_header_encode(&b->header, json, &x->run.arena) != 0 ||
         !evm_block_ends_with(&block, b->tail.v, b->tail.n)))
        return mk_fault(
            reterr, MK_ENOTSUP,
            "this node's eth_simulateV1 does not give the header of the signed transactions, "
            "so `payer` needs the setting beacon_url");
    atelier_executor_end(x, NULL);
    return 0;
}

static int payer_sign_tail(struct atelier_executor *x, const struct evm_address *proposer,
                           struct mk_fault *reterr)
{
    struct atelier_run *r = &x->run;
    const struct atelier_account *account = coa_table_find(&x->accounts, &x->payer.address);
    const evm_wei earned =
        atelier_list_candidate(&r->list, x->content, r->built.kept, &r->arena).earned;
    const evm_wei due = earned + r->base_fee * ATELIER_TAIL * ATELIER_TRANSFER_GAS;
    struct mk_bytes *tail = mk_arena_take(&r->arena, ATELIER_TAIL * sizeof *tail);
    struct evm_tx tx = {EVM_TX_DYNAMIC_FEE,   x->content->chain_id, account->nonce,
                        ATELIER_TRANSFER_GAS, r->base_fee,          .to = x->content->settlement,
                        .value = earned};

    if (r->tips_only)
        r->income = account->balance + r->tips;
    if (r->income <= due)
        return mk_fault(reterr, MK_EREFUSED, "the block earns less than its two transfers cost");
    tail[ATELIER_TAIL_SETTLEMENT] = evm_tx_signed(&tx, &x->payer, &r->arena);
    tx.nonce++;
    tx.to = *proposer;
    tx.value = r->income - due;
    tail[ATELIER_TAIL_PROPOSER] = evm_tx_signed(&tx, &x->payer, &r->arena);
    r->built.tail = (struct lattice_blobs){tail, ATELIER_TAIL};
    return 0;
}

/** As close to the proposer's wish as the chain lets one block come. */
static uint64_t payer_gas_limit(uint64_t parent, uint64_t wish)
{
    const uint64_t step = parent / GAS_LIMIT_BOUND_DIVISOR - 1;

    if (wish > parent)
        return wish - parent > step ? parent + step : wish;
    return parent - wish > step ? parent - step : wish;
}

static int payer_check_gas_limit(const struct atelier_run *r, const struct relay_duty *duty,
                                 struct mk_fault *reterr)
{
    if (!r->announced || r->gas_limit == payer_gas_limit(r->parent_gas_limit, duty->gas_limit))
        return 0;
    return mk_fault(reterr, MK_EREFUSED,
                    "the proposer has registered the gas limit %" PRIu64
                    "; give the node that target (geth: --miner.gaslimit)",
                    duty->gas_limit);
}

static void payer_ask_block(struct atelier_executor *x, const struct relay_duty *duty)
{
    json_t *batch = json_array(), *calls = json_array(), *block = atelier_executor_block(x, calls);
    const struct atelier_run *r = &x->run;

    for (size_t i = 0; i < atelier_list_len(&r->list); i++) {
        if (lattice_bit(r->built.kept, i))
            json_array_append_new(calls, evm_json_signed_tx(atelier_list_at(&r->list, i)->raw));
    }
    for (size_t i = 0; i < ATELIER_TAIL; i++)
        json_array_append_new(calls, evm_json_signed_tx(r->built.tail.v[i]));
    json_object_set_new(json_object_get(block, "blockOverrides"), "gasLimit",
                        evm_json_quantity(payer_gas_limit(r->parent_gas_limit, duty->gas_limit)));
    evm_batch_add(batch, "eth_simulateV1",
                  atelier_executor_simulation(x, json_pack("[o]", block), /* validation= */ false));
    if (r->announced)
        atelier_validate_ask(x, batch);
    atelier_executor_ask(x, batch, payer_block_came, payer_refused);
}

static void payer_duty_came(struct mk_http_call *c, int status,
                            const struct mk_http_message *answer, const struct mk_fault *why)
{
    struct atelier_executor *x = mk_container_of(c, struct atelier_executor, duty);
    json_t *body = relay_json_of(answer);
    struct relay_duty duty;
    struct mk_fault fault;

    if (status != 0)
        atelier_executor_end(x, why);
    else if (relay_duty_find(&duty, body, x->run.list.slot, &fault) != 0 ||
             payer_check_gas_limit(&x->run, &duty, &fault) != 0 ||
             payer_sign_tail(x, &duty.fee_recipient, &fault) != 0)
        atelier_executor_end(x, &fault);
    else
        payer_ask_block(x, &duty);
    json_decref(body);
}

int atelier_payer_start(struct atelier_executor *x, struct mk_fault *reterr)
{
    x->duty.done = payer_duty_came;
    return relay_request(x->loop, &x->duty, x->relay_url, RELAY_BOOST_VALIDATORS, NULL,
                         x->content->clock.slot_ms, reterr);
}
