/* paying.c - a requester's side of the rail (rail.h): `compute rail`, `pay`, `award` and `refund`,
 * and a request that pays in one go. */
#include "compute/commands.h"
#include "compute/rail.h"
#include "toml_out.h"

#include <coalition/amount.h>
#include <mosaik/files.h>
#include <mosaik/map.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#include "compute/rail.inc"

#define PAYING_LIFETIME_MS 3600000u
#define PAYING_MODULE_MS 30000u
#define PAYING_REFUND_GAS 200000u
#define PAYING_CALL(signature, args) ((struct compute_rail_call){signature, args, MK_COUNT(args)})

#define PAYING_SUM_TABLE(F, S) \
    F(S, mk_id, settlement)    \
    F(S, mk_u64, microusd)
MK_STRUCT_DECLARE(compute_sum, PAYING_SUM_TABLE)
MK_STRUCT_DEFINE(compute_sum, "RailSum", PAYING_SUM_TABLE)

struct paying {
    struct coa_tool *tool;
    struct compute_rail rail;
    struct evm_rpc rpc;
    bool answered;
    int status;
    struct mk_buf data;
    struct mk_fault fault;
};

static int paying_open(struct paying *ret, struct coa_tool *t)
{
    *ret = (struct paying){t};
    return coa_tool_fail(t,
                         compute_rail_load(t->loop, &ret->rail, coa_tool_word(t, "--rail", 0),
                                           &t->arena, &ret->fault),
                         &ret->fault);
}

static int paying_close(struct paying *p, int status)
{
    mk_buf_done(&p->data);
    mk_wipe(&p->rail, sizeof p->rail);
    return status;
}

static void paying_say(struct paying *p, const char *done, const struct mk_id *id, uint64_t amount)
{
    char dollars[EVM_AMOUNT_TEXT];

    if (p->tool->json)
        coa_tool_say(p->tool, &compute_sum_type, &(struct compute_sum){*id, amount});
    else
        coa_tool_print(p->tool, "settlement %s: $%s %s", MK_HEX(id),
                       compute_dollars(amount, dollars), done);
}

/* --- the chain -------------------------------------------------------------------------------- */

static void paying_answered(struct evm_rpc *rpc, int status, json_t *result,
                            const struct mk_fault *fault)
{
    struct paying *p = mk_container_of(rpc, struct paying, rpc);

    p->answered = true;
    p->fault = *fault;
    p->status = status != 0 ? status : compute_rail_result(&p->rail, &p->data, result, &p->fault);
}

/* The answer, of at least a word, is in p->data. */
static int paying_read(struct paying *p, struct compute_rail_call call)
{
    mk_buf_clear(&p->data);
    p->answered = false;
    p->rpc.done = paying_answered;
    mk_loop_turn(p->tool->loop, 0); /* the loop's clock stood still while the caller was away */
    compute_rail_read(p->tool->loop, &p->rpc, &p->rail, call, "latest");
    while (!p->answered)
        mk_loop_turn(p->tool->loop, COMPUTE_RAIL_CALL_MS);
    return coa_tool_fail(p->tool, p->status, &p->fault);
}

static int paying_understood(struct paying *p, int rv)
{
    return rv == 0 ? 0
                   : coa_tool_error(p->tool, MK_EPROTOCOL,
                                    "`contract` is no rail; check the rail file");
}

static int paying_number(struct paying *p, uint64_t *ret, struct compute_rail_call call)
{
    const int status = paying_read(p, call);

    return status != 0 ? status
                       : paying_understood(p, evm_abi_get_u64(ret, mk_buf_bytes(&p->data), 0));
}

static int paying_count(struct paying *p, uint64_t *ret)
{
    const struct evm_abi payer[] = {evm_abi_address(&p->rail.account.address)};

    return paying_number(p, ret, PAYING_CALL("count(address)", payer));
}

/* One of this account's payments. */
static int paying_find(struct paying *p, struct compute_payment *ret, const struct mk_id *id)
{
    const struct evm_abi args[] = {evm_abi_word(id->b)};
    int status = paying_read(p, PAYING_CALL("payments(bytes32)", args));

    if (status == 0)
        status = paying_understood(p, compute_payment_decode(ret, mk_buf_bytes(&p->data)));
    if (status == 0 && !evm_address_eq(&ret->payer, &p->rail.account.address))
        return coa_tool_error(p->tool, MK_ENOTFOUND,
                              "%s is no payment of this account on this rail; see `compute pay`",
                              MK_HEX(id));
    return status;
}

static int paying_send(struct paying *p, struct evm_send_options o)
{
    struct evm_receipt receipt;

    return coa_tool_fail(p->tool, evm_send_wait(p->tool->loop, &receipt, &o, &p->fault), &p->fault);
}

static struct evm_send_options paying_tx(struct paying *p, struct compute_rail_call call)
{
    return compute_rail_transaction(&p->rail, call, &p->tool->arena);
}

/* --- locking ---------------------------------------------------------------------------------- */

static int paying_amount(struct coa_tool *t, const char *name, uint64_t *ret)
{
    const int status = compute_tool_dollars(t, name, &coa_small_amount_type, ret);

    return status == 0 && *ret == 0 ? coa_tool_misuse(t, "%s must be more than 0", name) : status;
}

/* Lets the contract take that much of its token, or else has the transaction carry it. */
static int paying_provide(struct paying *p, struct evm_send_options *io, uint64_t amount)
{
    struct evm_address token;
    uint64_t units = 0;
    int status = paying_number(p, &units, (struct compute_rail_call){"units()"});
    const struct evm_abi args[] = {evm_abi_address(&p->rail.contract),
                                   evm_abi_uint((evm_wei)amount * units)};
    struct evm_send_options approval = paying_tx(p, PAYING_CALL("approve(address,uint256)", args));

    if (status == 0)
        status = paying_read(p, (struct compute_rail_call){"token()"});
    if (status != 0)
        return status;
    memcpy(token.b, p->data.p + sizeof(struct evm_word) - sizeof token.b, sizeof token.b);
    approval.to = &token;
    if (!evm_address_eq(&token, &(struct evm_address){{0}}))
        return paying_send(p, approval);
    io->value = (evm_wei)amount * units;
    return 0;
}

static int paying_lock(struct paying *p, struct mk_id *ret, uint64_t amount, uint64_t lifetime_ms)
{
    uint64_t number = 0;
    int status = paying_count(p, &number);
    const struct evm_abi args[] = {evm_abi_uint(number), evm_abi_uint(amount),
                                   evm_abi_uint(lifetime_ms / 1000)};
    struct evm_send_options lock = paying_tx(p, PAYING_CALL("lock(uint256,uint64,uint32)", args));

    if (status == 0)
        status = paying_provide(p, &lock, amount);
    if (status == 0)
        status = paying_send(p, lock);
    if (status == 0)
        *ret = compute_payment_id(&p->rail, number);
    return status;
}

int compute_tool_pay(struct coa_tool *t)
{
    uint64_t amount = 0, lifetime_ms = PAYING_LIFETIME_MS;
    struct paying p;
    struct mk_id id;
    int status = paying_open(&p, t);

    if (status == 0)
        status = paying_amount(t, "USD", &amount);
    if (status == 0)
        status = coa_tool_value(t, "--wait", 0, &coa_ms_type, &lifetime_ms);
    if (status == 0 && (lifetime_ms < 1000 || lifetime_ms > COMPUTE_PATIENCE_MS_MAX))
        status = coa_tool_misuse(t, "--wait is from 1s to 7d");
    if (status == 0)
        status = paying_lock(&p, &id, amount, lifetime_ms);
    if (status == 0)
        paying_say(&p, "locked", &id, amount);
    return paying_close(&p, status);
}

/* --- refunds ---------------------------------------------------------------------------------- */

/* A node estimates by its last block, which on a quiet chain is from before the deadline. */
static int paying_refund(struct paying *p, const struct mk_id *id,
                         const struct compute_payment *paid)
{
    const struct evm_abi args[] = {evm_abi_word(id->b)};
    struct evm_send_options o = paying_tx(p, PAYING_CALL("refund(bytes32)", args));

    o.gas = paid->claimed ? 0 : PAYING_REFUND_GAS;
    return paying_send(p, o);
}

/* The next block is no older than the last one, nor than this host's clock. */
static int paying_now_s(struct paying *p, uint64_t *ret)
{
    json_t *block = NULL;
    uint64_t last = 0;
    const int rv = evm_rpc_wait(p->tool->loop, &block, p->rail.url, "eth_getBlockByNumber",
                                json_pack("[sb]", "latest", 0), COMPUTE_RAIL_CALL_MS, &p->fault);

    evm_json_get_u64(&last, json_object_get(block, "timestamp"));
    json_decref(block);
    *ret = mk_max(last, mk_wall_ms(p->tool->loop) / 1000);
    return coa_tool_fail(p->tool, rv, &p->fault);
}

static int paying_refund_if_due(struct paying *p, const struct mk_id *id, uint64_t now_s,
                                bool named)
{
    struct compute_payment paid;
    char dollars[EVM_AMOUNT_TEXT];
    int status = paying_find(p, &paid, id);

    if (status != 0)
        return status;
    if (paid.held == 0)
        return named ? coa_tool_error(p->tool, MK_ENOTFOUND, "nothing is left of it") : 0;
    if (!paid.claimed && now_s <= paid.deadline_s) {
        coa_tool_note(p->tool, "settlement %s: $%s stay locked for %" PRIu64 " s%s", MK_HEX(id),
                      compute_dollars(paid.held, dollars), paid.deadline_s + 1 - now_s,
                      mk_id_is_zero(&paid.grant) ? "" : ", or until the provider has claimed");
        return named ? coa_tool_error(p->tool, MK_EREFUSED, "its deadline has not passed") : 0;
    }
    status = paying_refund(p, id, &paid);
    if (status == 0)
        paying_say(p, "returned", id, paid.held);
    return status;
}

int compute_tool_refund(struct coa_tool *t)
{
    const bool named = coa_tool_has(t, "SETTLEMENT");
    uint64_t count = 1, now_s = 0;
    struct paying p;
    struct mk_id id;
    int status = paying_open(&p, t);

    if (status == 0)
        status =
            named ? coa_tool_value(t, "SETTLEMENT", 0, &mk_id_type, &id) : paying_count(&p, &count);
    if (status == 0)
        status = paying_now_s(&p, &now_s);
    while (status == 0 && count-- > 0) {
        if (!named)
            id = compute_payment_id(&p.rail, count);
        status = paying_refund_if_due(&p, &id, now_s, named);
    }
    return paying_close(&p, status);
}

/* --- awards ----------------------------------------------------------------------------------- */

struct paying_lookup {
    struct mk_map *map;
    const struct mk_id *key;
    struct mk_bytes value;
};

static bool paying_is_found(void *arg)
{
    struct paying_lookup *l = arg;

    return mk_map_synced(l->map) && mk_map_read(l->map, MK_ID_BYTES(l->key), &l->value) == 0;
}

/* A certified value, which the member that serves it may not have yet. */
static int paying_certified(struct paying *p, void *ret, const struct compute_client *c,
                            enum compute_surface surface, const struct mk_id *key)
{
    const struct mk_surface_spec *spec = &compute_surfaces[surface];
    struct mk_arena *a = &p->tool->arena;
    struct paying_lookup l = {.key = key};
    int rv = mk_map_open(c->bond, &l.map, spec, NULL, NULL);

    if (rv == 0 && !mk_loop_run_until(c->loop, paying_is_found, &l, PAYING_MODULE_MS))
        rv = MK_ENOTFOUND;
    if (rv == 0)
        rv = mk_decode(ret, spec->value,
                       MK_BYTES(mk_arena_copy(a, l.value.p, l.value.n), l.value.n), a, NULL);
    mk_map_close(l.map);
    return rv == 0
               ? 0
               : coa_tool_error(p->tool, rv, "the module certifies no %s in `%s`; nothing is paid",
                                MK_HEX(key), spec->name);
}

/** What an award repeats of the module. */
struct paying_terms {
    struct compute_request request;
    struct compute_grant grant;
    struct compute_card card;
    uint64_t price, end_s;
};

static bool paying_terms_agree(const struct paying_terms *x, const struct mk_id *id,
                               const struct mk_id *module_id, uint32_t unit_ms)
{
    const struct mk_id request_id = compute_request_id(&x->request, module_id);
    const struct mk_member_id winner = compute_party_id(&x->card.operator);

    return mk_id_eq(&request_id, id) && memcmp(&winner, &x->grant.provider, sizeof winner) == 0 &&
           x->grant.valid_from <= x->request.deadline &&
           x->grant.valid_to - x->grant.valid_from ==
               compute_units(x->request.duration_sec * 1000ull, unit_ms) &&
           compute_card_check(&x->card, module_id, NULL, UINT64_MAX, NULL) == 0;
}

static int paying_terms(struct paying *p, struct paying_terms *ret, const struct compute_client *c,
                        const struct mk_id *id)
{
    const struct mk_id module_id = compute_module_id(c);
    struct coa_tool *t = p->tool;
    struct compute_report report;
    struct mk_id provider;
    int status = coa_tool_fail(t,
                               compute_report_wait(c, &report,
                                                   &(struct compute_query){.request = {true, *id}},
                                                   PAYING_MODULE_MS, &t->arena, &p->fault),
                               &p->fault);

    if (status != 0)
        return status;
    if (report.jobs.n == 0 || report.jobs.v->phase != compute_phase_Granted)
        return coa_tool_error(t, MK_ENOTFOUND, "no such grant is running; see `compute show`");
    provider = compute_provider_id(&report.jobs.v->provider_key);
    status = paying_certified(p, &ret->grant, c, COMPUTE_GRANTS, id);
    if (status == 0)
        status = paying_certified(p, &ret->request, c, COMPUTE_REQUESTS, id);
    if (status == 0)
        status = paying_certified(p, &ret->card, c, COMPUTE_PROVIDERS, &provider);
    if (status != 0)
        return status;
    if (!paying_terms_agree(ret, id, &module_id, report.unit_ms))
        return coa_tool_error(t, MK_EREFUSED,
                              "request, grant and card do not agree, so nothing is paid");
    ret->price = report.jobs.v->cost_microusd;
    ret->end_s = compute_rail_unix_s(c, &report, ret->grant.valid_to);
    return 0;
}

static int paying_award(struct paying *p, const struct paying_terms *x, const struct mk_id *grant,
                        const struct evm_address *payee)
{
    const struct mk_id *id = &x->request.settlement;
    const struct evm_abi args[] = {evm_abi_word(id->b), evm_abi_word(grant->b),
                                   evm_abi_address(payee), evm_abi_uint(x->price),
                                   evm_abi_uint(x->end_s + COMPUTE_RAIL_CLAIM_S)};
    char price[EVM_AMOUNT_TEXT], held[EVM_AMOUNT_TEXT];
    struct compute_payment paid;
    const int status = paying_find(p, &paid, id);

    if (status != 0 || mk_id_eq(&paid.grant, grant))
        return status;
    if (!mk_id_is_zero(&paid.grant))
        return coa_tool_error(p->tool, MK_EREFUSED, "the payment serves the request %s",
                              MK_HEX(&paid.grant));
    if (paid.held < x->price)
        return coa_tool_error(p->tool, MK_EREFUSED,
                              "the price is $%s and the payment has $%s, so the grant stays "
                              "unpaid; `compute refund` returns the money",
                              compute_dollars(x->price, price), compute_dollars(paid.held, held));
    return paying_send(
        p, paying_tx(p, PAYING_CALL("award(bytes32,bytes32,address,uint64,uint64)", args)));
}

int compute_tool_award(struct coa_tool *t)
{
    struct compute_client client;
    struct evm_address payee;
    struct paying_terms terms = {0};
    struct paying p;
    struct mk_id grant;
    int status = paying_open(&p, t);

    if (status == 0)
        status = coa_tool_value(t, "ID", 0, &mk_id_type, &grant);
    if (status == 0)
        status = compute_tool_client(t, &client, NULL);
    if (status == 0)
        status = paying_terms(&p, &terms, &client, &grant);
    if (status == 0 && !compute_rail_payee(&p.rail, &payee, &terms.card))
        status = coa_tool_error(t, MK_ENOTFOUND, "its provider takes no payment on this rail");
    if (status == 0)
        status = paying_award(&p, &terms, &grant, &payee);
    if (status == 0)
        paying_say(&p, "awarded", &terms.request.settlement, terms.price);
    return paying_close(&p, status);
}

/* --- a request that pays ---------------------------------------------------------------------- */

/* Locks --pay, or makes sure that --settlement is free. */
static int paying_prepare(struct paying *p, struct compute_ask *io)
{
    struct compute_payment paid;
    uint64_t amount = 0;
    int status;

    if (coa_tool_has(p->tool, "--pay")) {
        status = paying_amount(p->tool, "--pay", &amount);
        return status != 0 ? status : paying_lock(p, &io->settlement, amount, io->patience_ms);
    }
    status = paying_find(p, &paid, &io->settlement);
    if (status == 0 && (paid.held == 0 || !mk_id_is_zero(&paid.grant)))
        return coa_tool_error(p->tool, MK_EREFUSED,
                              "this payment is used, and one serves one request; pay again");
    return status;
}

/* The lock is as long as the request's wait and began before it, so it is about to end. */
static void paying_take_back(struct paying *p, const struct mk_id *id)
{
    struct compute_payment paid;
    uint64_t now_s;

    if (!p->tool->interrupted && coa_tool_pause(p->tool, 1000) && paying_find(p, &paid, id) == 0 &&
        mk_id_is_zero(&paid.grant) && paying_now_s(p, &now_s) == 0 && now_s > paid.deadline_s &&
        paying_refund(p, id, &paid) == 0)
        coa_tool_note(p->tool, "the payment is returned");
    else
        coa_tool_note(p->tool, "`compute refund` returns the payment after its deadline");
}

int compute_tool_rent_paid(struct coa_tool *t, struct compute_rental *ret,
                           const struct compute_client *c, struct compute_ask *io,
                           struct compute_schemes usable)
{
    struct paying_terms terms = {0};
    struct evm_address payee;
    struct paying p;
    int status;

    if (!coa_tool_has(t, "--rail"))
        return coa_tool_has(t, "--pay") ? coa_tool_misuse(t, "--pay needs --rail FILE")
                                        : compute_tool_rent(t, ret, c, io, usable);
    if (coa_tool_has(t, "--pay") == coa_tool_has(t, "--settlement"))
        return coa_tool_misuse(t, "--rail needs either --pay USD or --settlement HEX");
    status = paying_open(&p, t);
    if (status == 0)
        status = paying_prepare(&p, io);
    if (status != 0)
        return paying_close(&p, status);
    status = compute_tool_rent(t, ret, c, io, usable);
    if (status == 0)
        status = paying_terms(&p, &terms, c, &ret->grant.request_id);
    if (status == 0 && compute_rail_payee(&p.rail, &payee, &terms.card))
        status = paying_award(&p, &terms, &ret->grant.request_id, &payee);
    else if (status == 0)
        coa_tool_note(t, "the provider takes no payment on this rail; `compute refund` returns it");
    if (status != 0 && coa_tool_has(t, "--pay"))
        paying_take_back(&p, &io->settlement);
    return paying_close(&p, status);
}

/* --- a new rail ------------------------------------------------------------------------------- */

static int paying_deploy(struct paying *p, struct evm_receipt *ret)
{
    struct coa_tool *t = p->tool;
    const char *token_text = coa_tool_word(t, "--token", 0);
    struct evm_address token = {{0}};
    uint64_t units = 0;
    int status = coa_tool_value(t, "--units", 0, &mk_u64_type, &units);

    if (status == 0 && units == 0)
        return coa_tool_misuse(t, "--units must be more than 0");
    if (status == 0 && token_text != NULL &&
        evm_address_parse(&token, mk_str_of(token_text), &p->fault) != 0)
        return coa_tool_misuse(t, "--token: %s", p->fault.text);
    if (status != 0)
        return status;
    evm_unhex(&p->data, MK_STR(COMPUTE_RAIL_BYTECODE));
    evm_abi_encode(&p->data, (struct evm_abi[]){evm_abi_address(&token), evm_abi_uint(units)}, 2);
    return coa_tool_fail(
        t,
        evm_send_wait(t->loop, ret,
                      &(struct evm_send_options){p->rail.url, &p->rail.account,
                                                 .data = mk_buf_bytes(&p->data),
                                                 .timeout_ms = COMPUTE_RAIL_SEND_MS},
                      &p->fault),
        &p->fault);
}

int compute_tool_rail(struct coa_tool *t)
{
    struct paying p = {t, .rail.url = coa_tool_word(t, "--rpc", 0)};
    char contract[EVM_ADDRESS_TEXT];
    struct evm_receipt receipt = {0};
    struct mk_buf text = {0};
    int status = evm_tool_account(t, "--account", &p.rail.account);

    if (status == 0)
        status = paying_deploy(&p, &receipt);
    if (status != 0)
        return paying_close(&p, status);
    coa_toml_put(
        &text,
        t->json ? "{\"url\":\"%s\",\"chain_id\":%" PRIu64 ",\"contract\":\"%s\",\"account\":\"%s\"}"
                : "url = \"%s\"\nchain_id = %" PRIu64 "\ncontract = \"%s\"\naccount = \"%s\"",
        p.rail.url, receipt.chain_id, evm_address_text(&receipt.contract, contract),
        coa_tool_word(t, "--account", 0));
    coa_tool_print_buf(t, &text);
    return paying_close(&p, 0);
}
