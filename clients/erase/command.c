/* command.c - `agent erase`. docs/how-to/erase.md is its manual. */
#include "erase/finding.h"

#include <coalition/service.h>
#include <internal/output.h>

#define ERASE_ROUNDS_MAX 3u /* of searching, while others change the tasks */
#define ERASE_POLL_MS 250u

struct erasing {
    struct coa_tool *tool;
    struct import_session session;
    json_t *findings;    /* as in finding.h */
    json_t *unsent;      /* earlier findings, in the agent directory */
    json_t *attachments; /* the findings among those; NULL before they are searched */
    json_t *gaps;        /* the sentences of those that were reported */
    uint64_t erased, denied;
    bool stale; /* another search is needed, usually since a task has changed */
};

static const char *erasing_plural(uint64_t n)
{
    return n == 1 ? "" : "s";
}

/* --- showing and asking ----------------------------------------------------------------------- */

static size_t erasing_count(const json_t *findings)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(findings); i++)
        n += json_array_size(json_object_get(json_array_get(findings, i), "texts"));
    return n;
}

static void erasing_show(const struct erasing *x)
{
    struct coa_tool *t = x->tool;
    json_t *finding, *text;
    size_t i, k;

    json_array_foreach(x->findings, i, finding)
    {
        json_array_foreach(json_object_get(finding, "texts"), k, text)
        {
            const char *size =
                web_has(text, "bytes")
                    ? mk_arena_printf(&t->arena, ", %llu bytes",
                                      (unsigned long long)web_get_number(text, "bytes"))
                    : "";

            (t->json ? coa_tool_note : coa_tool_print)(
                t, "%s: %s, by %s%s%s%s", web_get_text(finding, "subject"),
                web_get_text(text, "what"), web_get_text(text, "by"),
                web_has(text, "at") ? " at " : "", web_get_text(text, "at"), size);
        }
    }
}

static int erasing_confirm(struct coa_tool *t, const char *question)
{
    if (coa_tool_has(t, "--yes"))
        return 0;
    return import_confirm(t, question, "nothing was erased: confirm it in a terminal, or add --yes",
                          "nothing was erased");
}

/* A later round of searching finds the same gaps again. It takes the sentence. */
static void erasing_warn(struct erasing *x, json_t *gap)
{
    const char *sentence =
        json_is_string(gap) ? json_string_value(gap) : "a place was not searched";

    if (!web_has(x->gaps, sentence))
        coa_tool_note(x->tool, "warning: %s", sentence);
    json_object_set_new(x->gaps, sentence, json_true());
    json_decref(gap);
}

/* --- erasing ---------------------------------------------------------------------------------- */

/* A refusal for one task does not keep the secret in the others. */
static int erasing_send_all(struct erasing *x)
{
    struct import_session *s = &x->session;
    json_t *finding;
    size_t i;

    x->stale = false;
    x->denied = 0;
    json_array_foreach(x->findings, i, finding)
    {
        const char *subject = web_get_text(finding, "subject");
        const int status = import_session_try(s, web_get_text(finding, "tool"),
                                              json_incref(json_object_get(finding, "arguments")));
        const json_t *error = json_object_get(s->value, "error");
        const uint64_t denied = web_get_number(s->value, "denied");

        if (status != 0)
            return status;
        /* A repeated call finds the message erased, although its segment may still be waiting. */
        x->erased += web_is(finding, "tool", "message_erase") ? web_has(s->value, "erased")
                                                              : web_get_number(s->value, "erased");
        x->denied += denied;
        x->stale |= web_has(finding, "more");
        if (web_has(s->value, "note"))
            coa_tool_note(x->tool, "%s: %s", subject, web_get_text(s->value, "note"));
        if (web_has(s->value, "gap"))
            erasing_warn(x, json_sprintf("%s: %s", subject, web_get_text(s->value, "gap")));
        if (denied > 0 && web_is(finding, "tool", "artifact_erase"))
            coa_tool_note(x->tool, "%s: another member's copy remains", subject);
        else if (denied > 0)
            coa_tool_note(x->tool, "%s: others wrote %llu of its texts, which remain", subject,
                          (unsigned long long)denied);
        if (web_is(error, "code", "stale")) {
            x->stale = true;
        } else if (web_is(error, "code", "refused")) {
            coa_tool_note(x->tool, "%s: %s", subject, import_session_refusal(s));
            x->denied += json_array_size(json_object_get(finding, "texts"));
        } else if (s->value == NULL || error != NULL) {
            return import_session_report(s);
        }
    }
    return 0;
}

/* Reports the gaps and remarks among the findings, and removes them. */
static void erasing_take_gaps(struct erasing *x)
{
    for (size_t i = 0; i < json_array_size(x->findings);) {
        const json_t *finding = json_array_get(x->findings, i);

        if (web_has(finding, "subject")) {
            i++;
            continue;
        }
        if (web_has(finding, "remark"))
            coa_tool_note(x->tool, "warning: %s", web_get_text(finding, "remark"));
        else
            erasing_warn(x, json_incref(json_object_get(finding, "gap")));
        json_array_remove(x->findings, i);
    }
}

static int erasing_search_unsent(struct erasing *x, const struct erase_secret *secret)
{
    const int status = erase_find_in_unsent(x->tool, x->findings, secret);

    erasing_take_gaps(x);
    return status;
}

static int erasing_search_texts(struct erasing *x, const struct erase_secret *secret)
{
    int status;

    json_array_clear(x->findings);
    status = erase_find_in_tasks(&x->session, x->findings, secret);
    if (status == 0)
        status = erase_find_in_messages(&x->session, x->findings, secret, 0);
    if (status == 0)
        status = erase_find_in_notes(&x->session, x->findings, secret, NULL);
    if (status == 0)
        status = erase_find_in_reservations(&x->session, x->findings, secret);
    return status;
}

/* Attachments never change, and may be large. So each round gets those that the first has found. */
static int erasing_search(struct erasing *x, const struct erase_secret *secret)
{
    int status = erasing_search_texts(x, secret);

    if (status == 0 && x->attachments == NULL) {
        x->attachments = json_array();
        status = erase_find_in_attachments(&x->session, x->attachments, secret);
    }
    json_array_extend(x->findings, x->attachments);
    erasing_take_gaps(x);
    return status;
}

/* The user's own files are not the society's, so they are only pointed out. True: there are some.
 */
static bool erasing_mention_own_files(struct erasing *x, const struct erase_secret *secret)
{
    const size_t before = json_array_size(x->findings);
    bool found;

    erase_find_in_own_files(x->tool, x->findings, secret);
    found = json_array_size(x->findings) > before;
    erasing_take_gaps(x);
    return found;
}

/* This comes first, so that it works without the hosts, and the later search finds whatever has
 * been sent meanwhile. */
static int erasing_run_unsent(struct erasing *x, const struct erase_secret *secret)
{
    struct coa_tool *t = x->tool;
    int status = erasing_search_unsent(x, secret);
    const size_t n = erasing_count(x->findings);

    if (status != 0 || n == 0)
        return status;
    erasing_show(x);
    status = erasing_confirm(
        t, mk_arena_printf(&t->arena, "Erase it from %zu unsent change%s? This cannot be undone.",
                           n, erasing_plural(n)));
    if (status == 0)
        status = erasing_send_all(x);
    x->unsent = json_copy(x->findings);
    json_array_clear(x->findings);
    if (status == 0) /* an approval may have become a queued change meanwhile */
        status = erasing_search_unsent(x, secret);
    if (status == 0 && json_array_size(x->findings) > 0)
        return coa_tool_error(t, MK_EREFUSED, "it is still in the agent directory; run this again");
    return status;
}

static int erasing_run_containing(struct erasing *x)
{
    struct coa_tool *t = x->tool;
    struct erase_secret secret = {0};
    int status = erase_secret_read(&secret, t);
    size_t n;

    if (status == 0)
        status = erasing_run_unsent(x, &secret);
    if (status == 0)
        status = erasing_search(x, &secret);
    n = erasing_count(x->findings);
    if (status == 0 && n > 0) {
        erasing_show(x);
        status = erasing_confirm(
            t, mk_arena_printf(&t->arena, "Erase it from %zu text%s? This cannot be undone.", n,
                               erasing_plural(n)));
    }
    for (unsigned round = 1; status == 0; round++) {
        status = erasing_send_all(x);
        if (status != 0 || !x->stale || round == ERASE_ROUNDS_MAX)
            break;
        status = erasing_search(x, &secret);
    }
    if (status == 0 && !erasing_mention_own_files(x, &secret) && n == 0 &&
        json_object_size(x->gaps) == 0)
        coa_tool_note(t,
                      "No %stext contains it, and no attachment. The search is exact. It cannot "
                      "read images, removed attachments or other "
                      "agents' queues.",
                      x->unsent != NULL ? "other " : "");
    erase_secret_done(&secret);
    return status;
}

/* The arguments of the gateway's tool `erase`; given. */
static int erasing_arguments(struct coa_tool *t, json_t **ret)
{
    json_t *entries = json_array();
    int status = 0;

    for (unsigned i = 0; status == 0 && i < coa_tool_count(t, "--entry"); i++) {
        uint32_t entry = 0;

        status = coa_tool_value(t, "--entry", i, &mk_u32_type, &entry);
        json_array_append_new(entries, json_integer(entry));
    }
    *ret = json_pack("{s:o,s:b,s:b,s:b,s:o}", "task", mk_json_string(coa_tool_word(t, "TASK", 0)),
                     "text", coa_tool_has(t, "--text"), "result", coa_tool_has(t, "--result"),
                     "all", coa_tool_has(t, "--all"), "entries", entries);
    return status;
}

static bool erasing_chooses_texts(struct coa_tool *t)
{
    return coa_tool_has(t, "--text") || coa_tool_has(t, "--result") || coa_tool_has(t, "--all") ||
           coa_tool_has(t, "--entry");
}

/* Only --all erases the task's attachments. */
static int erasing_add_attachments(struct erasing *x)
{
    json_t *all = json_incref(json_object_get(x->session.value, "attachments")), *added_by;
    const bool erases = coa_tool_has(x->tool, "--all");
    const char *id;
    int status = 0;

    json_object_foreach(all, id, added_by)
    {
        if (!erases)
            erase_add_remark(
                x->findings,
                json_sprintf(
                    "the task names an attachment, which only --all or --attachment %s erases",
                    id));
        else if (status == 0)
            status = erase_find_attachment(&x->session, x->findings, id, added_by);
    }
    json_decref(all);
    erasing_take_gaps(x);
    return status;
}

static int erasing_run_named(struct erasing *x)
{
    struct import_session *s = &x->session;
    struct coa_tool *t = x->tool;
    json_t *arguments, *listing;
    int status = erasing_arguments(t, &arguments);
    size_t n;

    listing = json_copy(arguments);
    json_object_set_new(listing, "list", json_true());
    if (status == 0)
        status = import_session_call(s, "erase", json_incref(listing), NULL);
    if (status == 0)
        json_array_append_new(x->findings, json_pack("{s:O,s:O,s:s,s:O}", "subject",
                                                     json_object_get(s->value, "task"), "texts",
                                                     json_object_get(s->value, "texts"), "tool",
                                                     "erase", "arguments", arguments));
    json_decref(listing);
    json_decref(arguments);
    if (status == 0)
        status = erasing_add_attachments(x);
    if (status != 0)
        return status;
    erasing_show(x);
    n = erasing_count(x->findings);
    if (!erasing_chooses_texts(t) || (n == 0 && !coa_tool_has(t, "--all"))) {
        coa_tool_note(t, "%s",
                      n > 0
                          ? "Nothing was erased. Choose with --text, --result, --entry N or --all."
                          : "No such text is left to erase.");
        return 0;
    }
    status =
        erasing_confirm(t, mk_arena_printf(&t->arena, "Erase %zu text%s? This cannot be undone.", n,
                                           erasing_plural(n)));
    return status != 0 ? status : erasing_send_all(x);
}

static int erasing_run_post(struct erasing *x, uint64_t message)
{
    struct coa_tool *t = x->tool;
    const char *attachment = coa_tool_word(t, "--attachment", 0);
    int status =
        attachment != NULL ? erase_find_attachment(&x->session, x->findings, attachment, NULL)
        : message != 0
            ? erase_find_in_messages(&x->session, x->findings, NULL, message)
            : erase_find_in_notes(&x->session, x->findings, NULL, coa_tool_word(t, "--note", 0));
    const size_t n = erasing_count(x->findings);

    if (status != 0)
        return status;
    if (n == 0)
        return coa_tool_error(t, MK_ENOTFOUND, "there is no such %s, or it is erased already",
                              attachment != NULL ? "attachment"
                              : message != 0     ? "message"
                                                 : "note");
    erasing_take_gaps(x);
    erasing_show(x);
    status =
        erasing_confirm(t, mk_arena_printf(&t->arena, "Erase %zu text%s? This cannot be undone.", n,
                                           erasing_plural(n)));
    return status != 0 ? status : erasing_send_all(x);
}

/* --- the report ------------------------------------------------------------------------------- */

/* Returns how many segments of the archive still wait for the hosts when the time is up. */
static uint64_t erasing_await_segments(struct erasing *x)
{
    struct import_session *s = &x->session;
    uint64_t segments = 0;

    for (uint32_t waited_ms = 0; waited_ms <= s->timeout_ms; waited_ms += ERASE_POLL_MS) {
        if (import_session_try(s, "erase_status", json_object()) != 0 ||
            !web_has(s->value, "segments"))
            break;
        segments = web_get_number(s->value, "segments");
        if (segments == 0 || !coa_tool_pause(x->tool, ERASE_POLL_MS))
            break;
    }
    return segments;
}

/* The sentences of the gaps; given. */
static json_t *erasing_warnings(const struct erasing *x)
{
    json_t *list = json_array();

    for (void *at = json_object_iter(x->gaps); at != NULL; at = json_object_iter_next(x->gaps, at))
        json_array_append_new(list, json_string(json_object_iter_key(at)));
    return list;
}

static int erasing_report(struct erasing *x, int status)
{
    struct coa_tool *t = x->tool;
    const uint64_t segments = x->erased > 0 && status == 0 ? erasing_await_segments(x) : 0;
    json_t *finding;
    size_t i;

    json_array_extend(x->findings, x->unsent);
    json_array_foreach(x->findings, i, finding)
    {
        json_object_del(finding, "tool");
        json_object_del(finding, "arguments");
    }
    t->reports = true;
    if (t->json && status == 0)
        web_print(t, json_pack("{s:O,s:I,s:I,s:I,s:o}", "found", x->findings, "erased",
                               (json_int_t)x->erased, "remaining", (json_int_t)x->denied,
                               "segments", (json_int_t)segments, "warnings", erasing_warnings(x)));
    if (x->erased > 0)
        (t->json ? coa_tool_note : coa_tool_print)(
            t,
            "Erased %llu text%s. Running hosts and gateways remove their copies within a minute, "
            "and others when they next connect. `coalition status %s` shows which hosts have "
            "finished.\n"
            "Revoke any secret that was in it. Backups, earlier exports and forks, what people and "
            "models have read, and machines that stay off or were removed still have "
            "it.",
            (unsigned long long)x->erased, erasing_plural(x->erased),
            coa_tool_word_or(
                t, "--file",
                mk_files_join(&t->arena, coa_tool_word(t, "HOME", 0), MK_STR("coalition.toml"))));
    if (segments > 0)
        coa_tool_note(t,
                      "warning: the hosts have not yet replaced %llu file%s of the archive. That "
                      "needs a majority of them, with free disk space; see their logs",
                      (unsigned long long)segments, erasing_plural(segments));
    if (status == 0 && x->stale)
        return coa_tool_error(
            t, MK_ESTALE,
            "some of it remains, as when others keep changing a task; run this again");
    if (status == 0 && x->denied > 0)
        return coa_tool_error(t, MK_EREFUSED,
                              "%llu text%s could not be erased; ask the writer or an admin",
                              (unsigned long long)x->denied, erasing_plural(x->denied));
    if (status == 0 && json_object_size(x->gaps) > 0)
        return coa_tool_error(t, MK_EREFUSED, "it may remain in the places that the warnings name");
    return status;
}

static int erasing_run(struct coa_tool *t)
{
    const bool containing = coa_tool_has(t, "--containing");
    const unsigned posts =
        coa_tool_has(t, "--message") + coa_tool_has(t, "--note") + coa_tool_has(t, "--attachment");
    struct erasing x = {t};
    uint32_t message = 0;
    int status;

    /* The word is not repeated, since it may be the secret. */
    if (containing && (coa_tool_has(t, "TASK") || erasing_chooses_texts(t)))
        return coa_tool_misuse(t, "--containing takes no value and no task. It reads the secret "
                                  "from a prompt or standard input");
    if (containing + posts + coa_tool_has(t, "TASK") != 1 ||
        (posts > 0 && erasing_chooses_texts(t)))
        return coa_tool_misuse(
            t, "name a task, or use one of --containing, --message, --note and --attachment");
    if (coa_tool_has(t, "--message") &&
        (status = coa_tool_value(t, "--message", 0, &mk_u32_type, &message)) != 0)
        return status;
    if (coa_tool_has(t, "--message") && message == 0)
        return coa_tool_misuse(t, "--message: messages are counted from 1");
    x.findings = json_array();
    x.gaps = json_object();
    status = import_session_open(&x.session, t);
    if (status == 0 && posts > 0)
        status = erasing_run_post(&x, message);
    else if (status == 0)
        status = containing ? erasing_run_containing(&x) : erasing_run_named(&x);
    status = erasing_report(&x, status);
    import_session_close(&x.session);
    json_decref(x.findings);
    json_decref(x.unsent);
    json_decref(x.attachments);
    json_decref(x.gaps);
    return status;
}

static const char *const erasing_help[] = {
    "--containing: Erase a secret wherever it is; it is read from a prompt or standard input",
    "--text: Erase the task's present text and title",
    "--result: Erase the task's present result",
    "--entry: Erase this entry of the task's history",
    "--all: Erase all of the task's texts, tags and attachments",
    "--message: Erase the message with this number, which follows the # in its ref",
    "--note: Delete the shared note with this key, and erase all of its versions",
    "--attachment: Erase the attachment with this id",
    "--yes: Erase without asking for confirmation",
    "--file: The coalition's file (default: HOME/coalition.toml)",
    "--timeout: How long each request waits for the board (default: 30s)",
    NULL};

static const struct coa_command erasing_commands[] = {
    {"agent erase",
     "HOME [TASK] [--containing] [--text] [--result] [--entry N...] [--all] [--message N] "
     "[--note KEY] [--attachment ID] [--yes] [--file COALITION] [--timeout S]",
     "Erase a text, such as a pasted secret, for all members.\n"
     "An attachment that contains it is erased as a whole. It fails if a place could not be "
     "searched.\n"
     "You can erase what you wrote, and an admin any text. The history shows who erased it.\n"
     "With only a TASK, it lists that task's texts.",
     "found, erased, remaining, segments, warnings", erasing_run, erasing_help, true},
    {0}};

const struct coa_service erase_service = {
    .about = "Erases texts of tasks, messages, notes and attachments.",
    .commands = erasing_commands,
};
