/* rpc.c - JSON-RPC 2.0 (rpc.h). */
#include "door/rpc.h"

static void rpc_send(struct door_client *client, json_t *members, unsigned status)
{
    json_t *message = json_pack("{s:s}", "jsonrpc", "2.0");

    json_object_update_new(message, members);
    client->send(client, message, status);
    json_decref(message);
}

void door_rpc_send(struct door_client *client, json_t *message)
{
    rpc_send(client, message, 0);
}

void door_rpc_drop(struct door_exchange *x)
{
    door_cancel(&x->request);
    mk_timer_stop(&x->timer);
    mk_list_del(&x->node);
    json_decref(x->watched);
    json_decref(x->message);
    mk_free(x);
}

void door_rpc_drop_all(struct door_client *client)
{
    mk_list_each_of (struct door_exchange, exchange, &client->exchanges, node)
        door_rpc_drop(exchange);
}

/* The exchange goes first, because a response may be the end of its client. */
static void rpc_respond(struct door_exchange *x, const char *key, json_t *value, unsigned status)
{
    struct door_client *client = x->client;
    json_t *response = json_pack("{s:O?,s:o}", "id", x->id, key, value);

    door_rpc_drop(x);
    rpc_send(client, response, status);
}

void door_rpc_reply(struct door_exchange *x, json_t *result)
{
    rpc_respond(x, "result", result, 200);
}

void door_rpc_fail(struct door_exchange *x, enum rpc_error code, const char *text, json_t *data)
{
    bool bad = code == RPC_PARSE || code == RPC_INVALID || code == MCP_HEADER_MISMATCH ||
               code == MCP_MISSING_CAPABILITY || code == MCP_VERSION ||
               (x->modern && x->meta == NULL);
    unsigned status = bad ? 400 : x->modern && code == RPC_NO_METHOD ? 404 : 200;

    rpc_respond(x, "error",
                json_pack("{s:i,s:s,s:o*}", "code", code, "message", text, "data", data), status);
}

struct door_exchange *door_rpc_begin(struct door_client *client, json_t *message)
{
    struct door_exchange *x = mk_alloc(sizeof *x);
    json_t *id = json_object_get(message, "id");
    unsigned in_flight = 0;

    mk_list_each(at, &client->exchanges)
    {
        in_flight++;
    }
    x->client = client;
    x->message = json_incref(message);
    x->id = json_is_string(id) || json_is_number(id) ? id : NULL;
    x->params = json_object_get(message, "params");
    x->meta = json_object_get(x->params, "_meta");
    mk_list_add_tail(&client->exchanges, &x->node);
    if (message == NULL)
        door_rpc_fail(x, RPC_PARSE, "Parse error: expected one JSON message of up to 1 MiB", NULL);
    else if (x->id == NULL || !web_is(message, "jsonrpc", "2.0") ||
             web_get_text(message, "method")[0] == '\0')
        door_rpc_fail(x, RPC_INVALID,
                      "Invalid request: expected one object with jsonrpc, id and method", NULL);
    else if (in_flight >= RPC_CALLS_MAX)
        door_rpc_fail(x, RPC_INTERNAL, "Too many requests at a time: wait for an answer first",
                      NULL);
    else
        return x;
    return NULL;
}
