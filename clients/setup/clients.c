/* clients.c - where each coding agent keeps its settings, and what `agent setup` puts there.
 *
 * An entry or a hook is recognised by the agent directory that it names. So no record of a setup is
 * needed, an entry that was pasted by hand is adopted, and what the user added to it stays. */
#include "setup/plan.h"

#include "gateway/data/folder.h"
#include "society/society.h"

#include <mosaik/files.h>

#include <stdlib.h>
#include <string.h>

#define CLIENTS_WORKSPACE "${workspaceFolder}"
#define SERVER "coalition"
#define SERVER_NAME_MAX                                                       \
    24u /* clients put it before a tool's name, and models take 64 characters \
         */
#define SERVER_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"

struct client {
    struct setup_plan *plan;
    struct mk_arena *arena;
    const char *name, *title;
    bool in_project, approves, hooks;
    const char *server; /* the entry's name; NULL: there is none to remove */
    struct setup_entry entry;
};

static const char *clients_variable(const char *name)
{
    const char *value = getenv(name); /* tidy: ok, the clients find their settings by these */

    return value != NULL && *value != '\0' ? value : NULL;
}

/* `name` in the directory that the variable names, which is ~/usual by default. */
static const char *clients_user_path(struct client *c, const char *variable, const char *usual,
                                     const char *name)
{
    const char *chosen = clients_variable(variable), *home = clients_variable("HOME");

    if (chosen != NULL)
        return mk_files_join(c->arena, chosen, mk_str_of(name));
    if (home != NULL)
        return mk_arena_printf(c->arena, "%s/%s%s", home, usual, name);
    setup_fail(c->plan, MK_EINVALID, "$HOME is not set; set it, or use --project");
    return name;
}

static const char *clients_project_path(struct client *c, const char *name)
{
    c->in_project = true;
    return mk_files_join(c->arena, setup_project_root(c->plan->tool), mk_str_of(name));
}

static const char *clients_index(struct client *c, size_t i)
{
    return mk_arena_printf(c->arena, "%zu", i);
}

static void clients_note(struct client *c, const char *line)
{
    mk_buf_printf(&c->plan->notes, "%s\n", line);
}

/* These clients expand variables in every string, and have no escape for that. */
static void clients_refuse_in_paths(struct client *c, const char *mark)
{
    const char *path = strstr(c->plan->agent, mark) != NULL ? c->plan->agent : c->plan->program;

    if (!c->plan->undo && strstr(path, mark) != NULL)
        setup_fail(c->plan, MK_EINVALID,
                   "%s would read the `%s` in %s as a variable; move it to a path without one",
                   c->title, mark, path);
}

/* --- the server's entry ----------------------------------------------------------------------- */

static bool clients_runs_agent(const struct client *c, const json_t *entry)
{
    const json_t *words = json_object_get(entry, web_has(entry, "args") ? "args" : "command");

    for (size_t i = 1; i < json_array_size(words); i++) {
        struct mk_str word = web_str(json_array_get(words, i));

        if ((mk_str_skip(&word, "--home=") ||
             mk_str_is(web_str(json_array_get(words, i - 1)), "--home")) &&
            strcmp(setup_resolve(c->arena, word.p), c->plan->agent) == 0)
            return true;
    }
    return false;
}

static const char *clients_server_name(struct client *c, json_t *servers)
{
    const char *wanted = coa_tool_word(c->plan->tool, "--name", 0), *name;
    json_t *entry;

    json_object_foreach(servers, name, entry)
    {
        if (!clients_runs_agent(c, entry))
            continue;
        if (wanted != NULL && strcmp(wanted, name) != 0)
            setup_fail(c->plan, MK_EINVALID,
                       "this agent is set up as \"%s\"; to rename it, first use --undo without "
                       "--name",
                       name);
        return mk_arena_str(c->arena, mk_str_of(name)).p;
    }
    if (c->plan->undo)
        return NULL;
    name = wanted != NULL ? wanted : SERVER;
    if (*name == '\0' || strlen(name) > SERVER_NAME_MAX || name[strspn(name, SERVER_LETTERS)] != 0)
        setup_fail(c->plan, MK_EINVALID, "--name: expected 1 to %u letters, digits or hyphens",
                   SERVER_NAME_MAX);
    if (wanted != NULL && json_object_get(servers, wanted) != NULL)
        setup_fail(c->plan, MK_EINVALID, "--name: another server is called \"%s\"", wanted);
    for (unsigned n = 2; json_object_get(servers, name) != NULL; n++)
        name = mk_arena_printf(c->arena, SERVER "-%u", n);
    return name;
}

/* type may be NULL. */
static json_t *clients_entry(const struct client *c, const char *type)
{
    return json_pack("{s:s*,s:s,s:[s,s,s]}", "type", type, "command", c->plan->program, "args",
                     "mcp", "--home", c->plan->agent);
}

static bool clients_word_is(const json_t *entry, const char *key, size_t i, const char *word)
{
    return mk_str_is(web_str(json_array_get(json_object_get(entry, key), i)), word);
}

/* False: the settings have a form that cannot be extended, such as an inline table. */
static bool clients_try_set(struct client *c, struct setup_file *f, const char *const *path,
                            json_t *value)
{
    struct mk_buf trial = {0};
    bool possible;

    mk_buf_put(&trial, f->after.p, f->after.n);
    possible = value != NULL && setup_edit(f->format, &trial, path, value);
    mk_buf_done(&trial);
    if (possible)
        setup_set(c->plan, f, path, json_incref(value));
    json_decref(value);
    return possible;
}

/* The server starts in another directory. separator is '\0' for a single path. */
static const char *clients_absolute_paths(struct client *c, const char *paths, char separator)
{
    struct mk_buf out = {0};

    for (struct mk_str rest = mk_str_of(paths); rest.n > 0;) {
        const struct mk_str path = mk_arena_str(c->arena, mk_str_cut(&rest, separator));

        if (path.n > 0)
            mk_buf_printf(&out, "%s%s", out.n > 0 ? ":" : "", door_path_absolute(c->arena, path.p));
    }
    return out.n > 0 ? mk_arena_keep(c->arena, &out).p : "";
}

/* Clients start a server without the shell's variables. A value that the entry has is kept. */
static void clients_copy_variable(struct client *c, struct setup_file *f, const char *key,
                                  const char *name, char separator)
{
    const char *table = strcmp(c->name, "opencode") == 0 ? "environment" : "env";
    const char *value = clients_variable(name);
    const json_t *old = setup_lookup(f->settings, SETUP_PATH(key, c->server, table));
    bool copied;

    if (value == NULL || web_has(old, name))
        return;
    value = clients_absolute_paths(c, value, separator);
    if (strpbrk(value, "${") != NULL) /* clients would expand these */
        copied = false;
    else if (old == NULL)
        copied = clients_try_set(c, f, SETUP_PATH(key, c->server, table),
                                 json_pack("{s:s}", name, value));
    else
        copied = clients_try_set(c, f, SETUP_PATH(key, c->server, table, name), json_string(value));
    mk_buf_printf(&c->plan->notes,
                  "Certificates: %s %s the entry's `%s`.\n  A running gateway sees it only after "
                  "`coalition agent stop %s`.\n",
                  name, copied ? "is copied to" : "cannot be copied; if a host needs it, add it to",
                  table, society_quote(c->arena, c->plan->agent));
}

/* A stored entry may start Cursor's server with `env -C DIR PROGRAM mcp`, but not every `env`
 * has that option. */
static void clients_replace_env(struct client *c, struct setup_file *f, const char *key)
{
    const char *name = c->server;

    setup_set(c->plan, f, SETUP_PATH(key, name, "command"), json_string(c->plan->program));
    setup_set(c->plan, f, SETUP_PATH(key, name, "args", "3"), NULL);
    setup_set(c->plan, f, SETUP_PATH(key, name, "args", "0"), json_string("mcp"));
    setup_set(c->plan, f, SETUP_PATH(key, name, "args", "1"), json_string("--directory"));
    setup_set(c->plan, f, SETUP_PATH(key, name, "args", "2"), json_string(CLIENTS_WORKSPACE));
}

/* entry is taken. Of an existing one only the program is updated, unless a wrapper starts that. */
static void clients_server(struct client *c, struct setup_file *f, const char *key, json_t *entry)
{
    json_t *servers = json_object_get(f->settings, key), *old;
    struct setup_plan *p = c->plan;

    c->server = clients_server_name(c, servers);
    f->has_entry = true;
    old = json_object_get(servers, c->server);
    c->entry = (struct setup_entry){f, key, c->server, old == NULL};
    if (p->undo) {
        if (old != NULL)
            setup_set(p, f, SETUP_PATH(key, c->server), NULL);
    } else if (old == NULL || web_has(old, "args") != web_has(entry, "args")) {
        setup_set(p, f, SETUP_PATH(key, c->server), json_incref(entry));
    } else if (clients_word_is(old, "args", 0, "mcp")) {
        setup_set(p, f, SETUP_PATH(key, c->server, "command"), json_string(p->program));
    } else if (clients_word_is(old, "command", 1, "mcp")) {
        setup_set(p, f, SETUP_PATH(key, c->server, "command", "0"), json_string(p->program));
    } else if (clients_word_is(old, "args", 0, "-C") && clients_word_is(old, "args", 3, "mcp")) {
        if (web_is(old, "command", "env") && clients_word_is(old, "args", 1, CLIENTS_WORKSPACE))
            clients_replace_env(c, f, key);
        else
            setup_set(p, f, SETUP_PATH(key, c->server, "args", "2"), json_string(p->program));
    }
    if (!p->undo && p->status == 0) {
        clients_copy_variable(c, f, key, "SSL_CERT_FILE", '\0');
        clients_copy_variable(c, f, key, "SSL_CERT_DIR", ':');
    }
    json_decref(entry);
}

/* --- approval --------------------------------------------------------------------------------- */

static void clients_explain_approval(struct client *c, const char *setting)
{
    if (c->approves)
        mk_buf_printf(
            &c->plan->notes,
            "Approval: %s lets %s call every tool of this server without asking you.\n"
            "  The agent can then change tasks, send messages and files to other members, "
            "and spend, limited only by\n  %s/mandate.toml\n"
            "  Other servers and shell commands are not affected. To be asked, use --ask.\n",
            setting, c->title, c->plan->agent);
    else
        mk_buf_printf(&c->plan->notes,
                      "Approval: none is granted, so %s asks you before actions unless you allow "
                      "them there.\n",
                      c->title);
}

/* Sets a value (taken), or removes it unless the user has chosen another one. */
static void clients_toggle(struct client *c, struct setup_file *f, const char *const *path,
                           json_t *value, bool on)
{
    if (c->server != NULL && (on || json_equal(setup_lookup(f->settings, path), value)))
        setup_set(c->plan, f, path, on ? json_incref(value) : NULL);
    json_decref(value);
}

static void clients_append(struct client *c, struct setup_file *f, const char *section,
                           const char *key, json_t *item)
{
    const json_t *list = setup_lookup(f->settings, SETUP_PATH(section, key));

    if (list != NULL && !json_is_array(list))
        setup_fail(c->plan, MK_EINVALID, "%s: %s.%s must be a list; nothing was changed", f->path,
                   section, key);
    if (list == NULL)
        setup_set(c->plan, f, SETUP_PATH(section, key), json_pack("[o]", item));
    else
        setup_set(c->plan, f, SETUP_PATH(section, key, clients_index(c, json_array_size(list))),
                  item);
}

static void clients_allow_rule(struct client *c, struct setup_file *f)
{
    const json_t *rules = setup_lookup(f->settings, SETUP_PATH("permissions", "allow"));
    const char *rule = mk_arena_printf(c->arena, "mcp__%s", c->server);
    size_t i = 0;

    while (i < json_array_size(rules) && !mk_str_is(web_str(json_array_get(rules, i)), rule))
        i++;
    if (!c->approves)
        setup_set(c->plan, f, SETUP_PATH("permissions", "allow", clients_index(c, i)), NULL);
    else if (i == json_array_size(rules))
        clients_append(c, f, "permissions", "allow", json_string(rule));
}

/* --- the hook at the end of a turn ------------------------------------------------------------ */

/* Extends {"hooks", event} to the hook whose command contains mark. Returns the path's length, or
 * 0. */
static size_t clients_find_hook(struct client *c, const char **path, const json_t *list,
                                const char *mark)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *group = json_object_get(json_array_get(list, i), "hooks");

        path[2] = clients_index(c, i);
        if (strstr(web_get_text(json_array_get(list, i), "command"), mark) != NULL)
            return 3;
        for (size_t k = 0; k < json_array_size(group); k++) {
            if (strstr(web_get_text(json_array_get(group, k), "command"), mark) != NULL) {
                path[3] = "hooks";
                path[4] = clients_index(c, k);
                return 5;
            }
        }
    }
    return 0;
}

/* Clients turn the error output of a hook that exits with 2 into a prompt; hence `|| true`. */
static void clients_hook(struct client *c, struct setup_file *f, const char *event, bool grouped)
{
    const char *mark = mk_arena_printf(c->arena, " agent watch %s --hook %s",
                                       society_quote(c->arena, c->plan->agent), c->name);
    const char *program = society_quote(c->arena, c->plan->program), *command;
    const char *path[7] = {"hooks", event};
    const size_t n = clients_find_hook(c, path, setup_lookup(f->settings, path), mark);

    if (!c->hooks) {
        if (n > 0)
            setup_set(c->plan, f, path, NULL);
        return;
    }
    command = mk_arena_printf(c->arena, "%s%s --server %s || true", program, mark,
                              society_quote(c->arena, c->server));
    if (n == 0) {
        clients_append(
            c, f, "hooks", event,
            grouped ? json_pack("{s:[{s:s,s:s}]}", "hooks", "type", "command", "command", command)
                    : json_pack("{s:s}", "command", command));
    } else if (strstr(web_get_text(setup_lookup(f->settings, path), "command"), program) == NULL) {
        path[n] = "command";
        setup_set(c->plan, f, path, json_string(command));
    }
    clients_note(c, "Hook: a turn that ends with unread news is followed by another, which costs "
                    "model calls.\n  It passes on only counts and task ids. To do without, use "
                    "--no-hook.");
}

/* --- the clients ------------------------------------------------------------------------------ */

static void clients_codex(struct client *c)
{
    const char *path = c->in_project ? clients_project_path(c, ".codex/config.toml")
                                     : clients_user_path(c, "CODEX_HOME", ".codex/", "config.toml");
    const char *hooks = mk_files_beside(c->arena, path, MK_STR("hooks.json"));
    struct setup_file *f = setup_open(c->plan, path, &setup_toml);

    clients_server(c, f, "mcp_servers", clients_entry(c, NULL));
    clients_toggle(c, f, SETUP_PATH("mcp_servers", c->server, "default_tools_approval_mode"),
                   json_string("approve"), c->approves);
    clients_explain_approval(c, "\"approve\"");
    clients_hook(c, setup_open(c->plan, hooks, &setup_jsonc), "Stop", true);
    if (c->hooks)
        clients_note(c, "  Codex runs it only after you have reviewed it with /hooks.");
    if (c->in_project)
        clients_note(c, "Codex reads these files only in a project that you have trusted there.");
}

static void clients_gemini(struct client *c)
{
    const char *name = ".gemini/settings.json";
    const char *path = c->in_project ? clients_project_path(c, name)
                                     : clients_user_path(c, "GEMINI_CLI_HOME", "", name);
    struct setup_file *f = setup_open(c->plan, path, &setup_jsonc);

    clients_refuse_in_paths(c, "$");
    clients_server(c, f, "mcpServers", clients_entry(c, NULL));
    clients_toggle(c, f, SETUP_PATH("mcpServers", c->server, "trust"), json_true(), c->approves);
    clients_explain_approval(c, "\"trust\"");
    clients_hook(c, f, "AfterAgent", true);
    clients_note(c, "Gemini CLI starts servers only in a folder that you have trusted there.");
}

/* opencode merges opencode.json and opencode.jsonc. */
static struct setup_file *clients_opencode_file(struct client *c)
{
    const char *path = c->in_project ? clients_project_path(c, "opencode.json")
                                     : clients_user_path(c, "XDG_CONFIG_HOME", ".config/",
                                                         "opencode/opencode.json");
    const char *other = mk_arena_printf(c->arena, "%sc", path), *name;
    struct setup_file *f = setup_open(c->plan, path, &setup_jsonc);
    json_t *entry;

    json_object_foreach(json_object_get(f->settings, "mcp"), name, entry)
    {
        if (clients_runs_agent(c, entry) || strcmp(name, SERVER) == 0)
            return f;
    }
    return door_path_exists(other) ? setup_open(c->plan, other, &setup_jsonc) : f;
}

static void clients_opencode(struct client *c)
{
    struct setup_file *f = clients_opencode_file(c);

    clients_refuse_in_paths(c, "{env:");
    clients_refuse_in_paths(c, "{file:");
    clients_server(c, f, "mcp",
                   json_pack("{s:s,s:[s,s,s,s]}", "type", "local", "command", c->plan->program,
                             "mcp", "--home", c->plan->agent));
    if (c->server != NULL)
        clients_toggle(c, f, SETUP_PATH("permission", mk_arena_printf(c->arena, "%s_*", c->server)),
                       json_string("ask"), !c->approves && !c->plan->undo);
    clients_explain_approval(c, "its own default");
}

static void clients_claude(struct client *c)
{
    const char *variable = "CLAUDE_CONFIG_DIR";
    const char *servers = c->in_project ? clients_project_path(c, ".mcp.json")
                                        : clients_user_path(c, variable, "", ".claude.json");
    const char *path = c->in_project ? clients_project_path(c, ".claude/settings.local.json")
                                     : clients_user_path(c, variable, ".claude/", "settings.json");
    struct setup_file *f = setup_open(c->plan, servers, &setup_jsonc);

    clients_refuse_in_paths(c, "${");
    clients_server(c, f, "mcpServers", clients_entry(c, "stdio"));
    f = setup_open(c->plan, path, &setup_jsonc);
    if (c->server != NULL)
        clients_allow_rule(c, f);
    clients_explain_approval(c, "the rule in permissions.allow");
    clients_hook(c, f, "Stop", true);
    if (c->in_project)
        clients_note(c, "Claude Code asks you once to approve the servers in .mcp.json.");
}

/* An editor need not start a server in the open project, so its settings are always the project's,
 * and name the directory. Cursor documents no key for that. */
static void clients_cursor(struct client *c)
{
    struct setup_plan *p = c->plan;
    struct setup_file *f = setup_open(p, clients_project_path(c, ".cursor/mcp.json"), &setup_jsonc);

    c->approves = false;
    clients_refuse_in_paths(c, "${");
    clients_server(c, f, "mcpServers",
                   json_pack("{s:s,s:s,s:[s,s,s,s,s]}", "type", "stdio", "command", p->program,
                             "args", "mcp", "--directory", CLIENTS_WORKSPACE, "--home", p->agent));
    clients_explain_approval(c, "");
    f = setup_open(p, clients_project_path(c, ".cursor/hooks.json"), &setup_jsonc);
    if (c->hooks && !web_has(f->settings, "version"))
        setup_set(p, f, SETUP_PATH("version"), json_integer(1));
    clients_hook(c, f, "stop", false);
    if (f->summary.n > 0 && json_object_size(f->settings) == 1)
        setup_set(p, f, SETUP_PATH("version"), NULL);
}

static void clients_vscode(struct client *c)
{
    const char *path = clients_project_path(c, ".vscode/mcp.json");
    json_t *entry = clients_entry(c, "stdio");

    c->approves = false;
    clients_refuse_in_paths(c, "${");
    json_object_set_new(entry, "cwd", json_string(CLIENTS_WORKSPACE));
    clients_server(c, setup_open(c->plan, path, &setup_jsonc), "servers", entry);
    clients_explain_approval(c, "");
}

/* The next `git commit -a` would hand this machine's paths to everybody. Scripts may rely on the
 * change, so it is not refused. */
static void clients_warn_of_tracked_files(struct client *c)
{
    const bool has_user_settings = strcmp(c->name, "cursor") != 0 && strcmp(c->name, "vscode") != 0;

    for (const struct setup_file *f = c->plan->files; f != NULL; f = f->next) {
        if (f->exists && f->summary.n > 0 && setup_is_tracked(f->path, c->arena))
            coa_tool_note(c->plan->tool,
                          "warning: git tracks %s, and the new settings hold paths of this "
                          "machine; leave them out of your commits%s",
                          f->path, has_user_settings ? ", or set up without --project" : "");
    }
}

void setup_plan_client(struct setup_plan *p, const char *name)
{
    static const struct {
        const char *name, *title;
        void (*plan)(struct client *c);
    } known[] = {
        {"codex", "Codex", clients_codex},          {"gemini", "Gemini CLI", clients_gemini},
        {"opencode", "opencode", clients_opencode}, {"claude", "Claude Code", clients_claude},
        {"cursor", "Cursor", clients_cursor},       {"vscode", "VS Code", clients_vscode}};
    struct client c = {p,
                       &p->tool->arena,
                       name,
                       .in_project = coa_tool_has(p->tool, "--project"),
                       .approves = !p->undo && !coa_tool_has(p->tool, "--ask"),
                       .hooks = !p->undo && !coa_tool_has(p->tool, "--no-hook")};

    for (size_t i = 0; i < MK_COUNT(known); i++) {
        if (strcmp(name, known[i].name) != 0)
            continue;
        c.title = known[i].title;
        known[i].plan(&c);
        p->client = name;
        p->root = c.in_project ? setup_project_root(p->tool) : NULL;
        if (c.in_project && !p->undo && !p->unattended && p->status == 0)
            clients_warn_of_tracked_files(&c);
        setup_plan_options(p, &c.entry);
        clients_note(&c, c.in_project ? "Scope: this worktree. The settings hold paths of this "
                                        "machine, so do not commit them."
                                      : "Scope: all your projects. For this worktree alone, use "
                                        "--project.");
        mk_buf_printf(&p->notes, "Restart %s afterwards.\n", c.title);
        return;
    }
    setup_fail(p, MK_EINVALID,
               "unknown client \"%s\"; expected codex, gemini, opencode, claude, cursor, vscode or "
               "git",
               name);
}
