/* validate.c - the node's own word on whether a list makes a valid block (executor.h).
 *
 * With a beacon node's attributes it builds the real block. Without, it simulates with validation.
 * anvil checks no nonce even then, and an account that runs another's code (EIP-7702) uses one up
 * with each CREATE. So on such a node the senders' nonces are read behind the list. */
#include "atelier/executor.h"
#include "evm/block.h"

#include <mosaik/machine.h>

#include <string.h>

/* It returns the address of an empty contract that it creates, which follows from the nonce:
 * PUSH1 0 DUP1 DUP1 CREATE, PUSH1 0 MSTORE, PUSH1 32 PUSH1 0 RETURN. */
#define NONCE_CODE "0x60008080f060005260206000f3"
#define NONCE_GAS 100000u
#define STRANGER "0x000000000000000000000000006e6f6e63653f3f"
#define BLOCK_SPARE 1024u /* bytes, for a payer's tail and the lengths */

static json_t *validate_simulation(const struct atelier_executor *x, json_t *block)
{
    return atelier_executor_simulation(x, json_pack("[o]", block), /* validation= */ true);
}

json_t *atelier_validate_wrong_nonce(const struct atelier_executor *x)
{
    const struct evm_tx tx = {EVM_TX_DYNAMIC_FEE, .nonce = 1, .gas = NONCE_GAS,
                              .max_fee = x->run.base_fee};
    json_t *call = evm_json_tx(&tx, &tx.to);
    json_t *block = atelier_executor_block(x, json_pack("[o]", call));

    json_object_set_new(call, "from", json_string(STRANGER));
    json_object_set_new(block, "stateOverrides",
                        json_pack("{s{so}}", STRANGER, "balance", evm_json_quantity(~(evm_wei)0)));
    return validate_simulation(x, block);
}

void atelier_validate_ask(const struct atelier_executor *x, json_t *batch)
{
    const struct atelier_run *r = &x->run;
    json_t *txs = json_array();

    for (size_t i = 0; i < r->tried; i++) {
        const struct atelier_entry *e = atelier_list_at(&r->list, i);

        if (lattice_bit(r->built.kept, i))
            json_array_append_new(txs, r->announced ? evm_json_data(e->raw)
                                                    : evm_json_tx(&r->txs[i], &e->sender));
    }
    for (size_t i = 0; i < r->built.tail.n; i++)
        json_array_append_new(txs, evm_json_data(r->built.tail.v[i]));
    /* Members would differ by their nodes' own extra data. */
    if (r->announced)
        evm_batch_add(
            batch, "testing_buildBlockV1",
            json_pack("[ooos]", evm_json_data(MK_ID_BYTES(&r->built.parent)),
                      lattice_json_of(&lattice_attributes_type, &r->attributes, LATTICE_ENGINE),
                      txs, "0x"));
    else
        evm_batch_add(batch, "eth_simulateV1",
                      validate_simulation(x, atelier_executor_block(x, txs)));
}

int atelier_validate_read(struct atelier_executor *x, const json_t *result, struct mk_fault *reterr)
{
    const json_t *txs =
        json_object_get(json_object_get(result, "executionPayload"), "transactions");
    struct atelier_run *r = &x->run;
    struct lattice_payload p = {0};
    size_t n = r->built.tail.n, size = BLOCK_SPARE;
    int rv;

    if (!r->announced)
        return 0;
    rv = lattice_json_read(&p, &lattice_payload_type, result, LATTICE_ENGINE, &r->arena, reterr);
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < r->tried; i++) {
        if (lattice_bit(r->built.kept, i)) {
            size += atelier_list_at(&r->list, i)->raw.n + sizeof(uint32_t);
            n++;
        }
    }
    if (json_array_size(txs) != n ||
        evm_json_get_quantity(&r->tips, json_object_get(result, "blockValue")) != 0)
        return mk_fault(reterr, MK_EPROTOCOL, "testing_buildBlockV1: it built another block");
    p.parent_beacon_block_root =
        (struct lattice_opt_hash){true, r->attributes.parent_beacon_block_root};
    r->gas_limit = p.execution_payload.gas_limit;
    r->built.header = lattice_payload_encode(&p, &r->arena);
    return size + r->built.header.n <= MK_VALUE_MAX
               ? 0
               : mk_fault(reterr, MK_EREFUSED, "the block has more than %u bytes", MK_VALUE_MAX);
}

/* --- nonces ----------------------------------------------------------------------------------- */

json_t *atelier_validate_nonces_block(const struct atelier_executor *x)
{
    json_t *codes = json_object(), *calls = json_array();

    for (size_t i = 0; i < x->accounts.n; i++) {
        const struct atelier_account *a = coa_table_at(&x->accounts, i);
        char text[EVM_ADDRESS_TEXT];

        if (a->next == a->nonce)
            continue;
        evm_address_text(&a->address, text);
        json_object_set_new(codes, text, json_pack("{ss}", "code", NONCE_CODE));
        json_array_append_new(calls,
                              json_pack("{ssso}", "to", text, "gas", evm_json_quantity(NONCE_GAS)));
    }
    return json_pack("{soso}", "stateOverrides", codes, "calls", calls);
}

/** The address of the account's next contract, as a call returns it. */
static struct evm_word validate_created(const struct atelier_account *a)
{
    struct mk_buf rlp = {0};
    struct evm_word word;

    evm_rlp_put(&rlp, MK_ID_BYTES(&a->address));
    evm_rlp_put_number(&rlp, a->next);
    evm_rlp_wrap(&rlp, 0);
    word = evm_keccak(mk_buf_bytes(&rlp));
    memset(word.b, 0, sizeof word - sizeof a->address);
    mk_buf_done(&rlp);
    return word;
}

bool atelier_validate_nonces(const struct atelier_executor *x, const json_t *block)
{
    const json_t *calls = json_object_get(block, "calls");
    bool same = true;

    for (size_t i = 0, at = 0; i < x->accounts.n && at < json_array_size(calls); i++) {
        const struct atelier_account *a = coa_table_at(&x->accounts, i);
        const struct evm_word expected = validate_created(a);
        struct evm_word seen;

        if (a->next != a->nonce)
            same &= evm_json_get_word(
                        &seen, json_object_get(json_array_get(calls, at++), "returnData")) == 0 &&
                    evm_word_eq(&seen, &expected);
    }
    return same;
}
