/* status_print.h - a node's status as text. */
#ifndef PROGRAMS_STATUS_PRINT_H
#define PROGRAMS_STATUS_PRINT_H

#include "program.h"

/** node: as health_node() gives it. Ids have 16 digits, unless verbose. */
void status_print_node(const json_t *node, bool verbose);
/** Prints a warning for each of a component's `caps` that is full or nearly so. */
void status_print_tight_caps(const json_t *spanned);

#endif
