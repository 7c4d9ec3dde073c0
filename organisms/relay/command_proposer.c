/* command_proposer.c - `coalition lattice proposer`: a chain's proposer for trials, on anvil or on
 * a geth that no beacon node drives.
 *
 * The server acknowledges a certified block for the next slot on the present head. When a slot is
 * due, the main loop has anvil mine. While anvil is away, slots are skipped.
 *
 * It goes by this host's clock, not a committee's: it stands for the chain, whose slots the lattice
 * must keep up with, and it must mine also while no committee runs. */
#include "lattice/tool.h"
#include "relay/internal.h"
#include "web/http.h"

#include <inttypes.h>
#include <string.h>

#define RPC_TIMEOUT_MS 10000u
#define HEAD_EVERY_MS 500u

struct proposer {
    struct coa_tool *tool;
    struct mk_env *loop;
    const struct relay_content *relay;
    const struct atelier_content *atelier;
    const char *url;
    bool commits; /* the node is no anvil, and makes blocks by testing_commitBlockV1 */
    struct evm_account account;
    struct mk_http_server server;
    int error; /* of a call to anvil; later ones are skipped until it is reported */
    struct mk_fault fault;
    struct evm_block head;
    size_t head_txs;
    uint64_t slot;                     /* the next to be mined */
    json_t *txs;                       /* of the block that was chosen for it, or NULL */
    struct mk_id chosen[RELAY_RECENT]; /* candidates, by slot */
};

/* --- choosing --------------------------------------------------------------------------------- */

static unsigned proposer_choose(struct proposer *p, const struct relay_offer *o,
                                struct mk_fault *ret_why)
{
    const struct atelier_candidate *c = &o->candidate;
    struct mk_id *chosen = &p->chosen[c->slot % RELAY_RECENT];
    const char *refusal = relay_proposer_check(p->relay, &p->account.address, c->slot);

    if (mk_id_eq(chosen, &o->proof.pointer.commit))
        return RELAY_OK;
    if (c->slot < p->slot || (c->slot == p->slot && p->txs != NULL))
        refusal = "the slot has its block";
    if (refusal != NULL) {
        mk_fault(ret_why, 0, "%s", refusal);
        return RELAY_CONFLICT;
    }
    if (c->slot > p->slot || !evm_word_eq(&c->parent, &p->head.hash))
        return RELAY_NO_CONTENT;
    *chosen = o->proof.pointer.commit;
    p->txs = evm_json_raw_txs(o->block.txs.v, o->block.txs.n);
    return RELAY_OK;
}

static void proposer_asked(struct mk_http_server *s, struct mk_http_asked *a,
                           const struct mk_http_message *m)
{
    struct proposer *p = mk_container_of(s, struct proposer, server);
    unsigned status = RELAY_NOT_FOUND;
    struct mk_fault why = {"post blocks to " RELAY_BLOCKS_PATH};
    json_t *request = relay_json_of(m);
    struct mk_arena arena = {0};
    struct relay_offer offer;

    if (mk_str_is(m->method, "POST") && mk_str_is(m->target, RELAY_BLOCKS_PATH))
        status = relay_offer_verify(&offer, request, &p->relay->atelier, &arena, &why) == 0
                     ? proposer_choose(p, &offer, &why)
                     : RELAY_BAD_REQUEST;
    if (status == RELAY_OK)
        web_answer_json(a, status, relay_ack_json(&offer, p->relay->chain_id, &p->account), NULL);
    else
        relay_answer(a, status, why.text);
    mk_arena_done(&arena);
    json_decref(request);
}

/* --- mining ----------------------------------------------------------------------------------- */

/** The result is given; NULL after an error. */
static json_t *proposer_ask(struct proposer *p, const char *method, json_t *params)
{
    json_t *result = NULL;

    if (p->error == 0)
        p->error = evm_rpc_wait(p->loop, &result, p->url, method, json_incref(params),
                                RPC_TIMEOUT_MS, &p->fault);
    json_decref(params);
    return result;
}

/** Calls a method of one argument, which is taken. */
static void proposer_tell(struct proposer *p, const char *method, json_t *argument)
{
    json_decref(proposer_ask(p, method, json_pack("[o]", argument)));
}

static void proposer_read_head(struct proposer *p)
{
    json_t *block = proposer_ask(p, "eth_getBlockByNumber", json_pack("[sb]", "latest", false));

    if (p->error == 0)
        p->error = evm_block_read(&p->head, block, &p->fault);
    p->head_txs = json_array_size(json_object_get(block, "transactions"));
    json_decref(block);
}

/** Moves what is in anvil's pool to `aside`. A queued transaction could follow one of the block. */
static void proposer_empty_pool(struct proposer *p, json_t *aside)
{
    json_t *pool = proposer_ask(p, "txpool_content", NULL), *senders, *nonces, *tx;
    const char *kind, *sender, *nonce;

    json_object_foreach(pool, kind, senders)
    {
        json_object_foreach(senders, sender, nonces)
        {
            json_object_foreach(nonces, nonce, tx)
            {
                json_array_append_new(aside,
                                      proposer_ask(p, "eth_getRawTransactionByHash",
                                                   json_pack("[O]", json_object_get(tx, "hash"))));
            }
        }
    }
    if (json_array_size(aside) > 0)
        json_decref(proposer_ask(p, "anvil_dropAllTransactions", NULL));
    json_decref(pool);
}

static void proposer_report(struct proposer *p, uint64_t slot, const json_t *txs)
{
    const bool exact = txs != NULL && p->head_txs == json_array_size(txs);

    if (p->error != 0)
        coa_tool_note(p->tool, "slot %" PRIu64 " has no block: %s", slot, p->fault.text);
    else if (p->tool->json)
        coa_tool_print(p->tool,
                       "{\"slot\":%" PRIu64 ",\"number\":%" PRIu64 ",\"txs\":%zu,\"lattice\":%s}",
                       slot, p->head.number, p->head_txs, exact ? "true" : "false");
    else
        coa_tool_print(p->tool, "slot %" PRIu64 ": block %" PRIu64 ", txs %zu%s", slot,
                       p->head.number, p->head_txs, exact ? ", built by the lattice" : "");
}

static void proposer_commit(struct proposer *p, uint64_t slot, uint64_t due_s, json_t *txs)
{
    const struct lattice_attributes a = {
        mk_max(due_s, p->head.time + 1),
        .suggested_fee_recipient = txs != NULL ? p->atelier->fee_recipient : p->account.address,
        .slot_number = {true, slot}};

    json_decref(proposer_ask(
        p, "testing_commitBlockV1",
        json_pack("[oO?s]", lattice_json_of(&lattice_attributes_type, &a, LATTICE_ENGINE), txs,
                  "0x")));
    proposer_read_head(p);
    proposer_report(p, slot, txs);
}

static void proposer_mine_on_anvil(struct proposer *p, uint64_t slot, uint64_t due_s, json_t *txs)
{
    json_t *aside = json_array();

    if (txs != NULL)
        proposer_empty_pool(p, aside);
    for (size_t i = 0; i < json_array_size(txs); i++)
        proposer_tell(p, "eth_sendRawTransaction", json_incref(json_array_get(txs, i)));
    proposer_tell(p, "anvil_setCoinbase",
                  evm_json_address(txs != NULL ? &p->atelier->fee_recipient : &p->account.address));
    proposer_tell(p, "evm_mine",
                  json_integer((json_int_t)(due_s > p->head.time ? due_s : p->head.time)));
    proposer_read_head(p);
    proposer_report(p, slot, txs);
    if (p->error != 0 && txs != NULL) {
        p->error = 0; /* the next block must not have half of this one */
        json_decref(proposer_ask(p, "anvil_dropAllTransactions", NULL));
    }
    for (size_t i = 0; i < json_array_size(aside); i++) {
        p->error = 0; /* the block may have used its nonce */
        proposer_tell(p, "eth_sendRawTransaction", json_incref(json_array_get(aside, i)));
    }
    json_decref(aside);
}

static void proposer_mine(struct proposer *p)
{
    const uint64_t slot = p->slot, due_s = lattice_time_ms(&p->relay->clock, slot, 0) / 1000;
    json_t *txs = p->txs;

    p->slot = lattice_slot_at(&p->relay->clock, mk_wall_ms(p->loop), p->relay->clock.slot_ms);
    p->txs = NULL;
    p->head.hash = (struct evm_word){0}; /* nothing is chosen until the new head is known */
    (p->commits ? proposer_commit : proposer_mine_on_anvil)(p, slot, due_s, txs);
    json_decref(txs);
}

/* --- the command ------------------------------------------------------------------------------ */

static void proposer_run(struct proposer *p)
{
    coa_tool_catch_interrupt(p->tool);
    while (!p->tool->interrupted) {
        const uint64_t due_ms = lattice_time_ms(&p->relay->clock, p->slot, 0),
                       now_ms = mk_wall_ms(p->loop);

        p->error = 0;
        if (now_ms >= due_ms)
            proposer_mine(p);
        else if (due_ms - now_ms <= HEAD_EVERY_MS)
            coa_tool_pause(p->tool, (uint32_t)(due_ms - now_ms));
        else if (coa_tool_pause(p->tool, HEAD_EVERY_MS))
            proposer_read_head(p);
    }
}

static int proposer_open(struct proposer *p)
{
    const char *address = coa_tool_word_or(p->tool, "--listen", RELAY_LISTEN_DEFAULT);
    char text[EVM_ADDRESS_TEXT];
    bool has_turns = false;

    for (size_t slot = 0; slot < p->relay->proposers.n; slot++)
        has_turns |= relay_proposer_check(p->relay, &p->account.address, slot) == NULL;
    if (!has_turns)
        return coa_tool_error(p->tool, MK_EINVALID, "--account: %s is no proposer of this lattice",
                              evm_address_text(&p->account.address, text));
    p->error = evm_chain_wait(p->loop, p->url, p->relay->chain_id, RPC_TIMEOUT_MS, &p->fault);
    if (p->error == 0) {
        proposer_tell(p, "anvil_setAutomine", json_false());
        p->commits = p->error == MK_EREFUSED;
    }
    if (p->commits)
        p->error = 0;
    proposer_read_head(p);
    p->slot = lattice_slot_at(&p->relay->clock, mk_wall_ms(p->loop), p->relay->clock.slot_ms);
    p->server.asked = proposer_asked;
    if (p->error == 0)
        p->error = mk_http_listen(p->loop, &p->server, address, &p->fault);
    if (p->error == 0)
        coa_tool_note(p->tool, "taking blocks at http://%s; Ctrl-C ends it", address);
    return coa_tool_fail(p->tool, p->error, &p->fault);
}

int relay_command_proposer(struct coa_tool *t)
{
    struct proposer *p = mk_arena_take(&t->arena, sizeof *p);
    struct lattice_files f;
    int status = lattice_tool_open(t, &f);

    for (unsigned o = LATTICE_ATELIER; status == 0 && o <= LATTICE_RELAY; o++)
        status = lattice_tool_need(t, &f, o);
    if (status != 0)
        return status;
    *p = (struct proposer){t, f.loop, .relay = f.organisms[LATTICE_RELAY]->content,
                           .atelier = f.organisms[LATTICE_ATELIER]->content,
                           .url = coa_tool_word(t, "--rpc", 0)};
    status = evm_tool_account(t, "--account", &p->account);
    if (status == 0)
        status = proposer_open(p);
    if (status == 0)
        proposer_run(p);
    mk_http_close(&p->server);
    json_decref(p->txs);
    mk_wipe(&p->account, sizeof p->account);
    return status;
}
