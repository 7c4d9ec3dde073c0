/* hooks.c - plans the lines in git's hooks, so that hook managers do not remove the check.
 *
 * A hook may be under version control, or serve many repositories through core.hooksPath. So it
 * gets a line that is the same everywhere, and does nothing unless the repository's git directory
 * has our script. HOOKS_CALL runs the check, and HOOKS_GUARD a script that puts HOOKS_CALL back.
 *
 * lefthook and pre-commit regenerate the pre-commit hook. Their own settings belong to one
 * worktree, so the guard goes into two hooks that they usually leave alone. post-index-change runs
 * before nearly every commit; prepare-commit-msg covers a retry with an unchanged index.
 *
 * husky points core.hooksPath at a folder that it generates in each worktree, and runs the scripts
 * beside that folder. Those get the call, and for new worktrees the guard. The guard is also in the
 * user's init.sh, the only thing of ours that runs if the repository adopts husky later. */
#include "setup/plan.h"

#include "gateway/data/folder.h"
#include "gateway/directory/commit_hook.h"
#include "society/society.h"

#include <mosaik/files.h>

#include <libgen.h>
#include <string.h>
#include <unistd.h>

#define HOOKS_KEPT ".before-coalition"
#define HOOKS_SHEBANG "#!/bin/sh\n"
#define HOOKS_MARK "git-common-dir)/coalition-" /* is in both lines */
#define HOOKS_FIND(script) "f=\"$(git rev-parse --git-common-dir)/" script "\"; [ ! -f \"$f\" ]"
/* One script may be linked under the names of several hooks. */
#define HOOKS_CALL \
    "case $0 in *pre-commit*) (" HOOKS_FIND(DOOR_HOOK_CHECKS) " || sh \"$f\") || exit 1 ;; esac\n"
#define HOOKS_GUARD "(" HOOKS_FIND(DOOR_HOOK_RESTORE) " || sh \"$f\" \"$0\") || exit 1\n"
/* For hooks that run often: it starts only grep while the call is in place. */
#define HOOKS_QUICK_GUARD "grep -qs /" DOOR_HOOK_CHECKS " \"${0%/*}/pre-commit\" || " HOOKS_GUARD
/* git passes a commit of zeros for a new worktree. A failure here must not fail its creation. */
#define HOOKS_ON_WORKTREE \
    "case $1 in *[!0]*) ;; *) (" HOOKS_FIND(DOOR_HOOK_WORKTREE) " || sh \"$f\") || true ;; esac\n"
/* pre-commit renames the hook that it finds to pre-commit.legacy, and calls that. */
#define HOOKS_CHAIN "k=\"${0%.legacy}" HOOKS_KEPT "\"; [ ! -x \"$k\" ] || exec \"$k\" \"$@\"\n"
#define HOOKS_CHAIN_0_4 "[ ! -x \"$0" HOOKS_KEPT "\" ] || exec \"$0" HOOKS_KEPT "\" \"$@\"\n"
#define HOOKS_IGNORE_ALL "*\n"
#define HOOKS_INIT_USER "# coalition uses the line above in "

/* It changes only generated files. $1 is the hook that runs it. */
static const char hooks_restore_script[] =
    "# Written by `coalition agent setup DIR git`. It puts the check back into a pre-commit hook\n"
    "# that husky, lefthook or pre-commit has generated. --undo deletes it.\n"
    "call='" HOOKS_CALL "'\n"
    "guard='" HOOKS_GUARD "'\n"
    "quick_guard='" HOOKS_QUICK_GUARD "'\n"
    "has() { grep -qsF '" HOOKS_MARK "' \"$1\"; }\n"
    "add() {\n"
    "    ! has \"$2\" || return 0\n"
    "    text=$(cat \"$2\" 2>/dev/null || echo '#!/bin/sh')\n"
    "    { printf '%s\\n' \"$text\" | sed -n 1p; printf %s \"$1\"; printf '%s\\n' \"$text\" | "
    "sed 1d; } >\"$2.$$\" &&\n"
    "        chmod 755 \"$2.$$\" && mv -f \"$2.$$\" \"$2\" || rm -f \"$2.$$\"\n"
    "}\n"
    "hooks=$(git rev-parse --git-path hooks) || exit 0\n"
    "hooks=${hooks%/}\n"
    "hook=$hooks/pre-commit\n"
    "if [ \"${hooks##*/}\" = _ ]; then\n"
    "    if [ -f \"$hooks/h\" ] && has \"${hooks%_}pre-commit\"; then exit 0; fi\n"
    "    [ -d \"$hooks\" ] || { mkdir -p \"$hooks\" && echo '*' >\"$hooks/.gitignore\"; }\n"
    "    add \"$quick_guard\" \"$hooks/post-index-change\"\n"
    "    add \"$guard\" \"$hooks/post-checkout\"\n"
    "elif grep -qs '" DOOR_HOOK_BY_PRE_COMMIT "' \"$hook\"; then\n"
    "    if [ -x \"$hook.legacy\" ] && has \"$hook.legacy\"; then exit 0; fi\n"
    "elif ! grep -qs " DOOR_HOOK_BY_LEFTHOOK " \"$hook\"; then\n"
    "    exit 0\n"
    "fi\n"
    "if has \"$hook\" || [ -L \"$hook\" ] || { [ -e \"$hook\" ] && [ ! -x \"$hook\" ]; }; then "
    "exit 0; fi\n"
    "add \"$call\" \"$hook\"\n"
    "checks=${0%/*}/" DOOR_HOOK_CHECKS "\n"
    "case ${1##*/} in pre-commit | prepare-commit-msg*) [ ! -f \"$checks\" ] || exec sh "
    "\"$checks\" ;; esac\n"
    "exit 0\n";

static const char *hooks_path(struct setup_plan *p, const char *folder, const char *name)
{
    return mk_files_join(&p->tool->arena, folder, mk_str_of(name));
}

static bool hooks_is_inside(const char *path, const char *directory)
{
    struct mk_str rest = mk_str_of(path);

    return mk_str_skip(&rest, directory) && mk_str_starts(rest, "/");
}

static size_t hooks_after_shebang(struct setup_file *f)
{
    const char *text = mk_buf_text(&f->after), *end = strchr(text, '\n');

    return strncmp(text, "#!", 2) == 0 && end != NULL ? (size_t)(end - text) + 1 : 0;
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

/* --- adding ----------------------------------------------------------------------------------- */

/* A shell script keeps its name, by which hook managers dispatch. Anything else is renamed and
 * called, and a disabled hook stays disabled. */
static void hooks_add_call(struct setup_plan *p, const char *folder)
{
    struct setup_file *f = setup_open(p, hooks_path(p, folder, "pre-commit"), NULL);
    const char *text = mk_buf_text(&f->after),
               *kept = hooks_path(p, folder, "pre-commit" HOOKS_KEPT);
    const char *legacy = hooks_path(p, folder, "pre-commit.legacy");
    const bool enabled = access(f->path, X_OK) == 0;

    if (strstr(text, "/" DOOR_HOOK_CHECKS) != NULL) {
        if (!enabled && f->summary.n == 0)
            setup_fail(p, MK_EINVALID, "%s is disabled; make it executable with chmod +x", f->path);
        return;
    }
    if (enabled && strstr(text, DOOR_HOOK_BY_PRE_COMMIT) != NULL && access(legacy, X_OK) == 0 &&
        door_hook_has(p->tool->loop, legacy, "/" DOOR_HOOK_CHECKS))
        return;
    if (enabled && setup_is_shell_script(text)) {
        setup_insert_line(f, hooks_after_shebang(f), HOOKS_CALL);
        return;
    }
    f->mode = 0755;
    mk_buf_clear(&f->after);
    setup_insert_line(f, 0, HOOKS_SHEBANG);
    setup_insert_line(f, f->after.n, HOOKS_CALL);
    if (!f->exists)
        return;
    if (door_path_exists(kept))
        setup_fail(p, MK_EEXISTS, "%s is in the way; move it and try again", kept);
    setup_insert_line(f, f->after.n, HOOKS_CHAIN);
    mk_buf_printf(&f->summary, "  The present hook is kept as %s.\n", kept);
    f->move_to = kept;
}

/* `mark` is in each release's form of the line. False: the hook cannot take it. */
static bool hooks_try_to_add(struct setup_plan *p, const char *path, const char *line,
                             const char *mark)
{
    struct setup_file *f = setup_is_link(path) ? NULL : setup_open(p, path, NULL);

    if (f == NULL || strstr(mk_buf_text(&f->after), mark) != NULL)
        return f != NULL;
    if (!f->exists) {
        f->mode = 0755;
        setup_replace(&f->after, 0, 0, HOOKS_SHEBANG);
    } else if (access(path, X_OK | W_OK) != 0 || !setup_is_shell_script(mk_buf_text(&f->after))) {
        return false;
    }
    setup_insert_line(f, hooks_after_shebang(f), line);
    return true;
}

/* The check works without a guard, so a hook that cannot take the line is left alone. */
static void hooks_add_guard(struct setup_plan *p, const char *path, const char *line)
{
    hooks_try_to_add(p, path, line, "/" DOOR_HOOK_RESTORE);
}

/* husky runs its scripts with sh, whatever their mode and first line. */
static void hooks_add_to_script(struct setup_plan *p, const char *path, const char *line)
{
    struct setup_file *f = setup_open(p, path, NULL);

    f->mode = 0644;
    if (strstr(mk_buf_text(&f->after), HOOKS_MARK) == NULL)
        setup_insert_line(f, hooks_after_shebang(f), line);
}

/* For a worktree where husky is not installed, or whose branch lacks the call. */
static void hooks_add_to_generated(struct setup_plan *p, const char *folder)
{
    if (!door_path_exists(folder)) {
        struct setup_file *ignore = setup_open(p, hooks_path(p, folder, ".gitignore"), NULL);

        ignore->mode = 0644;
        if (ignore->after.n == 0)
            setup_insert_line(ignore, 0, HOOKS_IGNORE_ALL);
    }
    hooks_add_call(p, folder);
    hooks_add_guard(p, hooks_path(p, folder, "post-index-change"), HOOKS_QUICK_GUARD);
    hooks_add_guard(p, hooks_path(p, folder, "post-checkout"), HOOKS_GUARD);
}

static bool hooks_has_husky(struct setup_plan *p, const struct door_hooks *h)
{
    return door_path_exists(hooks_path(p, h->folder, "h")) &&
           access(hooks_path(p, h->folder, "pre-commit"), X_OK) == 0;
}

/* --- removing --------------------------------------------------------------------------------- */

static void hooks_remove_from(struct setup_plan *p, const char *path, const char *kept)
{
    struct setup_file *f = door_path_exists(path) ? setup_open(p, path, NULL) : NULL;

    if (f == NULL || f->summary.n > 0)
        return;
    setup_remove_line(f, HOOKS_CALL);
    setup_remove_line(f, HOOKS_GUARD);
    setup_remove_line(f, HOOKS_ON_WORKTREE);
    if (f->summary.n == 0)
        return;
    if (mk_str_is(mk_buf_str(&f->after), HOOKS_SHEBANG) && !setup_is_link(path)) {
        mk_buf_clear(&f->after);
    } else if ((mk_str_is(mk_buf_str(&f->after), HOOKS_SHEBANG HOOKS_CHAIN) ||
                mk_str_is(mk_buf_str(&f->after), HOOKS_SHEBANG HOOKS_CHAIN_0_4)) &&
               door_path_exists(kept)) {
        mk_buf_printf(&f->summary, "  The earlier hook is restored from %s.\n", kept);
        f->move_from = kept;
    }
}

/* pre-commit and lefthook keep a hook that they replace under another name. A link may lead to a
 * script that other repositories rely on. */
static void hooks_remove_from_folder(struct setup_plan *p, const char *folder, const char *root,
                                     const char *common)
{
    static const char *const names[] = {"pre-commit", "post-index-change", "prepare-commit-msg",
                                        "post-checkout"};
    static const char *const suffixes[] = {"", ".legacy", ".old"};
    struct mk_arena *a = &p->tool->arena;

    for (size_t i = 0; i < MK_COUNT(names); i++) {
        for (size_t k = 0; k < MK_COUNT(suffixes); k++) {
            const char *path = mk_arena_printf(a, "%s/%s%s", folder, names[i], suffixes[k]);
            const char *target = setup_resolve(a, path);

            if ((i == 0 || !setup_is_link(path)) &&
                (hooks_is_inside(target, root) || hooks_is_inside(target, common)))
                hooks_remove_from(p, path, hooks_path(p, folder, "pre-commit" HOOKS_KEPT));
        }
    }
}

static void hooks_remove_from_generated(struct setup_plan *p, const struct door_hooks *h,
                                        const char *root)
{
    struct setup_file *ignore = setup_open(p, hooks_path(p, h->folder, ".gitignore"), NULL);

    hooks_remove_from_folder(p, h->folder, root, h->common);
    if (!door_path_exists(hooks_path(p, h->folder, "h")) &&
        mk_str_is(mk_buf_str(&ignore->after), HOOKS_IGNORE_ALL))
        setup_remove_line(ignore, HOOKS_IGNORE_ALL);
}

/* --- the whole repository --------------------------------------------------------------------- */

/* Another worktree gets no uncommitted change, so a committed line stays there. */
static void hooks_plan_other_worktree(struct setup_plan *p, const char *root)
{
    struct mk_arena *a = &p->tool->arena;
    struct door_hooks h;

    if (!door_hooks_find(&h, root, a) || h.husky == NULL || !hooks_is_inside(h.folder, root))
        return;
    if (p->undo) {
        const char *const committed[] = {"grep", "-qF", HOOKS_MARK, "HEAD", "--", h.husky, NULL};

        hooks_remove_from_generated(p, &h, root);
        if (door_hook_git(root, committed, a) == NULL)
            hooks_remove_from_folder(p, h.husky, root, h.common);
    } else if (!hooks_has_husky(p, &h) ||
               !door_hook_has(p->tool->loop, hooks_path(p, h.husky, "pre-commit"),
                              "/" DOOR_HOOK_CHECKS)) {
        hooks_add_to_generated(p, h.folder);
    }
}

static bool hooks_may_write(struct setup_plan *p, const char *path)
{
    while (!door_path_exists(path) && !setup_is_link(path) && strlen(path) > 1)
        path = dirname(mk_arena_printf(&p->tool->arena, "%s", path));
    return access(path, R_OK | W_OK) == 0;
}

/* All of the user's repositories share the line, so comments list those that need it. */
static void hooks_plan_husky_init(struct setup_plan *p, const char *common)
{
    const char *path = door_hook_husky_init(&p->tool->arena), *guard;
    struct setup_file *f;

    if (path == NULL || !hooks_may_write(p, path))
        return;
    f = setup_open(p, path, NULL);
    f->mode = 0644;
    if (!p->undo && strstr(mk_buf_text(&f->after), "/" DOOR_HOOK_RESTORE) == NULL)
        setup_insert_line(f, hooks_after_shebang(f), HOOKS_GUARD);
    guard = strstr(mk_buf_text(&f->after), "/" DOOR_HOOK_RESTORE);
    if (guard != NULL && strchr(guard, '\n') != NULL &&
        setup_list_folder(p, f, (size_t)(strchr(guard, '\n') + 1 - mk_buf_text(&f->after)),
                          HOOKS_INIT_USER, common) == 0)
        setup_remove_line(f, HOOKS_GUARD);
}

static void hooks_plan_restore_script(struct setup_plan *p, const char *common)
{
    struct setup_file *f = setup_open(p, hooks_path(p, common, DOOR_HOOK_RESTORE), NULL);
    const char *wanted = p->undo ? "" : hooks_restore_script;

    if (strcmp(mk_buf_text(&f->before), wanted) == 0)
        return;
    f->mode = 0644;
    mk_buf_clear(&f->after);
    mk_buf_put_str(&f->after, wanted);
    mk_buf_printf(&f->summary,
                  "  %c a script that puts the check back after husky, lefthook or pre-commit has "
                  "regenerated the hook\n",
                  p->undo ? '-' : '+');
}

static void hooks_add(struct setup_plan *p, const struct door_hooks *h, const char *root)
{
    const char *target = setup_resolve(&p->tool->arena, hooks_path(p, h->folder, "pre-commit"));
    const char *scope = "Scope: all worktrees of this repository.\n";

    if (h->husky != NULL && hooks_is_inside(h->folder, root)) {
        hooks_add_to_script(p, hooks_path(p, h->husky, "pre-commit"), HOOKS_CALL);
        hooks_add_to_script(p, hooks_path(p, h->husky, "post-checkout"), HOOKS_GUARD);
        if (hooks_has_husky(p, h)) /* else the check would run twice */
            setup_remove_line(setup_open(p, hooks_path(p, h->folder, "pre-commit"), NULL),
                              HOOKS_CALL);
        else
            hooks_add_to_generated(p, h->folder);
        scope = "Scope: all worktrees of this repository. Commit husky's two scripts; their lines "
                "do nothing in other clones.\n";
    } else {
        hooks_add_call(p, h->folder);
        if (hooks_is_inside(h->folder, h->common)) {
            hooks_add_guard(p, hooks_path(p, h->folder, "post-index-change"), HOOKS_QUICK_GUARD);
            hooks_add_guard(p, hooks_path(p, h->folder, "prepare-commit-msg"), HOOKS_QUICK_GUARD);
        }
        if (!hooks_is_inside(target, h->common) && hooks_is_inside(target, root))
            scope = "The hook is a file of this worktree: commit it, or repeat this in the others. "
                    "It does nothing in other clones.\n";
    }
    mk_buf_put_str(&p->notes, scope);
}

static void hooks_remove(struct setup_plan *p, const struct door_hooks *h, const char *root)
{
    /* core.hooksPath may have been set since. */
    hooks_remove_from_folder(p, hooks_path(p, h->common, "hooks"), root, h->common);
    if (h->husky == NULL) {
        hooks_remove_from_folder(p, h->folder, root, h->common);
    } else if (hooks_is_inside(h->folder, root)) {
        hooks_remove_from_generated(p, h, root);
        hooks_remove_from_folder(p, h->husky, root, h->common);
    }
}

void setup_plan_hooks(struct setup_plan *p, const struct door_hooks *h)
{
    const char *root = setup_project_root(p->tool);
    json_t *roots = door_hook_worktrees(h->common, &p->tool->arena);

    if (p->undo)
        hooks_remove(p, h, root);
    else
        hooks_add(p, h, root);
    for (size_t i = 0; i < json_array_size(roots); i++) {
        const char *other = setup_resolve(&p->tool->arena, web_str(json_array_get(roots, i)).p);

        if (strcmp(other, root) != 0)
            hooks_plan_other_worktree(p, other);
    }
    json_decref(roots);
    hooks_plan_restore_script(p, h->common);
    hooks_plan_husky_init(p, h->common);
}

/* Hooks outside the git directory are committed, or shared with other repositories. */
void setup_plan_new_worktrees(struct setup_plan *p)
{
    struct mk_arena *a = &p->tool->arena;
    const char *line = mk_arena_printf(a, "%s society init --clients-only >/dev/null\n",
                                       society_quote(a, p->program));
    struct setup_file *script;
    struct door_hooks h;

    if (!door_hooks_find(&h, ".", a))
        return;
    script = setup_open(p, hooks_path(p, h.common, DOOR_HOOK_WORKTREE), NULL);
    if (p->undo && script->before.n > 0)
        setup_remove_line(script, mk_buf_text(&script->before));
    if (p->undo)
        return;
    if (strcmp(mk_buf_text(&script->before), line) != 0) {
        mk_buf_clear(&script->after);
        setup_insert_line(script, 0, line);
    }
    if (!hooks_is_inside(h.folder, h.common) ||
        !hooks_try_to_add(p, hooks_path(p, h.folder, "post-checkout"), HOOKS_ON_WORKTREE,
                          "/" DOOR_HOOK_WORKTREE))
        coa_tool_note(p->tool, "warning: this repository's post-checkout hook is left alone, so "
                               "run `coalition society init --clients-only` in each new worktree");
}
