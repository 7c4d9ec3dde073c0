/* uv_gitignore.h - what uv_gitignore.c offers besides mosaik/gitignore.h. */
#ifndef UV_GITIGNORE_H
#define UV_GITIGNORE_H

#include <mosaik/text.h>

/** A pattern for exactly this path. A rule cannot spell a line break, so `?` stands for one. */
const char *mk_gitignore_escape(struct mk_arena *a, const char *path);
/** Whether a line of `rules` equals `rule` or matches `path`. It splits `rules` in place. Only
 * anchored rules match, which is the form that we write. */
bool mk_gitignore_covers(char *rules, const char *rule, const char *path);

/** mk_gitignore_path() for a secret that was only read. It edits no file of the user's, and creates
 * none outside a working tree. */
void mk_gitignore_found(const char *path);

#endif
