/* files.h - what the rest of a member needs of its file store (internal/filestore.h). */
#ifndef GROUP_FILES_FILES_H
#define GROUP_FILES_FILES_H

#include "group/group.h"
#include "group/parts/parts.h"

#include <internal/filestore.h>

/** Sets *ret to NULL if the machine has no file hooks. MK_EIO: the folder cannot be read. */
int mk_filestore_open(struct mk_group *g, struct mk_filestore **ret, struct mk_fault *reterr);
void mk_filestore_close(struct mk_filestore *s); /* NULL is fine */
/** Lent until the group closes; may be NULL. */
struct mk_filestore *mk_group_filestore(const struct mk_group *g);
/** Frees its forks of the maps. Files keep their names until it reads the next state. s may be
 * NULL. */
void mk_filestore_release_maps(struct mk_filestore *s);

enum mk_roster_step {
    MK_ROSTER_ACCEPT, /* new peers will get the time to fetch */
    MK_ROSTER_LOG,
};
/** As the leader: will the next roster have each file that a leaving member can still give?
 * s may be NULL. MK_EREFUSED with the reason. */
[[nodiscard]] int mk_filestore_check_roster(struct mk_filestore *s, const struct mk_roster *next,
                                            enum mk_roster_step step, struct mk_fault *reterr);

/** Has it still to fetch what it lacked when it started? Files that come later do not count, or a
 * busy member would never be ready for long. s may be NULL. */
bool mk_filestore_is_catching_up(struct mk_filestore *s);
/** 0: the files that had lost their names by then are durably gone. MK_EINUSE: not yet; MK_EIO.
 * s may be NULL. */
int mk_filestore_purged(struct mk_filestore *s, uint64_t before_ns);
/** A warning for the log that was not given yet; false: there is none. s may be NULL. */
bool mk_filestore_news(struct mk_filestore *s, struct mk_fault *ret);

#endif
