/* durable.c - see the header. */
#include "durable.h"

#include <internal/output.h>
#include <mosaik/files.h>
#include <mosaik/gitignore.h>

#include <sys/stat.h>
#include <unistd.h>

int durable_sync_parent(const char *path)
{
    return mk_files_sync_name(path) ? 0 : -1;
}

int mkdir_durably(const char *path, unsigned mode)
{
    return mkdir(path, mode) == 0 ? durable_sync_parent(path) : -1;
}

/* A folder that is missing is a mistake in the command line. */
static int durable_error(int err)
{
    return err == MK_ENOTFOUND ? MK_EINVALID : err;
}

int write_file(const char *path, struct mk_bytes content, unsigned mode, struct mk_fault *reterr)
{
    return durable_error(mk_files_store(path, MK_FILES_SPARE_SECRETS, mode, content, reterr));
}

int write_secret(const char *path, struct mk_bytes content, struct mk_fault *reterr)
{
    const int rv = mk_files_store(path, MK_FILES_NEW, 0600, content, reterr);

    if (rv != 0 || mk_gitignore_path(path))
        return durable_error(rv);
    unlink(path);
    return mk_fault(reterr, MK_EINVALID,
                    "%s: git would take this secret, since neither .git/info/exclude nor a "
                    ".gitignore beside it can be written; name a path outside the checkout",
                    path);
}
