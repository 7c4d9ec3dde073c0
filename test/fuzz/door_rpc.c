/* door_rpc.c - a door's clients: MCP as lines, and MCP or A2A as a request of HTTP.
 *
 * Whatever comes, all that it sends is JSON-RPC, a request has one response at most, and a client
 * that leaves holds nothing. An input is accepted if no message of it was refused as malformed. */
#include "door_bed.h"

#include "http/parser.h"

#include <mosaik/loop.h>

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RPC_BOARD                                                                       \
    "schema_version = 1\nkind = \"organism\"\nname = \"board\"\n"                       \
    "operator = \"13aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae5824\"\n" \
    "[content]\ntype = \"board\"\n"

struct rpc_client {
    struct door_client base;
    unsigned responses;
    bool malformed;
};

struct door *fuzz_the_door(void)
{
    static struct door *door;
    char path[32];
    FILE *file;

    if (door != NULL)
        return door;
    file = tmpfile();
    FUZZ_CHECK(file != NULL && fputs(RPC_BOARD, file) >= 0 && fflush(file) == 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
    FUZZ_CHECK(
        door_open(&door, &(struct door_options){path, .timeout_ms = DOOR_TIMEOUT_MS}, NULL) == 0);
    fclose(file);
    return door;
}

/* A turn frees the calls that were cancelled. */
void fuzz_door_check_idle(void)
{
    struct door *door = fuzz_the_door();

    mk_loop_turn(door->loop, 0);
    FUZZ_CHECK(mk_list_empty(&door->calls));
}

static void rpc_check(struct rpc_client *c, const json_t *message)
{
    const json_t *error = json_object_get(message, "error");
    const json_int_t code = json_integer_value(json_object_get(error, "code"));

    FUZZ_CHECK(web_is(message, "jsonrpc", "2.0"));
    FUZZ_CHECK(web_has(message, "method") + web_has(message, "result") + (error != NULL) == 1);
    FUZZ_CHECK(web_has(message, "method") || json_object_get(message, "id") != NULL);
    FUZZ_CHECK(error == NULL || (code < 0 && web_get_str(error, "message").n > 0));
    c->malformed |= code == RPC_PARSE || code == RPC_INVALID || code == RPC_NO_METHOD ||
                    code == MCP_HEADER_MISMATCH || code == MCP_VERSION || code == A2A_VERSION;
}

static void rpc_send(struct door_client *base, json_t *message, unsigned status)
{
    struct rpc_client *c = mk_container_of(base, struct rpc_client, base);

    FUZZ_CHECK(door_size(message) > strlen("[]")); /* nothing is printed of bad UTF-8 */
    if (!json_is_array(message))
        rpc_check(c, message);
    for (size_t i = 0; i < json_array_size(message); i++)
        rpc_check(c, json_array_get(message, i));
    c->responses += status != 0;
}

static void rpc_open(struct rpc_client *c, bool http)
{
    *c = (struct rpc_client){{fuzz_the_door(), rpc_send, "caller", http, .url = "http://a"}};
    mk_list_init(&c->base.exchanges);
}

/* One turn runs the first step of each call. */
static bool rpc_close(struct rpc_client *c, unsigned requests)
{
    mk_loop_turn(c->base.door->loop, 0);
    FUZZ_CHECK(c->responses <= requests);
    door_rpc_drop_all(&c->base);
    fuzz_door_check_idle();
    for (unsigned kind = 0; kind < RPC_KINDS; kind++)
        FUZZ_CHECK(c->base.load[kind] == 0);
    return requests > 0 && !c->malformed;
}

bool fuzz_door_stdio(const uint8_t *p, size_t n)
{
    struct rpc_client c;
    unsigned requests = 0;

    rpc_open(&c, /* http= */ false);
    for (struct mk_str rest = mk_bytes_str(MK_BYTES(p, n)); rest.n > 0;)
        requests += door_mcp_receive(&c.base, mk_str_bytes(mk_str_cut(&rest, '\n')), NULL);
    return rpc_close(&c, requests);
}

/* All that follows the head is the body, so that no length must be kept right. */
bool fuzz_door_http(const uint8_t *p, size_t n)
{
    struct mk_http_parser *parser = mk_http_parser_new(MK_HTTP_REQUEST, RPC_MESSAGE_MAX);
    struct mk_bytes rest = {p, n};
    struct mk_http_message m;
    struct rpc_client c;
    bool answered = n > 0 && mk_http_parse(parser, &rest, NULL) == 0 && parser->complete;

    m = parser->message;
    m.body = rest;
    rpc_open(&c, /* http= */ true);
    if (answered && mk_str_starts(m.target, "/a2a"))
        door_a2a_receive(&c.base, &m);
    else if (answered)
        answered = door_mcp_receive(&c.base, m.body, &m);
    mk_http_parser_free(parser);
    /* Else the connection would wait for ever. */
    FUZZ_CHECK(answered == (c.responses > 0 || !mk_list_empty(&c.base.exchanges)));
    return rpc_close(&c, answered);
}

/* --- requests that keep the rules ------------------------------------------------------------- */

#define RPC_URI "'coalition://board/traces'"
#define RPC_META                                                                       \
    "'_meta':{'progressToken':1,'" MCP_META "protocolVersion':'2026-07-28','" MCP_META \
    "clientCapabilities':{'elicitation':{}}}"

struct rpc_sample {
    const char *method, *name, *params;
};
static const struct rpc_sample rpc_mcp[] = {
    {"server/discover", "", "'cursor':''"},
    {"tools/list", "", "'cursor':''"},
    {"tools/call", "coalition_overview", "'name':'coalition_overview','requestState':'AA'"},
    {"tools/call", "coalition_read",
     "'name':'coalition_read','arguments':{'surface':'board:traces','limit':'3'}"},
    {"tools/call", "coalition_verify",
     "'name':'coalition_verify','arguments':{'ref':'board:traces\\u00231~00000000'}"},
    {"tools/call", "coalition_tasks", "'name':'coalition_tasks','arguments':'{}'"},
    {"resources/list", "", "'cursor':''"},
    {"resources/templates/list", "", "'cursor':''"},
    {"resources/read", "coalition://board/traces", "'uri':" RPC_URI},
};
static const struct rpc_sample rpc_legacy[] = {
    {"resources/subscribe", "", "'uri':" RPC_URI},
    {"resources/unsubscribe", "", "'uri':" RPC_URI},
    {"ping", "", ""},
};
static const struct rpc_sample rpc_initialize = {"initialize", "",
                                                 "'protocolVersion':'2025-03-26'"};
static const struct rpc_sample rpc_listen = {
    "subscriptions/listen", "",
    "'notifications':{'toolsListChanged':true,'resourceSubscriptions':[" RPC_URI "]}"};
static const struct rpc_sample rpc_a2a[] = {
    {"SendMessage", "",
     "'message':{'messageId':'m','taskId':'0123abcd','parts':[{'text':'a'}]},'configuration':{}"},
    {"GetTask", "", "'id':'0123abcd','historyLength':#"},
    {"CancelTask", "", "'id':'0123abcd'"},
    {"ListTasks", "",
     "'status':'TASK_STATE_WORKING','pageSize':2,'pageToken':'#.#','statusTimestampAfter':'2027-01-"
     "31T12:00:00Z'"},
};

static void rpc_put(struct fuzz_random *r, struct mk_buf *out, const struct rpc_sample *s,
                    bool modern)
{
    mk_buf_printf(out, "{\"jsonrpc\":\"2.0\",\"id\":%u,\"method\":\"%s\",\"params\":{",
                  (unsigned)fuzz_below(r, 3), s->method);
    fuzz_put_json(r, out, s->params);
    fuzz_put_json(r, out, modern ? "," RPC_META "}}" : "}}");
}

static const struct rpc_sample *rpc_any_mcp(struct fuzz_random *r, bool modern)
{
    return modern && fuzz_below(r, 6) == 0 ? &rpc_listen
                                           : &rpc_mcp[fuzz_below(r, MK_COUNT(rpc_mcp))];
}

void fuzz_put_mcp(struct fuzz_random *r, struct mk_buf *out)
{
    rpc_put(r, out, fuzz_below(r, 6) == 0 ? &rpc_initialize : rpc_any_mcp(r, false), false);
}

void fuzz_make_door_stdio(struct fuzz_random *r, struct mk_buf *out)
{
    rpc_put(r, out, &rpc_initialize, false);
    for (uint64_t left = fuzz_below(r, 4); left > 0; left--) {
        const uint64_t kind = fuzz_below(r, 5);

        mk_buf_put_str(out, kind == 0 ? "\n[" : "\n");
        if (kind == 0) {
            rpc_put(r, out, &rpc_legacy[fuzz_below(r, MK_COUNT(rpc_legacy))], false);
            mk_buf_put_u8(out, ',');
        }
        if (kind == 1)
            fuzz_put_json(r, out, "{'method':'notifications/cancelled','params':{'requestId':1}}");
        else
            rpc_put(r, out, rpc_any_mcp(r, kind == 2), kind == 2);
        mk_buf_put_str(out, kind == 0 ? "]" : "");
    }
}

void fuzz_make_door_http(struct fuzz_random *r, struct mk_buf *out)
{
    const uint64_t kind = fuzz_below(r, 3);
    const struct rpc_sample *s =
        kind == 0 ? &rpc_a2a[fuzz_below(r, MK_COUNT(rpc_a2a))] : rpc_any_mcp(r, kind == 1);

    mk_buf_printf(out, "POST /%s HTTP/1.1\r\n", kind == 0 ? "a2a?A2A-Version=1.0" : "mcp");
    if (kind == 1)
        mk_buf_printf(out, "MCP-Protocol-Version: 2026-07-28\r\nMcp-Method: %s\r\nMcp-Name: %s\r\n",
                      s->method, s->name);
    mk_buf_put_str(out, "Content-Type: application/json; charset=utf-8\r\n\r\n");
    rpc_put(r, out, s, kind == 1);
}
