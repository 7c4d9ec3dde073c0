/* session.c - see session.h. */
#include "import/session.h"

#include "gateway/calls/acts.h"
#include "gateway/directory/mandate.h"
#include "gateway/tools/tasks/bulk.h"
#include "prompt.h"

#include <mosaik/base64.h>

#include <stdio.h>
#include <unistd.h>

#define TIMEOUT_S 30u /* the first call may have to load a large board */
#define TRIES_MAX 3u

int import_session_open(struct import_session *ret, struct coa_tool *t)
{
    uint16_t seconds = TIMEOUT_S;
    const int status = coa_tool_value(t, "--timeout", 0, &mk_u16_type, &seconds);
    const struct door_options o = {coa_tool_word(t, "--file", 0), coa_tool_word(t, "HOME", 0),
                                   .timeout_ms = 1000u * seconds};

    *ret = (struct import_session){t, door_setup_of(&o)};
    json_object_set_new(ret->hello, "kind", json_string("command"));
    return status;
}

void import_session_close(struct import_session *s)
{
    door_link_close(&s->link);
    json_decref(s->hello);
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

static int session_ask(struct import_session *s, json_t *call)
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
        if (!session_is_unanswered(s) || tries == TRIES_MAX || web_is(l->reply, "bye", "stopped"))
            return 0;
        coa_tool_note(s->tool, "no answer; trying again");
    }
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

/* Standard input may be the backlog, so the answer then comes from the terminal that shows the
 * question. */
static int session_confirm(struct coa_tool *t, const char *question)
{
    const char *shown_on = ttyname(STDERR_FILENO);
    FILE *terminal = isatty(STDIN_FILENO) ? stdin : NULL;
    bool agreed;

    if (terminal == NULL && shown_on != NULL)
        terminal = fopen(shown_on, "re"); /* tidy: ok, a person answers there */
    if (terminal == NULL)
        return coa_tool_error(
            t, MK_EREFUSED,
            "an import needs the owner's consent: run it in a terminal, or add --yes");
    agreed = coa_prompt_ask(terminal, question);
    if (terminal != stdin)
        fclose(terminal);
    return agreed ? 0 : coa_tool_error(t, MK_EREFUSED, "nothing was imported");
}

static int session_report(const struct import_session *s)
{
    const json_t *error = json_object_get(s->value, "error");

    if (s->value == NULL)
        return coa_tool_error(s->tool, MK_EUNREACHABLE, "the agent's gateway has stopped");
    if (error == NULL)
        return 0;
    if (web_is(error, "what", "this build has no such tool"))
        return coa_tool_error(s->tool, MK_EREFUSED,
                              "an older gateway is running; end it with `coalition agent stop %s`",
                              coa_tool_word(s->tool, "HOME", 0));
    return coa_tool_error(s->tool, session_is_unanswered(s) ? MK_EUNREACHABLE : MK_EREFUSED, "%s",
                          web_get_text(error, web_has(error, "untrusted") ? "untrusted" : "what"));
}

int import_session_call(struct import_session *s, const char *tool, json_t *arguments,
                        const char *question)
{
    json_t *call = json_pack("{s:s,s:o,s:o,s:b}", "tool", tool, "arguments", arguments, "word",
                             door_word_new(s->tool->loop), "raw", true);
    int status = session_ask(s, call);

    if (question != NULL && session_failed_with(s, "consent")) {
        status = coa_tool_has(s->tool, "--yes") ? session_assume_yes(s->tool)
                                                : session_confirm(s->tool, question);
        json_object_set_new(call, "confirmed", json_true());
        if (status == 0)
            status = session_ask(s, call);
    }
    json_decref(call);
    return status != 0 ? status : session_report(s);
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

static void session_add_row(struct mk_buf *tasks, const struct door_bulk_row *row,
                            struct mk_arena *a)
{
    struct import_task *last;

    if (row->tag == door_bulk_row_Task) {
        const struct door_bulk_task *t = &row->u.task;

        last = (void *)mk_buf_grow(tasks, sizeof *last);
        *last = (struct import_task){t->card, t->detail, t->text};
        last->detail.records = (uint32_t)mk_min(t->detail.records, BOARD_RECORDS_MAX);
        last->records = mk_arena_take(a, last->detail.records * sizeof *last->records);
    } else if (tasks->n > 0) {
        last = (void *)(tasks->p + tasks->n - sizeof *last);
        if (last->n_records < last->detail.records)
            last->records[last->n_records++] = row->u.record;
    }
}

int import_session_read(struct import_session *s, struct import_snapshot *io, bool count_archived)
{
    struct mk_buf tasks = {0};
    json_t *next = NULL, *archived;
    int status;

    do {
        struct door_bulk_rows rows = {0};

        status = import_session_call(s, "export_page",
                                     json_pack("{s:O*,s:o*}", "next", next, "count_archived",
                                               count_archived ? json_true() : NULL),
                                     NULL);
        if (status == 0)
            status = import_session_decode(s, &rows, &door_bulk_rows_type, "rows", &io->arena);
        for (size_t i = 0; status == 0 && i < rows.n; i++)
            session_add_row(&tasks, &rows.v[i], &io->arena);
        next = json_object_get(s->value, "next");
    } while (status == 0 && next != NULL);
    archived = json_object_get(s->value, "archived");
    io->archived = web_get_number(archived, "tasks");
    io->archived_exact = json_is_true(json_object_get(archived, "exact"));
    io->deployment = web_get_id(s->value, "deployment");
    mk_peer_unhex(&io->me, web_get_str(s->value, "peer"));
    io->names = json_incref(json_object_get(s->value, "names"));
    io->tasks = mk_arena_copy(&io->arena, tasks.p, tasks.n);
    io->n = tasks.n / sizeof *io->tasks;
    mk_buf_done(&tasks);
    import_snapshot_index(io);
    return status;
}

int import_session_read_old_results(struct import_session *s, struct import_snapshot *io)
{
    int status = 0;

    for (size_t i = 0; status == 0 && i < io->n; i++) {
        struct import_task *t = &io->tasks[i];

        if (!t->card.result.some || t->detail.result > 0 || t->detail.source.some)
            continue;
        status =
            import_session_call(s, "tasks", json_pack("{s:o}", "task", json_id(&t->card.id)), NULL);
        t->old_result = mk_arena_bytes(
            &io->arena,
            mk_str_bytes(web_get_str(json_object_get(s->value, "untrusted"), "result")));
    }
    return status;
}
