/* commands.h - finds the command that a line names, and runs or describes it.
 *
 * A command's options point at its local variables, so only the running command can list them. To
 * describe a command we therefore start it with another purpose, and parse_command() then prints
 * instead of returning. A command must do nothing before it calls parse_command(). */
#ifndef PROGRAMS_COMMANDS_H
#define PROGRAMS_COMMANDS_H

#include "catalog.h"

enum purpose {
    PURPOSE_RUN,
    PURPOSE_CHECK, /* parse the line, and run nothing */
    PURPOSE_HELP,
    PURPOSE_USAGE,
    PURPOSE_JSON,
    PURPOSE_OPTION_NAMES, /* for completion */
};

/** The commands that belong to no service. Ends with {0}. */
extern const struct command builtin_commands[];

/** argv is a line without the program's name, and ends with NULL; it is modified. A status. */
int commands_run(enum purpose purpose, int argc, char **argv);
/** Lets another command do the work of the current one. Words that are NULL are left out. */
int commands_forward(const char *const *words, size_t n);
/** For a line that no parser will see: makes errors JSON if these words ask for that. */
void commands_note_json(char *const *rest);
/** Prints the entry as the purpose says, and exits. */
void commands_describe(enum purpose purpose, const struct catalog_entry *e)
    __attribute__((noreturn));
/** As catalog_child(), but `ls` also stands for `list`. */
const struct catalog_entry *commands_verb(const struct catalog_entry *family, const char *typed);
/** The purpose of the last commands_run(), and the entry that its first words named. */
enum purpose commands_purpose(void);
const struct catalog_entry *commands_current(void);
/** The verb that a short form such as `ls` stands for, or else typed. */
const char *commands_spelled_out(const char *typed);

#endif
