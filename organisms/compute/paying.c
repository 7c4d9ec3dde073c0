/* paying.c - the commands that use a rail (payer.h, transfer.h), and a request with --rail. */
#include "compute/commands.h"
#include "compute/transfer.h"
#include "toml_out.h"

#include <internal/assert.h>
#include <coalition/amount.h>
#include <mosaik/text.h>

#include <inttypes.h>

#include "compute/rail.inc"

#define PAYING_LIFETIME_MS 3600000u

#define PAYING_SUM_TABLE(F, S) \
    F(S, mk_id, settlement)    \
    F(S, mk_u64, microusd)
MK_STRUCT_DECLARE(compute_sum, PAYING_SUM_TABLE)
MK_STRUCT_DEFINE(compute_sum, "RailSum", PAYING_SUM_TABLE)
#define PAYING_INCOMING_TABLE(F, S) \
    F(S, compute_transfers, awards) \
    F(S, mk_u64, next)
MK_STRUCT_DECLARE(compute_incoming, PAYING_INCOMING_TABLE)
MK_STRUCT_DEFINE(compute_incoming, "RailIncoming", PAYING_INCOMING_TABLE)
#define PAYING_CLAIMED_TABLE(F, S) \
    PAYING_SUM_TABLE(F, S)         \
    F(S, mk_bool, confirmed)
MK_STRUCT_DECLARE(compute_claimed, PAYING_CLAIMED_TABLE)
MK_STRUCT_DEFINE(compute_claimed, "RailClaimed", PAYING_CLAIMED_TABLE)
#define PAYING_STATE_TABLE(F, S) \
    F(S, mk_text, payer)         \
    F(S, mk_text, payee)         \
    F(S, mk_id, reference)       \
    F(S, mk_u64, price_microusd) \
    F(S, mk_u64, held_microusd)  \
    F(S, mk_u64, deadline)       \
    F(S, mk_bool, claimed)       \
    F(S, mk_bool, expired)
MK_STRUCT_DECLARE(compute_payment_state, PAYING_STATE_TABLE)
MK_STRUCT_DEFINE(compute_payment_state, "RailPayment", PAYING_STATE_TABLE)

int compute_tool_open_rail(struct compute_payer *ret, struct coa_tool *t)
{
    coa_tool_catch_interrupt(t);
    return compute_payer_open(ret, t->loop, coa_tool_word(t, "--rail", 0), t);
}

int compute_tool_close_rail(struct compute_payer *p, struct coa_tool *t, int rv)
{
    const int status =
        rv != 0 && t->interrupted ? COMPUTE_TOOL_INTERRUPTED : coa_tool_fail(t, rv, &p->fault);

    if (rv != 0 && !mk_id_is_zero(&p->grant))
        coa_tool_note(t, "the grant is %s", MK_HEX(&p->grant));
    if (p->resumable)
        coa_tool_note(t, "to resume, run the same command again");
    if (rv != 0 && !mk_id_is_zero(&p->settlement))
        coa_tool_note(t, "`compute refund %s --rail FILE` returns the payment after its deadline",
                      MK_HEX(&p->settlement));
    compute_payer_close(p);
    return status;
}

static void paying_say(struct coa_tool *t, const char *done, const struct mk_id *id,
                       uint64_t amount)
{
    char dollars[EVM_AMOUNT_TEXT];

    if (t->json)
        coa_tool_say(t, &compute_sum_type, &(struct compute_sum){*id, amount});
    else
        coa_tool_print(t, "settlement %s: $%s %s", MK_HEX(id), compute_dollars(amount, dollars),
                       done);
}

static int paying_amount(struct coa_tool *t, const char *name, uint64_t *ret)
{
    const int status = compute_tool_dollars(t, name, &coa_small_amount_type, ret);

    return status == 0 && *ret == 0 ? coa_tool_misuse(t, "%s must be more than 0", name) : status;
}

int compute_tool_pay(struct coa_tool *t)
{
    uint64_t amount = 0, lifetime_ms = PAYING_LIFETIME_MS;
    struct compute_payer p;
    int rv, status = paying_amount(t, "USD", &amount);

    if (status == 0)
        status = coa_tool_value(t, "--wait", 0, &coa_ms_type, &lifetime_ms);
    if (status == 0 && (lifetime_ms < 1000 || lifetime_ms > COMPUTE_PATIENCE_MS_MAX))
        status = coa_tool_misuse(t, "--wait is from 1s to 7d");
    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0 && coa_tool_has(t, "--once"))
        rv = compute_payer_pay_once(&p, coa_tool_word(t, "--once", 0), amount, lifetime_ms);
    else if (rv == 0)
        rv = compute_payer_pay(&p, amount, lifetime_ms);
    if (rv == 0)
        paying_say(t, "locked", &p.settlement, amount);
    return compute_tool_close_rail(&p, t, rv);
}

static int paying_refund(struct compute_payer *p, const struct mk_id *id, bool named,
                         bool *io_found)
{
    struct compute_payment paid;
    const int rv = compute_payer_refund(p, &paid, id);

    *io_found = *io_found || rv != 0 || paid.held > 0;
    if (rv == MK_EFULL) {
        coa_tool_note(p->tool, "%s", p->fault.text);
        return named ? mk_fault(&p->fault, MK_EREFUSED, "its deadline has not passed") : 0;
    }
    if (rv == 0 && paid.held == 0)
        return named ? mk_fault(&p->fault, MK_ENOTFOUND, "nothing is left of it") : 0;
    if (rv == 0)
        paying_say(p->tool, "returned", id, paid.held);
    return rv;
}

int compute_tool_refund(struct coa_tool *t)
{
    const bool named = coa_tool_has(t, "SETTLEMENT");
    bool found = false;
    uint64_t count = 1;
    struct compute_payer p;
    struct mk_id id;
    int rv, status = coa_tool_value(t, "SETTLEMENT", 0, &mk_id_type, &id);

    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0 && !named)
        rv = compute_payer_count(&p, &count);
    while (rv == 0 && count-- > 0) {
        if (!named)
            id = compute_payment_id(&p.rail, count);
        rv = paying_refund(&p, &id, named, &found);
    }
    if (rv == 0 && !found)
        coa_tool_note(t, "this account has nothing to refund on this rail");
    return compute_tool_close_rail(&p, t, rv);
}

int compute_tool_award(struct coa_tool *t)
{
    struct compute_client client;
    struct compute_payer p;
    struct mk_id grant;
    uint64_t price = 0;
    int rv, status = coa_tool_value(t, "ID", 0, &mk_id_type, &grant);

    if (status == 0)
        status = compute_tool_client(t, &client, NULL);
    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0)
        rv = compute_payer_award(&p, &price, &client, &grant);
    if (rv == 0)
        paying_say(t, "awarded", &p.settlement, price);
    return compute_tool_close_rail(&p, t, rv);
}

int compute_tool_rent_paid(struct coa_tool *t, struct compute_rental *ret,
                           const struct compute_rent *rent, struct mk_key *spare)
{
    struct compute_payer p;
    uint64_t amount = 0;
    int rv, status = coa_tool_has(t, "--pay") ? paying_amount(t, "--pay", &amount) : 0;

    if (status != 0)
        return status;
    if (coa_tool_has(t, "--pay") == coa_tool_has(t, "--settlement"))
        return coa_tool_misuse(t, "--rail needs either --pay USD or --settlement HEX");
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0)
        rv = compute_payer_rent(&p, ret, rent, amount, rent->client->key == spare ? spare : NULL);
    return compute_tool_close_rail(&p, t, rv);
}

/* --- transfers -------------------------------------------------------------------------------- */

int compute_tool_payee(struct coa_tool *t, struct evm_address *ret)
{
    struct mk_fault fault;

    if (evm_address_parse(ret, mk_str_of(coa_tool_word_or(t, "--to", "")), &fault) != 0)
        return coa_tool_misuse(t, "--to: %s", fault.text);
    return 0;
}

static int paying_read_transfer(struct coa_tool *t, struct compute_transfer *ret)
{
    *ret = (struct compute_transfer){
        .reference = mk_id_of_text(mk_str_of(coa_tool_word(t, "--reference", 0)))};
    return paying_amount(t, "USD", &ret->microusd);
}

int compute_tool_send(struct coa_tool *t)
{
    struct compute_transfer transfer;
    struct evm_address payee, paid;
    struct compute_payer p;
    int rv, status = paying_read_transfer(t, &transfer);

    if (status == 0)
        status = compute_tool_payee(t, &payee);
    if (status != 0)
        return status;
    paid = payee;
    t->reports = true;
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0)
        rv = coa_tool_has(t, "--unique") ? compute_transfer_send_unique(&p, &transfer, &paid)
                                         : compute_transfer_send(&p, &transfer, &payee);
    if (rv == 0)
        paying_say(t, "awarded", &transfer.settlement, transfer.microusd);
    else if (t->json && !evm_address_eq(&paid, &payee))
        coa_tool_print(t, "{\"paid_to\":\"0x%s\",\"settlement\":\"%s\"}", MK_HEX(&paid),
                       MK_HEX(&transfer.settlement));
    return compute_tool_close_rail(&p, t, rv);
}

int compute_tool_incoming(struct coa_tool *t)
{
    struct compute_incoming found = {0};
    struct compute_payer p;
    int rv, status = coa_tool_value(t, "--from", 0, &mk_u64_type, &found.next);

    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0)
        rv = compute_transfer_search(&p, &found.awards, &found.next, &t->arena);
    if (rv == 0 && t->json)
        coa_tool_say(t, &compute_incoming_type, &found);
    else if (rv == 0 && found.awards.n == 0)
        coa_tool_note(t, "this account has no recent awards on this rail");
    for (size_t i = 0; !t->json && i < found.awards.n; i++) {
        const struct compute_transfer *x = &found.awards.v[i];

        paying_say(t, mk_arena_printf(&t->arena, "for %s", MK_HEX(&x->reference)), &x->settlement,
                   x->microusd);
    }
    return compute_tool_close_rail(&p, t, rv);
}

int compute_tool_claim(struct coa_tool *t)
{
    struct compute_transfer x;
    struct compute_payer p;
    bool confirmed = false;
    int rv, status = paying_read_transfer(t, &x);

    if (status == 0)
        status = coa_tool_value(t, "SETTLEMENT", 0, &mk_id_type, &x.settlement);
    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0)
        rv = compute_transfer_claim(&p, &confirmed, &x);
    if (rv == 0 && t->json)
        coa_tool_say(t, &compute_claimed_type,
                     &(struct compute_claimed){x.settlement, x.microusd, confirmed});
    else if (rv == 0)
        paying_say(t, confirmed ? "claimed" : "claimed, but not yet at the rail's `finality`",
                   &x.settlement, x.microusd);
    return compute_tool_close_rail(&p, t, rv);
}

int compute_tool_payment(struct coa_tool *t)
{
    char payer[EVM_ADDRESS_TEXT], payee[EVM_ADDRESS_TEXT];
    struct compute_payment paid = {0};
    struct compute_payer p;
    uint64_t block_s = 0;
    struct mk_id id;
    int rv, status = coa_tool_value(t, "SETTLEMENT", 0, &mk_id_type, &id);

    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&p, t);
    if (rv == 0)
        rv = compute_payer_time(&p, &block_s);
    if (rv == 0)
        rv = compute_payer_look(&p, &paid, &id, NULL);
    if (rv == 0)
        coa_tool_say(t, &compute_payment_state_type,
                     &(struct compute_payment_state){
                         mk_str_of(evm_address_text(&paid.payer, payer)),
                         mk_str_of(evm_address_text(&paid.payee, payee)), paid.grant, paid.price,
                         paid.held, paid.deadline_s, paid.claimed,
                         paid.deadline_s != 0 && !paid.claimed && block_s > paid.deadline_s});
    return compute_tool_close_rail(&p, t, rv);
}

/* --- a new rail ------------------------------------------------------------------------------- */

static int paying_deploy(struct coa_tool *t, struct evm_txmgr *m, const struct evm_account *account)
{
    struct evm_request request = {
        .tx = {coa_tool_word(t, "--rpc", 0), account, .timeout_ms = COMPUTE_RAIL_SEND_MS},
        .account_file = coa_tool_word(t, "--account", 0)};
    struct mk_buf code = {0};
    struct mk_fault fault;
    const char *token_text = coa_tool_word(t, "--token", 0);
    struct evm_address token = {{0}};
    uint64_t units = 0;
    int status = coa_tool_value(t, "--units", 0, &mk_u64_type, &units);

    if (status == 0 && units == 0)
        return coa_tool_misuse(t, "--units must be more than 0");
    if (status == 0 && token_text != NULL &&
        evm_address_parse(&token, mk_str_of(token_text), &fault) != 0)
        return coa_tool_misuse(t, "--token: %s", fault.text);
    if (status != 0)
        return status;
    MK_MUST(evm_unhex(&code, MK_STR(COMPUTE_RAIL_BYTECODE)));
    evm_abi_encode(&code, (struct evm_abi[]){evm_abi_address(&token), evm_abi_uint(units)}, 2);
    request.tx.data = mk_arena_keep_bytes(&t->arena, &code);
    return coa_tool_fail(t, evm_txmgr_wait(t->loop, m, &request, &fault), &fault);
}

static void paying_print_rail(struct coa_tool *t, const struct evm_receipt *receipt)
{
    char contract[EVM_ADDRESS_TEXT];
    struct mk_buf text = {0};

    coa_toml_put(
        &text,
        t->json ? "{\"url\":\"%s\",\"chain_id\":%" PRIu64 ",\"contract\":\"%s\",\"account\":\"%s\"}"
                : "url = \"%s\"\nchain_id = %" PRIu64 "\ncontract = \"%s\"\naccount = \"%s\"",
        coa_tool_word(t, "--rpc", 0), receipt->chain_id,
        evm_address_text(&receipt->contract, contract), coa_tool_word(t, "--account", 0));
    coa_tool_print_buf(t, &text);
}

int compute_tool_rail(struct coa_tool *t)
{
    struct evm_txmgr manager = {.tool = t};
    struct evm_account account;
    int status = evm_tool_account(t, "--account", &account);

    if (status == 0)
        status = paying_deploy(t, &manager, &account);
    if (status == 0) {
        paying_print_rail(t, &manager.receipt);
        evm_txmgr_acknowledge(&manager);
    }
    evm_txmgr_close(&manager);
    mk_wipe(&account, sizeof account);
    return status;
}
