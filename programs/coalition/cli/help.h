/* help.h - describes an entry of the catalog.
 *
 * help_page.c collects what there is to say as a JSON object. `help --json` prints that object,
 * from which tools/manual makes the man pages and the reference; help.c lays it out for a terminal.
 */
#ifndef PROGRAMS_HELP_H
#define PROGRAMS_HELP_H

#include "commands.h"

/** Prints e as the purpose says, and exits. s has every option, including --json; it is NULL for a
 * family that has no parser of its own. */
void help_print(enum purpose purpose, const struct catalog_entry *e, const struct syntax *s)
    __attribute__((noreturn));
/** Prints every command with its summary, sorted by name. */
void help_print_all(void);
/** The object, which is given. help/general.txt lists its keys. */
json_t *help_page(const struct catalog_entry *e, const struct syntax *s);
/** "coalition society new", lent from the arena. */
const char *help_full_name(struct mk_arena *a, const struct catalog_entry *e);

#endif
