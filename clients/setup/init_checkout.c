/* init_checkout.c - the steps of `society init` that do what `agent setup` does.
 *
 * The clients' settings are those of the project, so other projects do not get this backlog. They
 * hold paths of this machine, so they stay out of commits (ignore.c), and a hook writes them in
 * each new worktree. */
#include "setup/init.h"

#include "gateway/data/folder.h"
#include "gateway/directory/commit_hook.h"
#include "setup/plan.h"
#include "setup/step.h"
#include "society/society.h"

#include <mosaik/files.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The first is the default, since other programs read its .mcp.json too. */
static const struct {
    const char *name, *program;
} init_clients[] = {{"claude", "claude"},     {"codex", "codex"},   {"gemini", "gemini"},
                    {"opencode", "opencode"}, {"cursor", "cursor"}, {"vscode", "code"}};

/* --- choosing --------------------------------------------------------------------------------- */

static bool init_checkout_is_installed(struct mk_arena *a, const char *program)
{
    const char *path = getenv("PATH"); /* tidy: ok, it says which clients the user has */

    for (struct mk_str rest = mk_str_of(path != NULL ? path : ""); rest.n > 0;) {
        const struct mk_str folder = mk_str_cut(&rest, ':');

        if (access(mk_arena_printf(a, "%.*s/%s", (int)folder.n, folder.p, program), X_OK) == 0)
            return true;
    }
    return false;
}

static json_t *init_checkout_detect(struct mk_arena *a)
{
    json_t *found = json_array();

    for (size_t i = 0; i < MK_COUNT(init_clients); i++) {
        if (init_checkout_is_installed(a, init_clients[i].program))
            json_array_append_new(found, json_string(init_clients[i].name));
    }
    if (json_array_size(found) == 0)
        json_array_append_new(found, json_string(init_clients->name));
    return found;
}

static int init_checkout_add_client(struct coa_tool *t, json_t *io_clients, const char *name)
{
    for (size_t i = 0; i < json_array_size(io_clients); i++) {
        if (mk_str_is(web_str(json_array_get(io_clients, i)), name))
            return 0;
    }
    for (size_t i = 0; i < MK_COUNT(init_clients); i++) {
        if (strcmp(name, init_clients[i].name) == 0)
            return json_array_append_new(io_clients, json_string(name));
    }
    return strcmp(name, "git") == 0
               ? 0
               : coa_tool_misuse(t,
                                 "unknown client \"%s\"; expected claude, codex, gemini, opencode, "
                                 "cursor or vscode, or git for none",
                                 name);
}

/* Options stay, so that a repair never grants what the user has declined. */
int setup_init_choose_clients(struct setup_init *x)
{
    static const char *const kept[] = {"--ask", "--no-hook", "--no-brief", "--no-systemd"};
    struct coa_tool *t = x->tool;
    const unsigned n = coa_tool_count(t, "CLIENT");
    int status = 0;

    if (!json_is_array(json_object_get(x->record, "clients")))
        json_object_set_new(x->record, "clients",
                            n > 0 ? json_array() : init_checkout_detect(&t->arena));
    for (unsigned i = 0; status == 0 && i < n; i++)
        status = init_checkout_add_client(t, json_object_get(x->record, "clients"),
                                          coa_tool_word(t, "CLIENT", i));
    if (!web_has(x->record, "options"))
        json_object_set_new(x->record, "options", json_object());
    for (size_t i = 0; i < MK_COUNT(kept); i++) {
        if (coa_tool_has(t, kept[i]))
            json_object_set_new(json_object_get(x->record, "options"), kept[i], json_true());
    }
    return status;
}

/* --- applying --------------------------------------------------------------------------------- */

static struct setup_plan init_checkout_plan(struct setup_init *x, struct setup_step *step)
{
    return (struct setup_plan){&step->tool, society_program(&step->tool), x->agent, x->undo,
                               .unattended = true};
}

static int init_checkout_finish(struct setup_init *x, struct setup_plan *p)
{
    const bool configures = json_array_size(p->git_config) > 0;
    const size_t before = json_array_size(x->changes);
    int status;

    for (struct setup_file *f = p->files; f != NULL; f = f->next) {
        if (f->summary.n > 0)
            setup_init_changed(x, "%sd %s", setup_verb(f), f->path);
    }
    if (configures)
        setup_init_changed(x, "Changed `git config coalition.project`");
    status = setup_finish(p);
    while (status != 0 && json_array_size(x->changes) > before)
        json_array_remove(x->changes, before);
    mk_arena_done(&p->tool->arena);
    return status;
}

/* Nobody reviews the plan, and a branch may be anybody's: its link must not lead to other files. */
static const char *init_checkout_obstacle(struct setup_plan *p, const struct setup_file *f)
{
    struct mk_arena *a = &p->tool->arena;

    if (setup_is_tracked(f->path, a))
        return "is tracked by git";
    return strcmp(setup_resolve(a, f->path), f->path) != 0 ? "leads through a symbolic link" : NULL;
}

static bool init_checkout_may_write(struct setup_plan *p, const char *client)
{
    for (const struct setup_file *f = p->files; f != NULL; f = f->next) {
        const char *why = f->summary.n > 0 ? init_checkout_obstacle(p, f) : NULL;

        if (why == NULL)
            continue;
        coa_tool_note(p->tool,
                      "warning: %s is left alone, since %s %s; `coalition agent setup %s%s` shows "
                      "what it needs, and asks you",
                      client, f->path, why, client, p->undo ? " --project --undo" : "");
        return false;
    }
    return true;
}

static int init_checkout_client(struct setup_init *x, const char *client)
{
    const char *no_brief = setup_init_option(x, "--no-brief");
    struct setup_step step = setup_step_of(
        x->tool, SETUP_WORDS("--project", "", "--yes", "", "--ask", setup_init_option(x, "--ask"),
                             "--no-hook", setup_init_option(x, "--no-hook"),
                             no_brief != NULL ? "--no-brief" : "--brief", ""));
    struct setup_plan p = init_checkout_plan(x, &step);
    bool writes;

    setup_plan_client(&p, client);
    writes = p.status == 0 && init_checkout_may_write(&p, client);
    for (struct setup_file *f = p.files; !writes && f != NULL; f = f->next)
        mk_buf_clear(&f->summary);
    for (const struct setup_file *f = p.files; p.status == 0 && f != NULL; f = f->next) {
        if (f->format != NULL)
            setup_plan_ignoring(&p, f);
    }
    if (!writes && !x->undo)
        p.client = NULL;
    return init_checkout_finish(x, &p);
}

static int init_checkout_enter(struct setup_init *x, const char *root)
{
    return chdir(root) == 0 ? 0 : coa_tool_error(x->tool, MK_EIO, "%s: %s", root, strerror(errno));
}

int setup_init_worktree(struct setup_init *x, const char *root)
{
    const json_t *clients = json_object_get(x->record, "clients");
    int status = init_checkout_enter(x, root);

    if (status != 0)
        return status;
    for (size_t i = 0; i < json_array_size(clients); i++) {
        const int next = init_checkout_client(x, web_str(json_array_get(clients, i)).p);

        status = status != 0 ? status : next;
    }
    return status;
}

static int init_checkout_git(struct setup_init *x)
{
    struct setup_step step = setup_step_of(x->tool, SETUP_WORDS("--yes", ""));
    struct setup_plan p = init_checkout_plan(x, &step);

    setup_plan_git(&p);
    if (p.status == 0 && (x->undo || json_array_size(json_object_get(x->record, "clients")) > 0))
        setup_plan_new_worktrees(&p);
    return init_checkout_finish(x, &p);
}

int setup_init_checkout(struct setup_init *x)
{
    int status = init_checkout_enter(x, x->checkout.root);
    json_t *roots;

    if (status != 0)
        return status;
    status = init_checkout_git(x);
    roots = door_hook_worktrees(x->checkout.common, &x->tool->arena);
    /* git does not list a checkout whose git directory is elsewhere. */
    json_array_insert_new(roots, 0, json_string_nocheck(x->checkout.root));
    for (size_t i = 0; i < json_array_size(roots); i++) {
        const char *root = web_str(json_array_get(roots, i)).p;
        const int next =
            i == 0 || strcmp(root, x->checkout.root) != 0 ? setup_init_worktree(x, root) : 0;

        status = status != 0 ? status : next;
    }
    json_decref(roots);
    return status;
}
