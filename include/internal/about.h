/* about.h - authors' descriptions (docs/reference/calls.md#descriptions). It is not installed.
 *
 * A service's `about` holds them all: its own sentence, and then for each described part the mark,
 * "surface", "command" or "query", a tab, the name, a tab and the text. In this form they pass
 * through the released interfaces of bindings and WebAssembly modules. The kinds "command defaults"
 * and "query defaults" carry a call's defaults (calls.h) in the same way. */
#ifndef INTERNAL_ABOUT_H
#define INTERNAL_ABOUT_H

#include <mosaik/bytes.h>

struct coa_service;

#define COA_ABOUT_MARK '\x1e'
#define COA_ABOUT_MAX 1000u /* bytes of a line */

/** Appends the description of a part, unless text is NULL. */
void coa_about_put(struct mk_buf *out, const char *kind, const char *name, const char *text);
/** The service's own sentence, as it was written; lent from s, which may be NULL. */
struct mk_str coa_about_own(const struct coa_service *s);

/** The text of a part, as it was written; lent from s, which may be NULL. Empty: it has none. */
struct mk_str coa_about_text(const struct coa_service *s, const char *kind, struct mk_str name);

/** A text as one line that a terminal can show, cut to the limit; lent from a. It may still hold
 * any markup. NULL if the text is blank. */
const char *coa_about_line(struct mk_str text, struct mk_arena *a);
/** That line for a part of s, which may be NULL. */
const char *coa_about_part(const struct coa_service *s, const char *kind, struct mk_str name,
                           struct mk_arena *a);

#endif
