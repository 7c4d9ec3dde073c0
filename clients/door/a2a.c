/* a2a.c - the board for agents that speak A2A 1.0: a message becomes a task.
 *
 * A message is the act post_task, under the mandate, and its messageId is the `once`. A task's id
 * is its id on the board. */
#include "board/board.h"
#include "door/rpc.h"

#include <string.h>

/* Ends the exchange if the answer is an error. */
static bool a2a_failed(struct door_exchange *x, const struct door_answer *a)
{
    json_t *error = json_object_get(a->value, "error");
    enum rpc_error code = web_is(error, "code", "not_found")  ? A2A_NO_TASK
                          : web_is(error, "code", "argument") ? RPC_PARAMS
                                                              : RPC_INTERNAL;

    if (error != NULL)
        door_rpc_fail(x, code, web_get_text(error, "what"), NULL);
    return error != NULL;
}

static void a2a_status_done(struct door_request *r, const struct door_answer *a)
{
    static const char *const states[] = {[board_state_Open] = "SUBMITTED",
                                         [board_state_Held] = "WORKING",
                                         [board_state_Done] = "COMPLETED",
                                         [board_state_Parked] = "FAILED"};
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    const char *id = web_get_text(a->value, "id");
    json_t *task, *result = json_object_get(a->value, "result");

    if (a2a_failed(x, a))
        return;
    task = json_pack(
        "{s:s,s:s,s:{s:s+}}", "id", id, "contextId", id, "status", "state", "TASK_STATE_",
        json_object_get(a->value, "cancelled") != NULL ? "CANCELED"
                                                       : states[web_get_number(a->value, "state")]);
    if (result != NULL)
        json_object_set_new(task, "artifacts",
                            json_pack("[{s:s,s:[{s:O}],s:{s:s}}]", "artifactId", "result", "parts",
                                      json_is_string(result) ? "text" : "data", result, "metadata",
                                      "ref", web_get_text(a->value, "ref")));
    door_rpc_reply(x, web_is(x->message, "method", "GetTask") ? task
                                                              : json_pack("{s:o}", "task", task));
}

static void a2a_status(struct door_exchange *x, const char *id, bool wait)
{
    json_t *arguments = json_pack("{s:s,s:b}", "id", id, "wait", wait);

    x->request.done = a2a_status_done;
    door_call(x->client->door, &x->request, door_task_status.name, arguments);
    json_decref(arguments);
}

static void a2a_posted(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    json_t *at_once =
        json_object_get(json_object_get(x->params, "configuration"), "returnImmediately");

    if (!a2a_failed(x, a))
        a2a_status(x, web_get_text(a->value, "id"), !json_is_true(at_once));
}

/* The parts as lines; NULL if there is none, or one that is no text. */
static json_t *a2a_text(const json_t *parts)
{
    struct mk_buf all = {0};

    for (size_t i = 0; i < json_array_size(parts); i++) {
        json_t *text = json_object_get(json_array_get(parts, i), "text");

        if (!json_is_string(text)) {
            mk_buf_done(&all);
            return NULL;
        }
        mk_buf_put_str(&all, i > 0 ? "\n" : "");
        mk_buf_put(&all, json_string_value(text), json_string_length(text));
    }
    return json_array_size(parts) > 0 ? web_json_string(&all) : NULL;
}

static void a2a_send_message(struct door_exchange *x)
{
    json_t *message = json_object_get(x->params, "message");
    struct mk_str id = web_get_str(message, "messageId");
    struct mk_id caller = mk_id_of_text(mk_str_of(x->client->caller)),
                 once = mk_derive(&caller, id);
    json_t *text = a2a_text(json_object_get(message, "parts"));
    json_t *arguments =
        json_pack("{s:o,s:o*}", "once", web_json_hex(MK_ID_BYTES(&once)), "text", text);

    x->request.done = a2a_posted;
    if (x->client->read_only || !door_offers(x->client->door, door_post_task.name))
        door_rpc_fail(x, A2A_UNSUPPORTED,
                      "Posting needs a board, a mandate with post_task, and a token that may write",
                      NULL);
    else if (id.n == 0)
        door_rpc_fail(x, RPC_PARAMS, "message.messageId is missing", NULL);
    else if (web_get_text(message, "taskId")[0] != '\0')
        door_rpc_fail(x, A2A_UNSUPPORTED, "A task takes no further messages", NULL);
    else if (text == NULL)
        door_rpc_fail(x, A2A_CONTENT_TYPE, "All parts of a message must be text", NULL);
    else if (door_rpc_admit(
                 x, json_is_true(json_object_get(json_object_get(x->params, "configuration"),
                                                 "returnImmediately"))
                        ? RPC_SHORT
                        : RPC_SENDER))
        door_call(x->client->door, &x->request, door_post_task.name, arguments);
    json_decref(arguments);
}

void door_a2a_receive(struct door_client *client, const struct mk_http_message *http)
{
    json_t *message = door_parse(http->body);
    struct door_exchange *x = door_rpc_begin(client, message, NULL);

    json_decref(message);
    if (x == NULL)
        return;
    if (!mk_str_is(mk_http_value(http, "A2A-Version"), "1.0"))
        door_rpc_fail(x, A2A_VERSION, "Send the header A2A-Version: 1.0", NULL);
    else if (web_is(x->message, "method", "SendMessage"))
        a2a_send_message(x);
    else if (web_is(x->message, "method", "GetTask"))
        a2a_status(x, web_get_text(x->params, "id"), false);
    else if (web_is(x->message, "method", "CancelTask"))
        door_rpc_fail(x, A2A_NOT_CANCELABLE,
                      "Only the door's agent can cancel a task, with review_task", NULL);
    else
        door_rpc_fail(x, A2A_UNSUPPORTED, "Only SendMessage and GetTask are supported", NULL);
}
