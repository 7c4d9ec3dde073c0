/* session.c - see session.h. */
#include "import/session.h"

#include "gateway/calls/acts.h"
#include "gateway/directory/mandate.h"
#include "prompt.h"

#include <internal/os.h>
#include <internal/output.h>
#include <mosaik/base64.h>
#include <internal/cause.h>

#include <stdio.h>
#include <unistd.h>

#define TIMEOUT_S 30u     /* the first call may have to load a large board */
#define PATIENCE_MS 5000u /* for hosts to which there is no connection */
#define TRIES_MAX 3u
#define PROGRESS_NS (2 * MK_S)

int import_session_open(struct import_session *ret, struct coa_tool *t)
{
    uint16_t seconds = TIMEOUT_S;
    const int status = coa_tool_value(t, "--timeout", 0, &mk_u16_type, &seconds);
    const struct door_options o = {coa_tool_word(t, "--file", 0), coa_tool_word(t, "HOME", 0),
                                   .timeout_ms = 1000u * seconds};

    *ret = (struct import_session){t, door_setup_of(&o), .shown_ns = mk_os_clock_ns(),
                                   .timeout_ms = o.timeout_ms};
    json_object_set_new(ret->hello, "kind", json_string("command"));
    return status;
}

void import_session_close(struct import_session *s)
{
    door_link_close(&s->link);
    json_decref(s->hello);
}

void import_session_limit_patience(struct import_session *s)
{
    s->patience_ms = coa_tool_has(s->tool, "--timeout") ? s->timeout_ms : PATIENCE_MS;
}

void import_session_await_hosts(struct import_session *s)
{
    s->patience_ms = mk_min(s->timeout_ms, PATIENCE_MS);
    s->awaits_hosts = true;
}

static bool session_failed_with(const struct import_session *s, const char *code)
{
    return web_is(json_object_get(s->value, "error"), "code", code);
}

static bool session_is_unanswered(const struct import_session *s)
{
    return s->value == NULL || session_failed_with(s, "starting") ||
           session_failed_with(s, "unreachable") || session_failed_with(s, "unknown");
}

static bool session_lacks_hosts(const struct import_session *s)
{
    return web_has(json_object_get(s->value, "error"), "hosts_away");
}

static int session_repeat(struct import_session *s, json_t *call)
{
    struct door_link *l = &s->link;

    for (unsigned tries = 1;; tries++) {
        const bool joined = door_link_is_up(l) && !web_has(l->reply, "bye");
        const int status = joined ? 0 : door_link_join(l, s->tool, s->hello);

        s->value = NULL;
        if (status != 0)
            return status;
        door_link_ask(l, "call", json_incref(call), UINT32_MAX);
        s->value = json_object_get(json_object_get(l->reply, "answer"), "value");
        s->used_copy |= web_has(s->value, "offline");
        s->age_s = mk_max(s->age_s, web_get_number(s->value, "age_s"));
        if (!session_is_unanswered(s) || (s->patience_ms > 0 && session_lacks_hosts(s)) ||
            tries == TRIES_MAX || web_is(l->reply, "bye", "stopped"))
            return 0;
        coa_tool_note(s->tool, "no answer%s; trying again",
                      session_lacks_hosts(s) ? " from the hosts" : "");
    }
}

static int session_ask(struct import_session *s, json_t *call)
{
    const int status = session_repeat(s, call);

    if (status != 0 || !s->awaits_hosts || s->patience_ms == 0 || !session_lacks_hosts(s))
        return status;
    coa_tool_note(s->tool, "the hosts do not answer; waiting for them %u times %u s (--timeout)",
                  TRIES_MAX, s->timeout_ms / 1000);
    s->patience_ms = 0;
    json_object_del(json_object_get(call, "arguments"), "extra");
    json_object_set_new(call, "word", door_word_new(s->tool->loop));
    return session_repeat(s, call);
}

/* --yes answers the default question, but never one that the owner asked for with "confirm". */
static int session_assume_yes(struct coa_tool *t)
{
    const char *path =
        mk_files_join(&t->arena, coa_tool_word(t, "HOME", 0), MK_STR("mandate.toml"));
    struct mk_buf text = {0};
    json_t *mandate = mk_files_read(t->loop, &text, path, 0, COA_FILE_MAX, NULL) == 0
                          ? door_mandate_read(path, mk_buf_bytes(&text), NULL)
                          : NULL;
    const json_t *may = json_object_get(mandate, "may");
    const bool allowed = mandate != NULL && !web_has(may, "import") &&
                         !mk_str_starts(web_get_str(may, "post_task"), "confirm");

    json_decref(mandate);
    mk_buf_done(&text);
    if (allowed)
        return 0;
    return coa_tool_error(t, MK_EREFUSED,
                          "%s says that a person must confirm this; run it in a terminal, "
                          "without --yes",
                          path);
}

int import_confirm(struct coa_tool *t, const char *question, const char *unasked,
                   const char *declined)
{
    const char *shown_on = ttyname(STDERR_FILENO);
    FILE *terminal = isatty(STDIN_FILENO) ? stdin : NULL;
    bool agreed;

    if (terminal == NULL && shown_on != NULL)
        terminal = fopen(shown_on, "re"); /* tidy: ok, a person answers there */
    if (terminal == NULL)
        return coa_tool_error(t, MK_EREFUSED, "%s", unasked);
    (void)fflush(stdout);
    agreed = coa_prompt_ask(terminal, question);
    if (terminal != stdin)
        fclose(terminal);
    return agreed ? 0 : coa_tool_error(t, MK_EREFUSED, "%s", declined);
}

bool import_session_is_due(struct import_session *s)
{
    if (mk_os_clock_ns() - s->shown_ns < PROGRESS_NS)
        return false;
    s->shown_ns = mk_os_clock_ns();
    return true;
}

const char *import_session_refusal(const struct import_session *s)
{
    const json_t *error = json_object_get(s->value, "error");

    return error != NULL ? web_get_text(error, web_has(error, "untrusted") ? "untrusted" : "what")
                         : NULL;
}

bool import_session_lacks_tool(const struct import_session *s)
{
    const struct mk_str what = web_get_str(json_object_get(s->value, "error"), "what");

    return mk_cause_of_older(MK_OLDER_GATEWAY, what) == MK_CAUSE_UNSUPPORTED;
}

int import_session_report(const struct import_session *s)
{
    const json_t *error = json_object_get(s->value, "error");

    if (s->value == NULL)
        return coa_tool_error(s->tool, MK_EUNREACHABLE, "the agent's gateway has stopped");
    if (error == NULL)
        return 0;
    if (s->if_away != NULL && session_lacks_hosts(s))
        return coa_tool_error(
            s->tool, MK_EUNREACHABLE,
            "the hosts do not answer, %s; `coalition doctor %s` looks for the cause", s->if_away,
            coa_tool_word(s->tool, "HOME", 0));
    if (import_session_lacks_tool(s))
        return coa_tool_error(s->tool, MK_EREFUSED,
                              "an older gateway is running; end it with `coalition agent stop %s`",
                              coa_tool_word(s->tool, "HOME", 0));
    return coa_tool_error(s->tool, session_is_unanswered(s) ? MK_EUNREACHABLE : MK_EREFUSED, "%s",
                          import_session_refusal(s));
}

static json_t *session_call_of(struct import_session *s, const char *tool, json_t *arguments)
{
    if (s->patience_ms > 0)
        json_object_set_new(arguments, "extra",
                            json_pack("{s:I,s:b}", "patience_ms", (json_int_t)s->patience_ms,
                                      "copy", s->from_copy));
    return json_pack("{s:s,s:o,s:o,s:b}", "tool", tool, "arguments", arguments, "word",
                     door_word_new(s->tool->loop), "raw", true);
}

int import_session_try(struct import_session *s, const char *tool, json_t *arguments)
{
    json_t *call = session_call_of(s, tool, arguments);
    const int status = session_ask(s, call);

    json_decref(call);
    return status;
}

int import_session_call(struct import_session *s, const char *tool, json_t *arguments,
                        const char *question)
{
    json_t *call = session_call_of(s, tool, arguments);
    int status = session_ask(s, call);

    if (question != NULL && session_failed_with(s, "consent")) {
        status =
            coa_tool_has(s->tool, "--yes")
                ? session_assume_yes(s->tool)
                : import_confirm(
                      s->tool, question,
                      "an import needs the owner's consent: run it in a terminal, or add --yes",
                      "nothing was imported");
        json_object_set_new(call, "confirmed", json_true());
        if (status == 0)
            status = session_ask(s, call);
    }
    json_decref(call);
    return status != 0 ? status : import_session_report(s);
}

int import_session_decode(struct import_session *s, void *ret, const struct mk_type *type,
                          const char *key, struct mk_arena *a)
{
    struct mk_buf bytes = {0};
    const int rv = mk_base64_get(&bytes, web_get_str(s->value, key));

    if (mk_decode(ret, type, mk_arena_keep_bytes(a, &bytes), a, NULL) == 0 && rv == 0)
        return 0;
    return coa_tool_error(s->tool, MK_EPROTOCOL,
                          "the gateway is of another release; end it with `coalition agent stop`");
}
