/* commands.c - see commands.h. */
#include "commands.h"
#include "arguments.h"
#include "audit/check.h"
#include "collection.h"
#include "help.h"
#include "image/commands.h"
#include "node/host.h"
#include "replaced.h"
#include "service_commands.h"
#include "suggest.h"

#include <internal/cleanup.h>
#include <mosaik/text.h>

#include <stdlib.h>
#include <string.h>

const struct command builtin_commands[] = {
    {"anchor", cmd_anchor},
    {"backup", cmd_backup},
    {"bind", cmd_bind},
    {"build", cmd_build},
    {"call", cmd_call},
    {"check conflict", check_conflict},
    {"check eventlog", check_eventlog},
    {"check history", check_history},
    {"check jwt", check_jwt},
    {"check organism", check_organism},
    {"check proof", check_proof},
    {"check tdx", check_tdx},
    {"check upgrade", check_upgrade},
    {"code", cmd_code},
    {"collection", cmd_collection},
    {"collection lease", cmd_collection_lease},
    {"collection lock", cmd_collection_lock},
    {"collection txn", cmd_collection_txn},
    {"committee", cmd_committee},
    {"completion", cmd_completion},
    {"compose", cmd_compose},
    {"conflicts", cmd_conflicts},
    {"failures", cmd_failures},
    {"del", cmd_del},
    {"deploy", cmd_deploy},
    {"derive", cmd_derive},
    {"diff", cmd_diff},
    {"doctor", cmd_doctor},
    {"emulator", cmd_emulator},
    {"fork", cmd_fork},
    {"freeze", cmd_freeze},
    {"get", cmd_get},
    {"handover", cmd_handover},
    {"handshake", cmd_handshake},
    {"help", cmd_help},
    {"history", cmd_history},
    {"host", cmd_host},
    {"host agree", cmd_host_agree},
    {"host configure", cmd_host_configure},
    {"host init", cmd_host_init},
    {"host join", cmd_host_join},
    {"host operator", cmd_host_operator},
    {"host quorum", cmd_host_quorum},
    {"host recover", cmd_host_recover},
    {"host budget", cmd_host_budget},
    {"host journal", cmd_host_journal},
    {"host origins", cmd_host_origins},
    {"host address", cmd_host_address},
    {"host remove", cmd_host_remove},
    {"host start", cmd_host_start},
    {"host stop", cmd_host_stop},
    {"id", cmd_id},
    {"image boot", image_boot},
    {"image build", image_build},
    {"image check", image_check},
    {"image kernel", image_kernel},
    {"image measure", image_measure},
    {"image verify", image_verify},
    {"key", cmd_key},
    {"new", cmd_new},
    {"organism", cmd_organism},
    {"page", cmd_page},
    {"put", cmd_put},
    {"relay", cmd_relay},
    {"replay", cmd_replay},
    {"restore", cmd_restore},
    {"retire", cmd_retire},
    {"rotate", cmd_rotate},
    {"services", cmd_services},
    {"stable-id", cmd_stable_id},
    {"status", cmd_status},
    {"stream", cmd_stream},
    {"tickets", cmd_tickets},
    {"up", cmd_up},
    {"upgrade", cmd_upgrade},
    {"verify", cmd_verify},
    {"version", cmd_version},
    {"watch", cmd_watch},
    {"writers", cmd_writers},
    {0},
};

static enum purpose current_purpose;
static const struct catalog_entry *current;
static struct mk_arena commands_arena; /* until the program ends */

enum purpose commands_purpose(void)
{
    return current_purpose;
}

const struct catalog_entry *commands_current(void)
{
    return current;
}

const char *commands_spelled_out(const char *typed)
{
    return strcmp(typed, "ls") == 0 ? "list" : typed;
}

const struct catalog_entry *commands_verb(const struct catalog_entry *family, const char *typed)
{
    const struct catalog_entry *e = catalog_child(family, mk_str_of(typed));

    return e != NULL ? e : catalog_child(family, mk_str_of(commands_spelled_out(typed)));
}

static bool commands_is_only_family(const struct catalog_entry *e)
{
    return e->builtin == NULL && e->service == NULL;
}

/** Sets the current entry from the first words, and returns how many it has used. */
static int commands_find(bool *ret_help, int argc, char **argv)
{
    int n = 0;

    for (current = catalog_root(); n < argc && current->children != NULL; n++) {
        const struct catalog_entry *e = commands_verb(current, argv[n]);

        if (e != NULL) {
            argv[n] = mk_arena_printf(&commands_arena, "%s", catalog_name_in(current, e));
            current = e;
        } else if (strcmp(argv[n], "--help") == 0 || strcmp(argv[n], "-h") == 0 ||
                   (strcmp(argv[n], "help") == 0 && commands_is_only_family(current))) {
            *ret_help = true;
        } else {
            break;
        }
    }
    return n;
}

/** The verbs of services share a parser, which also takes options before the verb. */
static bool commands_has_service_parser(const struct catalog_entry *family)
{
    for (const struct catalog_entry *e = family; e != NULL; e = catalog_next(family, e)) {
        if (e->builtin != NULL)
            return false;
    }
    return true;
}

void commands_note_json(char *const *rest)
{
    for (; *rest != NULL; rest++) {
        if (argument_is_json(*rest))
            complain_as_json();
    }
}

static int commands_unknown(char **rest)
{
    const char *family = help_full_name(&commands_arena, current), *typed = rest[0];

    commands_note_json(rest);
    if (typed == NULL)
        return complain(STATUS_USAGE, "%s: a command is missing; `%s --help` lists them", family,
                        family);
    if (typed[0] == '-')
        return complain(STATUS_USAGE, "%s: put a command before %s; `%s --help` lists them", family,
                        typed, family);
    return complain(STATUS_USAGE, "%s: no command \"%s\"%s; `%s --help` lists them", family, typed,
                    suggest_command(&commands_arena, current, typed), family);
}

static int commands_start(int argc, char **argv)
{
    const struct command *c = current->builtin;

    if (c == NULL)
        return service_commands_run(argc, argv);
    for (const char *p = strchr(c->name, ' '); p != NULL; p = strchr(p + 1, ' ')) {
        argc--;
        argv++;
    }
    argv[0] = mk_arena_printf(&commands_arena, "coalition %s", c->name);
    return c->run(argc, argv);
}

void commands_describe(enum purpose purpose, const struct catalog_entry *e)
{
    struct mk_str rest = mk_str_of(e->name);
    char **argv = mk_arena_take(&commands_arena, (rest.n + 1) * sizeof *argv);
    int argc = 0;

    if (commands_is_only_family(e))
        help_print(purpose, e, NULL);
    while (rest.n > 0) {
        const struct mk_str word = mk_str_cut(&rest, ' ');

        argv[argc++] = mk_arena_printf(&commands_arena, "%.*s", (int)word.n, word.p);
    }
    current = e;
    current_purpose = purpose;
    exit(commands_start(argc, argv));
}

/* The others say how far they have got with a write, or leave it to the error. */
static bool commands_only_reads(const struct catalog_entry *e)
{
    static const char *const names[] = {"anchor",    "backup",  "check", "diff",     "doctor",
                                        "handshake", "history", "id",    "organism", "replay",
                                        "stable-id", "verify",  "watch"};
    static const char *const verbs[] = {"get", "list", "show", "status"};
    const char *space = strrchr(e->name, ' ');
    struct mk_str rest = mk_str_of(e->name);
    const struct mk_str first = mk_str_cut(&rest, ' ');

    for (size_t i = 0; i < MK_COUNT(names); i++) {
        if (mk_str_is(first, names[i]))
            return true;
    }
    for (size_t i = 0; i < MK_COUNT(verbs); i++) {
        if (strcmp(space != NULL ? space + 1 : e->name, verbs[i]) == 0)
            return true;
    }
    return false;
}

int commands_run(enum purpose purpose, int argc, char **argv)
{
    const bool describes = purpose != PURPOSE_RUN && purpose != PURPOSE_CHECK;
    bool help = false;
    const int n = commands_find(&help, argc, argv);

    current_purpose = purpose;
    MK_TRY(replaced_refuse(current, argv + n));
    if (describes || help) {
        if (n < argc && argv[n][0] != '-' && commands_is_only_family(current))
            return commands_unknown(argv + n);
        commands_describe(describes ? purpose : PURPOSE_HELP, current);
    }
    if (current->builtin == NULL && !commands_has_service_parser(current))
        return commands_unknown(argv + n);
    complain_at_stage(commands_only_reads(current) ? WRITE_UNSENT : WRITE_SENT);
    return commands_start(argc, argv);
}

int commands_forward(const char *const *words, size_t n)
{
    char **argv = mk_arena_take(&commands_arena, (n + 1) * sizeof *argv);
    int argc = 0;

    for (size_t i = 0; i < n; i++) {
        if (words[i] != NULL)
            argv[argc++] = mk_arena_printf(&commands_arena, "%s", words[i]);
    }
    return commands_run(PURPOSE_RUN, argc, argv);
}
