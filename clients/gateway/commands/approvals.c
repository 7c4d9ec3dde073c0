/* approvals.c - see approvals.h. */
#include "gateway/commands/approvals.h"
#include "gateway/commands/commands.h"
#include "gateway/daemon/share.h"
#include "prompt.h"

#include <stdio.h>
#include <unistd.h>

const char *const door_approvals_help[] = {
    "--all: Also list recent requests that no longer wait",
    "--file: The coalition file (default: coalition.toml in the agent directory)", NULL};

int door_call_as_owner(struct coa_tool *t, json_t **ret, const char *tool, json_t *arguments)
{
    static const char *const none[] = {NULL};
    json_t *hello = door_setup_of(
        &(struct door_options){coa_tool_word(t, "--file", 0), coa_tool_word(t, "HOME", 0),
                               .with = none, .tickets = none, .timeout_ms = DOOR_TIMEOUT_MS});
    struct door_link link = {0};
    json_t *value;
    int status;

    json_object_set_new(hello, "kind", json_string("command"));
    status = door_link_join(&link, t, hello);
    if (status == 0)
        door_link_ask(&link, "call",
                      json_pack("{s:s,s:O,s:b}", "tool", tool, "arguments", arguments, "raw", true),
                      UINT32_MAX);
    value = json_object_get(json_object_get(link.reply, "answer"), "value");
    if (status == 0 && value == NULL)
        status =
            coa_tool_error(t, MK_EUNREACHABLE, "the gateway ended; it is safe to run this again");
    else if (web_has(value, "error"))
        status = coa_tool_error(t, MK_EREFUSED, "%s",
                                web_get_text(json_object_get(value, "error"), "what"));
    if (status == 0)
        *ret = json_incref(value);
    door_link_close(&link);
    json_decref(hello);
    json_decref(arguments);
    return status;
}

static int approvals_call(struct coa_tool *t, json_t **ret, const char *tool, const char *id)
{
    return door_call_as_owner(t, ret, tool, json_pack("{s:o}", "approval", mk_json_string(id)));
}

static void approvals_print(struct coa_tool *t, json_t *item)
{
    const uint64_t age_ms = mk_sub_sat(mk_wall_ms(t->loop), web_get_number(item, "asked_ms"));

    if (!t->json) {
        json_object_del(item, "asked_ms");
        json_object_del(item, "decided_ms");
        web_set_number(item, "minutes_ago", age_ms / 60000);
    }
    door_outline(t, item);
}

int door_command_approvals(struct coa_tool *t)
{
    json_t *list = NULL, *items;
    const int status = approvals_call(t, &list, "approvals", "");

    if (status != 0)
        return status;
    items = json_object_get(list, "items");
    for (size_t i = json_array_size(items); i-- > 0;) {
        if (coa_tool_count(t, "--all") == 0 &&
            !web_is(json_array_get(items, i), "state", "waiting"))
            json_array_remove(items, i);
    }
    if (t->json)
        door_outline(t, list);
    else if (json_array_size(items) == 0)
        coa_tool_print(t, "No action is waiting for approval.");
    for (size_t i = 0; !t->json && i < json_array_size(items); i++) {
        if (i > 0)
            coa_tool_print(t, "%s", "");
        approvals_print(t, json_array_get(items, i));
    }
    json_decref(list);
    return 0;
}

static int approvals_decide(struct coa_tool *t, const char *tool)
{
    const char *id = coa_tool_word(t, "ID", 0);
    json_t *item = NULL;
    int status = approvals_call(t, &item, tool, id);

    t->reports = true;
    if (status == 0 && (t->json || web_has(item, "failure")))
        approvals_print(t, item);
    else if (status == 0)
        coa_tool_print(t, "%s: %s", id, web_get_text(item, "state"));
    if (web_has(item, "failure"))
        status = coa_tool_error(t, MK_EREFUSED, "the action was approved, but failed");
    else if (web_is(item, "state", "approved"))
        coa_tool_note(t, "It has no outcome yet. The gateway keeps trying whenever it runs.");
    json_decref(item);
    return status;
}

/* As in `agent do`, no option replaces the person: a model's shell usually has no terminal. */
int door_command_approve(struct coa_tool *t)
{
    json_t *list = NULL, *items;
    int status;

    if (!isatty(STDIN_FILENO))
        return coa_tool_error(
            t, MK_EREFUSED,
            "only the agent's owner may approve an action, at a terminal or on the owner's page");
    status = approvals_call(t, &list, "approvals", "");
    items = json_object_get(list, "items");
    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);

        if (!web_is(item, "approval", coa_tool_word(t, "ID", 0)) ||
            !web_is(item, "state", "waiting"))
            continue;
        approvals_print(t, item);
        if (!coa_prompt_ask(stdin, "Run this action once?"))
            status = coa_tool_error(t, MK_EREFUSED, "not approved; the request is still waiting");
    }
    json_decref(list);
    return status != 0 ? status : approvals_decide(t, "approve");
}

int door_command_decline(struct coa_tool *t)
{
    return approvals_decide(t, "decline");
}
