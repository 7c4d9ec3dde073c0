/* durable.h - files and folders that survive a power cut once the call has returned. */
#ifndef PROGRAMS_DURABLE_H
#define PROGRAMS_DURABLE_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

/** Writes a file anew, whole or not at all; never over a secret. MK_EINVALID: the path;
 * MK_ENOSPACE, MK_EIO. */
[[nodiscard]] int write_file(const char *path, struct mk_bytes content, unsigned mode,
                             struct mk_fault *reterr);
/** The same for a new file of mode 0600. MK_EEXISTS: something has that name, and stays.
 * MK_EINVALID also if git cannot be made to ignore it. */
[[nodiscard]] int write_secret(const char *path, struct mk_bytes content, struct mk_fault *reterr);
/** As mkdir(2): 0, or -1 and errno. */
int mkdir_durably(const char *path, unsigned mode);
/** Syncs the folder that holds path: 0, or -1 and errno. */
[[nodiscard]] int durable_sync_parent(const char *path);

#endif
