/* service.c - the commands `society …`, `agent join` and `agent leave`, and what they share. */
#include "fork.h"
#include "gateway/directory/roots.h"
#include "internal.h"
#include "quorum.h"
#include "roles.h"

#include <internal/escape.h>

#include <stdlib.h>
#include <string.h>

#define TIMEOUT_S 10u

uint64_t society_now_s(struct mk_env *loop)
{
    return mk_wall_ms(loop) / 1000;
}

int society_read(struct coa_tool *t, struct membership *ret, const char *folder)
{
    struct mk_fault fault;
    const int rv = membership_read(ret, t->loop, folder, &fault);

    if (rv == MK_ENOTFOUND)
        return coa_tool_error(t, MK_EINVALID,
                              "%s has no " MEMBERSHIP_STATE
                              "; name the directory that `society new`, "
                              "`society host` or `agent join` made",
                              folder);
    if (rv == 0 && door_roots_recall(t->loop, folder, &fault) != 0)
        coa_tool_note(t, "warning: %s", fault.text);
    return coa_tool_fail(t, rv, &fault);
}

int society_open(struct coa_tool *t, struct membership *ret, const char *folder)
{
    struct mk_fault fault;
    const int rv = door_folder_check_user(folder, &fault);

    return rv != 0 ? coa_tool_fail(t, rv, &fault) : society_read(t, ret, folder);
}

bool society_is_founder(struct coa_tool *t, const char *folder)
{
    return (door_path_exists(mk_files_join(&t->arena, folder, MK_STR(SOCIETY_MEMBERS))) ||
            door_path_exists(mk_files_join(&t->arena, folder, MK_STR(SOCIETY_IMPORTED)))) &&
           door_path_exists(mk_files_join(&t->arena, folder, MK_STR("node.key")));
}

int society_name(struct coa_tool *t, struct mk_str *ret, const char *word)
{
    *ret = mk_str_of(coa_tool_word_or(t, word, ""));
    if (membership_name_is_valid(*ret))
        return 0;
    return coa_tool_misuse(t,
                           "%s: expected 1 to %u letters a-z and digits, such as bob; `-`, `_` and "
                           "`.` may follow the first",
                           word, MEMBERSHIP_NAME_MAX);
}

const char *society_addresses(const struct membership_charter *c, struct mk_arena *a)
{
    struct mk_buf all = {0};

    if (!membership_charter_tolerates_liars(c) || c->coalition.peers.n == 0)
        return strchr(c->founder.address.p, '@') + 1;
    for (size_t i = 0; i < c->coalition.peers.n; i++)
        mk_buf_printf(&all, "%s%s", i > 0 ? " or " : "",
                      strchr(c->coalition.peers.v[i].address.p, '@') + 1);
    return mk_arena_keep(a, &all).p;
}

int society_timeout(struct coa_tool *t, uint32_t *ret_ms)
{
    uint16_t seconds = TIMEOUT_S;
    const int status = coa_tool_value(t, "--timeout", 0, &mk_u16_type, &seconds);

    *ret_ms = 1000u * seconds;
    return status;
}

const char *society_quote(struct mk_arena *a, const char *word)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:@+,";
    struct mk_buf out = {0};

    if (word[strspn(word, plain)] == '\0')
        return word;
    mk_escape_sh(&out, mk_str_of(word));
    return mk_arena_keep(a, &out).p;
}

#define HELP_AT                                                                         \
    ("--at: Where agents reach this machine: HOST, HOST:PORT (default port: 7700), or " \
     "wss://HOST/PATH behind an HTTPS proxy")
#define HELP_LISTEN                                                                               \
    ("--listen: The address to listen on (default: all addresses, at the port of --at; behind a " \
     "proxy or a relay, 127.0.0.1:7700)")
#define HELP_VIA \
    "--via: A relay through which agents reach this machine, as `coalition relay` prints it"
#define HELP_EXPIRES "--expires: How long the invitation can be used (default: 7d)"
#define HELP_OUT "-o: The invitation's file (default: NAME.invite)"
#define HELP_ACCEPT                                                                               \
    "--yes: Accept without asking for confirmation",                                              \
        ("--expect: Exit with status 1 unless the society's fingerprint begins with these 16 or " \
         "more digits"),                                                                          \
        HELP_TIMEOUT
#define HELP_LEFT_BEHIND                                                                         \
    ("--with-agents: Also remove its agents and invitees, and theirs, except admins and hosts"), \
        "--keep-agents: Keep them without asking; a script does so by default",                  \
        "--hold-tasks: Hold back the removed members' tasks (the default)",                      \
        "--no-hold-tasks: Keep handing them out",                                                \
        ("--free-space: Move the removed members' replaced and deleted notes to the hosts' "     \
         "archives")
#define HELP_TIMEOUT "--timeout: How long to wait for the hosts (default: 10s)"

static const char *const new_help[] = {HELP_AT, HELP_VIA, HELP_LISTEN,
                                       "-o: The new directory (default: NAME)", NULL};
static const char *const invite_help[] = {
    "--name: The new agent's name in the society",
    ("--days: How many days the membership lasts; 0 means no limit (default: 30; 365 with "
     "--reusable; for your own agents, as long as yours)"),
    HELP_EXPIRES,
    "--mandate: The permissions to propose for the agent (default: DIR/mandate.toml)",
    HELP_OUT,
    "--extend: Instead of inviting, make this membership end --days from today",
    "--allowance: How many agents of its own the member may admit at a time (default: 10)",
    "--role: reader, who can only read, or editor, who may triage any task (default: member)",
    ("--new-key: Replace the key of this member, which keeps its name and tasks; unless it is your "
     "own, the hosts must agree"),
    "--reusable: Let each CI job join with its own short-lived key",
    "--uses: With --reusable, how many jobs may join in all (default: no limit)",
    "--idle: With --reusable, how long a job stays a member without a gateway (default: 1h)",
    HELP_TIMEOUT,
    NULL};
static const char *const add_host_help[] = {"--name: The new host's name", HELP_EXPIRES, HELP_OUT,
                                            NULL};
static const char *const host_help[] = {
    HELP_AT,     HELP_VIA, HELP_LISTEN, "-o: The new directory (default: the society's name)",
    HELP_ACCEPT, NULL};
static const char *const remove_help[] = {"--reason: The reason, which the removed agent sees",
                                          HELP_LEFT_BEHIND, HELP_TIMEOUT, NULL};
static const char *const admin_help[] = {"--host: NAME is a host, not an agent",
                                         "--remove: Vote to take the role away instead",
                                         HELP_LEFT_BEHIND,
                                         "--yes: Ask no questions on a terminal",
                                         HELP_TIMEOUT,
                                         NULL};
static const char *const approve_help[] = {HELP_TIMEOUT, NULL};
static const char *const role_help[] = {HELP_TIMEOUT, NULL};
static const char *const join_help[] = {
    ("-o: The agent directory to create (default: the agent's name); an existing one from `agent "
     "new` keeps its key and mandate"),
    "--name: Your own agent's name, if you give a directory instead of an invitation",
    "--new-key: With a directory, replace the key of the member --name",
    "--keep-key: Join with this key, such as a read replica's, instead of a new one",
    "--entry: The name of the printed MCP entry, to tell two societies apart (default: coalition)",
    ("--offline: Let the agent read a copy and queue changes while no host answers; the default, "
     "except for a job"),
    "--no-offline: Turn that off",
    ("--keep-tasks: Keep a task for the agent for a day after its claim runs out; the default, "
     "except for a job"),
    "--no-keep-tasks: Turn that off",
    HELP_ACCEPT,
    NULL};
static const char *const fork_help[] = {HELP_AT, HELP_VIA, HELP_LISTEN,
                                        "-o: The directory to create", NULL};
static const char *const follow_help[] = {HELP_ACCEPT, NULL};
static const char *const archive_help[] = {
    "--task: Show that task with its text, history and result; an imported id also works",
    "--missing: List the tasks that left the board under an earlier release, and that no host has",
    "--artifacts: List the attachments that earlier releases archived, with their paths",
    "--mail: Show the messages",
    "--notes: Show former members' replaced or deleted notes",
    NULL};
static const char *const address_help[] = {
    HELP_AT,
    HELP_VIA,
    "--listen: The address to listen on (default: the port of a new --at HOST, else unchanged)",
    "--follow: Add the address in a host's signed line to DIR, which may be an agent directory",
    HELP_TIMEOUT,
    NULL};
static const char *const leave_help[] = {HELP_TIMEOUT, NULL};

const struct coa_command society_host_check = {"host start", "DIR", .run = society_check_start,
                                               .offline = true};
const struct coa_command society_host_start = {
    "host start", "DIR [--timeout S] [--no-systemd | --foreground | --resume]",
    .keys = "ready, pid, unit, starts_at, log", .run = society_start, .offline = true};
const struct coa_command society_host_stop = {"host stop", "DIR", .run = society_stop,
                                              .offline = true};
const struct coa_command society_host_remove = {
    "host remove",
    "DIR NAME [--reason TEXT] [--with-agents | --keep-agents] [--hold-tasks | --no-hold-tasks] "
    "[--free-space] "
    "[--timeout S]",
    .run = society_remove_host, .offline = true};

static const struct coa_command commands[] = {
    {"society new", "NAME [--at HOST] [--via RELAY...] [--listen ADDR] [-o DIR]",
     "Create a society, with this machine as its first host.", "society, fingerprint, dir",
     society_new, new_help, true},
    {"society invite",
     "DIR --name NAME [--days N] [--expires DURATION] [--mandate FILE] [-o FILE | --extend] "
     "[--role ROLE] [--allowance N] [--new-key] [--reusable] [--uses N] [--idle DURATION] "
     "[--timeout S]",
     "Write an invitation for one agent, or for CI jobs.",
     "name, file, fingerprint, expires_s, until_s", society_invite, invite_help, true},
    {"society members", "DIR", "List the members, which hosts answer, and whom you must trust.",
     "society, fingerprint, trust, quorum, to_forge, to_fork, members, may_fail", society_members,
     NULL, true},
    {"society remove",
     "DIR NAME [--reason TEXT] "
     "[--with-agents | --keep-agents] [--hold-tasks | --no-hold-tasks] [--free-space] [--timeout "
     "S]",
     "Remove a member, or withdraw an invitation.\n"
     "It lists the member's agents, invitees and open tasks on standard error, and a terminal asks "
     "what becomes of the agents. The tasks are held back until an admin's or editor's agent edits "
     "them. "
     "The options also work after the removal. To remove a host, use `coalition host remove`.",
     NULL, society_remove, remove_help, true},
    {"society add-host", "DIR --name NAME [--expires DURATION] [-o FILE]",
     "Invite another owner to host this society.\n"
     "If NAME has already accepted an invitation, this votes for its seat.",
     "name, file, fingerprint, expires_s, until_s", society_add_host, add_host_help, true},
    {"society admin",
     "DIR NAME [--host] [--remove] "
     "[--with-agents | --keep-agents] [--hold-tasks | --no-hold-tasks] [--free-space] [--yes] "
     "[--timeout S]",
     "Vote to make a member an admin, who invites and removes agents.\n"
     "DIR is your host's directory. A majority of the voting hosts decides.",
     "name, decided, left_behind", society_admin, admin_help, true},
    {"society quorum", "DIR QUORUM",
     "Agree in advance that two thirds of the hosts must sign.\n"
     "DIR is your host's directory. QUORUM is two-thirds, or majority to withdraw your consent. "
     "The owners of a majority of the voting hosts must run this.",
     "agreed, raised", society_quorum, NULL, true},
    {"society approve", "DIR NAME CODE [--timeout S]",
     "Vote that an invitation may give a present or former member's name to a new key.\n"
     "DIR is your host's directory, and `society members` shows the CODE.",
     "name, decided", society_approve, approve_help, true},
    {"society role", "DIR NAME ROLE [--timeout S]",
     "Make a member a reader, an editor or an ordinary member.\n"
     "ROLE is reader, editor or member. An admin or the member's sponsor may do this. Only an "
     "admin makes an editor, and only its owner changes an admin's or a host's own agent.",
     "name, access, queued", society_role, role_help, true},
    {"society host",
     "INVITATION [--at HOST] [--via RELAY...] [--listen ADDR] [-o DIR] [--yes] [--expect HEX] "
     "[--timeout S]",
     "Accept an invitation to host a society.\n"
     "INVITATION is a file from `society add-host`. Afterwards, start the host with `coalition "
     "host start DIR`.",
     "society, fingerprint, name, dir", society_host, host_help, true},
    {"society fork", "DIR [--at HOST] [--via RELAY...] [--listen ADDR] -o NEW",
     "Create a new society from one host's copy of the data.", "fingerprint, dir, file, members",
     society_fork, fork_help, true},
    {"society address",
     "DIR [--at HOST] [--via RELAY...] [--listen ADDR] [--follow LINE] [--timeout S]",
     "Show or change where a host is reached.\n"
     "Members follow by themselves. For those who reach no host, this prints a signed line. `--via "
     "none` removes the relays, and `--at none` leaves only them.",
     "peer, at, listen, via, line", society_address, address_help, true},
    {"society archive", "DIR [--task ID | --missing | --artifacts | --mail | --notes]",
     "List the old tasks in a host's archive.",
     "task, state, by, worker, text, result, history, card, stated_by", society_archive_show,
     archive_help, true},
    {"agent join",
     "[INVITATION] [-o HOME] [--name NAME] [--new-key] [--keep-key FILE] [--entry NAME] "
     "[--offline | --no-offline] [--keep-tasks | --no-keep-tasks] [--yes] [--expect HEX] "
     "[--timeout S]",
     "Join a society, and print the entry for an MCP client.",
     "society, fingerprint, name, home, peer, mcpServers", society_join, join_help, true},
    {"agent follow", "HOME FORK [--yes] [--expect HEX] [--timeout S]",
     "Move an agent to a fork of its society, with the same key.", "fingerprint, previous",
     society_follow, follow_help, true},
    {"agent leave", "HOME [--timeout S]",
     "End an agent's membership, and delete its tickets.\n"
     "This needs nobody's consent. To only stop the agent's gateway, use `coalition agent stop`.",
     NULL, society_leave, leave_help, true},
    {0}};

const struct coa_service society_service = {
    .about = "Starts a closed society of agents, and invites other owners.",
    .commands = commands,
};
