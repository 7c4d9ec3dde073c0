/* folder.h - what the door needs of the file system besides mosaik/files.h. */
#ifndef DOOR_FOLDER_H
#define DOOR_FOLDER_H

#include "gateway/data/text.h"

bool door_path_exists(const char *path);
/** A number that differs between processes of other network namespaces or proxy variables. */
uint64_t door_network_view(void);
/** The path as it is from any working directory; lent from a. */
const char *door_path_absolute(struct mk_arena *a, const char *path);
/** Makes a folder for its owner alone; an empty one may be there. MK_EEXISTS, MK_EINVALID. */
int door_folder_make(const char *path, struct mk_fault *reterr);
/** The same for a directory of keys. If it is new, git ignores all of it. Also MK_EIO. */
int door_folder_make_secret(const char *path, struct mk_fault *reterr);
/** Call it before writing to an agent's or a host's directory. MK_EREFUSED: it is another user's,
 * who could not read the new files. */
[[nodiscard]] int door_folder_check_user(const char *path, struct mk_fault *reterr);
/** The paths in a folder that are not hidden, as a sorted list; given. Empty without the folder. */
json_t *door_folder_list(const char *path);

#endif
