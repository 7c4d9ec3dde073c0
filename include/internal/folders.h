/* folders.h - what mosaik/files.h lacks for code that looks through a user's folders. */
#ifndef INTERNAL_FOLDERS_H
#define INTERNAL_FOLDERS_H

#include <mosaik/files.h>

struct mk_files_entry {
    const char *name;
    bool is_regular; /* false also for a link, and where the file system does not say */
};
struct mk_files_entries {
    const struct mk_files_entry *v;
    size_t n;
};
/** Sorted by name, and lent from a. A folder that cannot be read has none. */
struct mk_files_entries mk_files_list(struct mk_env *e, const char *folder, struct mk_arena *a);
/** Unlike mk_files_exists() it opens nothing, and what cannot be examined counts as absent. */
bool mk_files_has(struct mk_env *e, const char *path);
/** This machine's files, for a command that has no loop; static. Use it only with mk_files_*(), and
 * without MK_FILES_OWN. */
struct mk_env *mk_files_env(void);

#endif
