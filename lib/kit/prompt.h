/* prompt.h - the functions that ask a person a yes-or-no question, or warn before one. */
#ifndef KIT_PROMPT_H
#define KIT_PROMPT_H

#include <internal/tolerance.h>

#include <stdbool.h>
#include <stdio.h>

/** Prints the question and the choices on standard error, and reads one whole line of `answers`.
 * True only for y or yes, in any case and with any blanks around it. */
bool coa_prompt_ask(FILE *answers, const char *question);

/** Calls `print` with each warning about the change from `now` to `next`. The line has no line
 * break, and is lent until `print` returns. */
void coa_prompt_warn(const struct mk_tolerance *now, const struct mk_tolerance *next,
                     void (*print)(void *arg, struct mk_str line), void *arg);

#endif
