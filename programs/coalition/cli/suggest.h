/* suggest.h - what the user may have meant by a command or an option that does not exist.
 *
 * Both functions return " (did you mean ...?)" with the closest matches, or "" if nothing is close.
 * The text is lent from the arena. A suggestion is never run. A service's command is suggested
 * only if no other is as close. */
#ifndef PROGRAMS_SUGGEST_H
#define PROGRAMS_SUGGEST_H

#include "catalog.h"

/** For a word that was typed after the family's name. */
const char *suggest_command(struct mk_arena *a, const struct catalog_entry *family,
                            const char *typed);
/** For "--nmae", "--nmae=VALUE" or "-name". e, whose options these are, may be NULL. */
const char *suggest_option(struct mk_arena *a, const struct cli_option *table, const char *typed);

#endif
