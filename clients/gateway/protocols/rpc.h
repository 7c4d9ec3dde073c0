/* rpc.h - the door's two JSON-RPC protocols, MCP (mcp.c) and A2A (a2a.c), and the transports that
 * carry them (stdio.c, http.c). */
#ifndef DOOR_RPC_H
#define DOOR_RPC_H

#include "gateway/calls/call.h"

#include <mosaik/http.h>
#include <mosaik/jwt.h>

#define RPC_MESSAGE_MAX (1u << 20)
#define RPC_CALLS_MAX 64u  /* short ones at a time; also the messages of a batch */
#define RPC_WAITS_MAX 256u /* of each of the other kinds */

/** Each kind has a limit of its own, so those who wait keep out nobody whom they wait for. */
enum rpc_kind {
    RPC_SHORT,
    RPC_WAIT,   /* for news, or for a person */
    RPC_SENDER, /* for the end of a task of A2A */
    RPC_KINDS
};

enum rpc_error {
    RPC_PARSE = -32700,
    RPC_INVALID = -32600,
    RPC_NO_METHOD = -32601,
    RPC_PARAMS = -32602,
    RPC_INTERNAL = -32603,
    MCP_NO_RESOURCE = -32002, /* before 2026-07-28 */
    MCP_HEADER_MISMATCH = -32020,
    MCP_MISSING_CAPABILITY = -32021,
    MCP_VERSION = -32022,
    A2A_NO_TASK = -32001,
    A2A_NOT_CANCELABLE = -32002,
    A2A_NO_PUSH = -32003,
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
    bool http, read_only, may_read_history;
    bool brief;               /* it has asked for door_mcp_brief() */
    bool call_tools;          /* and for the tools of mcp_calls.h */
    bool greeted, can_elicit; /* by `initialize` */
    uint64_t questions;       /* asked so far */
    struct mk_list exchanges;
    bool batches;             /* its version of MCP has them */
    const char *url;          /* of a door that listens */
    unsigned load[RPC_KINDS]; /* its exchanges that are under way */
    unsigned *shared_load;    /* where they count instead; or NULL */
    /** Called with the id of a request that it cancels, where that came another way; or NULL. */
    void (*cancels)(struct door_client *client, const json_t *id);
    const uint32_t *timeout_ms; /* NULL: the door's */
    char worker[DOOR_WORKER_BYTES];
    bool worker_named;
    struct door_connection *connection; /* NULL over HTTP */
    bool has_roots;                     /* by `initialize` */
    uint64_t roots_question;            /* the id of the last roots/list; or 0 */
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
    uint64_t question;                   /* the id of what a legacy client was asked; 0: nothing */
    uint64_t tools_told, resources_told; /* versions of upkeep.h, plus 1; 0: not subscribed to */
    json_t *watched;                     /* of a subscription: {uri: the index last told} */
    struct mk_timer timer;
    struct door_batch *batch; /* that waits for its response; or NULL */
    unsigned *counted;        /* in its client's load; or NULL */
};
#define DOOR_EXCHANGE_OF(r) mk_container_of(r, struct door_exchange, request)

/* --- rpc.c ------------------------------------------------------------------------------------ */

/** Gathers the responses to a list of messages. Given: door_rpc_batch_end() after the last of them.
 * That is false if no response follows. */
struct door_batch *door_rpc_batch(void);
bool door_rpc_batch_end(struct door_client *client, struct door_batch *b);

/** Answers a text that is no JSON. */
void door_rpc_refuse_text(struct door_client *client, struct mk_bytes text);
/** Begins an exchange; batch is NULL where the message came alone. NULL: it has been refused. */
struct door_exchange *door_rpc_begin(struct door_client *client, json_t *message,
                                     struct door_batch *batch);
/** The same, whatever the message is. */
struct door_exchange *door_rpc_open(struct door_client *client, json_t *message,
                                    struct door_batch *batch);
/** Counts an exchange that is not answered at once. False: there are too many, and it has ended. */
bool door_rpc_admit(struct door_exchange *x, enum rpc_kind kind);
/** Responds with a result (taken), and keeps the exchange, which nobody can cancel any more. */
void door_rpc_acknowledge(struct door_exchange *x, json_t *result);
/** These four end it. result and data (may be NULL) are taken. status is HTTP's. */
void door_rpc_reply(struct door_exchange *x, json_t *result);
void door_rpc_fail(struct door_exchange *x, enum rpc_error code, const char *text, json_t *data);
void door_rpc_refuse(struct door_exchange *x, unsigned status, enum rpc_error code,
                     const char *text, json_t *data);
void door_rpc_drop(struct door_exchange *x);
void door_rpc_drop_all(struct door_client *client);
/** Sends a message of these members (taken) that is not the end of an exchange. */
void door_rpc_send(struct door_client *client, json_t *members);

/* --- the protocols ---------------------------------------------------------------------------- */

#define MCP_META "io.modelcontextprotocol/"
#define MCP_INITIALIZED "notifications/initialized"
#define MCP_TOOLS_CHANGED "notifications/tools/list_changed"
#define MCP_RESOURCES_CHANGED "notifications/resources/list_changed"
#define DOOR_WORD_KEY "coalition/once" /* in a call's `_meta`: door_request.word */
#define DOOR_STDIO_CALLER "stdio"

/** http is NULL on stdio. false: it was a notification or a response, so no response follows. */
bool door_mcp_receive(struct door_client *client, struct mk_bytes text,
                      const struct mk_http_message *http);
/** Ends the exchange of that id, without a response. */
void door_mcp_cancel(struct door_client *client, const json_t *id);
/** Nothing more comes from a client. Subscriptions, waits for news and questions are dropped. */
void door_mcp_end_input(struct door_client *client);
void door_a2a_receive(struct door_client *client, const struct mk_http_message *http);

/** Ends an exchange with a result (taken) as its version of MCP wants it. ttl_ms < 0: not
 * cacheable. */
void door_mcp_reply(struct door_exchange *x, json_t *result, int ttl_ms);
/** The `_meta` of an answer that has a proof; given. */
json_t *door_mcp_proof(const struct door_answer *a);
/** A value as the text of a result; given. */
json_t *door_mcp_text(const json_t *value);
/** The short form of that tool's answer, which is borrowed; given. */
json_t *door_mcp_brief(const char *tool, const json_t *arguments, json_t *answer);
/** The answer (taken) with each name of a member or worker as {untrusted: NAME}; given. */
json_t *door_mcp_mark_names(json_t *answer);
/** Can a client of these capabilities show a form to a person? */
bool door_mcp_can_elicit(const json_t *capabilities);
/** The `requestState` by which this caller may confirm this call until then; given. */
json_t *door_consent_state(const struct mk_id *key, const char *caller, const json_t *params,
                           uint64_t expires_ms);
bool door_consent_holds(const struct mk_id *key, const char *caller, const json_t *params,
                        uint64_t now_ms);

/** Sends roots/list if the client offers it. */
void door_mcp_ask_roots(struct door_client *client);
/** For each notification and response of a client. */
void door_mcp_notice_roots(struct door_client *client, const json_t *message);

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

int door_serve_stdio(struct door *d, struct coa_tool *t, const char *folder);
int door_serve_http(struct door *d, struct coa_tool *t);

/** A parameter of a request's query, not decoded; lent as m is. Empty without it. */
struct mk_str door_query_value(const struct mk_http_message *m, const char *name);

/** Serves HTTP as the options of t say, until door_http_close(); returns an exit status. t and
 * timeout_ms (may be NULL) are borrowed. */
struct door_http;
int door_http_open(struct door_http **ret, struct door *d, struct coa_tool *t,
                   const uint32_t *timeout_ms);
/** The same with that address and token file (may be NULL), and it prints nothing. */
int door_http_listen(struct door_http **ret, struct door *d, struct coa_tool *t, const char *listen,
                     const char *token);
/** "http://127.0.0.1:PORT"; lent from t. */
const char *door_http_local_url(const struct door_http *h);
/** The label (borrowed) of requests that name no worker. */
void door_http_set_worker(struct door_http *h, const char *label, bool named);
/** Makes all answers brief, not only those at /mcp?brief. */
void door_http_set_brief(struct door_http *h, bool brief);
/** The same for the tools of mcp_calls.h, and /mcp?call_tools. */
void door_http_set_call_tools(struct door_http *h, bool call_tools);
uint16_t door_http_port(const struct door_http *h);
/** NULL is fine. */
void door_http_close(struct door_http *h);

#endif
