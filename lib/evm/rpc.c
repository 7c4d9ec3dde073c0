/* rpc.c - JSON-RPC calls and batches. */
#include "evm/rpc.h"

#include "evm/errors.h"
#include "web/retry.h"

#include <inttypes.h>
#include <mosaik/loop.h>

#define RPC_ID 1 /* each call has a connection of its own */
#define RPC_ATTEMPT_MS 20000u
#define RPC_ERROR_MAX 65536u /* bytes; a longer answer is not parsed twice to look for an error */

struct evm_retrying {
    struct web_call call;
    struct evm_rpc *rpc;
    struct mk_env *env;
};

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

static json_t *rpc_parse(const struct evm_rpc *r, const struct mk_http_message *answer)
{
    json_t *parsed = json_loadb((const char *)answer->body.p, answer->body.n, 0, NULL);

    return r->batched > 0 ? rpc_merge(parsed, r->batched) : parsed;
}

static void rpc_deliver(struct evm_rpc *r, const struct mk_http_message *answer)
{
    json_t *body = rpc_parse(r, answer);
    json_t *error = json_object_get(body, "error"), *result = json_object_get(body, "result");
    const char *message = json_string_value(json_object_get(error, "message"));
    struct mk_fault fault = {{0}};

    if (message != NULL) {
        mk_fault(&fault, MK_EREFUSED, "%s: %s", r->method, message);
        r->done(r, MK_EREFUSED, error, &fault);
    } else if (result == NULL && web_is_transient(0, answer, true)) {
        mk_fault(&fault, MK_EPROTOCOL, "%s: the node is unavailable (HTTP %u)", r->method,
                 answer->status);
        r->done(r, MK_EPROTOCOL, NULL, &fault);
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

/** Lent from text; body is taken. */
static struct mk_http_message rpc_message(struct mk_buf *text, json_t *body)
{
    static const struct mk_http_field type = {MK_STR_INIT("Content-Type"),
                                              MK_STR_INIT("application/json")};

    evm_json_put(text, body);
    return (struct mk_http_message){
        .fields = &type, .n_fields = text->n > 0, .body = mk_buf_bytes(text)};
}

int evm_json_send(struct mk_env *e, struct mk_http_call *c, const char *url, json_t *body,
                  const struct mk_http_trust *trust, size_t answer_max, uint32_t timeout_ms,
                  struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    const struct mk_http_message request = rpc_message(&text, body);
    int rv;

    rv = mk_http_send(e, c, url, &request, trust, answer_max != 0 ? answer_max : EVM_RPC_ANSWER_MAX,
                      timeout_ms, reterr);
    mk_buf_done(&text);
    return rv;
}

static bool rpc_is_transient(struct web_call *c, const struct mk_http_message *answer)
{
    struct evm_rpc *r = mk_container_of(c, struct evm_retrying, call)->rpc;
    json_t *body = answer->body.n <= RPC_ERROR_MAX ? rpc_parse(r, answer) : NULL;
    const enum evm_error error = evm_error_of(json_object_get(body, "error"));

    json_decref(body);
    r->temporary = error == EVM_ERROR_OTHER ? web_is_transient(0, answer, true)
                                            : error == EVM_ERROR_BUSY || error == EVM_ERROR_LAG;
    return r->temporary && !(error == EVM_ERROR_LAG && r->reports_lag);
}

static void rpc_retrying(struct web_call *c, const char *why, uint32_t pause_ms)
{
    struct evm_rpc *r = mk_container_of(c, struct evm_retrying, call)->rpc;

    (void)pause_ms;
    mk_fault(&r->fault, 0, "%s: the node is unavailable (%s)", r->method, why);
}

static void rpc_retried(struct web_call *c, int status, const struct mk_http_message *answer,
                        const struct mk_fault *fault)
{
    struct evm_rpc *r = mk_container_of(c, struct evm_retrying, call)->rpc;

    if (status != 0)
        r->temporary = web_is_transient(status, NULL, true);
    else if (r->temporary)
        r->retry_after_ms = web_retry_after_ms(answer, mk_wall_ms(r->retrying->env));
    r->maybe_delivered = c->attempts > 1;
    r->fault.text[0] = '\0';
    evm_rpc_cancel(r);
    rpc_answered(&r->call, status, answer, fault);
}

static int rpc_send_retrying(struct mk_env *e, struct evm_rpc *r, const char *url, json_t *body,
                             uint32_t timeout_ms)
{
    struct mk_buf text = {0};
    const struct mk_http_message request = rpc_message(&text, body);
    int rv;

    evm_rpc_cancel(r);
    r->retrying = mk_alloc(sizeof *r->retrying);
    *r->retrying =
        (struct evm_retrying){{rpc_retried, rpc_is_transient, rpc_retrying, .idempotent = true,
                               .attempt_ms = (uint32_t)mk_max(RPC_ATTEMPT_MS, timeout_ms / 4)},
                              r,
                              e};
    r->temporary = false;
    r->retry_after_ms = 0;
    rv = web_send(e, &r->retrying->call, url, &request, r->trust,
                  r->answer_max != 0 ? r->answer_max : EVM_RPC_ANSWER_MAX, timeout_ms, &r->fault);
    if (rv != 0)
        evm_rpc_cancel(r);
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
    int rv;

    r->batched = json_array_size(request);
    r->call.done = rpc_answered;
    r->unsent.cb = rpc_unsent;
    if (r->retries)
        rv = rpc_send_retrying(e, r, url, request, timeout_ms);
    else
        rv = evm_json_send(e, &r->call, url, request, r->trust, r->answer_max, timeout_ms,
                           &r->fault);
    if (rv != 0)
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
    if (r->retrying != NULL)
        web_cancel(&r->retrying->call);
    mk_free(r->retrying);
    r->retrying = NULL;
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
        w->status = mk_fault_from(w->reterr, status, fault, "%s", fault->text);
}

static bool rpc_only_reads(struct mk_str method)
{
    static const char *const starts[] = {"eth_get",         "eth_call",     "eth_chainId",
                                         "eth_blockNumber", "eth_gasPrice", "eth_estimateGas",
                                         "eth_simulate"};

    for (size_t i = 0; i < MK_COUNT(starts); i++)
        if (mk_str_starts(method, starts[i]))
            return !mk_str_is(method, "eth_getFilterChanges");
    return false;
}

int evm_rpc_wait(struct mk_env *e, json_t **ret, const char *url, const char *method,
                 json_t *params, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct rpc_waiter w = {{rpc_wake, .retries = rpc_only_reads(mk_str_of(method))}, ret, reterr};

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
