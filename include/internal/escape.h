/* escape.h - untrusted text as a part of a URL or of a command line. Not installed. */
#ifndef INTERNAL_ESCAPE_H
#define INTERNAL_ESCAPE_H

#include <mosaik/text.h>

/** Appends the text with %XX for each byte but ASCII letters, digits and those in `plain`. */
void mk_escape_percent(struct mk_buf *out, struct mk_str text, const char *plain);

#endif
