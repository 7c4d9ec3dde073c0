/* prompt.h - the functions that ask a person a yes-or-no question. */
#ifndef KIT_PROMPT_H
#define KIT_PROMPT_H

#include <stdbool.h>
#include <stdio.h>

/** Prints the question and the choices on standard error, and reads one whole line of `answers`.
 * True only for y or yes, in any case and with any blanks around it. */
bool coa_prompt_ask(FILE *answers, const char *question);
/** The same, but an empty line also means yes. The end of the input does not. */
bool coa_prompt_offer(FILE *answers, const char *question);

#endif
