/* invoke.c - `coalition agent do`: any tool of tools.json, called from the command line.
 *
 * Options and help come from the tool's schema. The door judges the arguments, as it does a
 * model's.
 */
#include "gateway/calls/acts.h"
#include "gateway/commands/commands.h"
#include "gateway/commands/explain.h"
#include "gateway/commands/interruption.h"
#include "gateway/commands/task_lines.h"
#include "gateway/daemon/share.h"
#include "gateway/directory/home.h"
#include "prompt.h"

#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define INVOKE_PROGRESS_EVERY 3u
#define INVOKE_TRIES_MAX 3u /* doors that may end under one call */

struct invocation {
    struct coa_tool *tool;
    json_t *tools;
    const char *name;
    json_t *arguments;
    struct door_options options;
    const char **with, **tickets;
    const char *only; /* the member of the answer that is printed; NULL: all */
    bool help;
    bool may_want_help; /* known before the line is parsed; the word might also be a value */
};

static json_t *invoke_input(const struct invocation *v, const char *member)
{
    return json_object_get(json_object_get(json_object_get(v->tools, v->name), "inputSchema"),
                           member);
}

/* A rule may also allow null, as a list of types or through anyOf. */
static json_t *invoke_form(json_t *rule)
{
    return web_has(rule, "anyOf") ? json_array_get(json_object_get(rule, "anyOf"), 0) : rule;
}

static bool invoke_is(json_t *rule, const char *type)
{
    json_t *stated = json_object_get(invoke_form(rule), "type");

    return mk_str_is(web_str(json_is_array(stated) ? json_array_get(stated, 0) : stated), type);
}

/* A copy with one of '-' and '_' for the other; lent. */
static char *invoke_respell(const struct invocation *v, struct mk_str word, char from, char to)
{
    char *copy = mk_arena_printf(&v->tool->arena, "%.*s", (int)word.n, word.p);

    for (char *at = strchr(copy, from); at != NULL; at = strchr(at, from))
        *at = to;
    return copy;
}

/* --- help ------------------------------------------------------------------------------------- */

static void invoke_help_option(const struct invocation *v, const char *name, json_t *rule)
{
    json_t *choices = json_object_get(invoke_form(rule), "enum");
    struct mk_buf form = {0}, about = {0};

    mk_buf_printf(&form, "--%s", invoke_respell(v, mk_str_of(name), '_', '-'));
    for (size_t i = 0; i < json_array_size(choices); i++) {
        if (json_is_string(json_array_get(choices, i)))
            mk_buf_printf(&form, "%c%s", i > 0 ? '|' : ' ', web_str(json_array_get(choices, i)).p);
    }
    if (choices == NULL && !invoke_is(rule, "boolean"))
        mk_buf_put_str(&form, invoke_is(rule, "array")    ? " VALUE..."
                              : invoke_is(rule, "string") ? " TEXT"
                                                          : " N");
    mk_buf_put_str(&about, web_get_text(rule, "description"));
    if (web_has(rule, "maximum"))
        mk_buf_printf(&about, "%sup to %llu", about.n > 0 ? "; " : "",
                      (unsigned long long)web_get_number(rule, "maximum"));
    if (web_has(rule, "default")) {
        mk_buf_put_str(&about, about.n > 0 ? " (" : "(");
        web_dump(&about, json_object_get(rule, "default"), 0);
        mk_buf_put_u8(&about, ')');
    }
    coa_tool_print(v->tool, "  %-*s%s", about.n > 0 ? 24 : 0,
                   mk_arena_printf(&v->tool->arena, about.n > 0 ? "%s " : "%s", mk_buf_text(&form)),
                   mk_buf_text(&about));
    mk_buf_done(&form);
    mk_buf_done(&about);
}

static void invoke_help_tool(const struct invocation *v)
{
    json_t *required = invoke_input(v, "required"), *rule;
    struct mk_buf usage = {0};
    const char *name;

    mk_buf_printf(&usage, "Usage: coalition agent do HOME %s", v->name);
    for (size_t i = 0; i < json_array_size(required); i++)
        mk_buf_printf(&usage, " <%s>", web_str(json_array_get(required, i)).p);
    mk_buf_printf(&usage, " [OPTION...]\n%s\n\n",
                  web_get_text(json_object_get(v->tools, v->name), "description"));
    coa_tool_print_buf(v->tool, &usage);
    json_object_foreach(invoke_input(v, "properties"), name, rule)
    {
        invoke_help_option(v, name, rule);
    }
}

static void invoke_help(const struct invocation *v)
{
    const char *name;
    json_t *tool;

    if (v->name != NULL) {
        invoke_help_tool(v);
    } else {
        coa_tool_print(v->tool, "Usage: coalition agent do HOME TOOL [ARGUMENT...]\n");
        json_object_foreach(v->tools, name, tool)
        {
            const char *about = web_get_text(tool, "description"), *stop = strstr(about, ". ");

            coa_tool_print(v->tool, "  %-12s %.*s", name,
                           (int)(stop != NULL ? (size_t)(stop - about) + 1 : strlen(about)), about);
        }
    }
    coa_tool_print(v->tool, "\n%s", DOOR_INVOKE_HELP);
}

/* --- the command line ------------------------------------------------------------------------- */

static int invoke_take(struct invocation *v, const char *name, const char *word)
{
    json_t *rule = json_object_get(invoke_input(v, "properties"), name), *value;
    const bool many = invoke_is(rule, "array");
    json_t *item = many ? json_object_get(invoke_form(rule), "items") : rule;
    struct mk_bytes text = mk_str_bytes(mk_str_of(word));
    int status = strcmp(word, "-") == 0 ? coa_tool_read(v->tool, word, false, &text) : 0;

    if (status != 0)
        return status;
    if (strcmp(name, "path") == 0 && door_path_exists(word)) /* the door works elsewhere */
        text = mk_str_bytes(mk_str_of(door_path_absolute(&v->tool->arena, word)));
    value = invoke_is(item, "string") ? NULL : door_parse(text);
    if (value == NULL && !mk_utf8_valid(text.p, text.n))
        return coa_tool_misuse(v->tool, "--%s: it is not UTF-8", name);
    value = value != NULL ? value : json_stringn((const char *)text.p, text.n);
    if (many && !web_has(v->arguments, name))
        json_object_set_new(v->arguments, name, json_array());
    if (many)
        json_array_append_new(json_object_get(v->arguments, name), value);
    else
        json_object_set_new(v->arguments, name, value);
    return 0;
}

/* For the option NAME_file: NAME, if the tool has such a text; else NULL. */
static const char *invoke_text_in_file(const struct invocation *v, const char *option)
{
    const size_t n = mk_sub_sat(strlen(option), strlen("_file"));
    const char *name = mk_arena_str(&v->tool->arena, (struct mk_str){option, n}).p;

    return strcmp(option + n, "_file") == 0 &&
                   invoke_is(json_object_get(invoke_input(v, "properties"), name), "string")
               ? name
               : NULL;
}

static int invoke_take_file(struct invocation *v, const char *name, const char *path)
{
    struct mk_bytes text;
    const int status = coa_tool_read(v->tool, path, false, &text);

    if (status != 0)
        return status;
    text = mk_without_bom(text);
    if (text.n == 0 || !mk_utf8_valid(text.p, text.n))
        return coa_tool_misuse(v->tool, "%s: it is %s", path,
                               text.n == 0 ? "empty" : "not UTF-8, so save it as that");
    json_object_set_new(v->arguments, name, json_stringn((const char *)text.p, text.n));
    return 0;
}

static void invoke_append(const char **list, const char *word)
{
    while (*list != NULL)
        list++;
    *list = word;
}

/* *ret_list is set to the option's name if it takes further words. */
static int invoke_option(struct invocation *v, const char *name, const char *word,
                         const char **ret_list)
{
    json_t *rule = json_object_get(invoke_input(v, "properties"), name);
    uint64_t seconds;

    *ret_list = invoke_is(rule, "array") ? name : NULL;
    if (word == NULL)
        return coa_tool_misuse(v->tool, "--%s needs a value", name);
    if (rule != NULL)
        return invoke_take(v, name, word);
    if (invoke_text_in_file(v, name) != NULL)
        return invoke_take_file(v, invoke_text_in_file(v, name), word);
    if (strcmp(name, "file") == 0)
        v->options.file = word;
    else if (strcmp(name, "worker") == 0)
        v->options.worker = word;
    else if (strcmp(name, "with") == 0)
        invoke_append(v->with, word);
    else if (strcmp(name, "ticket") == 0)
        invoke_append(v->tickets, word);
    else if (strcmp(name, "timeout") != 0)
        return coa_tool_error(
            v->tool, MK_EINVALID,
            "--%s: there is no such option; see `coalition agent do %s %s --help`", name,
            v->options.home != NULL ? v->options.home : "DIR", v->name != NULL ? v->name : "TOOL");
    else if (mk_str_u64(&seconds, mk_str_of(word), UINT16_MAX) == 0)
        v->options.timeout_ms = 1000 * (uint32_t)seconds;
    else
        return coa_tool_misuse(v->tool, "--timeout: a number of seconds");
    return 0;
}

/* Help needs no agent, so that `agent do HOME TOOL --help` works as it is printed. */
static int invoke_check_home(struct invocation *v)
{
    const char *home = v->options.home, *name = invoke_respell(v, mk_str_of(home), '-', '_');
    struct mk_fault fault;

    if (door_home_check(home, &fault) == 0 || strcmp(home, "HOME") == 0)
        return 0;
    if (!web_has(v->tools, name))
        return v->may_want_help ? 0 : coa_tool_fail(v->tool, MK_EINVALID, &fault);
    v->name = name;
    return v->may_want_help
               ? 0
               : coa_tool_error(v->tool, MK_EINVALID,
                                "no agent is set up here; in a clone, run `coalition agent setup "
                                "DIR git` with your agent directory, or `coalition society init` "
                                "for a new society; elsewhere name the directory, as in `coalition "
                                "agent do DIR %s`, or set COALITION_AGENT",
                                home);
}

static int invoke_refuse_word(struct invocation *v, const char *word)
{
    const int status = coa_tool_error(
        v->tool, MK_EINVALID,
        "%s: one argument too many; %s, or see `coalition agent do %s %s --help`", word,
        strcmp(v->name, "tasks") == 0 ? "use --query TEXT to search or --task ID for one task"
                                      : "name its option, put a text with spaces in quotes",
        v->options.home, v->name);
    struct mk_buf options = {0};
    const char *name;
    json_t *rule;

    json_object_foreach(invoke_input(v, "properties"), name, rule)
    {
        if (!web_has(v->arguments, name) && strcmp(name, "once") != 0)
            mk_buf_printf(&options, " --%s", invoke_respell(v, mk_str_of(name), '_', '-'));
    }
    if (options.n > 0)
        coa_tool_note(v->tool, "%s also takes:%s", v->name, mk_buf_text(&options));
    mk_buf_done(&options);
    return status;
}

/* HOME, the tool, and then what it requires, in order. */
static int invoke_word(struct invocation *v, const char *word, const char **io_list)
{
    json_t *required;

    if (v->options.home == NULL) {
        v->options.home = word;
        return invoke_check_home(v);
    }
    if (v->name == NULL) {
        struct mk_str name = mk_str_of(word);

        mk_str_skip(&name, DOOR_TOOL_PREFIX);
        v->name = invoke_respell(v, name, '-', '_');
        return web_has(v->tools, v->name)
                   ? 0
                   : coa_tool_error(v->tool, MK_EINVALID,
                                    "no tool \"%s\"%s; `coalition agent do %s` lists them", word,
                                    door_suggest_tool(v->tools, v->name, &v->tool->arena),
                                    v->options.home);
    }
    if (*io_list != NULL)
        return invoke_take(v, *io_list, word);
    required = invoke_input(v, "required");
    for (size_t i = 0; i < json_array_size(required); i++) {
        const char *name = web_str(json_array_get(required, i)).p;

        if (!web_has(v->arguments, name))
            return invoke_option(v, name, word, io_list);
    }
    if (strcmp(v->name, "take_task") == 0 && !web_has(v->arguments, "task"))
        return invoke_option(v, "task", word, io_list);
    return invoke_refuse_word(v, word);
}

/* A switch needs no value, but may have one. */
static bool invoke_is_flag(const struct invocation *v, const char *name, const char *next)
{
    return invoke_is(json_object_get(invoke_input(v, "properties"), name), "boolean") &&
           (next == NULL || (strcmp(next, "true") != 0 && strcmp(next, "false") != 0));
}

static int invoke_parse(struct invocation *v, const char *const *words)
{
    const char *list = NULL;
    bool options = true;
    int status = 0;

    for (const char *const *w = words; *w != NULL; w++)
        v->may_want_help |= strcmp(*w, "--help") == 0 || strcmp(*w, "-h") == 0;
    for (; status == 0 && *words != NULL; words++) {
        const char *word = *words, *value = strchr(word, '='), *name;

        if (options && strcmp(word, "--") == 0) {
            options = false;
            list = NULL;
        } else if (options && (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0)) {
            v->help = true;
        } else if (options && (strcmp(word, "--json") == 0 || strcmp(word, "-j") == 0)) {
            v->tool->json = true;
        } else if (options && strncmp(word, "--", 2) == 0) {
            name = invoke_respell(v, (struct mk_str){word + 2, strcspn(word + 2, "=")}, '-', '_');
            if (value != NULL)
                value++;
            else if (invoke_is_flag(v, name, words[1]))
                value = "true";
            else if (words[1] != NULL)
                value = *++words;
            status = invoke_option(v, name, value, &list);
        } else {
            status = invoke_word(v, word, &list);
        }
    }
    return status;
}

/* --- the call --------------------------------------------------------------------------------- */

/* Only a person at a terminal can allow an act; no option does. */
static bool invoke_confirm(const char *question)
{
    return isatty(STDIN_FILENO) && coa_prompt_ask(stdin, question);
}

static void invoke_print_tasks(struct coa_tool *t, const json_t *page)
{
    struct winsize window = {0};
    struct mk_buf lines = {0};

    ioctl(STDOUT_FILENO, TIOCGWINSZ, &window);
    door_task_lines(&lines, page, window.ws_col > 0 ? window.ws_col : UINT16_MAX);
    coa_tool_print_buf(t, &lines);
}

/* Standard error has the message, so the text gets only what that leaves out. */
static void invoke_print_answer(struct coa_tool *t, json_t *value)
{
    json_t *rest = json_copy(json_object_get(value, "error")), *shown = json_copy(value);

    if (rest != NULL && !t->json) {
        json_object_del(rest, "code");
        json_object_del(rest, "what");
        json_object_del(rest, "next");
        json_object_set(shown, "error", rest);
    }
    door_outline(t, shown);
    json_decref(shown);
    json_decref(rest);
}

static int invoke_report(const struct invocation *v, json_t *value)
{
    struct coa_tool *t = v->tool;
    json_t *error = json_object_get(value, "error");

    t->reports = true;
    if (v->only != NULL && web_has(value, v->only) && !t->json)
        coa_tool_print(t, "%s", web_get_text(value, v->only));
    else if (strcmp(v->name, "tasks") == 0 && web_has(value, "items") && !t->json)
        invoke_print_tasks(t, value);
    else if (error == NULL || t->json || web_has(error, "untrusted") || web_has(error, "once") ||
             web_has(error, "copy"))
        invoke_print_answer(t, value);
    if (json_is_true(json_object_get(value, "queued")) && !t->json)
        coa_tool_note(t,
                      "if this machine restarts first, the change waits for the agent's next "
                      "call, such as `coalition agent do %s overview`",
                      v->options.home);
    if (error == NULL && strcmp(v->name, "hold") == 0)
        door_warn_of_relative_names(t, json_object_get(v->arguments, "names"));
    if (error == NULL && strcmp(v->name, "finish_task") == 0)
        door_warn_of_giving_back(t, v->arguments, value);
    return error == NULL ? 0 : door_explain(t, v->options.home, v->arguments, error);
}

/* Leaves the answer in l->reply. A call is repeated if its door ends, unless that was stopped. */
static int invoke_ask(const struct invocation *v, struct door_link *l, json_t *hello, json_t *call,
                      struct door_interruption *interruption)
{
    struct coa_tool *t = v->tool;
    int status = 0;

    for (unsigned tries = 0; status == 0 && tries < INVOKE_TRIES_MAX; tries++) {
        if (!door_link_is_up(l) || web_has(l->reply, "bye"))
            status = door_link_join(l, t, hello);
        if (status == 0) {
            door_interruption_catch(interruption);
            door_link_ask(l, "call", json_incref(call), UINT32_MAX);
            door_interruption_release(interruption);
        }
        if (web_has(l->reply, "answer"))
            return 0;
        if (web_is(l->reply, "bye", "stopped"))
            break;
    }
    if (status != 0)
        return status;
    return coa_tool_error(t, MK_EUNREACHABLE,
                          "the gateway stopped during the call; to retry safely, add --once %s",
                          door_interruption_key(call));
}

struct invoke_link {
    struct door_link link;
    struct coa_tool *tool;
    unsigned notices; /* of a download; one comes each second */
};

static void invoke_show_download(struct door_link *link, uint64_t bytes)
{
    struct invoke_link *l = mk_container_of(link, struct invoke_link, link);

    if (l->notices++ % INVOKE_PROGRESS_EVERY == 0)
        coa_tool_note(l->tool, "downloading: %u.%u MB so far", (unsigned)(bytes / 1000000),
                      (unsigned)(bytes / 100000 % 10));
}

static int invoke_call(const struct invocation *v)
{
    struct coa_tool *t = v->tool;
    json_t *hello = door_setup_of(&v->options), *answer;
    json_t *call = json_pack("{s:s,s:O,s:o}", "tool", v->name, "arguments", v->arguments, "word",
                             door_word_new(t->loop));
    struct invoke_link l = {{.downloaded = invoke_show_download}, t};
    struct door_interruption interruption = {0};
    int status;

    if (web_has(invoke_input(v, "properties"), "once"))
        door_interruption_prepare(&interruption, t, call);
    json_object_set_new(hello, "kind", json_string("command"));
    json_object_set_new(call, "unattended", json_boolean(!isatty(STDIN_FILENO)));
    json_object_set_new(call, "progress", json_boolean(isatty(STDERR_FILENO)));
    status = invoke_ask(v, &l.link, hello, call, &interruption);
    answer = json_object_get(l.link.reply, "answer");
    if (web_has(answer, "question") && invoke_confirm(web_get_text(answer, "question"))) {
        json_object_set_new(call, "confirmed", json_true());
        status = invoke_ask(v, &l.link, hello, call, &interruption);
    }
    if (status == 0)
        status =
            invoke_report(v, json_object_get(json_object_get(l.link.reply, "answer"), "value"));
    door_link_close(&l.link);
    json_decref(call);
    json_decref(hello);
    return status;
}

int door_invoke(struct coa_tool *t)
{
    const unsigned n = coa_tool_count(t, "ARGUMENT") + 3;
    const char **words = mk_arena_take(&t->arena, n * sizeof *words);
    json_t *schema = door_schema_open();
    struct invocation v = {t, json_object_get(schema, "tools"), .arguments = json_object(),
                           .with = mk_arena_take(&t->arena, n * sizeof *v.with),
                           .tickets = mk_arena_take(&t->arena, n * sizeof *v.tickets)};
    int status;

    /* Whether `bid` and `read` take these depends on the coalition, which the gateway knows. */
    json_object_update_recursive(json_object_get(v.tools, "bid"),
                                 json_object_get(schema, "numbered_bid"));
    json_object_update_recursive(json_object_get(v.tools, "read"),
                                 json_object_get(schema, "ordered_read"));
    v.options =
        (struct door_options){.with = v.with, .tickets = v.tickets, .timeout_ms = DOOR_TIMEOUT_MS};
    words[0] = coa_tool_word(t, "HOME", 0);
    words[1] = coa_tool_word(t, "TOOL", 0);
    for (unsigned i = 2; i < n; i++)
        words[i] = coa_tool_word(t, "ARGUMENT", i - 2);
    status = invoke_parse(&v, words);
    if (status == 0 && (v.help || v.name == NULL))
        invoke_help(&v);
    else if (status == 0)
        status = invoke_call(&v);
    json_decref(v.arguments);
    json_decref(schema);
    return status;
}

int door_invoke_artifact(struct coa_tool *t, const struct door_options *o, const char *tool)
{
    const char *path = coa_tool_word(t, "FILE", 0);
    struct invocation v = {t, .name = tool, .options = *o,
                           .only = path != NULL ? "artifact" : "path"};
    int status;

    v.arguments = path != NULL ? json_pack("{s:s}", "path", door_path_absolute(&t->arena, path))
                               : json_pack("{s:s}", "artifact", coa_tool_word(t, "ID", 0));
    if (path != NULL)
        json_object_set_new(v.arguments, "public", json_true());
    if (strcmp(tool, "detach") == 0)
        json_object_set_new(v.arguments, "missing_ok",
                            json_boolean(coa_tool_has(t, "--missing-ok")));
    status = v.arguments != NULL ? invoke_call(&v) : coa_tool_misuse(t, "it is not UTF-8");
    json_decref(v.arguments);
    return status;
}
