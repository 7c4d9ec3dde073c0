/* check_commit.c - `coalition agent check-commit`, for git's pre-commit hook.
 *
 * Reservations are advisory, so only a certain conflict stops a commit. Whatever else goes wrong is
 * a warning. */
#include "gateway/commands/commands.h"
#include "gateway/commands/task_lines.h"
#include "gateway/daemon/share.h"
#include "gateway/directory/checkout.h"
#include "gateway/tools/reservations.h"

#include <mosaik/loop.h>
#include <mosaik/process.h>

#include <limits.h>

#define STAGED "git -c diff.relative=false diff --cached --name-only --no-renames -z"
#define SHOWN_MAX 20u

struct listing {
    struct mk_process process;
    json_t *paths; /* as keys, which need not be UTF-8 */
    bool ended, failed;
};

static void check_commit_path(struct mk_process *p, struct mk_str path, int status)
{
    struct listing *l = mk_container_of(p, struct listing, process);

    if (status == 0 && path.n > 0)
        json_object_setn_new_nocheck(l->paths, path.p, path.n, json_true());
}

static void check_commit_end(struct mk_process *p, int status)
{
    struct listing *l = mk_container_of(p, struct listing, process);

    l->ended = true;
    l->failed = status != 0;
}

static bool check_commit_has_ended(void *l)
{
    return ((const struct listing *)l)->ended;
}

/* Given. NULL: git failed. */
static json_t *check_commit_list(struct coa_tool *t, const char *command)
{
    struct listing l = {{check_commit_path, check_commit_end}, json_object()};

    if (mk_process_open(t->loop, &l.process, command, '\0', PATH_MAX, NULL) == 0)
        mk_loop_run_until(t->loop, check_commit_has_ended, &l, UINT32_MAX);
    mk_process_close(&l.process);
    if (l.ended && !l.failed)
        return l.paths;
    json_decref(l.paths);
    return NULL;
}

/* A file that a merge takes unchanged from the other branch is not this worker's edit. */
static json_t *check_commit_staged(struct coa_tool *t)
{
    json_t *staged = check_commit_list(t, STAGED " 2>/dev/null"), *value;
    json_t *merged = check_commit_list(t, STAGED " MERGE_HEAD -- 2>/dev/null");
    const char *path;
    void *next;

    json_object_foreach_safe(staged, next, path, value)
    {
        if (merged != NULL && !web_has(merged, path))
            json_object_del(staged, path);
    }
    json_decref(merged);
    return staged;
}

static const char *check_commit_obstacle(const json_t *value)
{
    const json_t *error = json_object_get(value, "error");

    if (value == NULL)
        return "the gateway cannot be reached";
    return web_is(error, "code", "starting") || web_is(error, "code", "unreachable")
               ? "the hosts did not answer in time"
               : web_get_text(error, "what");
}

/* The other workers' reservations; given. NULL after a warning. */
static json_t *check_commit_ask(struct coa_tool *t, const struct door_options *o)
{
    json_t *hello = door_setup_of(o), *value, *items;
    struct door_link link = {0};

    json_object_set_new(hello, "kind", json_string("hook"));
    if (door_link_join(&link, t, hello) == 0)
        door_link_ask(&link, "call",
                      json_pack("{s:s,s:{},s:b}", "tool", "reserved", "arguments", "raw", true),
                      o->timeout_ms + DOOR_PATIENCE_MS);
    value = json_object_get(json_object_get(link.reply, "answer"), "value");
    items = json_incref(json_object_get(value, "items"));
    if (items == NULL)
        coa_tool_note(t, "warning: file reservations were not checked: %s",
                      check_commit_obstacle(value));
    door_link_close(&link);
    json_decref(hello);
    return items;
}

static const json_t *check_commit_find(const json_t *reservations, struct mk_str path)
{
    const json_t *found = NULL;
    struct mk_arena a = {0};
    const struct mk_str composed = door_name_composed(&a, path);

    for (size_t i = 0; found == NULL && i < json_array_size(reservations); i++) {
        const struct mk_str name = web_get_str(json_array_get(reservations, i), "name");

        if (workspace_name_covers(name, path) ||
            workspace_name_covers(door_name_composed(&a, name), composed))
            found = json_array_get(reservations, i);
    }
    mk_arena_done(&a);
    return found;
}

/* In several notes, since each is cut at MK_FAULT_MAX. */
static void check_commit_explain_own(struct coa_tool *t, const char *root)
{
    struct mk_buf quoted = {0};

    web_put(&quoted, json_text(mk_str_of(root)));
    coa_tool_note(t, "That worker belongs to your agent, and may be your own MCP server, if it "
                     "started in another directory.");
    coa_tool_note(t, "If you reserved the files yourself, always pass worktree=%s",
                  mk_buf_text(&quoted));
    coa_tool_note(t, "First take your task again with it, which moves the task's files here. "
                     "Without a task, release them, and reserve them with it.");
    coa_tool_note(t,
                  "If you took it with `agent do`, run here: coalition agent do DIR take_task TASK "
                  "--worker THAT_WORKER --worktree \"$PWD\"");
    coa_tool_note(t, "If you named that worker yourself, set " DOOR_WORKER_VARIABLE
                     " to its name when you run git.");
    mk_buf_done(&quoted);
}

/* The reserved name is another member's text, and a model reads this. So only the path is shown.
 * The label is one of this agent's own, since the workspace keeps none. */
static int check_commit_report(struct coa_tool *t, json_t *staged, const json_t *reservations)
{
    struct door_checkout checkout = {".", .prefix = ""};
    bool same_agent = false;
    size_t conflicts = 0;
    const char *path;
    json_t *value;

    door_checkout_find(t->loop, &checkout, ".", &t->arena);
    json_object_foreach(staged, path, value)
    {
        const json_t *r = check_commit_find(
            reservations, mk_str_of(mk_arena_printf(&t->arena, "%s%s", checkout.prefix, path)));
        const char *label = web_get_text(r, "worker_label");
        struct mk_buf quoted = {0}, marks = {0};

        same_agent |= web_has(r, "same_agent");
        if (r == NULL || ++conflicts > SHOWN_MAX)
            continue;
        web_put(&quoted, json_text(mk_str_of(path)));
        door_put_marks(&marks, r, "by");
        coa_tool_note(t, "%s is reserved by %s%s%s for %u more minutes%s", mk_buf_text(&quoted),
                      web_get_text(r, "by"), label[0] != '\0' ? "/" : "", label,
                      (unsigned)web_get_number(r, "minutes_left"), mk_buf_text(&marks));
        mk_buf_done(&marks);
        mk_buf_done(&quoted);
    }
    if (conflicts == 0)
        return 0;
    if (same_agent)
        check_commit_explain_own(t, checkout.root);
    return coa_tool_error(
        t, MK_EREFUSED,
        "another worker has reserved %zu of the staged files; %sunstage them with "
        "`git restore --staged`, wait, or ask that worker",
        conflicts,
        same_agent ? "if that is you, follow the steps above and commit again; otherwise " : "");
}

int door_check_commit(struct coa_tool *t, const struct door_options *o)
{
    json_t *staged = check_commit_staged(t), *reservations;
    int status;

    if (staged == NULL)
        return coa_tool_error(
            t, MK_EINVALID,
            "git cannot list the staged files; run this in a worktree where `git status` works");
    reservations = json_object_size(staged) > 0 ? check_commit_ask(t, o) : NULL;
    status = check_commit_report(t, staged, reservations);
    json_decref(reservations);
    json_decref(staged);
    return status;
}
