/* cmd_help.c - the commands about the program itself: `help`, `completion` and `version`.
 *
 * The completion scripts know no command. They ask `help --complete`, so an installed script stays
 * correct after an upgrade. */
#include "arguments.h"
#include "help.h"

#include <mosaik/node.h>
#include <mosaik/version.h>

#include <stdio.h>
#include <string.h>

extern const char *const completion_files[][2]; /* "completion.SHELL" and its text */

/** Prints what may stand in place of the last word, for the shell to filter. Where it prints
 * nothing, the shell completes file names. A service's command needs its first letter. */
static int help_complete(int argc, char **argv)
{
    const struct catalog_entry *e = catalog_root();
    const bool has_letter = argc > 0 && argv[argc - 1][0] != '\0';
    bool expects_verb = true;

    for (int i = 0; i + 1 < argc && expects_verb; i++) {
        const struct catalog_entry *verb = commands_verb(e, argv[i]);

        if (argv[i][0] == '-' || (strcmp(argv[i], "help") == 0 && argv[argc - 1][0] != '-'))
            continue;
        expects_verb = verb != NULL;
        e = verb != NULL ? verb : e;
    }
    if (argc > 0 && argv[argc - 1][0] == '-')
        commands_describe(PURPOSE_OPTION_NAMES, e);
    for (const struct catalog_entry *c = e->children; expects_verb && c != NULL; c = c->sibling) {
        if (has_letter || !catalog_is_apart(e, c, CATALOG_SERVICE))
            puts(catalog_name_in(e, c));
    }
    return STATUS_DONE;
}

/* The line that follows our own options belongs to another command. */
static bool help_takes_no_arguments(const struct words *w)
{
    return w->n == 0;
}

int cmd_help(int argc, char **argv)
{
    bool all = false, check = false, complete = false;
    const struct cli_option options[] = {
        {"all", 'a', NULL, "List every command, sorted by name", .given = &all},
        {"check", 0, NULL,
         "Check the options and the number of arguments of the command line that follows, without "
         "running it",
         .given = &check},
        {"complete", .given = &complete, .hidden = true},
        {0},
    };
    const struct syntax syntax = {
        .usage = "[--json] [COMMAND...]\n--all\n--check COMMAND [ARGUMENT...]",
        .options = options,
        .json = "Print the help as one JSON object",
        .is_complete = help_takes_no_arguments,
    };
    struct words w;
    char **line;
    int n;

    parse_command(&w, &syntax, argc, argv);
    line = w.rest != NULL ? w.rest : argv + argc;
    n = (int)(argv + argc - line);
    if (complete)
        return help_complete(n, line);
    if (all + check + w.json > 1 || (all && n > 0))
        wrong_usage("--all, --check and --json exclude each other, and --all takes no command");
    if (check)
        return commands_run(PURPOSE_CHECK, n, line);
    if (all) {
        help_print_all();
        return STATUS_DONE;
    }
    w.json |= n > 0 && argument_is_json(line[n - 1]);
    if (w.json)
        complain_as_json();
    return commands_run(w.json ? PURPOSE_JSON : PURPOSE_HELP, n, line);
}

int cmd_completion(int argc, char **argv)
{
    const struct syntax syntax = {.usage = "bash|zsh|fish", .least = 1, .most = 1};
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    for (size_t i = 0; completion_files[i][0] != NULL; i++) {
        if (strcmp(completion_files[i][0] + strlen("completion."), w.v[0]) == 0) {
            fputs(completion_files[i][1], stdout);
            return STATUS_DONE;
        }
    }
    wrong_usage("no completion for \"%s\"; expected bash, zsh or fish", w.v[0]);
}

/* Scripts may rely on it to ignore its arguments, so only a request for help is parsed. */
int cmd_version(int argc, char **argv)
{
    const struct syntax syntax = {.usage = "\n"};
    const bool help = argc > 1 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0 ||
                                   strcmp(argv[1], "--usage") == 0);
    char build[MK_BUILD_ID_TEXT];
    struct words w;

    parse_command(&w, &syntax, help ? argc : 1, help ? argv : (char *[]){argv[0], NULL});
    printf("coalition %s (build %s)\n", MK_RELEASE, mk_build_id(build));
    return STATUS_DONE;
}
