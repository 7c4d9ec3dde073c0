/* prompt.h - a person's answer to a question that ends with [y/N]. */
#ifndef KIT_PROMPT_H
#define KIT_PROMPT_H

#include <stdbool.h>
#include <stdio.h>

/** Reads a whole line. True if it begins with y or Y. */
bool coa_prompt_read_yes(FILE *terminal);

#endif
