/* ignore.c - plans which of the clients' settings git ignores (plan.h).
 *
 * They hold paths of this machine, and the user may add tokens, so `git add -A` must not take them.
 * But git overwrites an ignored file without asking, and refuses that for an untracked one. So a
 * name is ignored only while no commit in the repository has it. A hook looks at the commits that
 * each fetch, commit or pull brings, and ends the rule before any of them can be checked out. */
#include "setup/plan.h"

#include "gateway/data/folder.h"
#include "gateway/directory/client_settings.h"
#include "gateway/directory/commit_hook.h"

#include <mosaik/files.h>

#include <string.h>
#include <unistd.h>

#define IGNORE_HEADER                                                                          \
    "#!/bin/sh\n# Written by `coalition society init`. It ends its rules in info/exclude for " \
    "files\n"

/* While the transaction is only prepared, --all does not have the new commits. A failure would
 * cancel it. The glob matches a file or link in the place of the settings' folder, but no folder.
 */
static const char ignore_script[] = IGNORE_HEADER
    "# that a new commit has, so that git does not overwrite yours. --undo deletes it.\n"
    "[ \"$1\" = prepared ] || exit 0\n"
    "mark='" DOOR_HOOK_IGNORED "'\n"
    "tips=FETCH_HEAD names= last=\n"
    "while read -r _ new _; do case $new in ref:*) ;; *[!0]*) tips=\"$tips $new\" ;; esac; done\n"
    "rules=$(git rev-parse --git-path info/exclude) && [ -f \"$rules\" ] || exit 0\n"
    "while read -r line; do [ \"$last\" != \"$mark\" ] || names=\"$names :$line\"; last=$line; "
    "done "
    "<\"$rules\"\n"
    "arrives() {\n"
    "    for path; do dir=${path%/*}; [ \"$dir\" = : ] || set -- \"$@\" "
    "\":(top,glob)?${dir#:/?}\"; done\n"
    "    [ -n \"$(printf '%s\\n' $tips | git --no-literal-pathspecs rev-list -1 --full-history "
    "--ignore-missing --stdin --not --all -- \"$@\" 2>/dev/null)\" ]\n"
    "}\n"
    "[ -n \"$names\" ] && arrives $names || exit 0\n"
    "while IFS= read -r line || [ -n \"$line\" ]; do\n"
    "    if [ \"$line\" != \"$mark\" ] || ! read -r name; then\n"
    "        printf '%s\\n' \"$line\"\n"
    "    elif arrives \":$name\"; then\n"
    "        echo \"coalition: a new commit has ${name#/}, so git no longer ignores yours. \"\\\n"
    "'Leave it out of your commits.' >&2\n"
    "    else\n"
    "        printf '%s\\n' \"$line\" \"$name\"\n"
    "    fi\n"
    "done <\"$rules\" >\"$rules.$$\" && mv -f \"$rules.$$\" \"$rules\"\n"
    "exit 0\n";

static const char *ignore_path(struct setup_plan *p, const char *folder, const char *name)
{
    return mk_files_join(&p->tool->arena, folder, mk_str_of(name));
}

/* The script reads git's input, so it cannot share a hook with another program. A folder outside
 * the git directory is committed or serves other repositories, unless husky generates it. */
static bool ignore_plan_hook(struct setup_plan *p, const struct door_hooks *h, bool is_needed)
{
    const char *path = ignore_path(p, h->folder, DOOR_HOOK_REFS);
    struct setup_file *f;

    if (setup_is_link(path) ||
        (!mk_str_starts(mk_str_of(h->folder), mk_arena_printf(&p->tool->arena, "%s/", h->common)) &&
         (h->husky == NULL || !door_path_exists(ignore_path(p, h->folder, ".gitignore")))))
        return false;
    f = setup_open(p, path, NULL);
    if (f->exists && !mk_str_starts(mk_buf_str(&f->before), IGNORE_HEADER))
        return false;
    if (p->undo ? f->after.n > 0
                : is_needed && strcmp(mk_buf_text(&f->after), ignore_script) != 0) {
        f->mode = 0755;
        mk_buf_clear(&f->after);
        mk_buf_put_str(&f->after, p->undo ? "" : ignore_script);
        mk_buf_printf(&f->summary, "  %c a script that keeps git from overwriting the settings\n",
                      p->undo ? '-' : '+');
    }
    return !f->exists || access(path, X_OK) == 0;
}

/* Does another worktree have a file of that name? All share the rules. */
static bool ignore_is_elsewhere(struct setup_plan *p, const char *common, const char *name)
{
    struct mk_arena *a = &p->tool->arena;
    json_t *roots = door_hook_worktrees(common, a);
    bool found = false;

    for (size_t i = 0; !found && i < json_array_size(roots); i++) {
        const char *root = setup_resolve(a, web_str(json_array_get(roots, i)).p);

        found = strcmp(root, p->root) != 0 && door_path_exists(ignore_path(p, root, name));
    }
    json_decref(roots);
    return found;
}

static bool ignore_is_committed(struct setup_plan *p, const char *name)
{
    const char *slash = strchr(name, '/');
    const char *folder = slash != NULL ? mk_arena_printf(&p->tool->arena, ":(glob)?%.*s",
                                                         (int)(slash - name) - 1, name + 1)
                                       : NULL;
    const char *const words[] = {"rev-list",
                                 "-1",
                                 "--full-history",
                                 "--ignore-missing",
                                 "--all",
                                 "--reflog",
                                 "FETCH_HEAD",
                                 "--",
                                 name,
                                 folder,
                                 NULL};
    const char *commit = door_hook_git(p->root, words, &p->tool->arena);

    return commit == NULL || commit[0] != '\0';
}

/* Release 0.7.0 wrote its rule without the comment, and did not list the file. */
static void ignore_mark_older_rule(struct setup_plan *p, struct setup_file *exclude,
                                   const struct setup_file *f, const char *name)
{
    struct mk_arena *a = &p->tool->arena;
    const char *text = mk_arena_printf(a, "\n%s", mk_buf_text(&exclude->after));
    const char *line = mk_arena_printf(a, "\n/%s\n", name), *at = strstr(text, line);
    json_t *listed = door_settings_list(p->tool->loop, p->agent);

    if (at != NULL && f->before.n > 0 && !web_has(listed, f->path) &&
        memmem(f->before.p, f->before.n, "coalition", strlen("coalition")) != NULL &&
        strstr(text, mk_arena_printf(a, DOOR_HOOK_IGNORED "%s", line)) == NULL)
        setup_insert_line(exclude, (size_t)(at - text), DOOR_HOOK_IGNORED "\n");
    json_decref(listed);
}

/* An undo ends the rule even if the file stays, since it then has only the user's settings. */
void setup_plan_ignoring(struct setup_plan *p, const struct setup_file *f)
{
    struct mk_arena *a = &p->tool->arena;
    struct mk_str name = mk_str_of(f->path);
    struct setup_file *exclude;
    struct door_hooks h;
    const char *rule;
    bool has, has_hook_seen, wants;

    if (p->root == NULL || !mk_str_skip(&name, mk_arena_printf(a, "%s/", p->root)) ||
        !door_hooks_find(&h, p->root, a))
        return;
    rule = mk_arena_printf(a, DOOR_HOOK_IGNORED "\n/%s\n", name.p);
    exclude = setup_open(p, ignore_path(p, h.common, "info/exclude"), NULL);
    exclude->mode = 0644;
    has_hook_seen = strstr(mk_buf_text(&exclude->before), rule) != NULL &&
                    door_path_exists(ignore_path(p, h.folder, DOOR_HOOK_REFS));
    ignore_mark_older_rule(p, exclude, f, name.p);
    has = strstr(mk_buf_text(&exclude->after), rule) != NULL;
    wants = !p->undo &&
            (has || (f->summary.n > 0 && !f->exists && !ignore_is_elsewhere(p, h.common, name.p)));
    /* The history is long, and the hook has seen what came since the rule. */
    if (wants && !has_hook_seen)
        wants = !ignore_is_committed(p, name.p);
    wants &= ignore_plan_hook(p, &h, wants);
    if (has && !wants)
        setup_remove_line(exclude, rule);
    else if (wants && !has)
        setup_insert_line(exclude, 0, rule);
    if (!wants && !p->undo && (has || (f->summary.n > 0 && !f->exists)))
        coa_tool_note(p->tool,
                      "note: git does not ignore %s, since it could then overwrite your settings; "
                      "leave that file out of your commits",
                      f->path);
}
