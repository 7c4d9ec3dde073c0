/* escape.h - untrusted text as a part of a URL or of a command line. Not installed. */
#ifndef INTERNAL_ESCAPE_H
#define INTERNAL_ESCAPE_H

#include <mosaik/text.h>

/** Appends the text with %XX for each byte but ASCII letters, digits and those in `plain`. */
void mk_escape_percent(struct mk_buf *out, struct mk_str text, const char *plain);
/** Appends the text in single quotes, as one word for /bin/sh. */
void mk_escape_sh(struct mk_buf *out, struct mk_str text);
/** The same, also for fish, which reads two backslashes in quotes as one. */
void mk_escape_any_shell(struct mk_buf *out, struct mk_str text);

#endif
