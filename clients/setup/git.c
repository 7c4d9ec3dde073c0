/* git.c - plans the pre-commit hook.
 *
 * A hook may be under version control, or serve many repositories through core.hooksPath. So it
 * gets one line that is the same everywhere. That line runs CHECKS, a script in the repository's
 * git directory, which all its worktrees share and which has one line for each agent. */
#include "setup/plan.h"

#include "gateway/data/folder.h"
#include "society/society.h"

#include <mosaik/loop.h>
#include <mosaik/process.h>

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHECKS "coalition-pre-commit"
#define KEPT ".before-coalition"
#define SHEBANG "#!/bin/sh\n"
/* One script may be linked under the names of several hooks. */
#define CALL                                                                                       \
    "case $0 in *pre-commit*) (f=\"$(git rev-parse --git-common-dir)/" CHECKS "\"; [ ! -f \"$f\" " \
    "] || sh \"$f\") || exit 1 ;; esac\n"
#define CHAIN "[ ! -x \"$0" KEPT "\" ] || exec \"$0" KEPT "\" \"$@\"\n"

struct git_query {
    struct mk_process process;
    struct mk_buf output;
    bool ended, failed;
};

static void git_output(struct mk_process *p, struct mk_str text, int status)
{
    struct git_query *q = mk_container_of(p, struct git_query, process);

    q->failed |= status != 0 || q->output.n > 0;
    mk_buf_put(&q->output, text.p, text.n);
}

static void git_end(struct mk_process *p, int status)
{
    struct git_query *q = mk_container_of(p, struct git_query, process);

    q->ended = true;
    q->failed |= status != 0;
}

static bool git_has_ended(void *q)
{
    return ((const struct git_query *)q)->ended;
}

/* The path that `git rev-parse` prints, made absolute; NULL if git fails. */
static const char *git_path(struct coa_tool *t, const char *options)
{
    const char *command = mk_arena_printf(&t->arena, "git rev-parse %s 2>/dev/null", options);
    struct git_query q = {{git_output, git_end}};
    const char *path;

    if (mk_process_open(t->loop, &q.process, command, '\n', PATH_MAX, NULL) == 0)
        mk_loop_run_until(t->loop, git_has_ended, &q, UINT32_MAX);
    mk_process_close(&q.process);
    path = mk_arena_keep(&t->arena, &q.output).p;
    return q.ended && !q.failed ? setup_resolve(&t->arena, path) : NULL;
}

const char *setup_project_root(struct coa_tool *t)
{
    const char *root = git_path(t, "--show-toplevel");

    return root != NULL ? root : setup_resolve(&t->arena, ".");
}

static void git_insert_line(struct setup_file *f, size_t at, const char *line)
{
    setup_replace(&f->after, at, at, line);
    mk_buf_printf(&f->summary, "  + %s", line);
}

/* Removes the line that ends with `ending`. */
static void git_remove_line(struct setup_file *f, const char *ending)
{
    const char *text = mk_buf_text(&f->after), *found = strstr(text, ending), *start = found;

    if (found == NULL)
        return;
    while (start > text && start[-1] != '\n')
        start--;
    mk_buf_printf(&f->summary, "  - %s%s", start < found ? "..." : "", ending);
    setup_replace(&f->after, (size_t)(start - text), (size_t)(found - text) + strlen(ending), "");
}

/* Only status 1 refuses, so that a removed program or agent directory blocks no commit. */
static void git_plan_checks(struct setup_plan *p, struct setup_file *f)
{
    struct mk_arena *a = &p->tool->arena;
    const char *ending = mk_arena_printf(a, " agent check-commit %s || [ $? != 1 ] || exit 1\n",
                                         society_quote(a, p->agent));
    const char *line = mk_arena_printf(a, "%s%s", society_quote(a, p->program), ending);

    f->mode = 0644;
    if (!p->undo && strstr(mk_buf_text(&f->after), line) != NULL)
        return;
    git_remove_line(f, ending);
    if (!p->undo)
        git_insert_line(f, 0, line);
}

bool setup_is_shell_script(const char *text)
{
    static const char *const shells[] = {"sh", "bash", "dash", "ksh", "zsh"};
    const char *end = strchr(text, '\n');

    if (strncmp(text, "#!", 2) != 0 || end == NULL)
        return false;
    for (const char *p = text; p < end; p += strcspn(p, "/ \t\n") + 1) {
        for (size_t i = 0; i < MK_COUNT(shells); i++) {
            if (mk_str_is((struct mk_str){p, strcspn(p, " \t\n")}, shells[i]))
                return true;
        }
    }
    return false;
}

/* A shell script keeps its name, by which hook managers dispatch. Anything else is renamed and
 * called, and a disabled hook stays disabled. */
static void git_add_call(struct setup_plan *p, struct setup_file *f, const char *kept)
{
    const char *text = mk_buf_text(&f->before);
    const bool enabled = access(f->path, X_OK) == 0;

    if (strstr(text, "/" CHECKS) != NULL) {
        if (!enabled)
            setup_fail(p, MK_EINVALID, "%s is disabled; make it executable with chmod +x", f->path);
        return;
    }
    if (enabled && setup_is_shell_script(text)) {
        git_insert_line(f, strcspn(text, "\n") + 1, CALL);
        return;
    }
    f->mode = 0755;
    mk_buf_clear(&f->after);
    git_insert_line(f, 0, SHEBANG);
    git_insert_line(f, f->after.n, CALL);
    if (!f->exists)
        return;
    if (door_path_exists(kept))
        setup_fail(p, MK_EEXISTS, "%s is in the way; move it and try again", kept);
    git_insert_line(f, f->after.n, CHAIN);
    mk_buf_printf(&f->summary, "  The present hook is kept as %s.\n", kept);
    f->move_to = kept;
}

static void git_remove_call(struct setup_file *f, const char *kept)
{
    git_remove_line(f, CALL);
    if (mk_str_is(mk_buf_str(&f->before), SHEBANG CALL)) {
        mk_buf_clear(&f->after);
    } else if (mk_str_is(mk_buf_str(&f->before), SHEBANG CALL CHAIN) && door_path_exists(kept)) {
        mk_buf_printf(&f->summary, "  The earlier hook is restored from %s.\n", kept);
        f->move_from = kept;
    }
}

static bool git_is_inside(const char *path, const char *directory)
{
    struct mk_str rest = mk_str_of(path);

    return directory != NULL && mk_str_skip(&rest, directory) && mk_str_starts(rest, "/");
}

void setup_plan_git(struct setup_plan *p)
{
    struct mk_arena *a = &p->tool->arena;
    const char *common = git_path(p->tool, "--git-common-dir");
    const char *hooks = git_path(p->tool, "--git-path hooks"), *kept;
    struct setup_file *checks, *hook;
    bool in_git, in_worktree;
    struct stat st;

    if (common == NULL || hooks == NULL) {
        setup_fail(p, MK_EINVALID,
                   "git finds no repository here; run this in a checkout where `git status` works");
        return;
    }
    if (stat(hooks, &st) == 0 && !S_ISDIR(st.st_mode))
        setup_fail(p, MK_EINVALID, "hooks are disabled, since core.hooksPath is %s; unset it",
                   hooks);
    checks = setup_open(p, mk_arena_printf(a, "%s/" CHECKS, common), NULL);
    hook = setup_open(p, mk_arena_printf(a, "%s/pre-commit", hooks), NULL);
    kept = mk_arena_printf(a, "%s" KEPT, hook->path);
    in_git = git_is_inside(hook->target, common);
    in_worktree = !in_git && git_is_inside(hook->target, setup_project_root(p->tool));
    git_plan_checks(p, checks);
    if (!p->undo)
        git_add_call(p, hook, kept);
    else if (checks->after.n == 0 && (in_git || in_worktree)) /* else others may rely on it */
        git_remove_call(hook, kept);
    mk_buf_put_str(&p->notes,
                   "A commit is then refused if another worker has reserved one of its files.\n"
                   "If the society cannot be reached, the hook only warns. `git commit "
                   "--no-verify` skips it.\n");
    mk_buf_put_str(&p->notes,
                   in_worktree ? "The hook is a file of this worktree: commit it, or repeat this "
                                 "in the others. It does nothing in other clones.\n"
                               : "Scope: all worktrees of this repository.\n");
}
