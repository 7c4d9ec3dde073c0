/* durable.c - see the header.
 *
 * A file is written and synced under a temporary name, gets its own name, and then its folder is
 * synced: a name is part of the folder, and syncing the file does not save it. */
#include "durable.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int durable_write_all(int fd, struct mk_bytes b)
{
    while (b.n > 0) {
        ssize_t n = write(fd, b.p, b.n);

        if (n < 0 && errno != EINTR)
            return -1;
        if (n > 0) {
            b.p += n;
            b.n -= (size_t)n;
        }
    }
    return fsync(fd);
}

/** May PATH be replaced? Not a device or a link, which rename would put away, and not a key. */
static int durable_check_replaceable(const char *path, struct mk_fault *reterr)
{
    static const char magic[] = "mosaik-ed25519-key-";
    char head[sizeof magic - 1];
    struct stat st;
    ssize_t n;
    int fd;

    if (lstat(path, &st) != 0)
        return 0;
    if (!S_ISREG(st.st_mode))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: it exists and is not a regular file; name another", path);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    n = read(fd, head, sizeof head);
    close(fd);
    if (n == (ssize_t)sizeof head && memcmp(head, magic, sizeof head) == 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: it holds a key, which is never overwritten; name another file", path);
    return 0;
}

/* A folder that may not be read, or whose file system has no such sync, cannot be helped. */
int durable_sync_parent(const char *path)
{
    char copy[PATH_MAX];
    int fd, rv;

    snprintf(copy, sizeof copy, "%s", path);
    fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno == EACCES ? 0 : -1;
    rv = fsync(fd) == 0 || errno == EINVAL ? 0 : -1;
    close(fd);
    return rv;
}

int mkdir_durably(const char *path, unsigned mode)
{
    return mkdir(path, mode) == 0 ? durable_sync_parent(path) : -1;
}

/* NFS has no RENAME_NOREPLACE, and FAT has no links. */
static int durable_rename_new(const char *from, const char *to)
{
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
        return 0;
    return errno != EEXIST && link(from, to) == 0 ? unlink(from) : -1;
}

/* fd is what opening the temporary file gave. */
static int durable_publish(int fd, const char *temporary, const char *path, struct mk_bytes content,
                           int (*move)(const char *from, const char *to), struct mk_fault *reterr)
{
    int rv;

    if (fd < 0)
        return mk_fault(reterr, errno == ENOENT || errno == ENOTDIR ? MK_EINVALID : MK_EIO,
                        "%s: %s", path, strerror(errno));
    rv = durable_write_all(fd, content);
    if (close(fd) == 0 && rv == 0 && move(temporary, path) == 0 && durable_sync_parent(path) == 0)
        return 0;
    rv = mk_fault(reterr, errno == EEXIST ? MK_EEXISTS : MK_EIO, "%s: %s", path, strerror(errno));
    unlink(temporary);
    return rv;
}

int write_file(const char *path, struct mk_bytes content, unsigned mode, struct mk_fault *reterr)
{
    char temporary[PATH_MAX];
    int rv = durable_check_replaceable(path, reterr);

    if (rv != 0)
        return rv;
    if (snprintf(temporary, sizeof temporary, "%s.new", path) >= (int)sizeof temporary)
        return mk_fault(reterr, MK_EINVALID, "%s: the path is too long; use a shorter one", path);
    unlink(temporary);
    return durable_publish(open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode),
                           temporary, path, content, rename, reterr);
}

int write_secret(const char *path, struct mk_bytes content, struct mk_fault *reterr)
{
    char temporary[PATH_MAX];

    if (access(path, F_OK) == 0)
        return mk_fault(reterr, MK_EEXISTS,
                        "%s: it already exists; a key is never overwritten, so name a new file",
                        path);
    if (snprintf(temporary, sizeof temporary, "%s.XXXXXX", path) >= (int)sizeof temporary)
        return mk_fault(reterr, MK_EINVALID, "%s: the path is too long; use a shorter one", path);
    return durable_publish(mkostemp(temporary, O_CLOEXEC), temporary, path, content,
                           durable_rename_new, reterr);
}
