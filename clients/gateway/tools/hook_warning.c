/* hook_warning.c - see hook_warning.h. */
#include "gateway/tools/hook_warning.h"

#include "gateway/calls/site.h"
#include "gateway/directory/checkout.h"
#include "gateway/directory/commit_hook.h"
#include "gateway/directory/git.h"

struct hook_warning_state {
    struct door_call *call; /* NULL before the first step */
    struct door_git git;
};

static void hook_warning_state_done(void *arg)
{
    door_git_close(&((struct hook_warning_state *)arg)->git);
}

DOOR_CALL_STATE(hook_warning_state, hook_warning_state_done)

static void hook_warning_git_ended(struct door_git *g)
{
    struct door_call *c = mk_container_of(g, struct hook_warning_state, git)->call;

    mk_later(c->door->loop, &c->task);
}

bool door_hook_warning_is_ready(struct door_call *c)
{
    struct hook_warning_state *s = hook_warning_state(c);
    struct door *d = c->door;
    struct door_checkout checkout;

    if (s->call == NULL) {
        s->call = c;
        s->git.ended = hook_warning_git_ended;
        if (door_checkout_find(d->loop, &checkout, door_site_folder(c), &c->arena) &&
            door_hook_was_set_up(d->loop, d->home.path, checkout.common, &c->arena) &&
            door_git_is_harmless())
            door_git_ask(&s->git, d->loop, DOOR_GIT_HOOKS, checkout.root, NULL);
    }
    return !s->git.running || !door_before(c, c->timeout_ms / 2);
}

void door_hook_warning_add(struct door_call *c)
{
    const struct mk_str folder = door_git_fact(hook_warning_state(c)->git.facts, "hooks");
    struct door *d = c->door;
    struct door_checkout checkout;
    struct door_hooks hooks;
    const char *trouble;

    if (folder.n == 0 || !door_checkout_find(d->loop, &checkout, door_site_folder(c), &c->arena))
        return;
    hooks =
        door_hooks_at(checkout.common, mk_files_join(&c->arena, checkout.root, folder), &c->arena);
    trouble = door_hook_trouble(d->loop, d->home.path, &hooks, &c->arena);
    if (trouble != NULL)
        json_object_set_new(c->result, "warning",
                            json_sprintf("Your commits here are not checked against others' "
                                         "reservations: %s. Ask your owner to repeat `coalition "
                                         "agent setup DIR git` in this worktree.",
                                         trouble));
}
