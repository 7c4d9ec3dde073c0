/* status_print.h - a node's status as text. */
#ifndef PROGRAMS_STATUS_PRINT_H
#define PROGRAMS_STATUS_PRINT_H

#include "present.h"

#define STATUS_NAME_MAX (MK_NAME_MAX + MK_ID_HEX)

enum status_detail {
    STATUS_BRIEF, /* one line, and what needs attention that its committees' lines do not say */
    STATUS_USUAL,
    STATUS_VERBOSE, /* full ids, and retired components whose rotation is known to be complete */
};

/** node: as health_node() gives it. */
void status_print_node(const json_t *node, enum status_detail detail, const struct present *own);
/** As in the log: the start of the deployment tells components of one name apart. Returns out. */
const char *status_name_among(const json_t *component, const json_t *all,
                              char out[STATUS_NAME_MAX]);
/** Prints a warning for each of a component's `caps` that is full or nearly so. */
void status_print_tight_caps(const json_t *spanned);

#endif
