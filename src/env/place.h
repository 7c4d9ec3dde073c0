/* place.h - what a later start of this process would find where the env's files were.
 *
 * An env holds its directory and its files open, so it goes on reading and writing them after they
 * were deleted or moved. These calls go by the path that the directory had when it was opened. */
#ifndef ENV_PLACE_H
#define ENV_PLACE_H

#include "env/env.h"

/** The same for as long as a file is neither replaced nor written. */
struct mk_file_stamp {
    uint64_t inode, size, written_s;
};

/** A small file of the directory, and its bytes as they are on disk. */
struct mk_place_sign {
    const char *path;
    struct mk_bytes content;
};

struct mk_place_ops {
    int (*look)(struct mk_env *e, struct mk_file_stamp *ret, const char *path,
                struct mk_file *held);
    int (*leave)(struct mk_env *e, const char *name, struct mk_bytes content,
                 struct mk_place_sign sign);
};

/** False in a world whose files only the env itself can change. The rest must not be called then.
 */
bool mk_place_is_known(const struct mk_env *e);
/** Looks at a path, or with "" at the directory. held may be NULL, and so may ret. MK_ENOTFOUND:
 * nothing is there; MK_EEXISTS: it is not the file `held`, or not the env's directory; MK_EIO: the
 * system does not say. */
int mk_place_look(struct mk_env *e, struct mk_file_stamp *ret, const char *path,
                  struct mk_file *held);
/** Durably writes a file there, unencrypted. It makes the directory again, but not its parents. If
 * the parent was replaced, the place may be somebody else's by now. It then writes only where it
 * finds the sign, and otherwise returns MK_EEXISTS. */
int mk_place_leave(struct mk_env *e, const char *name, struct mk_bytes content,
                   struct mk_place_sign sign);

#endif
