/* hooks.c - checks the pre-commit hook in each worktree where the agent was set up. */
#include "doctor.h"
#include "gateway/directory/commit_hook.h"
#include "supervisor/supervisor.h"

static void hooks_check_repository(struct doctor *d, const char *common)
{
    json_t *roots = door_hook_worktrees(common, &d->arena);

    for (size_t i = 0; i < json_array_size(roots); i++) {
        const char *root = json_string_value(json_array_get(roots, i));
        struct door_hooks h;
        const char *trouble = door_hooks_find(&h, root, &d->arena)
                                  ? door_hook_trouble(d->loop, d->path, &h, &d->arena)
                                  : NULL;

        if (trouble != NULL)
            doctor_note(d, DOCTOR_HOOKS, DOCTOR_WARNING,
                        "in that worktree, run `coalition agent setup @ git`; or add --undo to do "
                        "without the check",
                        "commits in %s are not checked against reservations: %s", root, trouble);
    }
    json_decref(roots);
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
    json_decref(listed);
    d->path = typed;
}
