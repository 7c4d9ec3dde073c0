/* tmpfs.h - files without a disk. */
#ifndef INTERNAL_TMPFS_H
#define INTERNAL_TMPFS_H

#include <stdbool.h>

/** Is the file kept only in memory? false where the system cannot tell. */
bool mk_os_is_tmpfs(int fd);

#endif
