/* committee_print.h - the lines below the verdict of `coalition committee`. */
#ifndef PROGRAM_COMMITTEE_PRINT_H
#define PROGRAM_COMMITTEE_PRINT_H

#include "health.h"

/** m is an item of "members", as h->best reports them. */
void committee_print_member(const struct health *h, const json_t *m);
/** The steps of the last changes, in the order of the members' clocks. */
void committee_print_course(const json_t *course);

#endif
