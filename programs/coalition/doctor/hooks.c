/* hooks.c - checks git's hooks and the coding agents' settings wherever the agent was set up. */
#include "doctor.h"
#include "gateway/directory/client_settings.h"
#include "gateway/directory/commit_hook.h"
#include "supervisor/supervisor.h"

#include <internal/cleanup.h>
#include <mosaik/files.h>

#include <string.h>

static const char *hooks_path(struct doctor *d, const char *folder, const char *name)
{
    return mk_files_join(&d->arena, folder, mk_str_of(name));
}

/* `git lfs update --force` replaces the hook. The setup leaves one elsewhere alone, and says so. */
static void hooks_check_new_worktrees(struct doctor *d, const struct door_hooks *h)
{
    if (path_exists(hooks_path(d, h->common, DOOR_HOOK_WORKTREE)) &&
        strcmp(h->folder, hooks_path(d, h->common, "hooks")) == 0 &&
        !door_hook_has(d->loop, hooks_path(d, h->folder, "post-checkout"), "/" DOOR_HOOK_WORKTREE))
        doctor_note(d, DOCTOR_HOOKS, DOCTOR_WARNING,
                    "in that checkout, run `coalition society init`, which adds its line to the "
                    "present hook if that is a shell script",
                    "new worktrees get no client's settings: %s/post-checkout was replaced, as by "
                    "Git LFS, or deleted",
                    h->folder);
}

static void hooks_check_ignored(struct doctor *d, const struct door_hooks *h, const char *root)
{
    if (door_hook_has(d->loop, hooks_path(d, h->common, "info/exclude"), DOOR_HOOK_IGNORED) &&
        !door_hook_has(d->loop, hooks_path(d, h->folder, DOOR_HOOK_REFS), DOOR_HOOK_IGNORED))
        doctor_note(d, DOCTOR_HOOKS, DOCTOR_WARNING,
                    "in that checkout, run `coalition society init`",
                    "git may overwrite the clients' settings in %s: %s/" DOOR_HOOK_REFS
                    " was replaced or deleted",
                    root, h->folder);
}

static void hooks_check_repository(struct doctor *d, const char *common)
{
    json_t *roots = door_hook_worktrees(common, &d->arena);

    for (size_t i = 0; i < json_array_size(roots); i++) {
        const char *root = json_string_value(json_array_get(roots, i));
        struct door_hooks h;
        const char *trouble;

        if (!door_hooks_find(&h, root, &d->arena))
            continue;
        hooks_check_new_worktrees(d, &h);
        hooks_check_ignored(d, &h, root);
        trouble = door_hook_trouble(d->loop, d->path, &h, &d->arena);
        if (trouble != NULL)
            doctor_note(d, DOCTOR_HOOKS, DOCTOR_WARNING,
                        "in that worktree, run `coalition agent setup @ git`; or add --undo to do "
                        "without the check",
                        "commits in %s are not checked against reservations: %s", root, trouble);
    }
    json_decref(roots);
}

static bool hooks_has_entry(struct doctor *d, const char *path)
{
    MK_AUTO_BUF(text);

    return mk_files_read(d->loop, &text, path, 0, DOOR_SETTINGS_MAX, NULL) == 0 &&
           strstr(mk_buf_text(&text), d->path) != NULL;
}

static bool hooks_is_set_up_for_all_projects(struct doctor *d, json_t *files, const char *client)
{
    const char *path;
    json_t *file;

    json_object_foreach(files, path, file)
    {
        if (web_is(file, "client", client) && !web_has(file, "root") &&
            web_has(file, "has_entry") && hooks_has_entry(d, path))
            return true;
    }
    return false;
}

static void hooks_check_clients(struct doctor *d)
{
    json_t *files = door_settings_list(d->loop, d->path), *file;
    const char *path;

    json_object_foreach(files, path, file)
    {
        const char *client = web_get_text(file, "client");
        const char *root = json_string_value(json_object_get(file, "root"));

        if (!web_has(file, "has_entry") || (root != NULL && !path_exists(root)) ||
            hooks_has_entry(d, path) || hooks_is_set_up_for_all_projects(d, files, client))
            continue;
        doctor_note(d, DOCTOR_HOOKS, DOCTOR_WARNING,
                    root != NULL
                        ? mk_arena_printf(&d->arena,
                                          "in that worktree, run `coalition agent setup @ %s "
                                          "--project`, without --project if git tracks the file, "
                                          "or add --undo; @/" DOOR_SETTINGS_COPIES
                                          " has earlier versions of the file",
                                          client)
                        : mk_arena_printf(
                              &d->arena, "run `coalition agent setup @ %s`, or add --undo", client),
                    "%s has lost this agent's entry in %s", client, path);
    }
    json_decref(files);
}

/* Setups by 0.4.0 or earlier are not listed, so the repository here is checked as well. */
void doctor_check_hooks(struct doctor *d)
{
    json_t *listed = door_hook_repositories(d->loop, d->path);
    const char *typed = d->path;
    struct door_hooks here;
    bool any = false;

    d->path = supervisor_resolve(&d->arena, typed); /* the advice is for another directory */
    for (size_t i = 0; i < json_array_size(listed); i++) {
        const char *common = json_string_value(json_array_get(listed, i));

        any = any || path_exists(common);
        hooks_check_repository(d, common);
    }
    if (door_hooks_find(&here, ".", &d->arena) &&
        path_exists(mk_files_join(&d->arena, here.common, MK_STR(DOOR_HOOK_CHECKS))))
        hooks_check_repository(d, here.common);
    if (any && doctor_is_clear(d, DOCTOR_HOOKS))
        doctor_note(d, DOCTOR_HOOKS, DOCTOR_OK, NULL,
                    "commits are checked in each repository that was set up");
    hooks_check_clients(d);
    json_decref(listed);
    d->path = typed;
}
