/* rule_output.h - carries what WebAssembly rules print through the members' logs to `up`. */
#ifndef PROGRAMS_RULE_OUTPUT_H
#define PROGRAMS_RULE_OUTPUT_H

#include <stdbool.h>

/** In a member of `up`: writes the output to its log from now on. */
void rule_output_log(void);
/** In `up`: prints a line of a log on standard error, unless another member has supplied it. False:
 * the line is not a rule's output. */
bool rule_output_show(const char *member, const char *line);

#endif
