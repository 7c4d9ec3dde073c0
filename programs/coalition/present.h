/* present.h - host/present.h for the paths that a command line names. */
#ifndef PROGRAMS_PRESENT_H
#define PROGRAMS_PRESENT_H

#include "host/present.h"
#include "program.h"

/** path: a node's directory or file, or the directory of `up`. Anything else has no releases. It
 * prints nothing. End with generations_done(). */
void generations_read(struct generations *ret, const char *path);
/** present_load() for a node's directory or its node file. */
[[nodiscard]] int present_read(struct present *ret, const char *path, struct mk_fault *reterr);
/** p->file as commands read it: with the present file of each such member, and with the later hosts
 * and the node itself in `peers`. The edits exist only in this process (overlay.h). */
const char *present_view(struct present *p);

#endif
