/* chain.c - see chain.h. A block's hash is its number. */
#include "chain.h"

#include <mosaik/text.h>

#define TRANSFER_GAS 21000u

struct evm_account chain_account(unsigned number)
{
    struct evm_account a = {{(uint8_t)number}};

    assert_int_equal(mk_evm_address(a.address.b, a.key), 0);
    return a;
}

struct mk_bytes chain_sign(struct lattice_bed *b, unsigned account, struct evm_tx tx)
{
    const struct evm_account by = chain_account(account);

    tx.type = tx.authorizations.n > 0 ? EVM_TX_SET_CODE : EVM_TX_DYNAMIC_FEE;
    tx.chain_id = tx.chain_id != 0 ? tx.chain_id : 1;
    tx.gas = tx.gas != 0 ? tx.gas : TRANSFER_GAS;
    tx.max_fee = tx.max_fee != 0 ? tx.max_fee : CHAIN_BASE_FEE;
    return evm_tx_signed(&tx, &by, &b->arena);
}

static uint64_t chain_count(const struct chain *c, struct evm_address sender, uint64_t block)
{
    uint64_t n = 0;

    for (const struct chain_block *b = c->blocks; b <= c->blocks + block; b++) {
        for (size_t i = 0; i < b->txs.n; i++)
            n += evm_address_eq(&b->senders[i], &sender);
    }
    return n;
}

uint64_t chain_nonce(const struct chain *c, unsigned account)
{
    return chain_count(c, chain_account(account).address, c->head);
}

static void chain_mine(struct mk_timer *t)
{
    struct chain *c = mk_container_of(t, struct chain, timer);
    const struct lattice_plan *p = &c->bed->plan;
    struct mk_env *e = world_node(c->bed->w, CHAIN_NODE);
    struct chain_block *b = &c->blocks[++c->head];

    assert_true(c->head < CHAIN_BLOCKS_MAX && c->chosen.n <= 2);
    *b = (struct chain_block){c->slot, lattice_time_ms(&p->zipnet.clock, c->slot, 0) / 1000,
                              b[-1].earned, c->chosen};
    for (size_t i = 0; i < b->txs.n; i++) {
        struct evm_tx tx;

        assert_int_equal(evm_tx_decode(&tx, &b->senders[i], b->txs.v[i], NULL), 0);
        assert_int_equal(tx.nonce, chain_count(c, b->senders[i], c->head - 1) +
                                       (i > 0 && evm_address_eq(&b->senders[0], &b->senders[i])));
        if (evm_address_eq(&tx.to, &p->atelier.settlement))
            b->earned += tx.value;
    }
    c->chosen.n = 0;
    mk_timer_start(e, t,
                   mk_now(e) +
                       (lattice_time_ms(&p->zipnet.clock, ++c->slot, 0) - mk_wall_ms(e)) * MK_MS);
}

/* --- JSON-RPC --------------------------------------------------------------------------------- */

static json_t *chain_word(struct evm_word w)
{
    return evm_json_data(MK_ID_BYTES(&w));
}

static uint64_t chain_named(const struct chain *c, const json_t *j)
{
    uint64_t number = c->head;

    /* "latest" is the head. */
    (void)evm_json_get_u64(&number, json_is_object(j) ? json_object_get(j, "blockHash") : j);
    return number;
}

static json_t *chain_block_json(const struct chain *c, uint64_t n)
{
    json_t *txs = json_array();

    for (size_t i = 0; i < c->blocks[n].txs.n; i++)
        json_array_append_new(txs, chain_word(evm_tx_hash(c->blocks[n].txs.v[i])));
    return json_pack("{sososososssoso*}", "hash", chain_word(evm_word_of(n)), "parentHash",
                     chain_word(evm_word_of(n - 1)), "number", evm_json_quantity(n), "timestamp",
                     evm_json_quantity(c->blocks[n].time), "gasLimit", "0x1000000", "transactions",
                     txs, "slotNumber", c->amsterdam ? evm_json_quantity(c->blocks[n].slot) : NULL);
}

static json_t *chain_simulate(const struct chain *c, const json_t *request)
{
    const json_t *calls =
        json_object_get(json_array_get(json_object_get(request, "blockStateCalls"), 0), "calls");
    json_t *results = json_array();
    evm_wei earned = c->blocks[c->head].earned;

    for (size_t i = 0; i < json_array_size(calls); i++) {
        struct evm_address to = {0};
        evm_wei value = 0;

        /* A call may lack either. */
        (void)evm_json_get_exact(&to, sizeof to, json_object_get(json_array_get(calls, i), "to"));
        (void)evm_json_get_quantity(&value, json_object_get(json_array_get(calls, i), "value"));
        if (value == CHAIN_BREAKS ||
            (value == CHAIN_INVALID && json_is_true(json_object_get(request, "validation")))) {
            json_decref(results);
            return NULL;
        }
        earned += evm_address_eq(&to, &c->bed->plan.atelier.settlement) ? value : 0;
        json_array_append_new(results, json_pack("{soso}", "status",
                                                 evm_json_quantity(value != CHAIN_REVERTS),
                                                 "returnData", chain_word(evm_word_of(earned))));
    }
    return json_pack("[{so}]", "calls", results);
}

static json_t *chain_result(const struct chain *c, struct mk_str method, const json_t *first,
                            const json_t *second)
{
    struct evm_address who;

    if (mk_str_is(method, "eth_chainId"))
        return evm_json_quantity(1);
    if (mk_str_is(method, "eth_blockNumber"))
        return c->garbled ? json_null() : evm_json_quantity(c->head);
    if (mk_str_is(method, "eth_getBlockByNumber"))
        return chain_named(c, first) > c->head ? json_null()
                                               : chain_block_json(c, chain_named(c, first));
    if (mk_str_is(method, "eth_feeHistory"))
        return json_pack("{sos[so]}", "oldestBlock", evm_json_quantity(c->head), "baseFeePerGas",
                         "0x1", evm_json_quantity(CHAIN_BASE_FEE));
    if (mk_str_is(method, "eth_getBalance"))
        return evm_json_quantity(CHAIN_BALANCE);
    if (mk_str_is(method, "eth_call"))
        return chain_word(evm_word_of(c->blocks[chain_named(c, second)].earned));
    if (mk_str_is(method, "eth_getBlockReceipts"))
        return json_pack("[{soso}]", "gasUsed", evm_json_quantity(TRANSFER_GAS),
                         "effectiveGasPrice", evm_json_quantity(CHAIN_BASE_FEE));
    if (mk_str_is(method, "eth_simulateV1"))
        return chain_simulate(c, first);
    assert_string_equal(method.p, "eth_getTransactionCount");
    assert_int_equal(evm_json_get_exact(&who, sizeof who, first), 0);
    return evm_json_quantity(chain_count(c, who, chain_named(c, second)));
}

static json_t *chain_rpc(const struct chain *c, const json_t *request)
{
    const json_t *params = json_object_get(request, "params");
    json_t *j;

    if (json_is_array(request)) {
        j = json_array();
        for (size_t i = json_array_size(request); i-- > 0;) /* a node may answer in any order */
            json_array_append_new(j, chain_rpc(c, json_array_get(request, i)));
        return j;
    }
    j = chain_result(c, mk_str_of(json_string_value(json_object_get(request, "method"))),
                     json_array_get(params, 0), json_array_get(params, 1));
    return j != NULL ? json_pack("{sOso}", "id", json_object_get(request, "id"), "result", j)
                     : json_pack("{s{ss}}", "error", "message", "internal error");
}

/* --- the proposer ----------------------------------------------------------------------------- */

static json_t *chain_offered(struct chain *c, json_t *request)
{
    const struct lattice_source *atelier = &c->bed->plan.relay.atelier;
    const struct evm_account proposer = chain_account(CHAIN_PROPOSER);
    struct relay_offer o;

    assert_int_equal(relay_offer_verify(&o, request, atelier, &c->bed->arena, NULL), 0);
    json_array_remove(json_object_get(request, "txs"), 0);
    assert_int_equal(relay_offer_verify(&o, request, atelier, &c->bed->arena, NULL), MK_EMALFORMED);
    if (o.candidate.slot == c->slot && o.candidate.number == c->head + 1) {
        c->acknowledged[c->slot] = o.proof.pointer.commit;
        if (!c->lying)
            c->chosen = o.block.txs;
    }
    return mk_id_eq(&c->acknowledged[o.candidate.slot], &o.proof.pointer.commit)
               ? relay_ack_json(&o, 1, &proposer)
               : NULL;
}

static void chain_asked(struct mk_http_server *s, struct mk_http_asked *a,
                        const struct mk_http_message *m)
{
    struct chain *c = mk_container_of(s, struct chain, server);
    const bool offer = mk_str_is(m->target, RELAY_BLOCKS_PATH);
    json_t *request = relay_json_of(m);
    struct mk_buf body = {0};

    evm_json_put(&body, offer ? chain_offered(c, request) : chain_rpc(c, request));
    mk_http_answer(a,
                   &(struct mk_http_message){offer && c->mute ? 502
                                             : body.n > 0     ? 200
                                                              : 409,
                                             .body = mk_buf_bytes(&body)},
                   false);
    mk_buf_done(&body);
    json_decref(request);
}

void chain_plan(struct lattice_plan *p)
{
    const struct evm_address proposer = chain_account(CHAIN_PROPOSER).address;

    p->atelier.chain_id = 1;
    p->atelier.settlement.b[0] = 0x5e;
    p->relay.proposers =
        (struct relay_proposers){mk_arena_copy(&p->arena, &proposer, sizeof proposer), 1};
    p->tally.confirmations = 1;
}

struct chain *chain_open(struct lattice_bed *b)
{
    struct chain *c = mk_arena_take(&b->arena, sizeof *c);
    struct lattice_plan *p = &b->plan;

    *c = (struct chain){b, .server.asked = chain_asked, .timer.cb = chain_mine};
    snprintf(c->url, sizeof c->url, "http://n%u:80", CHAIN_NODE);
    chain_plan(p);
    p->settings[LATTICE_ATELIER] = mk_arena_printf(&p->arena, "rpc_url = '%s'\n", c->url);
    p->settings[LATTICE_RELAY] = mk_arena_printf(&p->arena, "endpoints = ['%s/']\n", c->url);
    p->settings[LATTICE_TALLY] =
        mk_arena_printf(&p->arena, "rpc_url = '%s'\nbuilder = '%040d'\n", c->url, 0);
    assert_int_equal(
        mk_http_listen(world_node(b->w, CHAIN_NODE), &c->server, strrchr(c->url, '/') + 1, NULL),
        0);
    chain_mine(&c->timer);
    return c;
}

void chain_close(struct chain *c)
{
    mk_timer_stop(&c->timer);
    mk_http_close(&c->server);
    lattice_bed_free(c->bed);
}
