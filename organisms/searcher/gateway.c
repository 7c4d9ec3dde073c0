/* gateway.c - takes bundles from stock searchers in the place of a policy. Each is simulated behind
 * the slot's orders, and the one that brings the settlement most is the bid. */
#include "searcher/bot.h"
#include "searcher/flashbots.h"
#include "web/http.h"

#include <mosaik/text.h>

#include <inttypes.h>

#define BUNDLES_MAX 64u /* of one signer */
#define OVERTAKEN "replacementNonce: a higher one is known"
#define BODY_MAX (256u << 10)

enum { HTTP_OK = 200, HTTP_FORBIDDEN = 403, HTTP_BAD_METHOD = 405 };

struct submission {
    struct mk_list node;
    struct searcher_gateway *gateway;
    uint64_t serial;
    struct searcher_request request;
    /* Until the node has told which block is next. */
    struct mk_http_asked *asked;
    json_t *id;
    struct evm_rpc rpc;
    struct atelier_executor executor; /* of eth_callBundle */
    /* From then on. */
    uint64_t first, last; /* the blocks that it is for */
    uint64_t question;    /* the view behind which it brought `pay` */
    evm_wei pay;
    struct mk_arena arena;
};

struct searcher_gateway {
    struct searcher_bot *bot;
    struct mk_http_server server;
    struct mk_list submissions;
    struct submission *simulating;
    uint64_t serial;
    uint64_t offered, offered_question; /* the serial that is bid with; 0: none */
};

static void gateway_drop(struct submission *s)
{
    if (s->gateway->simulating == s)
        s->gateway->simulating = NULL;
    mk_list_del(&s->node);
    evm_rpc_cancel(&s->rpc);
    atelier_executor_stop(&s->executor);
    json_decref(s->executor.reads);
    json_decref(s->id);
    mk_arena_done(&s->arena);
    mk_free(s);
}

/* --- requests --------------------------------------------------------------------------------- */

/** value is taken. */
static void gateway_answer(struct submission *s, unsigned status, const char *key, json_t *value)
{
    web_answer_json(s->asked, status,
                    json_pack("{sssO?so?}", "jsonrpc", "2.0", "id", s->id, key, value),
                    status == HTTP_BAD_METHOD ? WEB_FIELD("Allow", "POST") : NULL);
    s->asked = NULL;
    lattice_wake(&s->gateway->bot->base);
}

static void gateway_refuse(struct submission *s, unsigned status, int code, const char *why)
{
    gateway_answer(s, status, "error", json_pack("{siss}", "code", code, "message", why));
    gateway_drop(s);
}

static bool gateway_is_sibling(const struct submission *s, const struct submission *old)
{
    return old->asked == NULL &&
           evm_address_eq(&old->request.bundle.payee, &s->request.bundle.payee);
}

/** Requests may overtake each other, so one with a replacementNonce yields to a higher one. */
static bool gateway_is_overtaken(const struct submission *s)
{
    mk_list_each_of (struct submission, old, &s->gateway->submissions, node) {
        if (gateway_is_sibling(s, old) && mk_id_eq(&old->request.name, &s->request.name) &&
            s->request.version != 0 && old->request.version > s->request.version)
            return true;
    }
    return false;
}

/** Drops the signer's bundles that s replaces or that are past. Returns how many others it has. */
static unsigned gateway_make_room(const struct submission *s, uint64_t next_block)
{
    unsigned others = 0;

    mk_list_each_of (struct submission, old, &s->gateway->submissions, node) {
        if (!gateway_is_sibling(s, old))
            continue;
        if (mk_id_eq(&old->request.name, &s->request.name) || old->last < next_block)
            gateway_drop(old);
        else
            others++;
    }
    return others;
}

static void gateway_head_came(struct evm_rpc *rpc, int status, json_t *result,
                              const struct mk_fault *fault)
{
    struct submission *s = mk_container_of(rpc, struct submission, rpc);
    const struct searcher_request *r = &s->request;
    const unsigned ahead = s->gateway->bot->settings.ahead;
    uint64_t head;

    (void)fault;
    if (status != 0 || evm_json_get_u64(&head, result) != 0) {
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_INTERNAL, "the gateway's node does not answer");
        return;
    }
    s->first = mk_max(r->first_block, head + 1);
    s->last = r->last_block == 0 ? head + 1 : mk_min(r->last_block, head + 1 + ahead);
    if (s->first > s->last)
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS,
                       mk_arena_printf(&s->arena,
                                       "blockNumber: only the next block, 0x%" PRIx64
                                       ", and %u after it can be bid for",
                                       head + 1, ahead));
    else if (gateway_is_overtaken(s))
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS, OVERTAKEN);
    else if (gateway_make_room(s, head + 1) >= BUNDLES_MAX)
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS, "a signer may have 64 bundles at a time");
    else
        gateway_answer(s, HTTP_OK, "result",
                       json_pack("{so}", "bundleHash", evm_json_data(MK_ID_BYTES(&r->hash))));
}

/* --- eth_callBundle --------------------------------------------------------------------------- */

static json_t *gateway_call_result(const struct atelier_run *run, size_t i, uint64_t *io_gas)
{
    const json_t *call = json_array_get(run->calls, run->probe_before + 1 + i);
    const struct atelier_entry *entry = &run->list.bundle.v[i];
    json_t *result;
    uint64_t gas = 0;

    /* The gas is only reported, as 0 if the node omits it. */
    (void)evm_json_get_u64(&gas, json_object_get(call, "gasUsed"));
    *io_gas += gas;
    result = json_pack("{sososo?sI}", "txHash", evm_json_data(MK_ID_BYTES(&entry->hash)),
                       "fromAddress", evm_json_address(&entry->sender), "toAddress",
                       run->txs[i].creates ? NULL : evm_json_address(&run->txs[i].to), "gasUsed",
                       (json_int_t)gas);
    if (evm_json_succeeded(call)) {
        json_object_set(result, "value", json_object_get(call, "returnData"));
    } else {
        json_object_set_new(result, "error", json_string("execution reverted"));
        json_object_set_new(result, "revert", json_string(searcher_revert_of(call).reason.text));
    }
    return result;
}

static json_t *gateway_call_results(const struct submission *s, const struct atelier_run *run)
{
    json_t *results = json_array();
    uint64_t gas = 0;

    for (size_t i = 0; i < run->list.bundle.n; i++)
        json_array_append_new(results, gateway_call_result(run, i, &gas));
    return json_pack("{sosososIsIso}", "bundleHash", evm_json_data(MK_ID_BYTES(&s->request.hash)),
                     "coinbaseDiff", evm_json_decimal(run->brought), "bundleGasPrice",
                     evm_json_decimal(gas > 0 ? run->brought / gas : 0), "totalGasUsed",
                     (json_int_t)gas, "stateBlockNumber", (json_int_t)(run->built.number - 1),
                     "results", results);
}

static void gateway_called(struct atelier_executor *x, const struct mk_fault *fault)
{
    struct submission *s = mk_container_of(x, struct submission, executor);
    const struct atelier_run *run = &x->run;
    struct searcher_revert why;

    if (fault != NULL) {
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_INTERNAL,
                       "the gateway's node does not simulate it");
    } else if (s->request.state_block != 0 && s->request.state_block + 1 != run->built.number) {
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS,
                       "stateBlockNumber: only the latest block's state is simulated");
    } else if (run->probe_after == run->probe_before + 1) { /* no block could have it */
        searcher_bundle_ran(&why, run);
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS, why.reason.text);
    } else {
        gateway_answer(s, HTTP_OK, "result", gateway_call_results(s, run));
        gateway_drop(s);
    }
}

/** Simulates it alone on the latest block, with an executor of its own, so that no bid waits. */
static void gateway_call(struct submission *s)
{
    struct searcher_bot *b = s->gateway->bot;
    struct atelier_list list = searcher_bundle_list(b, &s->request.bundle, &s->arena);

    s->executor = (struct atelier_executor){gateway_called, b->base.loop, &b->atelier, b->rpc_url,
                                            .reads = json_array()};
    list.slot = lattice_slot_at(&b->base.clock, searcher_now_ms(b), 0) + 1;
    list.fixed = true;
    atelier_executor_start(&s->executor, &list);
}

/* --- serving ---------------------------------------------------------------------------------- */

static void gateway_take(struct submission *s, const struct evm_address *signer,
                         struct mk_bytes body)
{
    json_t *message = json_loadb((const char *)body.p, body.n, JSON_REJECT_DUPLICATES, NULL);
    struct searcher_bot *b = s->gateway->bot;
    struct mk_fault fault;
    int code = searcher_request_parse(&s->request, message, b->atelier.chain_id, &s->arena, &fault);

    s->id = json_incref(json_object_get(message, "id"));
    json_decref(message);
    s->request.bundle.payee = *signer;
    if (code == 0 && searcher_bundle_check(b, &s->request.bundle, &fault) != 0)
        code = SEARCHER_RPC_PARAMS;
    if (code != 0) {
        gateway_refuse(s, HTTP_OK, code, fault.text);
    } else if (s->request.simulates) {
        gateway_call(s);
    } else if (s->request.cancels && gateway_is_overtaken(s)) {
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS, OVERTAKEN);
    } else if (s->request.cancels) {
        gateway_make_room(s, 0);
        gateway_answer(s, HTTP_OK, "result", json_null());
        gateway_drop(s);
    } else {
        s->rpc.done = gateway_head_came;
        evm_rpc_start(b->base.loop, &s->rpc, b->rpc_url, "eth_blockNumber", NULL,
                      b->base.clock.slot_ms);
    }
}

static bool gateway_lists(const struct searcher_gateway *g, const struct evm_address *signer)
{
    for (size_t i = 0; i < g->bot->settings.signers.n; i++) {
        const struct evm_address listed = searcher_setting_address(g->bot->settings.signers.v[i]);

        if (evm_address_eq(&listed, signer))
            return true;
    }
    return false;
}

static void gateway_asked(struct mk_http_server *server, struct mk_http_asked *a,
                          const struct mk_http_message *m)
{
    struct searcher_gateway *g = mk_container_of(server, struct searcher_gateway, server);
    struct submission *s = mk_alloc(sizeof *s);
    struct evm_address signer;

    *s = (struct submission){.gateway = g, .serial = ++g->serial, .asked = a};
    mk_list_add_tail(&g->submissions, &s->node);
    if (!mk_str_is(m->method, "POST"))
        gateway_refuse(s, HTTP_BAD_METHOD, SEARCHER_RPC_INVALID, "requests are posted");
    else if (!searcher_request_signer(&signer, mk_http_value(m, "X-Flashbots-Signature"),
                                      m->body) ||
             !gateway_lists(g, &signer))
        gateway_refuse(s, HTTP_FORBIDDEN, SEARCHER_RPC_INVALID,
                       "X-Flashbots-Signature must be by one of the gateway's `signers`");
    else
        gateway_take(s, &signer, m->body);
}

static void gateway_gone(struct mk_http_server *server, struct mk_http_asked *a)
{
    mk_list_each_of (struct submission, s,
                     &mk_container_of(server, struct searcher_gateway, server)->submissions, node) {
        if (s->asked == a)
            gateway_drop(s);
    }
}

/* --- choosing --------------------------------------------------------------------------------- */

static void gateway_simulated(struct searcher_bot *b, const struct atelier_run *run)
{
    struct submission *s = b->gateway->simulating;
    struct searcher_revert why = {{"it pays the settlement nothing"}};

    if (s == NULL)
        return;
    s->question = b->question;
    s->pay = searcher_bundle_ran(&why, run) ? run->brought : 0;
    if (s->pay == 0)
        searcher_trouble(b, "simulation: bundle 0x%s: %s", MK_HEX(&s->request.hash),
                         why.reason.text);
}

static bool gateway_fits(const struct submission *s, const struct searcher_view *v)
{
    return s->first <= v->number && v->number <= s->last && v->time >= s->request.min_time &&
           (s->request.max_time == 0 || v->time <= s->request.max_time);
}

void searcher_gateway_step(struct searcher_gateway *g)
{
    static const struct submission none;
    const struct submission *best = &none;
    struct searcher_bot *b = g->bot;

    if (!b->round.viewed)
        return;
    mk_list_each_of (struct submission, s, &g->submissions, node) {
        if (!gateway_fits(s, &b->round.view))
            continue;
        if (s->question == b->question && s->pay > best->pay)
            best = s;
        if (s->question != b->question && !b->executor.running) {
            g->simulating = s;
            searcher_simulate(b, &s->request.bundle, gateway_simulated);
        }
    }
    /* While there is time, one bid waits for all simulations. */
    if (b->executor.running &&
        !lattice_reached(&b->base, b->round.asked_ms + b->round.view.left_ms))
        return;
    if (best->serial != g->offered || g->offered_question != b->question)
        searcher_bidder_offer(b->bidder, best->pay, best != &none ? &best->request.bundle : NULL);
    g->offered = best->serial;
    g->offered_question = b->question;
}

int searcher_gateway_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct searcher_gateway *g = b->gateway = mk_arena_take(&b->base.arena, sizeof *g);
    int rv;

    *g = (struct searcher_gateway){b, {gateway_asked, gateway_gone, BODY_MAX}};
    mk_list_init(&g->submissions);
    if (b->settings.signers.n == 0)
        return mk_fault(
            reterr, MK_EINVALID,
            "a gateway needs the setting `signers`: the addresses that may send it bundles");
    rv = mk_http_listen(b->base.loop, &g->server,
                        mk_arena_str(&b->base.arena, b->settings.gateway).p, reterr);
    if (rv == 0)
        mk_host_log(b->base.host, "takes bundles on port %u", mk_http_port(&g->server));
    return rv;
}

void searcher_gateway_close(struct searcher_gateway *g)
{
    mk_http_close(&g->server);
    mk_list_each_of (struct submission, s, &g->submissions, node)
        gateway_drop(s);
}
