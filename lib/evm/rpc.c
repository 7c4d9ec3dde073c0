/* rpc.c - JSON-RPC calls and batches. */
#include "evm/rpc.h"

#include <inttypes.h>
#include <mosaik/loop.h>

#define RPC_ID 1 /* each call has a connection of its own */

int evm_chain_check(const json_t *result, uint64_t expected, struct mk_fault *reterr)
{
    uint64_t id;

    if (evm_json_get_u64(&id, result) != 0)
        return mk_fault(reterr, MK_EPROTOCOL, "eth_chainId: the result is no number");
    if (id != expected)
        return mk_fault(reterr, MK_EIDENTITY,
                        "the RPC node is of chain %" PRIu64 ", not of chain %" PRIu64, id,
                        expected);
    return 0;
}

/** Turns the answers of a batch, which come in any order, into one. answers is taken. */
static json_t *rpc_merge(json_t *answers, size_t n)
{
    json_t *results = json_array(), *error = json_object_get(answers, "error"), *merged;
    json_t **by_id = mk_alloc(n * sizeof *by_id);

    for (size_t i = 0; i < json_array_size(answers); i++) {
        const json_t *one = json_array_get(answers, i);
        const size_t at = (size_t)json_integer_value(json_object_get(one, "id")) - RPC_ID;

        if (at < n)
            by_id[at] = json_object_get(one, "result");
        if (!json_is_object(error))
            error = json_object_get(one, "error");
    }
    for (size_t i = 0; i < n && by_id[i] != NULL; i++)
        json_array_append(results, by_id[i]);
    merged = json_pack("{sisO*sO*}", "id", RPC_ID, "error", error, "result",
                       json_array_size(results) == n ? results : NULL);
    mk_free(by_id);
    json_decref(results);
    json_decref(answers);
    return merged;
}

static void rpc_deliver(struct evm_rpc *r, const struct mk_http_message *answer)
{
    json_t *parsed = json_loadb((const char *)answer->body.p, answer->body.n, 0, NULL);
    json_t *body = r->batched > 0 ? rpc_merge(parsed, r->batched) : parsed;
    json_t *error = json_object_get(body, "error"), *result = json_object_get(body, "result");
    const char *message = json_string_value(json_object_get(error, "message"));
    struct mk_fault fault = {{0}};

    if (message != NULL) {
        mk_fault(&fault, MK_EREFUSED, "%s: %s", r->method, message);
        r->done(r, MK_EREFUSED, error, &fault);
    } else if (result == NULL || json_integer_value(json_object_get(body, "id")) != RPC_ID) {
        mk_fault(&fault, MK_EPROTOCOL, "%s: the answer (HTTP %u) is not JSON-RPC; check the URL",
                 r->method, answer->status);
        r->done(r, MK_EPROTOCOL, NULL, &fault);
    } else {
        r->done(r, 0, result, &fault);
    }
    json_decref(body);
}

static void rpc_answered(struct mk_http_call *c, int status, const struct mk_http_message *answer,
                         const struct mk_fault *fault)
{
    struct evm_rpc *r = mk_container_of(c, struct evm_rpc, call);

    if (status == 0)
        rpc_deliver(r, answer);
    else
        r->done(r, status, NULL, fault);
}

static void rpc_unsent(struct mk_timer *t)
{
    struct evm_rpc *r = mk_container_of(t, struct evm_rpc, unsent);
    struct mk_fault fault = r->fault;

    r->done(r, MK_EINVALID, NULL, &fault);
}

int evm_json_send(struct mk_env *e, struct mk_http_call *c, const char *url, json_t *body,
                  const struct mk_http_trust *trust, size_t answer_max, uint32_t timeout_ms,
                  struct mk_fault *reterr)
{
    const struct mk_http_field type = {MK_STR("Content-Type"), MK_STR("application/json")};
    struct mk_http_message request = {.fields = &type, .n_fields = body != NULL};
    struct mk_buf text = {0};
    int rv;

    evm_json_put(&text, body);
    request.body = mk_buf_bytes(&text);
    rv = mk_http_send(e, c, url, &request, trust, answer_max != 0 ? answer_max : EVM_RPC_ANSWER_MAX,
                      timeout_ms, reterr);
    mk_buf_done(&text);
    return rv;
}

static json_t *rpc_request(size_t id, const char *method, json_t *params)
{
    return json_pack("{sssIssso}", "jsonrpc", "2.0", "id", (json_int_t)id, "method", method,
                     "params", params != NULL ? params : json_array());
}

static void rpc_send(struct mk_env *e, struct evm_rpc *r, const char *url, json_t *request,
                     uint32_t timeout_ms)
{
    r->batched = json_array_size(request);
    r->call.done = rpc_answered;
    r->unsent.cb = rpc_unsent;
    if (evm_json_send(e, &r->call, url, request, r->trust, r->answer_max, timeout_ms, &r->fault) !=
        0)
        mk_timer_start(e, &r->unsent, mk_now(e));
}

void evm_rpc_start(struct mk_env *e, struct evm_rpc *r, const char *url, const char *method,
                   json_t *params, uint32_t timeout_ms)
{
    r->method = method;
    rpc_send(e, r, url, rpc_request(RPC_ID, method, params), timeout_ms);
}

void evm_batch_add(json_t *batch, const char *method, json_t *params)
{
    json_array_append_new(batch, rpc_request(RPC_ID + json_array_size(batch), method, params));
}

void evm_batch_start(struct mk_env *e, struct evm_rpc *r, const char *url, json_t *batch,
                     uint32_t timeout_ms)
{
    r->method = "a batch of calls";
    rpc_send(e, r, url, batch, timeout_ms);
}

void evm_rpc_cancel(struct evm_rpc *r)
{
    mk_http_cancel(&r->call);
    mk_timer_stop(&r->unsent);
}

struct rpc_waiter {
    struct evm_rpc rpc;
    json_t **ret;
    struct mk_fault *reterr;
    bool over;
    int status;
};

static void rpc_wake(struct evm_rpc *r, int status, json_t *result, const struct mk_fault *fault)
{
    struct rpc_waiter *w = mk_container_of(r, struct rpc_waiter, rpc);

    w->over = true;
    if (status == 0)
        *w->ret = json_incref(result);
    else
        w->status = mk_fault(w->reterr, status, "%s", fault->text);
}

int evm_rpc_wait(struct mk_env *e, json_t **ret, const char *url, const char *method,
                 json_t *params, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct rpc_waiter w = {{rpc_wake}, ret, reterr};

    evm_rpc_start(e, &w.rpc, url, method, params, timeout_ms);
    while (!w.over)
        mk_loop_turn(e, timeout_ms);
    return w.status;
}

int evm_chain_wait(struct mk_env *e, const char *url, uint64_t expected, uint32_t timeout_ms,
                   struct mk_fault *reterr)
{
    json_t *id = NULL;
    int rv = evm_rpc_wait(e, &id, url, "eth_chainId", NULL, timeout_ms, reterr);

    if (rv == 0)
        rv = evm_chain_check(id, expected, reterr);
    json_decref(id);
    return rv;
}
