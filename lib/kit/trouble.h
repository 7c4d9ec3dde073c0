/* trouble.h - reports a trouble once, however often it repeats. */
#ifndef KIT_TROUBLE_H
#define KIT_TROUBLE_H

#include <mosaik/error.h>

#include <stdbool.h>

/** Keeps `why` in *last. True if it differs from what was there: the caller then reports it. To
 * have the same trouble reported again, empty the text of *last. */
bool coa_trouble_note(struct mk_fault *last, const char *why);

#endif
