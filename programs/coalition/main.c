/* main.c - the program `coalition`. cli/commands.c lists its commands. */
#include "cli/commands.h"
#include "init.h"
#include "terminal.h"

#include <string.h>

int main(int argc, char **argv)
{
    static char version[] = "version";
    int status;

    terminal_filter();
    if (argc < 2)
        return complain(STATUS_USAGE,
                        "coalition: a command is missing; `coalition --help` lists them");
    init_if_first();
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-v") == 0)
        argv[1] = version;
    status = commands_run(PURPOSE_RUN, argc - 1, argv + 1);
    flush_output();
    return status;
}
