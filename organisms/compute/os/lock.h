/* lock.h - lock files, which the system releases when their process dies. */
#ifndef ORGANISMS_COMPUTE_OS_LOCK_H
#define ORGANISMS_COMPUTE_OS_LOCK_H

#include <mosaik/error.h>

/** Creates a private folder and locks the file `path` in it. MK_EEXISTS: it is held; MK_EIO. */
int compute_lock_take(int *ret_fd, const char *folder, const char *path, struct mk_fault *reterr);
/** Removes the file, too. */
void compute_lock_release(int fd, const char *path);

#endif
