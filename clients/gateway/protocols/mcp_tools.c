/* mcp_tools.c - MCP's tools, and asking a person for consent (elicitation).
 *
 * A modern client gets `input_required` and repeats its call with the answer. The door keeps
 * nothing meanwhile: `requestState` is a MAC over the caller, the call and a deadline. A legacy
 * client is sent a request of its own while its call stays open. Where no person can be asked, or
 * none answers, the action is kept for the owner (calls/approvals.h). */
#include "gateway/protocols/mcp_calls.h"
#include "gateway/protocols/rpc.h"

#include <mosaik/base64.h>
#include <mosaik/crypto.h>

#include <string.h>

#define CONSENT_MS 600000u
#define TOOLS_LIST_TTL_MS 60000
#define TRACEPARENT_BYTES 55u

/* --- consent ---------------------------------------------------------------------------------- */

json_t *door_consent_state(const struct mk_id *key, const char *caller, const json_t *params,
                           uint64_t expires_ms)
{
    json_t *call = json_pack("{s:O*,s:O*}", "name", json_object_get(params, "name"), "arguments",
                             json_object_get(params, "arguments"));
    struct mk_buf state = {0}, text = {0};
    struct mk_id mac;
    json_t *encoded;

    mk_buf_put_u64le(&state, expires_ms);
    door_canonical(&text, call);
    mac = mk_tagged("door-consent",
                    (struct mk_bytes[]){MK_ID_BYTES(key), MK_BYTES(caller, strlen(caller)),
                                        mk_buf_bytes(&state), mk_buf_bytes(&text)},
                    4);
    mk_buf_put(&state, mac.b, sizeof mac.b);
    encoded = door_base64url(mk_buf_bytes(&state));
    mk_buf_done(&state);
    mk_buf_done(&text);
    json_decref(call);
    return encoded;
}

bool door_consent_holds(const struct mk_id *key, const char *caller, const json_t *params,
                        uint64_t now_ms)
{
    struct mk_str shown = web_get_str(params, "requestState");
    struct mk_buf state = {0};
    uint64_t expires_ms;
    json_t *expected;
    bool same;

    /* A malformed state differs from the expected one below. */
    (void)mk_base64url_get(&state, shown);
    expires_ms = mk_read_u64le(&(struct mk_reader){state.p, state.n});
    expected = door_consent_state(key, caller, params, expires_ms);
    same = shown.n == json_string_length(expected) &&
           mk_secret_eq(shown.p, json_string_value(expected), shown.n);
    json_decref(expected);
    mk_buf_done(&state);
    return same && now_ms < expires_ms;
}

/* Derived from the agent's key, so that an open question survives a restart. */
static struct mk_id tools_consent_key(const struct door *d)
{
    return mk_tagged("door-consent-key", &MK_BYTES(d->key.secret, sizeof d->key.secret), 1);
}

bool door_mcp_can_elicit(const json_t *capabilities)
{
    json_t *modes = json_object_get(capabilities, "elicitation");

    return json_is_object(modes) &&
           (json_object_size(modes) == 0 || json_object_get(modes, "form") != NULL);
}

static json_t *tools_elicitation(const char *question)
{
    json_t *form = json_pack("{s:s,s:{s:{s:s,s:s}},s:[s]}", "type", "object", "properties", "allow",
                             "type", "boolean", "title", "Allow", "required", "allow");

    return json_pack("{s:s,s:{s:s,s:s,s:o}}", "method", "elicitation/create", "params", "mode",
                     "form", "message", question, "requestedSchema", form);
}

static bool tools_can_ask(const struct door_exchange *x)
{
    return x->modern ? door_mcp_can_elicit(json_object_get(x->meta, MCP_META "clientCapabilities"))
                     : x->client->can_elicit;
}

/* The protocol prescribes this error for a modern client that cannot ask. */
static void tools_refuse_modern(struct door_exchange *x, const json_t *error)
{
    struct mk_buf message = {0};

    mk_buf_printf(&message,
                  "A person must allow this action, and the client cannot ask one. %s. %s",
                  web_get_text(error, "what"), web_get_text(error, "next"));
    door_rpc_fail(x, MCP_MISSING_CAPABILITY, mk_buf_text(&message),
                  json_pack("{s:{s:{s:{}}},s:O*}", "requiredCapabilities", "elicitation", "form",
                            "approval", json_object_get(error, "approval")));
    mk_buf_done(&message);
}

static void tools_ask_modern(struct door_exchange *x, const char *question)
{
    struct mk_id key = tools_consent_key(x->client->door);

    door_mcp_reply(x,
                   json_pack("{s:s,s:{s:o},s:o}", "resultType", "input_required", "inputRequests",
                             "consent", tools_elicitation(question), "requestState",
                             door_consent_state(&key, x->client->caller, x->params,
                                                mk_wall_ms(x->client->door->loop) + CONSENT_MS)),
                   -1);
}

static void tools_unanswered(struct mk_timer *t)
{
    door_mcp_decide(mk_container_of(t, struct door_exchange, timer), NULL);
}

static void tools_ask_legacy(struct door_exchange *x, const char *question)
{
    struct mk_env *loop = x->client->door->loop;
    json_t *request;

    if (!door_rpc_admit(x, RPC_WAIT))
        return;
    request = tools_elicitation(question);
    x->question = ++x->client->questions;
    web_set_number(request, "id", x->question);
    door_rpc_send(x->client, request);
    x->timer.cb = tools_unanswered;
    mk_timer_start(loop, &x->timer, mk_now(loop) + CONSENT_MS * MK_MS);
}

/* --- calls ------------------------------------------------------------------------------------ */

#define TOOLS_UNKNOWN "Unknown tool: tools/list has those that the mandate offers"

/* Does it name one of the tools of mcp_calls.h, if any? */
static bool tools_names_call(const struct door_exchange *x)
{
    return x->client->call_tools &&
           !mk_str_starts(web_get_str(x->params, "name"), DOOR_TOOL_PREFIX);
}

/* The name of the tool that runs, without its prefix; "" where that is missing. */
static const char *tools_name(const struct door_exchange *x)
{
    struct mk_str name = web_get_str(x->params, "name");

    return mk_str_skip(&name, DOOR_TOOL_PREFIX) ? name.p : tools_names_call(x) ? "call" : "";
}

/* A model is told that other owners' text is under `untrusted` only, so an error must not repeat a
 * rule's words beside it. */
static json_t *tools_without_words(json_t *value)
{
    json_t *copy;

    if (!web_has(json_object_get(value, "error"), "words"))
        return value;
    copy = json_deep_copy(value);
    json_object_del(json_object_get(copy, "error"), "words");
    json_decref(value);
    return copy;
}

static void tools_reply(struct door_exchange *x, const struct door_answer *a)
{
    json_t *flat = tools_without_words(
        x->client->brief
            ? door_mcp_brief(tools_name(x), json_object_get(x->params, "arguments"), a->value)
            : json_incref(a->value));
    json_t *value = a->proof != NULL ? flat : door_mcp_mark_names(flat);
    json_t *result = json_pack("{s:[{s:s,s:o}],s:o}", "content", "type", "text", "text",
                               door_mcp_text(value), "structuredContent", value);

    if (json_object_get(value, "error") != NULL)
        json_object_set_new(result, "isError", json_true());
    if (a->proof != NULL)
        json_object_set_new(result, "_meta", door_mcp_proof(a));
    door_mcp_reply(x, result, -1);
}

static void tools_done(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    const json_t *error = json_object_get(a->value, "error");

    /* A model may never see a protocol error, and so could not tell its owner how to approve.
     * Without `approval` nothing waits for a person: the owner may have dropped the change. */
    if (x->modern && web_has(error, "approval") && !tools_can_ask(x) && !tools_names_call(x) &&
        !web_has(x->params, "requestState"))
        tools_refuse_modern(x, error);
    else if (a->question != NULL && x->modern)
        tools_ask_modern(x, a->question);
    else if (a->question != NULL && x->client->can_elicit)
        tools_ask_legacy(x, a->question);
    else
        tools_reply(x, a);
}

static void tools_waiting(struct door_request *r)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    json_t *token = json_object_get(x->meta, "progressToken");
    char message[MK_NAME_MAX] = "waiting";

    if (r->total > 0)
        snprintf(message, sizeof message, "%llu of %llu bytes", (unsigned long long)r->progress,
                 (unsigned long long)r->total);
    else if (r->downloaded > 0)
        snprintf(message, sizeof message, "downloading: %llu bytes so far",
                 (unsigned long long)r->downloaded);
    if (token != NULL)
        door_rpc_send(x->client,
                      json_pack("{s:s,s:{s:O,s:i,s:s}}", "method", "notifications/progress",
                                "params", "progressToken", token, "progress", (int)++x->progress,
                                "message", message));
}

enum consent { CONSENT_NOT_ASKED, CONSENT_GIVEN, CONSENT_UNAVAILABLE };

static void tools_start(struct door_exchange *x, enum consent consent)
{
    const char *trace = web_get_text(x->meta, "traceparent");
    json_t *arguments = tools_names_call(x) ? door_mcp_call_arguments(x->client->door, x->params)
                                            : json_incref(json_object_get(x->params, "arguments"));

    if (arguments == NULL && tools_names_call(x)) {
        door_rpc_fail(x, RPC_PARAMS, TOOLS_UNKNOWN, NULL);
        return;
    }
    x->request = (struct door_request){.done = tools_done,
                                       .waiting = tools_waiting,
                                       .for_model = true,
                                       .collects = tools_names_call(x),
                                       .confirmed = consent == CONSENT_GIVEN,
                                       .unattended = consent == CONSENT_UNAVAILABLE,
                                       .caller = x->client->http ? x->client->caller : NULL,
                                       .word = web_get_text(x->meta, DOOR_WORD_KEY),
                                       .timeout_ms = x->client->timeout_ms,
                                       .trace = strlen(trace) == TRACEPARENT_BYTES ? trace : NULL};
    memcpy(x->request.worker, x->client->worker, sizeof x->request.worker);
    x->request.worker_named = x->client->worker_named;
    x->request.connection = x->client->connection;
    x->request.brief = x->client->brief;
    if (!x->client->read_only && x->client->connection == NULL)
        door_worker_note(x->client->door, x->client->worker, 0);
    door_call(x->client->door, &x->request, tools_name(x), arguments);
    json_decref(arguments);
    /* Its first step comes later, so a call that is turned away here has done nothing. */
    door_rpc_admit(x,
                   web_get_number(x->request.call->arguments, "wait_s") > 0 ? RPC_WAIT : RPC_SHORT);
}

void door_mcp_decide(struct door_exchange *x, const json_t *elicited)
{
    json_t *error;

    x->question = 0;
    mk_timer_stop(&x->timer);
    if (web_is(elicited, "action", "accept") &&
        json_is_true(json_object_get(json_object_get(elicited, "content"), "allow"))) {
        tools_start(x, CONSENT_GIVEN);
        return;
    }
    if (!web_is(elicited, "action", "accept") && !web_is(elicited, "action", "decline")) {
        tools_start(x, CONSENT_UNAVAILABLE);
        return;
    }
    error = door_schema_error(x->client->door->schema, "consent", "the person did not allow it");
    tools_reply(x, &(struct door_answer){error});
    json_decref(error);
}

static bool tools_offered(const struct door_client *client, const char *name)
{
    return door_offers(client->door, name) &&
           (!client->read_only || door_tool_named(client->door, name)->target == NULL);
}

void door_mcp_call_tool(struct door_exchange *x)
{
    json_t *elicited = json_object_get(json_object_get(x->params, "inputResponses"), "consent");
    bool resumes = x->modern && json_object_get(x->params, "requestState") != NULL;
    struct mk_id key = tools_consent_key(x->client->door);

    if (!door_offers(x->client->door, tools_name(x)))
        door_rpc_fail(x, RPC_PARAMS, TOOLS_UNKNOWN, NULL);
    else if (!tools_offered(x->client, tools_name(x)))
        door_rpc_refuse(x, 403, RPC_PARAMS, "This tool needs a token of the scope write", NULL);
    else if (resumes && !door_consent_holds(&key, x->client->caller, x->params,
                                            mk_wall_ms(x->client->door->loop)))
        door_rpc_fail(x, RPC_PARAMS,
                      "requestState: it has expired, or is of another call or caller", NULL);
    else if (resumes && elicited != NULL)
        door_mcp_decide(x, elicited);
    else
        tools_start(x, tools_can_ask(x) ? CONSENT_NOT_ASKED : CONSENT_UNAVAILABLE);
}

/* A guest's few tools have their titles and all annotations. An agent is spared their tokens. */
static json_t *tools_listed(const struct door *d, const char *name, const json_t *tool)
{
    json_t *listed = door_schema_listed(d->schema, name);

    if (d->home.component != NULL)
        return listed;
    json_object_set(listed, "title", json_object_get(tool, "title"));
    json_object_update_missing(json_object_get(listed, "annotations"),
                               json_object_get(tool, "annotations"));
    return listed;
}

void door_mcp_list_tools(struct door_exchange *x)
{
    json_t *offered = json_array(), *tool;
    const char *name;

    json_object_foreach(json_object_get(x->client->door->schema, "tools"), name, tool)
    {
        if (tools_offered(x->client, name) &&
            !(x->client->call_tools && strcmp(name, "call") == 0 &&
              door_mcp_list_calls(x->client->door, offered)))
            json_array_append_new(offered, tools_listed(x->client->door, name, tool));
    }
    door_mcp_reply(x, json_pack("{s:o}", "tools", offered), TOOLS_LIST_TTL_MS);
}
