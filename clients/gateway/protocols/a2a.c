/* a2a.c - the board for agents that speak A2A 1.0: its methods and errors.
 *
 * A message is the act post_task, under the mandate, and its messageId is the `once`. A
 * cancellation is the act review_task, and the answer to a question is update_task. a2a_tasks.c
 * shows the tasks. */
#include "gateway/protocols/rpc.h"
#include "gateway/tools/a2a_status.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"

#include <string.h>
#include <strings.h>

static void a2a_fail(struct door_exchange *x, enum rpc_error code, const char *text)
{
    static const struct {
        enum rpc_error code;
        const char *reason;
    } reasons[] = {{A2A_NO_TASK, "TASK_NOT_FOUND"},
                   {A2A_NOT_CANCELABLE, "TASK_NOT_CANCELABLE"},
                   {A2A_NO_PUSH, "PUSH_NOTIFICATION_NOT_SUPPORTED"},
                   {A2A_UNSUPPORTED, "UNSUPPORTED_OPERATION"},
                   {A2A_CONTENT_TYPE, "CONTENT_TYPE_NOT_SUPPORTED"},
                   {A2A_VERSION, "VERSION_NOT_SUPPORTED"},
                   {RPC_PARAMS, "INVALID_PARAMS"},
                   {RPC_NO_METHOD, "METHOD_NOT_FOUND"},
                   {RPC_INTERNAL, "INTERNAL_ERROR"}};
    size_t i = 0;

    while (i + 1 < MK_COUNT(reasons) && reasons[i].code != code)
        i++;
    door_rpc_fail(x, code, text,
                  json_pack("[{s:s,s:s,s:s}]", "@type", "type.googleapis.com/google.rpc.ErrorInfo",
                            "reason", reasons[i].reason, "domain", "a2a-protocol.org"));
}

/* Ends the exchange if the answer is an error. `absent` is the code for what is not there. */
static bool a2a_failed(struct door_exchange *x, const struct door_answer *a, enum rpc_error absent)
{
    json_t *error = json_object_get(a->value, "error");

    if (error != NULL)
        a2a_fail(x,
                 web_is(error, "code", "not_found")  ? absent
                 : web_is(error, "code", "argument") ? RPC_PARAMS
                                                     : RPC_INTERNAL,
                 web_get_text(error, "what"));
    return error != NULL;
}

typedef void a2a_done(struct door_request *r, const struct door_answer *a);

/* arguments are taken. */
static void a2a_call(struct door_exchange *x, const struct door_tool *tool, json_t *arguments,
                     a2a_done *done)
{
    x->request.done = done;
    x->request.needs_outcome = true;
    x->request.references =
        json_object_get(json_object_get(x->params, "message"), "referenceTaskIds");
    door_call(x->client->door, &x->request, tool->name, arguments);
    json_decref(arguments);
}

static void a2a_show(struct door_exchange *x, json_t *id, bool wait, a2a_done *done)
{
    a2a_call(x, &door_a2a_task,
             json_pack("{s:O?,s:b,s:s}", "id", id, "wait", wait, "url", x->client->url), done);
}

static void a2a_shown(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);

    if (!a2a_failed(x, a, A2A_NO_TASK))
        door_rpc_reply(x, web_is(x->message, "method", "SendMessage")
                              ? json_pack("{s:O}", "task", a->value)
                              : json_incref(a->value));
}

/* False: the exchange has ended, with `otherwise` unless it is the token that falls short. */
static bool a2a_may(struct door_exchange *x, const struct door_tool *tool, enum rpc_error otherwise,
                    const char *why_not)
{
    if (!door_offers(x->client->door, tool->name))
        a2a_fail(x, otherwise, why_not);
    else if (x->client->read_only)
        door_rpc_refuse(x, 403, otherwise, "This needs a token of the scope write", NULL);
    else
        return true;
    return false;
}

static json_t *a2a_once(const struct door_exchange *x, struct mk_str word)
{
    struct mk_id caller = mk_id_of_text(mk_str_of(x->client->caller));
    struct mk_id once = mk_derive(&caller, word);

    return web_json_hex(MK_ID_BYTES(&once));
}

/* --- SendMessage ------------------------------------------------------------------------------ */

static json_t *a2a_option(const struct door_exchange *x, const char *name)
{
    json_t *option = json_object_get(json_object_get(x->params, "configuration"), name);

    return json_is_null(option) || json_is_false(option) ? NULL : option;
}

static void a2a_posted(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    json_t *named = json_object_get(json_object_get(x->params, "message"), "taskId");

    if (!a2a_failed(x, a, RPC_PARAMS))
        a2a_show(x, json_string_length(named) > 0 ? named : json_object_get(a->value, "id"),
                 a2a_option(x, "returnImmediately") == NULL, a2a_shown);
}

/* The door fetches nothing from elsewhere, so a file must be an artifact of the society. */
static bool a2a_put_file(json_t *attachments, const struct door_exchange *x, struct mk_str url)
{
    if (!mk_str_skip(&url, DOOR_ARTIFACT_PREFIX) &&
        !(mk_str_skip(&url, x->client->url) && mk_str_skip(&url, DOOR_ARTIFACTS_PATH)))
        return false;
    return json_array_append_new(attachments, json_stringn(url.p, url.n)) == 0;
}

/* The arguments of post_task, whose text has the parts as lines. NULL: a part is of another kind.
 */
static json_t *a2a_post_of(const struct door_exchange *x, const json_t *message)
{
    json_t *parts = json_object_get(message, "parts"), *files = json_array(), *post;
    json_t *tag = door_a2a_tag_of(web_get_str(message, "contextId"));
    struct mk_buf all = {0};
    bool known = true;

    for (size_t i = 0, lines = 0; i < json_array_size(parts); i++) {
        json_t *part = json_array_get(parts, i), *text = json_object_get(part, "text");

        if (json_is_string(text)) {
            mk_buf_put_str(&all, lines++ > 0 ? "\n" : "");
            mk_buf_put(&all, json_string_value(text), json_string_length(text));
        } else {
            known &= a2a_put_file(files, x, web_get_str(part, "url"));
        }
    }
    post =
        json_pack("{s:o,s:o,s:o*,s:O*}", "once", a2a_once(x, web_get_str(message, "messageId")),
                  "text", web_json_string(&all), "tags", tag != NULL ? json_pack("[o]", tag) : NULL,
                  "attachments", json_array_size(files) > 0 ? files : NULL);
    json_decref(files);
    if (known)
        return post;
    json_decref(post);
    return NULL;
}

/* The arguments of update_task, or NULL as above. */
static json_t *a2a_answer_of(const struct door_exchange *x, const json_t *message)
{
    json_t *post = a2a_post_of(x, message), *answer;

    if (post == NULL)
        return NULL;
    answer = json_pack("{s:O,s:O,s:O,s:O*}", "once", json_object_get(post, "once"), "task",
                       json_object_get(message, "taskId"), "answer", json_object_get(post, "text"),
                       "attachments", json_object_get(post, "attachments"));
    json_decref(post);
    return answer;
}

/* arguments are taken, and may be NULL. */
static void a2a_submit(struct door_exchange *x, const struct door_tool *tool, json_t *arguments)
{
    if (arguments == NULL)
        a2a_fail(x, A2A_CONTENT_TYPE, "Each part must be text, or the URL of an artifact here");
    else if (tool == &door_update_task && web_get_str(arguments, "answer").n == 0)
        a2a_fail(x, RPC_PARAMS, "message.parts: an answer needs some text");
    else if (a2a_option(x, "returnImmediately") != NULL || door_rpc_admit(x, RPC_SENDER))
        a2a_call(x, tool, json_incref(arguments), a2a_posted);
    json_decref(arguments);
}

/* If so, update_task repeats its outcome, or refuses other arguments. */
static bool a2a_was_sent(const struct door_exchange *x, const json_t *message)
{
    json_t *once = a2a_once(x, web_get_str(message, "messageId")), *act;
    const char *key;
    bool found = false;

    json_object_foreach(x->client->door->home.acts, key, act)
    {
        found |= web_is(act, "tool", door_update_task.name) && web_is(act, "once", web_str(once).p);
    }
    json_decref(once);
    return found;
}

/* A2A requires a role in every message, but it matters only in one that answers a question. */
static void a2a_continued(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    const json_t *message = json_object_get(x->params, "message");
    const struct mk_str context = web_get_str(message, "contextId");

    if (a2a_failed(x, a, A2A_NO_TASK))
        return;
    if (!web_is(json_object_get(a->value, "status"), "state", "TASK_STATE_INPUT_REQUIRED") &&
        !a2a_was_sent(x, message))
        a2a_fail(x, A2A_UNSUPPORTED,
                 "This task has no open question. If you sent this answer before, do not repeat "
                 "it: follow the task with GetTask");
    else if (!web_is(message, "role", "ROLE_USER") && web_get_number(message, "role") != 1)
        a2a_fail(x, RPC_PARAMS, "message.role: it must be ROLE_USER");
    else if (context.n > 0 && !mk_str_eq(context, web_get_str(a->value, "contextId")))
        a2a_fail(x, RPC_PARAMS, "message.contextId: pass that of the task, or leave it out");
    else if (a2a_may(x, &door_update_task, A2A_UNSUPPORTED,
                     "Answering needs a mandate with update_task"))
        a2a_submit(x, &door_update_task, a2a_answer_of(x, message));
}

static void a2a_send_message(struct door_exchange *x)
{
    json_t *message = json_object_get(x->params, "message");

    if (web_get_str(message, "messageId").n == 0 ||
        json_array_size(json_object_get(message, "parts")) == 0)
        a2a_fail(x, RPC_PARAMS, "message: it needs a messageId and at least one part");
    else if (web_get_str(message, "contextId").n > BOARD_TAG_MAX)
        a2a_fail(x, RPC_PARAMS, "message.contextId: at most 64 bytes, since it becomes a tag");
    else if (a2a_option(x, "taskPushNotificationConfig") != NULL)
        a2a_fail(x, A2A_NO_PUSH, "Nothing is pushed: wait, or call GetTask");
    else if (web_get_str(message, "taskId").n > 0)
        a2a_show(x, json_object_get(message, "taskId"), false, a2a_continued);
    else if (a2a_may(x, &door_post_task, A2A_UNSUPPORTED,
                     "Posting needs a board, and a mandate with post_task"))
        a2a_submit(x, &door_post_task, a2a_post_of(x, message));
}

/* --- the other methods ------------------------------------------------------------------------ */

static bool a2a_names_task(struct door_exchange *x)
{
    if (web_get_str(x->params, "id").n > 0)
        return true;
    a2a_fail(x, RPC_PARAMS, "id: it is missing");
    return false;
}

static void a2a_get_task(struct door_exchange *x)
{
    if (a2a_names_task(x))
        a2a_show(x, json_object_get(x->params, "id"), false, a2a_shown);
}

static void a2a_list_tasks(struct door_exchange *x)
{
    a2a_call(x, &door_a2a_tasks,
             json_pack("{s:O?,s:s}", "params", x->params, "url", x->client->url), a2a_shown);
}

static void a2a_cancelled(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    json_t *error = json_object_get(a->value, "error");

    if (web_is(error, "code", "refused") || web_is(error, "code", "stale"))
        a2a_fail(x, A2A_NOT_CANCELABLE, "The board refused: it has ended, or is not this agent's");
    else if (!a2a_failed(x, a, A2A_NO_TASK))
        a2a_show(x, json_object_get(x->params, "id"), false, a2a_shown);
}

static void a2a_cancel_found(struct door_request *r, const struct door_answer *a)
{
    struct door_exchange *x = DOOR_EXCHANGE_OF(r);
    json_t *status = json_object_get(a->value, "status");
    struct mk_b16 word;

    mk_entropy(x->client->door->loop, &word, sizeof word);
    if (status == NULL || web_is(status, "state", "TASK_STATE_CANCELED"))
        a2a_shown(r, a);
    else if (web_is(status, "state", "TASK_STATE_COMPLETED") ||
             web_is(status, "state", "TASK_STATE_FAILED"))
        a2a_fail(x, A2A_NOT_CANCELABLE, "The task has ended");
    else if (a2a_may(x, &door_review_task, A2A_NOT_CANCELABLE,
                     "Cancelling needs a mandate with review_task"))
        a2a_call(x, &door_review_task,
                 json_pack("{s:s,s:O,s:s}", "once", MK_HEX(&word), "task",
                           json_object_get(a->value, "id"), "verdict", "cancel"),
                 a2a_cancelled);
}

static void a2a_cancel_task(struct door_exchange *x)
{
    if (a2a_names_task(x))
        a2a_show(x, json_object_get(x->params, "id"), false, a2a_cancel_found);
}

static void a2a_dispatch(struct door_exchange *x)
{
    static const struct {
        const char *name;
        void (*run)(struct door_exchange *x);
        enum rpc_error otherwise;
    } methods[] = {{"SendMessage", a2a_send_message},
                   {"GetTask", a2a_get_task},
                   {"ListTasks", a2a_list_tasks},
                   {"CancelTask", a2a_cancel_task},
                   {"SendStreamingMessage", NULL, A2A_UNSUPPORTED},
                   {"SubscribeToTask", NULL, A2A_UNSUPPORTED},
                   {"GetExtendedAgentCard", NULL, A2A_UNSUPPORTED},
                   {"CreateTaskPushNotificationConfig", NULL, A2A_NO_PUSH},
                   {"GetTaskPushNotificationConfig", NULL, A2A_NO_PUSH},
                   {"ListTaskPushNotificationConfigs", NULL, A2A_NO_PUSH},
                   {"DeleteTaskPushNotificationConfig", NULL, A2A_NO_PUSH}};
    size_t i = 0;

    while (i < MK_COUNT(methods) && !web_is(x->message, "method", methods[i].name))
        i++;
    if (i == MK_COUNT(methods) || methods[i].run == NULL)
        a2a_fail(x, i < MK_COUNT(methods) ? methods[i].otherwise : RPC_NO_METHOD,
                 "The methods are SendMessage, GetTask, ListTasks and CancelTask");
    else if (json_number_value(json_object_get(x->params, "historyLength")) < 0)
        a2a_fail(x, RPC_PARAMS, "historyLength: 0 or more");
    else if (door_rpc_admit(x, RPC_SHORT))
        methods[i].run(x);
}

/* A patch number does not count. */
static bool a2a_is_ours(const struct mk_http_message *http)
{
    struct mk_str version = mk_http_value(http, "A2A-Version");

    version = version.n > 0 ? version : door_query_value(http, "A2A-Version");
    return mk_str_is(version, "1.0") || mk_str_skip(&version, "1.0.");
}

/* curl names a form unless it is told better. */
static bool a2a_is_json(const struct mk_http_message *http)
{
    static const char *const types[] = {"", "application/json", "application/a2a+json",
                                        "application/x-www-form-urlencoded"};
    struct mk_str field = mk_http_value(http, "Content-Type");
    struct mk_str type = field.n > 0 ? mk_str_trim(mk_str_cut(&field, ';')) : MK_STR("");

    for (size_t i = 0; i < MK_COUNT(types); i++) {
        if (type.n == strlen(types[i]) && strncasecmp(type.p, types[i], type.n) == 0)
            return true;
    }
    return false;
}

void door_a2a_receive(struct door_client *client, const struct mk_http_message *http)
{
    json_t *message = door_parse(http->body);
    const bool is_json = a2a_is_json(http);
    struct door_exchange *x;

    if (is_json && message == NULL) {
        door_rpc_refuse_text(client, http->body);
        return;
    }
    x = is_json ? door_rpc_begin(client, message, NULL) : door_rpc_open(client, message, NULL);
    json_decref(message);
    if (x == NULL)
        return;
    if (!is_json)
        a2a_fail(x, A2A_CONTENT_TYPE, "Send the header Content-Type: application/json");
    else if (!a2a_is_ours(http))
        a2a_fail(x, A2A_VERSION, "Send the header A2A-Version: 1.0");
    else
        a2a_dispatch(x);
}
