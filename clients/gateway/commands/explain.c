/* explain.c - see explain.h. */
#include "gateway/commands/explain.h"

#include "gateway/data/errors.h"
#include "gateway/data/schema.h"
#include "gateway/data/folder.h"
#include "membership/advice.h"
#include "membership/membership.h"
#include "spelling.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyz_"
#define VALUE_SHOWN_MAX 80u

/** Appends the text, with each MCP tool's name replaced by its shell command. */
static void explain_put(struct mk_buf *out, const char *text, const char *home)
{
    const char *at;

    while ((at = strstr(text, " " DOOR_TOOL_PREFIX)) != NULL) {
        const char *name = at + strlen(" " DOOR_TOOL_PREFIX);
        const size_t n = strspn(name, NAME_LETTERS);

        mk_buf_printf(out, "%.*s `coalition agent do %s %.*s`", (int)(at - text), text, home,
                      (int)n, name);
        text = name + n;
    }
    mk_buf_put_str(out, text);
}

/** Names the society's hosts to which the gateway has no connection. false: there are none. */
static bool explain_outage(struct mk_buf *out, const char *home, const json_t *error)
{
    const json_t *silent = json_object_get(error, "silent_hosts");

    for (size_t i = 0; i < json_array_size(silent); i++)
        mk_buf_printf(out, "%s%s", i == 0 ? "no answer from the host at " : " and ",
                      web_str(json_array_get(silent, i)).p);
    if (json_array_size(silent) > 0)
        mk_buf_printf(out,
                      "; run `coalition host start` there; if it has moved or was "
                      "replaced, " MEMBERSHIP_ADVICE_FOLLOW("%s"),
                      home);
    return json_array_size(silent) > 0;
}

/* Such an error begins with the argument's name, which the user may never have typed. */
static void explain_argument(struct mk_buf *out, const char *what, const json_t *arguments)
{
    const size_t n = strspn(what, NAME_LETTERS);
    const json_t *value = json_object_getn(arguments, what, n);

    if (what[n] == ':' && json_is_string(value) && json_string_length(value) <= VALUE_SHOWN_MAX)
        mk_buf_printf(out, " (you gave \"%s\")", json_string_value(value));
}

/* The default advice for each code only tells a model how to behave. */
static void explain_own_advice(struct mk_buf *out, const json_t *error, const char *home)
{
    json_t *schema = door_schema_open();
    const char *next = web_get_text(error, "next");

    if (next[0] != '\0' &&
        !web_is(json_object_get(schema, "errors"), web_get_text(error, "code"), next)) {
        mk_buf_put_str(out, ". ");
        explain_put(out, next, home);
    }
    json_decref(schema);
}

int door_explain(struct coa_tool *t, const char *home, const json_t *arguments, const json_t *error)
{
    const char *what = web_get_text(error, "what");
    const bool downloading = web_has(error, "downloaded_bytes");
    const bool silent =
        !downloading && (web_is(error, "code", "starting") || web_is(error, "code", "unreachable"));
    struct mk_buf text = {0};
    struct mk_fault fault;
    int err = MK_EREFUSED, status;

    if (!silent || !explain_outage(&text, home, error))
        explain_put(&text, what, home);
    if (web_is(error, "code", "refused") && web_has(error, DOOR_QUOTED) && !t->json)
        mk_buf_put_str(&text, " in the output above");
    if (silent) {
        err = MK_EUNREACHABLE;
        mk_buf_printf(&text, "; `coalition doctor %s` looks for the cause", home);
    } else if (downloading) {
        err = MK_EUNREACHABLE;
        mk_buf_put_str(&text, "; it continues in the background, so repeat the command");
        if (web_has(error, "once"))
            mk_buf_printf(&text, " with --once %s", web_get_text(error, "once"));
    } else if (web_is(error, "code", "unknown") &&
               (web_has(error, "final") || web_has(error, "retry_s"))) {
        err = MK_EUNREACHABLE;
        explain_own_advice(&text, error, home);
    } else if (web_is(error, "code", "unknown")) {
        err = MK_EUNREACHABLE;
        mk_buf_printf(&text, "; run `coalition doctor %s`, then repeat the command", home);
        if (web_has(error, "once"))
            mk_buf_printf(&text, " with --once %s", web_get_text(error, "once"));
    } else if (web_is(error, "code", "argument")) {
        err = MK_EINVALID;
        explain_argument(&text, what, arguments);
    } else if (web_is(error, "code", "mandate")) {
        mk_buf_printf(&text, "; the agent's owner sets this in %s/mandate.toml", home);
    } else {
        explain_own_advice(&text, error, home);
    }
    door_error_fault(&fault, err, error,
                     mk_arena_printf(&t->arena, "%s: %s", web_get_text(error, "code"),
                                     mk_arena_keep(&t->arena, &text).p));
    status = coa_tool_fail(t, err, &fault);
    if (web_has(error, "not_queued")) /* apart, since each message is cut at MK_FAULT_MAX */
        coa_tool_note(t, "%s", web_get_text(error, "not_queued"));
    return status;
}

const char *door_suggest_tool(json_t *tools, const char *typed, struct mk_arena *a)
{
    static const struct {
        const char *verb, *call;
    } everyday[] = {
        {"list", "tasks"},
        {"ls", "tasks"},
        {"show", "tasks --task TASK"},
        {"search", "tasks --query TEXT"},
        {"add", "post_task"},
        {"create", "post_task"},
        {"claim", "take_task"},
        {"close", "review_task TASK close"},
        {"done", "finish_task"},
        {"postpone", "update_task TASK --postpone yes"},
        {"defer", "update_task TASK --postpone yes"},
        {"edit", "update_task"},
        {"comment", "update_task TASK --note TEXT"},
        {"accept", "review_task TASK accept"},
        {"cancel", "review_task TASK cancel"},
        {"reopen", "review_task TASK redo"},
        {"reserve", "hold"},
        {"send", "say"},
    };
    const struct mk_str verb = {typed, strcspn(typed, "_")};
    const char *name, *best = NULL;
    uint64_t least = strlen(typed) > 3 ? 3 : 2;
    json_t *tool;

    json_object_foreach(tools, name, tool)
    {
        const bool same_verb = mk_str_eq(verb, (struct mk_str){name, strcspn(name, "_")});
        const uint64_t edits = same_verb ? 0 : coa_edit_distance(mk_str_of(typed), mk_str_of(name));

        if (edits < least) {
            least = edits;
            best = name;
        }
    }
    for (size_t i = 0; i < MK_COUNT(everyday); i++) {
        if (mk_str_is(verb, everyday[i].verb))
            best = everyday[i].call;
    }
    return best != NULL ? mk_arena_printf(a, " (did you mean `%s`?)", best) : "";
}

void door_warn_of_relative_names(struct coa_tool *t, const json_t *names)
{
    struct mk_arena *a = &t->arena;
    const char *here = realpath(".", mk_arena_take(a, PATH_MAX));
    int root = here != NULL ? (int)strlen(here) : 0;

    while (root > 0 && !door_path_exists(mk_arena_printf(a, "%.*s/.git", root, here))) {
        while (here[--root] != '/')
            continue;
    }
    for (size_t i = 0; root > 0 && here[root] != '\0' && i < json_array_size(names); i++) {
        const char *name = web_str(json_array_get(names, i)).p;

        if (name[0] != '/' && !mk_str_starts(mk_str_of(name), here + root + 1) &&
            !door_path_exists(
                mk_arena_printf(a, "%.*s/%.*s", root, here, (int)strcspn(name, "/"), name)))
            coa_tool_note(t, "names start at the worktree's root; for this folder, write %s/%s",
                          here + root + 1, name);
    }
}

void door_warn_of_giving_back(struct coa_tool *t, const json_t *arguments, const json_t *answer)
{
    if (t->json || web_get_str(arguments, "outcome").n > 0 ||
        web_get_str(arguments, "result").n > 0 || web_has(arguments, "attachments"))
        return;
    coa_tool_note(t,
                  "the task %s given back unfinished, because there is no --result; to finish it, "
                  "take it again and pass --result TEXT",
                  web_has(answer, "queued") ? "will be" : "was");
}
