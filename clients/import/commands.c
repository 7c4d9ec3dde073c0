/* commands.c - `agent import` and `agent export`. docs/how-to/import.md is their manual. */
#include "import/export.h"
#include "import/omitted.h"
#include "import/plan.h"
#include "import/session.h"

#include <mosaik/base64.h>
#include <mosaik/display.h>

#include <string.h>

#define PROGRESS_NS (2 * MK_S)
#define REFUSALS_SHOWN 5u

struct run {
    struct coa_tool *tool;
    struct import_session session;
    struct import_plan plan;
    size_t tasks, notes, refused; /* so far */
};

static const char *commands_counted(struct coa_tool *t, size_t n, const char *noun)
{
    return mk_arena_printf(&t->arena, "%zu %s%s", n, noun, n == 1 ? "" : "s");
}

static const char *commands_summary(const struct run *r)
{
    const struct import_plan *p = &r->plan;

    return mk_arena_printf(&r->tool->arena, "%s, %s and %s from %s",
                           commands_counted(r->tool, p->tasks, "task"),
                           commands_counted(r->tool, p->notes, "note"),
                           commands_counted(r->tool, p->links, "link"), p->backlog->format);
}

static void commands_report(const struct run *r, bool dry_run)
{
    const struct import_plan *p = &r->plan;
    struct coa_tool *t = r->tool;
    const char *what;
    json_t *entry;

    if (t->json) {
        web_print(t,
                  json_pack("{s:s,s:s,s:b,s:I,s:I,s:I,s:I,s:O}", "format", p->backlog->format,
                            "source", p->source, "dry_run", dry_run, "tasks", (json_int_t)p->tasks,
                            "notes", (json_int_t)p->notes, "links", (json_int_t)p->links, "present",
                            (json_int_t)p->present, "unmapped", p->backlog->unmapped));
        return;
    }
    coa_tool_print(t, "%s %s.", dry_run ? "Would import" : "Imported", commands_summary(r));
    if (p->present > 0)
        coa_tool_print(t, "Already on the board: %s.", commands_counted(t, p->present, "task"));
    if (json_object_size(p->backlog->unmapped) > 0)
        coa_tool_print(t, "Could not be mapped exactly:");
    json_object_foreach(p->backlog->unmapped, what, entry)
    {
        coa_tool_print(t, "%7zu  %s (first: %s)", (size_t)web_get_number(entry, "count"),
                       mk_display_text(&t->arena, mk_str_of(what)).p,
                       mk_display_text(&t->arena, web_get_str(entry, "first")).p);
    }
}

/* --- sending ---------------------------------------------------------------------------------- */

static struct mk_bytes commands_encode(struct board_import batch, struct mk_arena *a)
{
    return mk_encode_in(a, &board_command_type,
                        &(struct board_command){board_command_Import, .u.import = batch});
}

static void commands_refusal(struct run *r, const struct board_import_item *item, struct mk_str why)
{
    struct mk_arena *a = &r->tool->arena;
    const bool is_task = item->tag == board_import_item_Task;
    struct mk_str name = is_task ? item->u.task.source.id : MK_STR("");

    if (r->refused++ >= REFUSALS_SHOWN)
        return;
    for (const struct import_node *n = r->plan.first; !is_task && n != NULL; n = n->next) {
        if (mk_id_eq(&n->id, &item->u.update.update.task))
            name = mk_str_of(n->name);
    }
    coa_tool_note(r->tool, "the board refused %s%s: %s", is_task ? "" : "a note or link of ",
                  mk_display_text(a, name).p, mk_display_text(a, why).p);
}

static int commands_send_batch(struct run *r, json_t *permit, struct board_import batch)
{
    struct board_import_results results = {0};
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    int status;

    mk_base64_put(&text, commands_encode(batch, &arena));
    json_object_set_new(permit, "command", web_json_string(&text));
    status = import_session_call(&r->session, "import_batch", json_incref(permit), NULL);
    if (status == 0)
        status = import_session_decode(&r->session, &results, &board_import_results_type, "results",
                                       &arena);
    for (size_t i = 0; status == 0 && i < mk_min(results.n, batch.items.n); i++) {
        const struct board_import_item *item = &batch.items.v[i];

        if (results.v[i].tag == board_import_result_Refused)
            commands_refusal(r, item, results.v[i].u.refused.reason);
        else if (item->tag == board_import_item_Task)
            r->tasks++;
        else
            r->notes += item->u.update.update.note.n > 0;
    }
    mk_arena_done(&arena);
    return status;
}

/* Has the whole import allowed as one action, and fills in what each batch must show. */
static int commands_ask(struct run *r, json_t *io_permit)
{
    struct mk_buf hashes = {0};
    struct board_import batch;
    struct mk_id digest;
    int status;

    for (size_t next = 0; (batch = import_plan_batch(&r->plan, &next)).items.n > 0;) {
        struct mk_arena arena = {0};

        digest = mk_hash(commands_encode(batch, &arena));
        mk_buf_put_hex(&hashes, digest.b, sizeof digest.b);
        mk_arena_done(&arena);
    }
    digest = mk_hash(mk_buf_bytes(&hashes));
    status = import_session_call(
        &r->session, "import",
        json_pack("{s:I,s:I,s:o}", "tasks", (json_int_t)r->plan.tasks, "notes",
                  (json_int_t)r->plan.notes, "digest", json_id(&digest)),
        mk_arena_printf(&r->tool->arena,
                        "Import %s? Every member can read them, and they cannot be deleted.",
                        commands_summary(r)));
    json_object_set_new(io_permit, "batches", web_json_string(&hashes));
    json_object_set(io_permit, "import", json_object_get(r->session.value, "import"));
    return status;
}

/* One batch at a time, since each may name the tasks of those before it. */
static int commands_send(struct run *r, json_t *permit)
{
    struct coa_tool *t = r->tool;
    struct board_import batch;
    uint64_t shown_ns = 0;
    int status = 0;

    for (size_t next = 0;
         status == 0 && (batch = import_plan_batch(&r->plan, &next)).items.n > 0;) {
        if (r->tasks + r->notes > 0 &&
            (shown_ns == 0 || mk_now(t->loop) - shown_ns >= PROGRESS_NS)) {
            coa_tool_note(t, "%zu of %zu tasks, %zu of %zu notes", r->tasks, r->plan.tasks,
                          r->notes, r->plan.notes);
            shown_ns = mk_now(t->loop);
        }
        status = commands_send_batch(r, permit, batch);
    }
    if (status == 0 && r->refused == 0)
        return 0;
    coa_tool_note(
        t, "imported only %zu of %zu tasks and %zu of %zu notes; the same command adds the rest",
        r->tasks, r->plan.tasks, r->notes, r->plan.notes);
    return status != 0 ? status : 1;
}

/* --- the commands ----------------------------------------------------------------------------- */

static int commands_load(struct coa_tool *t, struct backlog *b)
{
    const char *path = coa_tool_word(t, "PATH", 0), *done;
    const struct mk_str source = mk_str_of(coa_tool_word_or(t, "--source", "-"));
    struct mk_fault fault;
    int status;

    if (source.n == 0 || source.n > BOARD_SOURCE_MAX || !mk_utf8_valid(source.p, source.n))
        return coa_tool_misuse(t, "--source: expected a name of up to %u bytes", BOARD_SOURCE_MAX);
    status = coa_tool_fail(t, backlog_load(b, path, &fault), &fault);
    if (status == 0 && b->format == NULL)
        return coa_tool_error(t, MK_EINVALID, "%s has no tasks",
                              strcmp(path, "-") == 0 ? "standard input" : path);
    for (unsigned i = 0; status == 0 && (done = coa_tool_word(t, "--done", i)) != NULL; i++) {
        if (*done == '\0' || backlog_close_all(b, done) == 0)
            status = coa_tool_misuse(t, "--done: no task has the status \"%s\"", done);
    }
    return status;
}

static int commands_import(struct coa_tool *t)
{
    const bool dry_run = coa_tool_has(t, "--dry-run");
    struct backlog backlog = backlog_new();
    struct import_snapshot board = {0};
    struct run r = {t, .plan = {&backlog, &board, coa_tool_word(t, "--source", 0)}};
    json_t *permit = json_object();
    struct mk_fault fault;
    int status = import_session_open(&r.session, t);

    if (status == 0)
        status = commands_load(t, &backlog);
    if (status == 0)
        status = import_session_read(&r.session, &board, /* count_archived= */ false);
    if (status == 0)
        status = coa_tool_fail(t, import_plan_make(&r.plan, &fault), &fault);
    if (status == 0 && !dry_run && r.plan.items.n > 0)
        status = commands_ask(&r, permit);
    if (status == 0 && !dry_run)
        status = commands_send(&r, permit);
    if (status == 0)
        commands_report(&r, dry_run);
    json_decref(permit);
    import_session_close(&r.session);
    import_plan_done(&r.plan);
    import_snapshot_done(&board);
    backlog_done(&backlog);
    return status;
}

static void commands_report_export(struct coa_tool *t, const struct import_snapshot *board)
{
    json_t *omitted = import_omitted(board);

    import_omitted_explain(t, omitted);
    if (t->json)
        web_print(t, json_pack("{s:I,s:O}", "tasks", (json_int_t)board->n, "omitted", omitted));
    json_decref(omitted);
}

static int commands_export(struct coa_tool *t)
{
    const char *path = coa_tool_word_or(t, "-o", "-");
    struct import_snapshot board = {0};
    struct import_session session;
    struct mk_buf lines = {0};
    int status = import_session_open(&session, t);

    if (status == 0 && t->json && strcmp(path, "-") == 0)
        status =
            coa_tool_misuse(t, "--json prints a summary, so name a file for the tasks with -o");
    if (status == 0)
        status = import_session_read(&session, &board, /* count_archived= */ true);
    if (status == 0)
        status = import_session_read_old_results(&session, &board);
    import_session_close(&session);
    if (status == 0)
        import_export(&lines, &board);
    if (status == 0 && strcmp(path, "-") != 0)
        status = coa_tool_write(t, path, false, mk_buf_bytes(&lines));
    else if (lines.n > 0)
        coa_tool_print_buf(t, &lines);
    if (status == 0)
        commands_report_export(t, &board);
    mk_buf_done(&lines);
    import_snapshot_done(&board);
    return status;
}

#define HELP_REACH                                                 \
    "--file: The coalition's file (default: HOME/coalition.toml)", \
        "--timeout: How long each request waits for the board (default: 30s)"

static const char *const import_help[] = {
    "--dry-run: Show what would be imported, and change nothing",
    "--yes: Import without asking for confirmation",
    "--done: Also treat tasks with this status as done",
    "--source: Identify the backlog by this name instead of by its content",
    HELP_REACH,
    NULL};
static const char *const export_help[] = {
    "-o: Create or replace this file, instead of writing to standard output", HELP_REACH, NULL};

static const struct coa_command commands[] = {
    {"agent import",
     "HOME PATH [--dry-run] [--yes] [--done STATUS...] [--source NAME] [--file COALITION] "
     "[--timeout S]",
     "Import tasks from beads, Backlog.md, Task Master or GitHub.\n"
     "PATH is a project's folder, a file, or - for standard input. The format is detected.\n"
     "It asks once on the terminal, unless you pass --yes or the mandate has a rate for `import`.\n"
     "Running it again adds only what the board lacks.",
     "format, source, dry_run, tasks, notes, links, present, unmapped", commands_import,
     import_help, true},
    {"agent export", "HOME [-o FILE] [--file COALITION] [--timeout S]",
     "Export the board's tasks with their history, as beads JSON Lines.\n"
     "It says on standard error what it omits, such as archived tasks. --json needs -o.",
     "tasks, omitted", commands_export, export_help, true},
    {0}};

const struct coa_service import_service = {
    .about = "Imports and exports the tasks of a board.",
    .commands = commands,
};
