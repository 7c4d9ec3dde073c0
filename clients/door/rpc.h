/* rpc.h - the door's two JSON-RPC protocols, MCP (mcp.c) and A2A (a2a.c), and the transports that
 * carry them (stdio.c, http.c). */
#ifndef DOOR_RPC_H
#define DOOR_RPC_H

#include "door/internal.h"

#include <mosaik/http.h>
#include <mosaik/jwt.h>

#define RPC_MESSAGE_MAX (1u << 20)
#define RPC_CALLS_MAX 64u

enum rpc_error {
    RPC_PARSE = -32700,
    RPC_INVALID = -32600,
    RPC_NO_METHOD = -32601,
    RPC_PARAMS = -32602,
    RPC_INTERNAL = -32603,
    MCP_HEADER_MISMATCH = -32020,
    MCP_MISSING_CAPABILITY = -32021,
    MCP_VERSION = -32022,
    A2A_NO_TASK = -32001,
    A2A_NOT_CANCELABLE = -32002,
    A2A_UNSUPPORTED = -32004,
    A2A_CONTENT_TYPE = -32005,
    A2A_VERSION = -32009,
};

/** A client: standard input and output, or one HTTP request. Memory of its transport. */
struct door_client {
    struct door *door;
    /** message is lent. status is the HTTP status of a response, and 0 for any other message. */
    void (*send)(struct door_client *client, json_t *message, unsigned status);
    char caller[MK_ID_HEX]; /* whom a consent is bound to */
    bool http, read_only;
    bool greeted, can_elicit; /* by `initialize` */
    uint64_t questions;       /* asked so far */
    struct mk_list exchanges;
};

/** A request, from its arrival to its response. */
struct door_exchange {
    struct mk_list node;
    struct door_client *client;
    json_t *message; /* holds the next three */
    json_t *id, *params, *meta;
    bool modern; /* MCP 2026-07-28 */
    struct door_request request;
    unsigned progress;
    uint64_t question; /* the id of what a legacy client was asked; 0: nothing */
    json_t *watched;   /* of a subscription: {uri: the index last told} */
    struct mk_timer timer;
};
#define DOOR_EXCHANGE_OF(r) mk_container_of(r, struct door_exchange, request)

/* --- rpc.c ------------------------------------------------------------------------------------ */

/** Begins an exchange; message is NULL where it was no JSON. NULL: it has been refused. */
struct door_exchange *door_rpc_begin(struct door_client *client, json_t *message);
/** These three end it. result and data (may be NULL) are taken. */
void door_rpc_reply(struct door_exchange *x, json_t *result);
void door_rpc_fail(struct door_exchange *x, enum rpc_error code, const char *text, json_t *data);
void door_rpc_drop(struct door_exchange *x);
void door_rpc_drop_all(struct door_client *client);
/** Sends a message (taken) that is not the end of an exchange. */
void door_rpc_send(struct door_client *client, json_t *message);

/* --- the protocols ---------------------------------------------------------------------------- */

#define MCP_META "io.modelcontextprotocol/"

/** http is NULL on stdio. false: it was a notification or a response, so no response follows. */
bool door_mcp_receive(struct door_client *client, struct mk_bytes text,
                      const struct mk_http_message *http);
void door_a2a_receive(struct door_client *client, const struct mk_http_message *http);

/** Ends an exchange with a result (taken) as its version of MCP wants it. ttl_ms < 0: not
 * cacheable. */
void door_mcp_reply(struct door_exchange *x, json_t *result, int ttl_ms);
/** A value as the text of a result; given. */
json_t *door_mcp_text(const json_t *value);
/** Can a client of these capabilities show a form to a person? */
bool door_mcp_can_elicit(const json_t *capabilities);
/** The `requestState` by which this caller may confirm this call until then; given. */
json_t *door_consent_state(const struct mk_id *key, const char *caller, const json_t *params,
                           uint64_t expires_ms);
bool door_consent_holds(const struct mk_id *key, const char *caller, const json_t *params,
                        uint64_t now_ms);

/* MCP's methods, in mcp_tools.c and mcp_resources.c. */
void door_mcp_list_tools(struct door_exchange *x);
void door_mcp_call_tool(struct door_exchange *x);
void door_mcp_decide(struct door_exchange *x, const json_t *elicited);
void door_mcp_list_resources(struct door_exchange *x);
void door_mcp_list_templates(struct door_exchange *x);
void door_mcp_read_resource(struct door_exchange *x);
void door_mcp_listen(struct door_exchange *x);
void door_mcp_subscribe(struct door_exchange *x);
void door_mcp_unsubscribe(struct door_exchange *x);

/* --- the transports: each runs the loop until it is stopped, and returns an exit status ------ */

int door_serve_stdio(struct door *d, struct coa_tool *t);
int door_serve_http(struct door *d, struct coa_tool *t);

#endif
