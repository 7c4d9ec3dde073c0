/* commands.c - `agent import` and `agent export`. docs/how-to/import.md is their manual. */
#include "gateway/directory/checkout.h"
#include "gateway/directory/repository.h"
#include "import/exporting.h"
#include "import/plan.h"
#include "import/reading.h"
#include "import/report.h"

#include <internal/os.h>
#include <mosaik/display.h>
#include <mosaik/refusal.h>
#include <internal/cause.h>

#include <string.h>

#define REFUSALS_SHOWN 50u
#define GROUP_BATCHES 64u         /* whose hashes are sent with each of them */
#define ROOM_RETRY_MS 200u        /* while the board is full */
#define ROOM_PATIENCE_TIMEOUTS 4u /* how long one batch waits for room */

struct run {
    struct coa_tool *tool;
    struct import_session session;
    struct backlog backlog;
    struct import_knowledge known;
    struct import_plan plan;
    json_t *groups;                        /* of the batches, each as their hashes in hex */
    size_t tasks, notes, updated, refused; /* so far */
};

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
    const bool is_revision = item->tag == board_import_item_Revise;
    const struct mk_id *task =
        is_revision ? &item->u.revise.update.task : &item->u.update.update.task;
    struct mk_str name = is_task       ? item->u.task.source.id
                         : is_revision ? item->u.revise.source.id
                                       : MK_STR("");

    if (r->refused++ >= REFUSALS_SHOWN)
        return;
    for (const struct import_node *n = r->plan.first; !is_task && n != NULL; n = n->next) {
        if (mk_id_eq(&n->id, task))
            name = mk_str_of(n->name);
    }
    coa_tool_note(r->tool, "the board refused %s%s: %s",
                  is_task       ? ""
                  : is_revision ? "the update of "
                                : "a note or link of ",
                  mk_display_text(a, name).p, mk_display_text(a, why).p);
}

static void commands_show_progress(const struct run *r, const char *remark)
{
    coa_tool_note(r->tool, "%zu of %zu tasks, %zu of %zu notes%s", r->tasks, r->plan.tasks,
                  r->notes, r->plan.notes, remark);
}

/* Is the board full of tasks that its hosts are about to archive? */
static bool commands_needs_room(const char *refusal)
{
    return refusal != NULL &&
           mk_cause_of_older(MK_OLDER_IMPORT, mk_str_of(refusal)) == MK_CAUSE_BUSY;
}

/* Sends the permit's command once. *ret_full: all or some of it needs room. */
static int commands_try(struct run *r, struct board_import_results *ret, bool *ret_full,
                        json_t *permit, struct mk_arena *a)
{
    struct import_session *s = &r->session;
    int status = import_session_try(s, "import_batch", json_incref(permit));

    *ret = (struct board_import_results){0};
    *ret_full = status == 0 && commands_needs_room(import_session_refusal(s));
    if (status != 0 || *ret_full)
        return status;
    status = import_session_report(s);
    if (status == 0)
        status = import_session_decode(s, ret, &board_import_results_type, "results", a);
    for (size_t i = 0; status == 0 && i < ret->n; i++)
        *ret_full |= ret->v[i].tag == board_import_result_Refused &&
                     commands_needs_room(mk_arena_str(a, ret->v[i].u.refused.reason).p);
    return status;
}

/* Items take effect at most once, so the whole batch is repeated until there is room. */
static int commands_send_batch(struct run *r, json_t *permit, struct board_import batch,
                               struct mk_arena *a)
{
    const uint64_t until_ns =
        mk_os_clock_ns() + ROOM_PATIENCE_TIMEOUTS * (uint64_t)r->session.timeout_ms * MK_MS;
    struct board_import_results results;
    bool full;
    int status;

    json_object_set_new(permit, "command", door_base64(commands_encode(batch, a)));
    while ((status = commands_try(r, &results, &full, permit, a)) == 0 && full &&
           mk_os_clock_ns() < until_ns && coa_tool_pause(r->tool, ROOM_RETRY_MS)) {
        if (import_session_is_due(&r->session))
            commands_show_progress(r, "; waiting for the hosts to archive old tasks");
    }
    if (status == 0)
        status = import_session_report(&r->session);
    for (size_t i = 0; status == 0 && i < mk_min(results.n, batch.items.n); i++) {
        const struct board_import_item *item = &batch.items.v[i];

        if (results.v[i].tag == board_import_result_Refused)
            commands_refusal(r, item, results.v[i].u.refused.reason);
        else if (item->tag == board_import_item_Task)
            r->tasks++;
        else if (item->tag == board_import_item_Revise)
            r->updated++;
        else
            r->notes += item->u.update.update.note.n > 0;
    }
    return status;
}

/* Appends the hashes of the next batches to r->groups, and gives the hash of that group. */
static struct mk_id commands_add_group(struct run *r, size_t *io_next)
{
    struct mk_buf group = {0};
    struct mk_id hash;

    for (size_t i = 0; i < GROUP_BATCHES && !import_plan_has_ended(&r->plan, *io_next); i++) {
        struct mk_arena arena = {0};

        hash = mk_hash(commands_encode(import_plan_batch(&r->plan, io_next, &arena), &arena));
        mk_buf_put_hex(&group, hash.b, sizeof hash.b);
        mk_arena_done(&arena);
    }
    hash = mk_hash(mk_buf_bytes(&group));
    json_array_append_new(r->groups, web_json_string(&group));
    return hash;
}

/* Has the whole import allowed as one action, and fills in what each batch must show. */
static int commands_ask(struct run *r, json_t *io_permit)
{
    const char *updates = r->plan.updated == 0
                              ? ""
                              : mk_arena_printf(&r->tool->arena, ", and update %s",
                                                import_counted(r->tool, r->plan.updated, "task"));
    struct mk_buf hashes = {0};
    struct mk_id digest;
    int status;

    for (size_t next = 0; !import_plan_has_ended(&r->plan, next);) {
        digest = commands_add_group(r, &next);
        mk_buf_put_hex(&hashes, digest.b, sizeof digest.b);
    }
    digest = mk_hash(mk_buf_bytes(&hashes));
    status = import_session_call(
        &r->session, "import",
        json_pack("{s:I,s:I,s:o}", "tasks", (json_int_t)r->plan.tasks, "notes",
                  (json_int_t)r->plan.notes, "digest", json_id(&digest)),
        mk_arena_printf(&r->tool->arena,
                        "Import %s%s? Every member can read them, and an import cannot be undone.",
                        import_summary(r->tool, &r->plan), updates));
    json_object_set_new(io_permit, "batches", web_json_string(&hashes));
    json_object_set(io_permit, "import", json_object_get(r->session.value, "import"));
    return status;
}

/* One batch at a time, since each may name the tasks of those before it. */
static int commands_send(struct run *r, json_t *permit)
{
    int status = 0;

    for (size_t next = 0, sent = 0; status == 0 && !import_plan_has_ended(&r->plan, next); sent++) {
        struct mk_arena arena = {0};

        if (sent == 1 || (sent > 1 && import_session_is_due(&r->session)))
            commands_show_progress(r, "");
        json_object_set(permit, "group", json_array_get(r->groups, sent / GROUP_BATCHES));
        status = commands_send_batch(r, permit, import_plan_batch(&r->plan, &next, &arena), &arena);
        mk_arena_done(&arena);
    }
    if (status == 0 && r->refused == 0)
        return 0;
    import_report_damage(r->tool, &r->backlog, 0);
    if (r->refused > 0)
        coa_tool_note(r->tool, "the board refused %s",
                      import_counted(r->tool, r->refused, "change"));
    if (r->plan.updated > 0)
        coa_tool_note(r->tool, "updated %zu of %zu tasks", r->updated, r->plan.updated);
    coa_tool_note(
        r->tool,
        "imported only %zu of %zu tasks and %zu of %zu notes; the same command adds the rest",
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
    if (status != 0)
        import_report_failed_load(t, b);
    else if (backlog_may_be_stale(path))
        coa_tool_note(t, "warning: beads keeps these issues in a database (Dolt), so this file may "
                         "be out of date; `bd export` prints the present ones");
    if (status == 0 && b->format == NULL)
        return coa_tool_error(t, MK_EINVALID, "%s has no tasks",
                              strcmp(path, "-") == 0 ? "standard input" : path);
    for (unsigned i = 0; status == 0 && (done = coa_tool_word(t, "--done", i)) != NULL; i++) {
        if (*done == '\0' || backlog_close_all(b, done) == 0)
            status = coa_tool_misuse(t, "--done: no task has the status \"%s\"", done);
    }
    return status;
}

static void commands_show_loading(const struct backlog *b)
{
    struct run *r = mk_container_of(b, struct run, backlog);

    if (import_session_is_due(&r->session))
        coa_tool_note(r->tool, "reading the backlog: %zu tasks", json_object_size(b->records));
}

static void commands_show_planning(const struct import_plan *p)
{
    struct run *r = mk_container_of(p, struct run, plan);

    if (import_session_is_due(&r->session))
        coa_tool_note(r->tool, "checking the backlog: %zu of %zu tasks", p->tasks + p->present,
                      p->n_nodes);
}

static int commands_learn(void *arg, const struct import_task *t, struct mk_bytes rows)
{
    struct run *r = arg;

    (void)rows;
    import_knowledge_add(&r->known, &r->backlog, t);
    return 0;
}

static int commands_read_board(struct run *r, struct import_snapshot *io)
{
    struct import_reading reading = {commands_learn, r, r->backlog.records, .roles = true,
                                     .ignore_lost = coa_tool_has(r->tool, "--ignore-lost")};
    int status;

    import_knowledge_init(&r->known, &r->backlog, r->plan.update);
    reading.ids = r->known.wanted;
    r->session.if_away = "and an import is never queued; run it again when they are back";
    import_session_await_hosts(&r->session);
    status = import_read(&r->session, io, &reading);
    r->session.patience_ms = 0;
    if (status == 0 && io->lost > 0)
        coa_tool_note(r->tool, "warning: no host has %s of the archive, which may be added again",
                      import_counted(r->tool, io->lost, "task"));
    return status;
}

/* In the repository of the source, or the current directory if the source is outside git. */
static const char *commands_place(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "PATH", 0);
    struct door_checkout checkout;

    return door_checkout_find(t->loop, &checkout, path, &t->arena) ? path : ".";
}

static void commands_warn_of_no_tag(const struct run *r)
{
    struct coa_tool *t = r->tool;
    struct door_checkout checkout;

    if (r->plan.tasks > 0 && r->plan.repository == NULL &&
        door_checkout_find(t->loop, &checkout, commands_place(t), &t->arena))
        coa_tool_note(t,
                      "warning: the tasks get no repository tag, so agents in any repository may "
                      "take them; to tag them, run `coalition agent setup %s git` in %s before "
                      "you import",
                      door_path_absolute(&t->arena, coa_tool_word(t, "HOME", 0)), checkout.root);
}

static int commands_import(struct coa_tool *t)
{
    const bool dry_run = coa_tool_has(t, "--dry-run"), strict = coa_tool_has(t, "--strict");
    struct import_snapshot board = {0};
    struct run r = {t, .backlog = backlog_new(), .groups = json_array()};
    json_t *permit = json_object();
    struct mk_fault fault;
    int status = import_session_open(&r.session, t);

    r.backlog.progress = commands_show_loading;
    r.plan = (struct import_plan){
        &r.backlog,
        &board,
        &r.known,
        coa_tool_word(t, "--source", 0),
        .progress = commands_show_planning,
        .update = coa_tool_has(t, "--update"),
        .ignore_unknown_assignees = coa_tool_has(t, "--ignore-unknown-assignees"),
        .repository = door_project_tag(t->loop, commands_place(t), &t->arena)};
    if (status == 0)
        status = commands_load(t, &r.backlog);
    if (status == 0 && strict)
        status = import_refuse_damage(t, &r.backlog);
    if (status == 0)
        status = commands_read_board(&r, &board);
    if (status == 0)
        status = coa_tool_fail(t, import_plan_make(&r.plan, &fault), &fault);
    if (status == 0 && strict) /* only the plan finds records that are too large */
        status = import_refuse_damage(t, &r.backlog);
    if (status == 0)
        commands_warn_of_no_tag(&r);
    if (status == 0 && !dry_run && r.plan.items.n > 0)
        status = commands_ask(&r, permit);
    if (status == 0 && !dry_run)
        status = commands_send(&r, permit);
    if (status == 0)
        import_report(t, &r.plan, dry_run);
    json_decref(permit);
    json_decref(r.groups);
    json_decref(board.names);
    json_decref(board.readers);
    import_session_close(&r.session);
    import_plan_done(&r.plan);
    import_knowledge_done(&r.known);
    backlog_done(&r.backlog);
    return status;
}

#define HELP_REACH                                                                  \
    "--ignore-lost: Continue without the archived tasks that no host has any more", \
        "--file: The coalition's file (default: HOME/coalition.toml)",              \
        "--timeout: How long each request waits for the board (default: 30s)"

static const char *const import_help[] = {
    "--dry-run: Show what would be imported, and change nothing",
    "--update: Also apply what has changed in the source since the last import",
    "--yes: Import without asking for confirmation",
    "--strict: Import nothing if the file is cut off or a record is damaged",
    "--ignore-unknown-assignees: Import tasks that are assigned to non-members as ready",
    "--done: Also treat tasks with this status as done",
    "--source: Identify the backlog by this name instead of by its content",
    HELP_REACH,
    NULL};
static const char *const export_help[] = {
    "-o: Create or replace this file, instead of writing to standard output",
    "--offline: If the hosts do not answer, export the last verified copy", HELP_REACH, NULL};

static const struct coa_command commands[] = {
    {"agent import",
     "HOME PATH [--update] [--dry-run] [--yes] [--strict] [--ignore-unknown-assignees] "
     "[--done STATUS...] [--source NAME] [--ignore-lost] [--file COALITION] [--timeout S]",
     "Import tasks from beads, Backlog.md, Task Master or GitHub.\n"
     "PATH is a project's folder, a file, or - for standard input. The format is detected.\n"
     "It asks once on the terminal, unless you pass --yes or the mandate has a rate for `import`.\n"
     "Running it again adds only what the board lacks. With --update it also applies the source's "
     "changes, except to fields that were changed on the board too.",
     "format, source, dry_run, tasks, notes, links, present, unmapped, postponed, export_only, "
     "skipped, damaged, cut_off; with --update also updated, changes, left, close_commands",
     commands_import, import_help, true},
    {"agent export", "HOME [-o FILE] [--offline] [--ignore-lost] [--file COALITION] [--timeout S]",
     "Export all tasks with their history, archived ones too, as beads JSON Lines.\n"
     "It says on standard error what it omits, such as attachments. --json needs -o.",
     "tasks, omitted", import_run_export, export_help, true},
    {0}};

const struct coa_service import_service = {
    .about = "Imports and exports the tasks of a board.",
    .commands = commands,
};
