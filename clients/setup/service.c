/* service.c - the commands `agent setup` and `society init`.
 * The manual: docs/how-to/coding-agents.md. */
#include "setup/plan.h"

#include "gateway/data/folder.h"
#include "setup/init.h"
#include "society/society.h"

#include <coalition/service.h>
#include <mosaik/files.h>

#include <string.h>

static bool service_is_plain_text(const char *path)
{
    for (const char *p = path; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ' || *p == '\x7f')
            return false;
    }
    return mk_utf8_valid(path, strlen(path));
}

static int service_setup(struct coa_tool *t)
{
    static const char *const not_for_git[] = {"--project", "--name",  "--ask",
                                              "--no-hook", "--brief", "--no-brief"};
    const char *client = coa_tool_word(t, "CLIENT", 0), *agent = coa_tool_word(t, "HOME", 0);
    struct setup_plan p = {t, society_program(t), setup_resolve(&t->arena, agent),
                           coa_tool_has(t, "--undo")};
    const bool git = strcmp(client, "git") == 0;

    for (size_t i = 0; git && i < MK_COUNT(not_for_git); i++) {
        if (coa_tool_has(t, not_for_git[i]))
            return coa_tool_misuse(t, "%s does not apply to git", not_for_git[i]);
    }
    if (p.undo && (coa_tool_has(t, "--offline") || coa_tool_has(t, "--no-offline")))
        return coa_tool_misuse(
            t, "--undo leaves the mandate alone; set `offline` in %s/mandate.toml", agent);
    if (!p.undo && !door_path_exists(mk_files_join(&t->arena, agent, MK_STR("agent.toml"))))
        return coa_tool_error(t, MK_EINVALID,
                              "%s is not an agent directory; `coalition agent join` creates one",
                              agent);
    if (!p.undo && !git &&
        !door_path_exists(mk_files_join(&t->arena, agent, MK_STR("coalition.toml"))))
        return coa_tool_error(t, MK_EINVALID,
                              "%s has no coalition.toml; join a society, or link the coalition's "
                              "file there under that name",
                              agent);
    if (!service_is_plain_text(p.agent) || !service_is_plain_text(p.program))
        return coa_tool_error(t, MK_EINVALID,
                              "the paths of the agent directory and of this program must be UTF-8 "
                              "without control characters; rename the directory");
    if (git) {
        setup_plan_git(&p);
        setup_plan_options(&p, NULL);
    } else {
        setup_plan_client(&p, client);
    }
    return setup_finish(&p);
}

static const char *const setup_help[] = {
    "--project: Change this worktree's settings, not the user's (always for cursor and vscode)",
    "--name: The server's name in the client (default: coalition, or coalition-2 if that is taken)",
    "--ask: Let the client ask before each action",
    "--no-hook: Do not start another turn when one ends with unread news",
    "--offline: Let the agent read a copy and queue changes while no host answers",
    "--no-offline: Turn that off",
    "--brief: Give an entry that exists shorter answers, as a new one gets them",
    "--no-brief: Give this client full answers",
    "--undo: Remove this agent's entry, approval and hook",
    "--yes: Apply the changes without asking",
    "--dry-run: Only show the changes",
    NULL};

static const char *const init_help[] = {
    "--name: Your agent's name in the society (default: your user name)",
    ("-o: Keep the keys and data in this directory, or use those that are there (default: a new "
     "one "
     "below ~/.local/share/coalition/societies)"),
    "--at: Let other machines reach the host at HOST or HOST:PORT (default: only this machine)",
    "--ask: Let the clients ask before each action",
    "--no-hook: Do not start another turn when one ends with unread news",
    "--no-brief: Give the clients full answers",
    "--no-systemd: Use a background process even if systemd or launchd is available",
    "--new-key: Give the agent a new key, after its directory was lost",
    "--timeout: How long to wait for the host (default: 30s)",
    "--clients-only: Only set up this worktree's clients, as git does in each new worktree",
    "--undo: Remove the hooks and the clients' entries, and stop the host; the data is kept",
    NULL};

static const struct coa_command commands[] = {
    {"society init",
     "[CLIENT...] [--name NAME] [-o DIR] [--at HOST] [--ask] [--no-hook] [--no-brief] "
     "[--no-systemd] [--new-key] [--timeout S] [--clients-only | --undo]",
     "Give this git checkout a backlog, and connect its coding agents.\n"
     "It creates, starts and joins a society, and sets up git and MCP in every worktree. Repeating "
     "it repairs what is missing.",
     "society, fingerprint, name, dir, home, listen, changes", setup_init, init_help, true},
    {"agent setup",
     "HOME CLIENT [--project] [--name NAME] [--ask] [--no-hook] [--offline | --no-offline] "
     "[--brief | --no-brief] [--undo] [--yes | --dry-run]",
     "Connect a coding agent, or set up a git repository with the pre-commit hook.\n"
     "CLIENT is codex, gemini, opencode, claude, cursor, vscode or git.\n"
     "The changes are shown first. Other settings and comments are kept.",
     NULL, service_setup, setup_help, true},
    {0}};

const struct coa_service setup_service = {
    .about = "Configures coding agents and git for an agent.",
    .commands = commands,
};
