/* command_bid.c - `coalition lattice bid`: bids with a bundle that pays what it offers. */
#include "atelier/executor.h"
#include "lattice/tool.h"
#include "offer/bid.h"
#include "web/json.h"
#include "atelier/internal.h"

#include <coalition/clock.h>
#include <mosaik/files.h>

#include <inttypes.h>

#define SETTINGS_BESIDE "seats/member-1.atelier.settings.toml"

struct bidding {
    struct coa_tool *tool;
    struct lattice_files files;
    const char *url;
    struct evm_account account;
    struct evm_tx payment;
    struct offer_bundle bundle;
    struct mk_bytes txs[ATELIER_BUNDLE_MAX];
};

static int bid_find_node(struct bidding *b)
{
    struct mk_arena *a = &b->tool->arena;
    const char *path =
        mk_files_beside(a, coa_tool_word(b->tool, "FILE", 0), MK_STR(SETTINGS_BESIDE));
    struct atelier_settings settings;
    struct mk_buf text = {0};

    b->url = coa_tool_word(b->tool, "--rpc", 0);
    if (b->url == NULL && mk_files_read(b->files.loop, &text, path, 0, MK_TEXT_MAX, NULL) == 0 &&
        coa_read(&settings, &(struct coa_form){&atelier_settings_type}, path, mk_buf_str(&text), a,
                 NULL) == 0 &&
        settings.rpc_url.n > 0)
        b->url = mk_arena_str(a, settings.rpc_url).p;
    mk_buf_done(&text);
    return b->url != NULL ? 0
                          : coa_tool_misuse(b->tool, "--rpc is needed, for the account's nonce");
}

static int bid_ask_node(struct bidding *b, struct mk_fault *reterr)
{
    const uint32_t ms = coa_tool_left_ms(b->tool);
    json_t *count = NULL, *price = NULL, *funds = NULL;
    json_t *who = json_pack("[os]", evm_json_address(&b->account.address), "latest");
    evm_wei balance;
    int rv = evm_chain_wait(b->files.loop, b->url, b->payment.chain_id, ms, reterr);

    if (rv == 0)
        rv = evm_rpc_wait(b->files.loop, &count, b->url, "eth_getTransactionCount",
                          json_incref(who), ms, reterr);
    if (rv == 0)
        rv = evm_rpc_wait(b->files.loop, &funds, b->url, "eth_getBalance", json_incref(who), ms,
                          reterr);
    if (rv == 0)
        rv = evm_rpc_wait(b->files.loop, &price, b->url, "eth_gasPrice", NULL, ms, reterr);
    if (rv == 0 && (evm_json_get_u64(&b->payment.nonce, count) != 0 ||
                    evm_json_get_quantity(&b->payment.max_fee, price) != 0))
        rv = mk_fault(reterr, MK_EPROTOCOL, "the node's nonce or gas price is no number");
    b->payment.max_fee *= 2; /* the base fee may rise until the slot */
    if (rv == 0 && !coa_tool_has(b->tool, "--tx") && evm_json_get_quantity(&balance, funds) == 0 &&
        balance < b->payment.value + b->payment.max_fee * b->payment.gas)
        rv = mk_fault(reterr, MK_EREFUSED, "the account cannot pay the offer and its gas; fund it");
    json_decref(who);
    json_decref(count);
    json_decref(funds);
    json_decref(price);
    return rv;
}

/** Reads --tx, and puts the payment behind them. */
static int bid_read_txs(struct bidding *b)
{
    struct coa_tool *t = b->tool;
    const char *word;
    unsigned n = 0;

    for (; (word = coa_tool_word(t, "--tx", n)) != NULL; n++) {
        struct mk_fault fault = {"expected hex digits"};
        struct evm_address sender;
        struct evm_tx tx;

        if (n + 1 == ATELIER_BUNDLE_MAX)
            return coa_tool_misuse(t, "--tx: a bundle has at most %u", n);
        if (web_unhex(&b->txs[n], mk_str_of(word), &t->arena) != 0 ||
            evm_tx_decode(&tx, &sender, b->txs[n], &fault) != 0)
            return coa_tool_misuse(t, "--tx number %u: %s", n + 1, fault.text);
        if (tx.chain_id != b->payment.chain_id)
            return coa_tool_misuse(t, "--tx number %u is signed for another chain", n + 1);
        if (evm_address_eq(&sender, &b->account.address))
            b->payment.nonce = tx.nonce + 1;
    }
    b->txs[n] = evm_tx_signed(&b->payment, &b->account, &t->arena);
    b->bundle.txs = (struct lattice_blobs){b->txs, n + 1};
    return 0;
}

static int bid_read_depends(struct coa_tool *t, struct lattice_hashes *ret)
{
    const unsigned n = coa_tool_count(t, "--depends-on");
    struct evm_word *v = mk_arena_take(&t->arena, n * sizeof *v);

    for (unsigned i = 0; i < n; i++) {
        if (evm_unhex_exact(&v[i], sizeof *v, mk_str_of(coa_tool_word(t, "--depends-on", i))) != 0)
            return coa_tool_misuse(t, "--depends-on: a transaction's hash has 64 hex digits");
    }
    *ret = (struct lattice_hashes){v, n};
    return 0;
}

static int bid_make_bundle(struct bidding *b)
{
    const struct atelier_content *c = b->files.organisms[LATTICE_ATELIER]->content;
    struct coa_tool *t = b->tool;
    struct mk_fault fault;
    int status = evm_tool_account(t, "--account", &b->account);

    b->bundle.payee = b->account.address;
    b->payment = (struct evm_tx){EVM_TX_DYNAMIC_FEE, c->chain_id, .gas = ATELIER_TRANSFER_GAS,
                                 .to = c->payer ? c->fee_recipient : c->settlement};
    if (status == 0)
        status = coa_tool_value(t, "--pay", 0, &mk_u128_type, &b->payment.value);
    if (status == 0)
        status = bid_read_depends(t, &b->bundle.depends_on);
    if (status == 0)
        status = bid_find_node(b);
    if (status == 0)
        status = coa_tool_fail(t, bid_ask_node(b, &fault), &fault);
    if (status == 0)
        status = bid_read_txs(b);
    mk_wipe(&b->account, sizeof b->account);
    return status;
}

static int bid_send(struct bidding *b, struct mk_bond *bond)
{
    struct coa_tool *t = b->tool;
    const struct offer_content *c = b->files.organisms[LATTICE_OFFER]->content;
    const struct offer_bidder me = {
        b->files.loop, {.network = t->network}, b->files.ids[LATTICE_OFFER].organism_id, c};
    const struct evm_word payment = evm_tx_hash(b->txs[b->bundle.txs.n - 1]);
    uint64_t now_ms = 0, slot;
    struct mk_fault fault;
    struct offer_bid bid;
    struct mk_id id;
    int rv, status = coa_tool_time(t, bond, &offer_surfaces[OFFER_OUTCOMES], &now_ms);

    slot = offer_open_slot(c, now_ms);
    if (status == 0)
        status = coa_tool_value(t, "--slot", 0, &mk_u64_type, &slot);
    if (status != 0)
        return status;
    rv = offer_bid_make(&bid, &me, slot, now_ms, b->payment.value, &b->bundle, &t->arena, &fault);
    if (rv == 0)
        rv = offer_bid_wait(b->files.loop, bond, &bid, lattice_tool_patience_ms(t, &c->clock, 2),
                            &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    id = offer_bid_id(&me.deployment, &bid);
    coa_tool_print(t,
                   t->json ? "{\"slot\":%" PRIu64 ",\"bid\":\"%s\",\"payment\":\"0x%s\"}"
                           : "slot %" PRIu64 ", bid %s, payment 0x%s",
                   slot, MK_HEX(&id), MK_HEX(&payment));
    return 0;
}

int atelier_command_bid(struct coa_tool *t)
{
    struct bidding b = {t};
    struct mk_bond *bond = NULL;
    int status = lattice_tool_open(t, &b.files);

    if (status == 0)
        status = lattice_tool_need(t, &b.files, LATTICE_ATELIER);
    if (status == 0)
        status = bid_make_bundle(&b);
    if (status == 0)
        status = lattice_tool_bond(t, &b.files, LATTICE_OFFER, &bond);
    return status != 0 ? status : bid_send(&b, bond);
}
