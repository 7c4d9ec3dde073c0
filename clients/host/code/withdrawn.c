/* withdrawn.c - see withdrawn.h. */
#include "host/code/withdrawn.h"
#include "host/code/code.h"

#include <mosaik/text.h>

static const char *withdrawn_path(struct mk_arena *a, const char *node_file,
                                  const struct mk_id *hash)
{
    const char *name = mk_arena_printf(a, CODE_FOLDER "/%s" CODE_WITHDRAWN_EXTENSION, MK_HEX(hash));

    return mk_files_beside(a, node_file, mk_str_of(name));
}

bool code_is_withdrawn(struct host_io *io, const char *node_file, const struct mk_id *hash)
{
    struct mk_arena a = {0};
    const bool is = io_has(io, withdrawn_path(&a, node_file, hash));

    mk_arena_done(&a);
    return is;
}

int code_set_withdrawn(struct host_io *io, const char *node_file, const struct mk_id *hash,
                       bool withdrawn, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *path = withdrawn_path(&a, node_file, hash);
    int rv = 0;

    if (withdrawn) {
        rv = io_write(io, path, MK_BYTES("", 0), reterr);
    } else {
        mk_files_remove(io->files, path, 0);
        if (io_has(io, path))
            rv = mk_fault(reterr, MK_EIO, "%s cannot be deleted; check its folder's owner", path);
    }
    mk_arena_done(&a);
    return rv;
}
