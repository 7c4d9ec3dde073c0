/* prompt.c - see prompt.h. */
#include "prompt.h"

bool coa_prompt_read_yes(FILE *terminal)
{
    const int first = getc(terminal);

    for (int c = first; c != '\n' && c != EOF;)
        c = getc(terminal);
    return first == 'y' || first == 'Y';
}
