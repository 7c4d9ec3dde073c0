/* service_commands.h - the commands that services add (coalition/tool.h): parsing
 * a command line for one. Commands whose names begin with the same word are a family. */
#ifndef PROGRAMS_SERVICE_COMMANDS_H
#define PROGRAMS_SERVICE_COMMANDS_H

#include "options.h"
#include "usage.h"

#include <coalition/service.h>

/** A command line that fits its command. */
struct service_call {
    const struct coa_command *command;
    const char *family; /* "coalition atlas get", for messages */
    struct usage usage;
    struct usage common; /* what the line has for the connection options that `usage` omits */
    struct reach reach;
    bool json;
    bool pin_is_implied;     /* it takes --expect although its own usage does not name that */
    bool society_is_implied; /* DIR is that of the checkout */
};

/** Parses and runs one; argv[0] is its family's word. A status. */
int service_commands_run(int argc, char **argv);
/** Lets c, which has the name of the current command and which no service lists, do its work. Words
 * that are NULL are left out. A status. */
int service_commands_forward(const struct coa_command *c, const char *const *words, size_t n);
/** Runs a parsed one (service_tool.c). A status. */
int service_tool_run(struct service_call *call);
/** The real coa_tool_spawn(). */
int service_spawn(struct coa_tool *t, const char *const *argv, const struct coa_tool_file *files,
                  size_t n_files);

#endif
