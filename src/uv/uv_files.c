/* uv_files.c - whole files by the paths that users write (mosaik/files.h). Any thread may call. */
#include "uv/uv_env.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mosaik/files.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int files_base(struct mk_env *e, unsigned flags)
{
    return (flags & MK_FILES_OWN) != 0 ? mk_uv_env_of(e)->dirfd : AT_FDCWD;
}

static int files_fail(const char *path, struct mk_fault *reterr)
{
    int err = errno == ENOSPC || errno == EDQUOT ? MK_ENOSPACE : MK_EIO;

    return mk_fault(reterr, errno == ENOENT ? MK_ENOTFOUND : err, "%s: %s", path, strerror(errno));
}

static bool files_take(int fd, struct mk_buf *out, size_t size)
{
    size_t have = 0;

    mk_buf_reserve(out, size);
    while (have < size) {
        ssize_t n = read(fd, out->p + out->n + have, size - have);

        if (n == 0)
            break;
        if (n < 0 && errno != EINTR)
            return false;
        have += n > 0 ? (size_t)n : 0;
    }
    out->n += have;
    return true;
}

static int files_read(struct mk_env *e, struct mk_buf *out, const char *path, unsigned flags,
                      size_t max, struct mk_fault *reterr)
{
    int rv = 0, fd = openat(files_base(e, flags), path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat st;

    if (fd < 0)
        return files_fail(path, reterr);
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
        rv = mk_fault(reterr, MK_EINVALID, "%s: not a regular file", path);
    else if ((flags & MK_FILES_SECRET) != 0 && !mk_files_is_private(st.st_mode, st.st_uid))
        rv = mk_fault(reterr, MK_EINVALID, "%s: others may read this secret; make it 0600", path);
    else if ((uint64_t)st.st_size > max)
        rv = mk_fault(reterr, MK_ELIMIT, "%s: larger than %zu bytes", path, max);
    else if (!files_take(fd, out, (size_t)st.st_size))
        rv = files_fail(path, reterr);
    close(fd);
    return rv;
}

/** Makes the name of a file or folder durable. */
static bool files_sync_name(int base, const char *path)
{
    const char *slash = strrchr(path, '/');
    char folder[PATH_MAX];
    bool synced;
    int fd;

    snprintf(folder, sizeof folder, "%.*s.", slash != NULL ? (int)(slash - path) + 1 : 0, path);
    fd = openat(base, folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    synced = fsync(fd) == 0;
    close(fd);
    return synced;
}

static bool files_make_folders(int base, char *path)
{
    bool made = true;

    for (char *slash = path; made && (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        made = mkdirat(base, path, 0755) == 0 ? files_sync_name(base, path) : errno == EEXIST;
        *slash = '/';
    }
    return made;
}

static bool files_put(int fd, struct mk_bytes content)
{
    for (size_t done = 0; done < content.n;) {
        ssize_t n = write(fd, content.p + done, content.n - done);

        if (n < 0 && errno != EINTR)
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return fdatasync(fd) == 0;
}

static int files_write(struct mk_env *e, const char *path, unsigned flags, struct mk_bytes content,
                       struct mk_fault *reterr)
{
    int fd, rv = 0, base = files_base(e, flags);
    char temporary[PATH_MAX];
    struct stat st;

    if (fstatat(base, path, &st, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISREG(st.st_mode))
        return mk_fault(reterr, MK_EINVALID, "%s: not a regular file", path);
    /* Several processes may write one path. */
    if (snprintf(temporary, sizeof temporary, "%s.%d.new", path, gettid()) >= PATH_MAX)
        return mk_fault(reterr, MK_EINVALID, "%.200s: the path is too long", path);
    if (!files_make_folders(base, temporary))
        return files_fail(path, reterr);
    unlinkat(base, temporary, 0);
    fd = openat(base, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                (flags & MK_FILES_SECRET) != 0 ? 0600 : 0644);
    if (fd < 0)
        return files_fail(path, reterr);
    if (!files_put(fd, content) || renameat(base, temporary, base, path) != 0 ||
        !files_sync_name(base, path)) {
        rv = files_fail(path, reterr);
        unlinkat(base, temporary, 0);
    }
    close(fd);
    return rv;
}

static void files_remove(struct mk_env *e, const char *path, unsigned flags)
{
    if (unlinkat(files_base(e, flags), path, 0) != 0 && errno == EISDIR)
        unlinkat(files_base(e, flags), path, AT_REMOVEDIR);
}

const struct mk_files_ops mk_uv_files = {files_read, files_write, files_remove};
