/* gitignore.h - keeps secrets out of `git add -A`, also in a repository that is created later.
 *
 * A directory that the program creates gets its own .gitignore, which moves with it. Any other
 * secret is listed by its exact path: inside a working tree in .git/info/exclude, and in a
 * .gitignore beside it where that would not be enough. None of a user's own files is hidden. The
 * functions of files.h do that for every new secret. All calls block, use the real file system, and
 * may be repeated. They do not need git to be installed. */
#ifndef MOSAIK_GITIGNORE_H
#define MOSAIK_GITIGNORE_H

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/** For a directory that the caller has just created: git ignores all of it. False: see errno. */
bool mk_gitignore_new_directory(const char *directory);
/** The same for one that also gets public files: its .gitignore lists each secret by name. */
bool mk_gitignore_new_list(const char *directory);
/** Has git ignore the entries of an existing directory that match a glob, now and later. False:
 * the directory is in a working tree, and the rule could not be written. */
bool mk_gitignore_matching(const char *directory, const char *glob);
/** The same for exactly one file or directory, which need not exist yet. */
bool mk_gitignore_path(const char *path);
/** For a directory that an earlier release or a user created: has git ignore the files in it, and
 * in its subdirectories one level down, that have the format of one of this project's secrets. */
void mk_gitignore_existing(const char *directory);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_GITIGNORE_H */
