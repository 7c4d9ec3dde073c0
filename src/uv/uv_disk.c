/* Files below one directory, held by its descriptor: renaming that directory or
 * changing the process's own does not move them. The data path is mk_uv_disk_write_sync():
 * pwrite and fdatasync on a disk thread, unless the file is in memory. Everything else blocks and
 * is for opening.
 *
 * A failed fdatasync is final: the kernel may have dropped the pages and would answer
 * the next one with success. So the status goes to the owner, who stops using the file. */
#include "uv/uv_env.h"

#include "base/assert.h"
#include "uv/uv_unlink.h"

#include <internal/libc.h>
#include <internal/os.h>
#include <internal/tmpfs.h>
#include <mosaik/gitignore.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

struct mk_uv_file {
    struct mk_file base; /* first */
    int fd;
    struct mk_uv_bulk reads, writes; /* where base.bulk says so */
    struct mk_uv_job job;            /* at most one write in flight */
    struct mk_write_sync *req;
    int dir_fd; /* of a request that syncs a directory; -1: it could not be opened */
    int status;
    bool is_probed, is_in_memory;  /* set by the disk thread, with the first write */
    struct mk_uv_deferred on_loop; /* a write that needs no thread */
};

static struct mk_uv_file *disk_file_of(struct mk_file *f)
{
    return mk_container_of(f, struct mk_uv_file, base);
}

int mk_uv_file_fd(struct mk_file *f)
{
    return disk_file_of(f)->fd;
}

static int disk_sync_fd(int fd, bool data_only)
{
    const int rv = data_only ? mk_os_sync_data(fd) : mk_os_sync(fd);

    return rv == 0 ? 0 : mk_uv_errno(errno);
}

/* A directory that was made just now is durable once its parent is: else a power cut may leave
 * nothing of a member that has acknowledged writes, however well those were synced. */
static int disk_parent_sync(int dirfd)
{
    int fd = openat(dirfd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC), rv;

    if (fd < 0)
        return mk_uv_errno(errno);
    rv = disk_sync_fd(fd, /* data_only= */ false);
    close(fd);
    return rv;
}

int mk_uv_disk_open_dir(struct mk_uv_env *e, const char *dir, struct mk_fault *reterr)
{
    bool made = mkdir(dir, 0700) == 0;
    struct stat parent;
    int rv;

    if (!made && errno != EEXIST)
        return mk_fault(reterr, mk_uv_errno(errno), "cannot make %s: %s", dir, strerror(errno));
    e->dirfd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (e->dirfd < 0)
        return mk_fault(reterr, mk_uv_errno(errno), "cannot open %s: %s", dir, strerror(errno));
    if (realpath(dir, e->dir) == NULL)
        snprintf(e->dir, sizeof e->dir, "%s", dir);
    e->parent_inode = fstatat(e->dirfd, "..", &parent, 0) == 0 ? parent.st_ino : 0;
    rv = made ? disk_parent_sync(e->dirfd) : 0;
    if (rv == 0)
        return 0;
    close(e->dirfd);
    e->dirfd = -1;
    return mk_fault(reterr, rv, "cannot sync the folder of %s: %s", dir, mk_strerror(rv));
}

int mk_uv_file_open(struct mk_env *base, struct mk_file **ret, const char *path,
                    enum mk_open_mode mode)
{
    struct mk_uv_env *e = mk_uv_env_of(base);
    struct mk_uv_file *f;
    int flags = O_CLOEXEC | O_NOFOLLOW, fd;

    if (e->dirfd < 0)
        return MK_ENOTSUP;
    switch (mode) {
    case MK_OPEN_READ:
        flags |= O_RDONLY;
        break;
    case MK_OPEN_WRITE:
        flags |= O_RDWR;
        break;
    case MK_OPEN_CREATE:
        flags |= O_RDWR | O_CREAT | O_EXCL;
        break;
    }
    fd = mk_uv_reserve_open(e, path, flags);
    if (fd < 0)
        return fd;
    f = mk_alloc(sizeof(*f));
    f->base.env = base;
    f->fd = fd;
    *ret = &f->base;
    return 0;
}

void mk_uv_file_close(struct mk_file *base)
{
    struct mk_uv_file *f = disk_file_of(base);

    MK_ASSERT(f->req == NULL);
    mk_uv_bulk_done(&f->reads);
    mk_uv_bulk_done(&f->writes);
    close(f->fd);
    mk_uv_reserve_fill(mk_uv_env_of(base->env));
    mk_free(f);
}

int mk_uv_file_size(struct mk_file *f, uint64_t *ret)
{
    struct stat st;

    if (fstat(disk_file_of(f)->fd, &st) != 0)
        return mk_uv_errno(errno);
    *ret = (uint64_t)st.st_size;
    return 0;
}

int mk_uv_file_read(struct mk_file *f, void *out, size_t n, uint64_t off, size_t *ret_n)
{
    struct mk_uv_file *file = disk_file_of(f);
    size_t done = f->bulk ? mk_uv_bulk_read(&file->reads, file->fd, out, n, off) : 0;

    while (done < n) {
        ssize_t got = pread(file->fd, (uint8_t *)out + done, n - done, (off_t)(off + done));

        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return mk_uv_errno(errno);
        if (got == 0)
            break;
        done += (size_t)got;
    }
    *ret_n = done;
    return 0;
}

/* Linux sizes a folio of the page cache by the write that creates it, and each later write or sync
 * walks all blocks of its folio. A log that was zeroed in large writes would pay for that with
 * every small append. */
#define WRITE_BYTES_MAX (64u << 10)

static int disk_fd_write(int fd, const uint8_t *p, size_t n, uint64_t off)
{
    while (n > 0) {
        ssize_t put = pwrite(fd, p, n < WRITE_BYTES_MAX ? n : WRITE_BYTES_MAX, (off_t)off);

        if (put < 0 && errno == EINTR)
            continue;
        if (put <= 0)
            return put < 0 ? mk_uv_errno(errno) : MK_EIO;
        p += put;
        n -= (size_t)put;
        off += (uint64_t)put;
    }
    return 0;
}

int mk_uv_file_write(struct mk_file *f, const void *p, size_t n, uint64_t off)
{
    struct mk_uv_file *file = disk_file_of(f);
    const size_t done = f->bulk ? mk_uv_bulk_write(&file->writes, file->fd, p, n, off) : 0;

    return disk_fd_write(file->fd, (const uint8_t *)p + done, n - done, off + done);
}

int mk_uv_file_truncate(struct mk_file *f, uint64_t size)
{
    return ftruncate(disk_file_of(f)->fd, (off_t)size) == 0 ? 0 : mk_uv_errno(errno);
}

int mk_uv_file_sync(struct mk_file *f)
{
    return disk_sync_fd(disk_file_of(f)->fd, /* data_only= */ true);
}

int mk_uv_disk_rename(struct mk_env *base, const char *from, const char *to)
{
    int d = mk_uv_env_of(base)->dirfd;

    if (d < 0)
        return MK_ENOTSUP;
    return renameat(d, from, d, to) == 0 ? 0 : mk_uv_errno(errno);
}

int mk_uv_disk_unlink(struct mk_env *base, const char *path)
{
    int d = mk_uv_env_of(base)->dirfd;

    if (d < 0)
        return MK_ENOTSUP;
    if (mk_uv_unlink(d, path) == 0)
        return 0;
    if (errno == EISDIR && unlinkat(d, path, AT_REMOVEDIR) == 0)
        return 0;
    return errno == ENOTEMPTY ? MK_EEXISTS : mk_uv_errno(errno);
}

int mk_uv_disk_mkdir(struct mk_env *base, const char *path)
{
    int d = mk_uv_env_of(base)->dirfd;
    struct stat st;

    if (d < 0)
        return MK_ENOTSUP;
    if (mkdirat(d, path, 0700) == 0)
        return 0;
    if (errno != EEXIST)
        return mk_uv_errno(errno);
    return fstatat(d, path, &st, 0) == 0 && S_ISDIR(st.st_mode) ? 0 : MK_EEXISTS;
}

static int disk_dir_open(struct mk_env *base, const char *path, int *ret)
{
    int d = mk_uv_env_of(base)->dirfd;

    if (d < 0)
        return MK_ENOTSUP;
    d = mk_uv_reserve_open(mk_uv_env_of(base), *path == 0 ? "." : path,
                           O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (d < 0)
        return d;
    *ret = d;
    return 0;
}

int mk_uv_disk_dir_sync(struct mk_env *base, const char *path)
{
    int d = -1, rv = disk_dir_open(base, path, &d);

    if (rv != 0)
        return rv;
    rv = disk_sync_fd(d, /* data_only= */ false);
    close(d);
    mk_uv_reserve_fill(mk_uv_env_of(base));
    return rv;
}

static int disk_name_cmp(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* The names, sorted; each and the array are given (mk_free), also where *ret_status says that
 * they are not all. */
static size_t disk_dir_names(DIR *d, char ***ret, int *ret_status)
{
    char **names = NULL;
    size_t n = 0;
    struct dirent *de;

    for (errno = 0; (de = readdir(d)) != NULL; errno = 0) {
        if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
            continue;
        names = mk_realloc(names, (n + 1) * sizeof(*names));
        names[n++] = mk_strdup(de->d_name);
    }
    *ret_status = errno == 0 ? 0 : MK_EIO;
    if (n > 0)
        mk_sort(names, n, sizeof(*names), disk_name_cmp);
    *ret = names;
    return n;
}

int mk_uv_disk_dir_list(struct mk_env *base, const char *path,
                        void (*cb)(void *arg, const char *name), void *arg)
{
    int fd = -1, rv = disk_dir_open(base, path, &fd);
    char **names;
    size_t n;
    DIR *d;

    if (rv != 0)
        return rv;
    d = fdopendir(fd);
    if (d == NULL) {
        close(fd);
        return MK_EIO;
    }
    n = disk_dir_names(d, &names, &rv);
    closedir(d);
    mk_uv_reserve_fill(mk_uv_env_of(base));
    for (size_t i = 0; i < n; i++) {
        if (rv == 0)
            cb(arg, names[i]);
        mk_free(names[i]);
    }
    mk_free(names);
    return rv;
}

/* NFS passes an exclusive lock on to its server only for a file that is open for writing. */
static int disk_dir_lock_holder(struct mk_uv_env *e)
{
    if (!mk_os_is_nfs(e->dirfd))
        return e->dirfd;
    if (e->lockfd < 0)
        e->lockfd = openat(e->dirfd, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    return e->lockfd;
}

/* A node's log and its drivers' notes can hold secrets. The directory may be shared with a user's
 * files, so only the node's own entries are named. */
static void disk_ignore_store(const struct mk_uv_env *e)
{
    static const char *const names[] = {"log", "snap", "notes", "damaged", "journal", "files"};

    for (size_t i = 0; i < MK_COUNT(names); i++)
        mk_gitignore_matching(e->dir, names[i]);
}

int mk_uv_disk_dir_lock(struct mk_env *base)
{
    struct mk_uv_env *e = mk_uv_env_of(base);

    if (e->dirfd < 0)
        return MK_ENOTSUP;
    disk_ignore_store(e);
    if (flock(disk_dir_lock_holder(e), LOCK_EX | LOCK_NB) == 0)
        return 0;
    return errno == EWOULDBLOCK ? MK_EINUSE : MK_EIO;
}

/* --- the data path ------------------------------------------------------------------ */

/* Even a fast disk is synced on a thread: any sync may be the one that hangs. */
static void disk_write_sync_run(struct mk_uv_job *j)
{
    struct mk_uv_file *f = mk_container_of(j, struct mk_uv_file, job);
    const uint8_t *p = f->req->p;
    size_t n = f->req->n, done = 0;

    if (!f->is_probed)
        f->is_in_memory = mk_os_is_tmpfs(f->fd);
    f->is_probed = true;
    if (f->base.bulk)
        done = mk_uv_bulk_write(&f->writes, f->fd, p, n, f->req->off);
    f->status = disk_fd_write(f->fd, p + done, n - done, f->req->off + done);
    if (f->status == 0)
        f->status = disk_sync_fd(f->fd, /* data_only= */ true);
    if (f->status == MK_ENOSPACE && errno == EFBIG)
        f->status = MK_ELIMIT;
    else if (f->status != 0 && f->status != MK_ENOSPACE)
        f->status = MK_EIO;
}

static void disk_write_sync_done(struct mk_uv_job *j)
{
    struct mk_uv_file *f = mk_container_of(j, struct mk_uv_file, job);
    struct mk_write_sync *w = f->req;

    f->req = NULL;
    mk_uv_env_of(f->base.env)->n_writes--;
    w->cb(w, f->status);
}

/* A file in memory has no disk that could hang, and a small write to it takes less time than waking
 * a thread. It runs in the next turn, so this turn's messages leave first. */
static void disk_write_on_loop(struct mk_uv_deferred *d)
{
    struct mk_uv_file *f = mk_container_of(d, struct mk_uv_file, on_loop);

    disk_write_sync_run(&f->job);
    disk_write_sync_done(&f->job);
}

static void disk_dir_sync_run(struct mk_uv_job *j)
{
    struct mk_uv_file *f = mk_container_of(j, struct mk_uv_file, job);

    if (f->dir_fd >= 0)
        f->status = disk_sync_fd(f->dir_fd, /* data_only= */ false);
}

static void disk_dir_sync_done(struct mk_uv_job *j)
{
    struct mk_uv_file *f = mk_container_of(j, struct mk_uv_file, job);

    if (f->dir_fd >= 0)
        close(f->dir_fd);
    mk_uv_reserve_fill(mk_uv_env_of(f->base.env));
    disk_write_sync_done(j);
}

void mk_uv_disk_write_sync(struct mk_file *base, struct mk_write_sync *w)
{
    struct mk_uv_file *f = disk_file_of(base);
    struct mk_uv_env *e = mk_uv_env_of(base->env);

    MK_ASSERT(f->req == NULL);
    f->req = w;
    e->n_writes++;
    if (w->dir != NULL) {
        f->dir_fd = -1;
        f->status = disk_dir_open(base->env, w->dir, &f->dir_fd);
        f->job = (struct mk_uv_job){.run = disk_dir_sync_run, .done = disk_dir_sync_done};
        mk_uv_pool_add(&e->disk, &f->job);
        return;
    }
    if (f->is_in_memory && w->n <= WRITE_BYTES_MAX) {
        f->on_loop.cb = disk_write_on_loop;
        mk_uv_defer(e, &f->on_loop);
        return;
    }
    f->job = (struct mk_uv_job){.run = disk_write_sync_run, .done = disk_write_sync_done};
    mk_uv_pool_add(&e->disk, &f->job);
}
