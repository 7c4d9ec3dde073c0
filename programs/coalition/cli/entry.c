/* entry.c - where the program starts (coalition/main.h). commands.c lists its commands. */
#include "cli/commands.h"
#include "code.h"
#include "init.h"
#include "known_services.h"
#include "past/past.h"
#include "self.h"
#include "terminal.h"
#include "project.h"

#include <coalition/main.h>
#include <internal/description.h>

#include <stdlib.h>
#include <string.h>

int coa_main(int argc, char **argv, const struct coa_service *const *services,
             const char *const *command)
{
    static char version[] = "version";
    struct mk_fault fault = {{0}};
    int status;

    terminal_filter();
    self_set_command(command);
    if (services != NULL && coa_add_services(services, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (argc < 2)
        return complain(STATUS_USAGE,
                        "coalition: a command is missing; `coalition --help` lists them");
    init_if_first();
    if (getenv(MK_ACCEPT_LAYOUTS) != NULL)
        mk_process_accept_layouts();
    argv = past_service_options(&argc, argv);
    project_note_arguments(argv);
    code_view_install();
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-v") == 0)
        argv[1] = version;
    argv = past_start_line(&argc, argv);
    status = complain_conclude(commands_run(PURPOSE_RUN, argc - 1, argv + 1));
    flush_output();
    return status;
}
