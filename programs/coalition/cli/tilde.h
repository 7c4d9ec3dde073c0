/* tilde.h - `~/` in the arguments that are paths.
 *
 * An MCP client or a unit file starts the program without a shell, and no shell expands --key=~/x.
 * An argument is a path if its name in the usage says so (FILE, DIR, HOME, ...); texts stay texts.
 */
#ifndef PROGRAMS_TILDE_H
#define PROGRAMS_TILDE_H

#include <stdbool.h>

/** The value of an argument with that name; lent until the program ends. Either may be NULL. */
const char *tilde_expand(const char *name, const char *value);
/** The same for n positional arguments, in place. usage has one line for each form. */
void tilde_expand_words(const char *usage, const char **words, unsigned n);
/** Has an argument kept its leading ~, although no file has that name? */
bool tilde_left_a_missing_path(void);

#endif
