/* gateway.c - takes bundles from stock searchers in the place of a policy. Each is simulated behind
 * the slot's orders, and the one that brings the settlement most is the bid. */
#include "searcher/bot.h"
#include "searcher/flashbots.h"
#include "web/http.h"

#include <mosaik/text.h>

#include <inttypes.h>

#define BUNDLES_MAX 64u /* of one signer */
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
    /* From then on. */
    uint64_t number;
    uint64_t question; /* the view behind which it brought `pay` */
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
    json_decref(s->id);
    mk_arena_done(&s->arena);
    mk_free(s);
}

/* --- requests --------------------------------------------------------------------------------- */

/** value is taken. */
static void gateway_answer(struct submission *s, unsigned status, const char *key, json_t *value)
{
    web_answer_json(s->asked, status,
                    json_pack("{sssO?so?}", "jsonrpc", "2.0", "id", s->id, key, value), NULL);
    s->asked = NULL;
    lattice_wake(&s->gateway->bot->base);
}

static void gateway_refuse(struct submission *s, unsigned status, int code, const char *why)
{
    gateway_answer(s, status, "error", json_pack("{siss}", "code", code, "message", why));
    gateway_drop(s);
}

/** Drops the signer's bundles that s replaces or that are past. Returns how many others it has. */
static unsigned gateway_make_room(const struct submission *s)
{
    unsigned others = 0;

    mk_list_each_of (struct submission, old, &s->gateway->submissions, node) {
        if (old->asked != NULL ||
            !evm_address_eq(&old->request.bundle.payee, &s->request.bundle.payee))
            continue;
        if (mk_id_eq(&old->request.name, &s->request.name) || old->number < s->number)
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
    uint64_t head;

    (void)fault;
    if (status != 0 || evm_json_get_u64(&head, result) != 0) {
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_INTERNAL, "the gateway's node does not answer");
        return;
    }
    s->number = head + 1;
    if (s->number < r->first_block || s->number > r->last_block)
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS,
                       mk_arena_printf(&s->arena,
                                       "blockNumber: only the next block, 0x%" PRIx64
                                       ", can be bid for",
                                       s->number));
    else if (gateway_make_room(s) >= BUNDLES_MAX)
        gateway_refuse(s, HTTP_OK, SEARCHER_RPC_PARAMS, "a signer may have 64 bundles for a block");
    else
        gateway_answer(s, HTTP_OK, "result",
                       json_pack("{so}", "bundleHash", evm_json_data(MK_ID_BYTES(&r->hash))));
}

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
    } else if (s->request.cancels) {
        gateway_make_room(s);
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
    return s->number == v->number && v->time >= s->request.min_time &&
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
