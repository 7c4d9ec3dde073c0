/* offline.h - the files of a state whose member need not run. */
#ifndef GROUP_FILES_OFFLINE_H
#define GROUP_FILES_OFFLINE_H

#include "state/state.h"

#include <internal/stored_files.h>

struct mk_file_place {
    struct mk_env *env; /* on a node's directory */
    const struct mk_id *deployment;
};

/** Verifies the files that the state names, but not those of the surfaces in `left_out` (bits).
 * Unless to.env is NULL, it copies the intact ones there, durably. Blocks. A missing file is only
 * counted. MK_ENOSPACE, MK_EIO: a copy could not be written. */
int mk_files_visit(struct mk_state *st, struct mk_stored_files *ret, struct mk_file_place from,
                   struct mk_file_place to, uint64_t left_out);

#endif
