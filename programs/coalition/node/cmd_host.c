/* cmd_host.c - `coalition host`, when options come before the verb.
 *
 * Each verb is a command of its own, in host_VERB.c. This one finds the verb, moves it to the
 * front, and runs the line again. */
#include "cli/commands.h"
#include "host.h"

#include <mosaik/text.h>

int cmd_host(int argc, char **argv)
{
    const struct cli_option options[] = {
        HOST_OPTION_DIR(NULL),
        HOST_OPTION_KEY(NULL),
        {"found", .help = "Found the committees at the next start"},
        {"join", 0, "C", .help = "Also run this component, whose first roster lacks the host"},
        {"role", 0, "ROLE", .help = "Run beside zipnet's committee as aggregator or cover"},
        {"source", 0, "NAME=SOURCE", .help = "A feed's input"},
        {"listen", 0, "HOST:PORT", .help = "Listen here"},
        {"http", 0, "[HOST:]PORT", .help = "Serve the web page and metrics here"},
        {"force", .help = "Replace a node file that differs"},
        {0},
    };
    const struct syntax syntax = {.usage = "COMMAND [ARGUMENT...]",
                                  .options = options,
                                  .json = JSON_ONE,
                                  .least = 1,
                                  .most = WORDS_ANY};
    struct mk_arena arena = {0};
    char **line = mk_arena_take(&arena, ((size_t)argc + 1) * sizeof *line);
    struct words w;
    int n = 2, status;

    parse_options(&w, &syntax, argc, argv);
    if (commands_verb(commands_current(), w.v[0]) == NULL)
        wrong_verb(w.v[0], "a command such as init or start");
    line[0] = mk_arena_printf(&arena, "host");
    for (int i = 1; i < argc; i++)
        line[argv[i] == w.v[0] ? 1 : n++] = argv[i];
    status = commands_run(commands_purpose(), argc, line);
    mk_arena_done(&arena);
    return status;
}
