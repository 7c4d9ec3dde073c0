/* confirm.h - the question before a command that cannot be undone.
 *
 * It is asked only if a person can both see and answer it. With redirected input or error output,
 * or in the background, the command proceeds, so that scripts need no option. */
#ifndef PROGRAMS_CONFIRM_H
#define PROGRAMS_CONFIRM_H

#include "usage.h"

#define CONFIRM_HELP "Do not ask for confirmation on a terminal"
/* clang-format off */
#define OPTION_YES(variable) {"yes", 0, NULL, CONFIRM_HELP, .given = (variable)}
/* clang-format on */

/** States a consequence, and asks whether to continue. 0, or a status after a complaint. */
int confirm(bool yes, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** Does this command of a service ask, and therefore take --yes? */
bool confirm_applies(const char *command);
/** confirm() for such a command, whose line is in u; 0 for any other. */
int confirm_command(const char *command, const struct usage *u);

#endif
