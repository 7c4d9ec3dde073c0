/* files.h - whole files for drivers and commands: a key that the settings name, an archive.
 *
 * The calls block. They touch nothing but their arguments, so a driver makes them when it starts or
 * from the run of a mk_work (world.h). In the simulated world every path is on the node's disk. */
#ifndef MOSAIK_FILES_H
#define MOSAIK_FILES_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env;

/** A relative path is resolved in the loop's directory instead of the working directory. */
#define MK_FILES_OWN 1u
/** The file is written with mode 0600, and is not read if others may read it. */
#define MK_FILES_SECRET 2u
/** Writing fails with MK_EEXISTS if anything has that name. For a secret that was just drawn. */
#define MK_FILES_NEW 4u
/** Writing fails with MK_EINVALID if the file there holds a secret. For a path that a user typed.
 * Secrets are keys, seats and shares, and these in a private file: 32 bytes, a line of 32 or more
 * hex digits, a PEM private key, a keystore. */
#define MK_FILES_SPARE_SECRETS 8u

/** May a file with this mode and owner hold a secret? Only its owner may have access, except that
 * root's file may have mode 0440: that is how Kubernetes and systemd hand a secret to a service. */
bool mk_files_is_private(unsigned mode, unsigned owner);

/** Resolves path against folder, unless it is absolute or folder is NULL. Lent from a. */
const char *mk_files_join(struct mk_arena *a, const char *folder, struct mk_str path);
/** Resolves a path that a file names against that file's folder. Lent from a. */
const char *mk_files_beside(struct mk_arena *a, const char *file, struct mk_str path);

/** Is anything there? What cannot be examined counts as present. */
bool mk_files_exists(struct mk_env *e, const char *path, unsigned flags);

/** Appends a regular file to out, which grows once, so wiping it leaves no copy of a secret.
 * MK_ENOTFOUND; MK_ELIMIT: it has more than max bytes; MK_EINVALID: it is not a regular file, or is
 * a secret that others may read; MK_EIO. reterr names the path. */
MK_NODISCARD int mk_files_read(struct mk_env *e, struct mk_buf *out, const char *path,
                               unsigned flags, size_t max, struct mk_fault *reterr);
/** Replaces a file durably and atomically, and creates its parent folders. MK_EINVALID: something
 * other than a regular file is there; MK_ENOSPACE, MK_EIO. */
MK_NODISCARD int mk_files_write(struct mk_env *e, const char *path, unsigned flags,
                                struct mk_bytes content, struct mk_fault *reterr);
/** The same without a loop, with the mode of a new file, and in a folder that exists (else
 * MK_ENOTFOUND). */
MK_NODISCARD int mk_files_store(const char *path, unsigned flags, unsigned mode,
                                struct mk_bytes content, struct mk_fault *reterr);
/** Makes the name of a new file or folder durable, by syncing its folder. False: see errno. */
MK_NODISCARD bool mk_files_sync_name(const char *path);
/** Removes a file or an empty folder if it can. A crash may bring it back. */
void mk_files_remove(struct mk_env *e, const char *path, unsigned flags);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_FILES_H */
