/* rpc.c - JSON-RPC 2.0 (rpc.h). */
#include "gateway/protocols/rpc.h"

struct door_batch {
    json_t *responses;
    unsigned open; /* its exchanges, and 1 while its messages are read */
};

void door_rpc_send(struct door_client *client, json_t *members)
{
    json_t *message = json_pack("{s:s}", "jsonrpc", "2.0");

    json_object_update_new(message, members);
    client->send(client, message, 0);
    json_decref(message);
}

struct door_batch *door_rpc_batch(void)
{
    struct door_batch *b = mk_alloc(sizeof *b);

    *b = (struct door_batch){json_array(), 1};
    return b;
}

bool door_rpc_batch_end(struct door_client *client, struct door_batch *b)
{
    json_t *responses = b->responses;
    bool answered = json_array_size(responses) > 0;

    if (--b->open > 0)
        return true;
    mk_free(b);
    if (answered)
        client->send(client, responses, 200);
    json_decref(responses);
    return answered;
}

static void rpc_uncount(struct door_exchange *x)
{
    if (x->counted != NULL)
        --*x->counted;
    x->counted = NULL;
}

void door_rpc_drop(struct door_exchange *x)
{
    struct door_client *client = x->client;
    struct door_batch *batch = x->batch;

    door_cancel(&x->request);
    rpc_uncount(x);
    mk_timer_stop(&x->timer);
    mk_list_del(&x->node);
    json_decref(x->watched);
    json_decref(x->message);
    mk_free(x);
    if (batch != NULL)
        door_rpc_batch_end(client, batch);
}

void door_rpc_drop_all(struct door_client *client)
{
    mk_list_each_of (struct door_exchange, x, &client->exchanges, node) {
        if (x->batch != NULL)
            json_array_clear(x->batch->responses);
        door_rpc_drop(x);
    }
}

static json_t *rpc_response(const struct door_exchange *x, const char *key, json_t *value)
{
    return json_pack("{s:s,s:O?,s:o}", "jsonrpc", "2.0", "id", x->id, key, value);
}

/* The exchange goes first, because a response may be the end of its client. */
static void rpc_respond(struct door_exchange *x, const char *key, json_t *value, unsigned status)
{
    struct door_client *client = x->client;
    json_t *response = rpc_response(x, key, value);
    bool alone = x->batch == NULL;

    if (!alone)
        json_array_append(x->batch->responses, response);
    door_rpc_drop(x);
    if (alone)
        client->send(client, response, status);
    json_decref(response);
}

void door_rpc_reply(struct door_exchange *x, json_t *result)
{
    rpc_respond(x, "result", result, 200);
}

void door_rpc_acknowledge(struct door_exchange *x, json_t *result)
{
    json_t *response = rpc_response(x, "result", result);
    struct door_batch *batch = x->batch;

    x->id = NULL;
    x->batch = NULL;
    if (batch == NULL) {
        door_rpc_send(x->client, response);
        return;
    }
    json_array_append_new(batch->responses, response);
    door_rpc_batch_end(x->client, batch);
}

void door_rpc_refuse(struct door_exchange *x, unsigned status, enum rpc_error code,
                     const char *text, json_t *data)
{
    rpc_respond(x, "error",
                json_pack("{s:i,s:s,s:o*}", "code", code, "message", text, "data", data), status);
}

void door_rpc_fail(struct door_exchange *x, enum rpc_error code, const char *text, json_t *data)
{
    bool bad = code == RPC_PARSE || code == RPC_INVALID || code == MCP_HEADER_MISMATCH ||
               code == MCP_MISSING_CAPABILITY || code == MCP_VERSION;

    door_rpc_refuse(x,
                    bad                                  ? 400
                    : x->modern && code == RPC_NO_METHOD ? 404
                                                         : 200,
                    code, text, data);
}

bool door_rpc_admit(struct door_exchange *x, enum rpc_kind kind)
{
    unsigned *load = x->client->shared_load != NULL ? x->client->shared_load : x->client->load;

    rpc_uncount(x);
    if (load[kind] < (kind == RPC_SHORT ? RPC_CALLS_MAX : RPC_WAITS_MAX)) {
        x->counted = &load[kind];
        ++*x->counted;
        return true;
    }
    door_rpc_refuse(x, 503, RPC_INTERNAL,
                    kind == RPC_SHORT ? "Too many requests at a time: wait for an answer first"
                    : kind == RPC_WAIT
                        ? "Too many requests wait: call again later, or with wait_s 0"
                        : "Too many senders wait: use returnImmediately and GetTask",
                    NULL);
    return false;
}

struct door_exchange *door_rpc_open(struct door_client *client, json_t *message,
                                    struct door_batch *batch)
{
    struct door_exchange *x = mk_alloc(sizeof *x);
    json_t *id = json_object_get(message, "id");

    x->client = client;
    x->request.timeout_ms = client->timeout_ms;
    x->message = json_incref(message);
    x->id = json_is_string(id) || json_is_number(id) ? id : NULL;
    x->params = json_object_get(message, "params");
    x->meta = json_object_get(x->params, "_meta");
    x->batch = batch;
    if (batch != NULL)
        batch->open++;
    mk_list_add_tail(&client->exchanges, &x->node);
    return x;
}

void door_rpc_refuse_text(struct door_client *client, struct mk_bytes text)
{
    size_t at = 0;
    const char *why = mk_json_escape_refusal(&at, text, /* forbids_zero= */ false);
    struct mk_buf message = {0};

    mk_buf_printf(&message, "Parse error: %s",
                  why != NULL ? why : "expected one JSON message of up to 1 MiB");
    door_rpc_fail(door_rpc_open(client, NULL, NULL), RPC_PARSE, mk_buf_text(&message), NULL);
    mk_buf_done(&message);
}

struct door_exchange *door_rpc_begin(struct door_client *client, json_t *message,
                                     struct door_batch *batch)
{
    struct door_exchange *x = door_rpc_open(client, message, batch);

    if (x->id == NULL || !web_is(message, "jsonrpc", "2.0") ||
        web_get_text(message, "method")[0] == '\0')
        door_rpc_fail(x, RPC_INVALID,
                      "Invalid request: expected one object with jsonrpc, id and method", NULL);
    else
        return x;
    return NULL;
}
