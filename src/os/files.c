/* files.c - syncing, copying, renaming and opening files (internal/os.h).
 *
 * Linux's newer calls go through syscall(), since glibc 2.17 and musl lack their wrappers. */
#include <internal/libc.h>
#include <internal/os.h>
#include <internal/tmpfs.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/eventfd.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#ifndef STATX_BTIME
#include <linux/stat.h>
#endif
#else
#include <sys/mount.h>
#endif

#define LINUX_RENAME_NOREPLACE 1
#define LINUX_MFD_CLOEXEC 1
#define LINUX_NFS_MAGIC 0x6969
#define LINUX_TMPFS_MAGIC 0x01021994
#define COPY_BYTES (32u << 10)

/* libuv's wrappers answer any failure of F_FULLFSYNC with a weaker sync, which may then report
 * success for lost data. Here only a file system that lacks it gets the weaker one. */
static int files_sync_once(int fd, bool data_only)
{
#ifdef __APPLE__
    (void)data_only;
    if (fcntl(fd, F_FULLFSYNC) == 0)
        return 0;
    return errno == ENOTSUP || errno == ENOTTY || errno == EINVAL ? fsync(fd) : -1;
#else
    return data_only ? fdatasync(fd) : fsync(fd);
#endif
}

/* A signal that interrupts a sync, as SIGSTOP does on FUSE, says nothing about the disk. */
static int files_sync(int fd, bool data_only)
{
    int rv;

    do
        rv = files_sync_once(fd, data_only);
    while (rv != 0 && errno == EINTR);
    return rv;
}

int mk_os_sync(int fd)
{
    return files_sync(fd, /* data_only= */ false);
}

int mk_os_sync_data(int fd)
{
    return files_sync(fd, /* data_only= */ true);
}

ssize_t mk_os_read(int fd, void *out, size_t n)
{
    ssize_t got;

    do
        got = read(fd, out, n);
    while (got < 0 && errno == EINTR);
    return got;
}

ssize_t mk_os_copy(int to, int from, size_t n)
{
    char bytes[COPY_BYTES];
    ssize_t got;

#ifdef __linux__
    if (mk_os_is_linux())
        return sendfile(to, from, NULL, n);
#endif
    got = mk_os_read(from, bytes, n < sizeof bytes ? n : sizeof bytes);
    for (ssize_t done = 0; done < got;) {
        const ssize_t put = write(to, bytes + done, (size_t)(got - done));

        if (put < 0 && errno != EINTR)
            return -1;
        done += put > 0 ? put : 0;
    }
    return got;
}

/* NFS has no exclusive rename, and FAT has no links. */
int mk_os_rename_new(int base, const char *from, const char *to)
{
    errno = 0;
#ifdef __linux__
    if (mk_os_is_linux() &&
        syscall(SYS_renameat2, base, from, base, to, LINUX_RENAME_NOREPLACE) == 0)
        return 0;
#else
    if (renameatx_np(base, from, base, to, RENAME_EXCL) == 0)
        return 0;
#endif
    if (errno == EEXIST || linkat(base, from, base, to, 0) != 0)
        return -1;
    return unlinkat(base, from, 0);
}

int mk_os_open_without_links(const char *path, int flags)
{
#ifdef __APPLE__
    return open(path, flags | O_NOFOLLOW_ANY | O_CLOEXEC);
#else
    char *copy = mk_strdup(path), *rest = copy + strspn(copy, "/");
    int fd = open("/", O_PATH | O_CLOEXEC), error = errno;

    while (fd >= 0 && rest != NULL) {
        const char *name = strsep(&rest, "/");
        const int parent = fd, wanted = rest != NULL ? O_PATH | O_DIRECTORY : flags;

        fd = openat(parent, name, wanted | O_NOFOLLOW | O_CLOEXEC);
        error = errno;
        close(parent);
    }
    mk_free(copy);
    errno = error;
    return fd;
#endif
}

/* This works after the file was renamed. macOS's /dev/fd only duplicates the descriptor. */
static int files_reopen_by_number(int fd, int flags)
{
    char path[32];

    (void)snprintf(path, sizeof path, MK_OS_DESCRIPTOR_PATH, fd);
    errno = ENOTSUP;
    return mk_os_is_linux() ? open(path, flags | O_NOCTTY | O_CLOEXEC) : -1;
}

int mk_os_reopen(int fd, int flags)
{
    const int own = files_reopen_by_number(fd, flags);

    return own >= 0 ? own : mk_os_reopen_terminal(fd, flags);
}

int mk_os_reopen_terminal(int fd, int flags)
{
    char name[PATH_MAX];
#ifdef __linux__
    const bool master = ioctl(fd, TIOCGPTN, &(unsigned){0}) == 0;
#else
    const bool master = ioctl(fd, TIOCPTYGNAME, name) == 0;
#endif

    if (!master && ttyname_r(fd, name, sizeof name) == 0)
        return open(name, flags | O_NOCTTY | O_CLOEXEC);
    errno = ENOTTY;
    return -1;
}

int mk_os_reopen_uncached(int fd, int flags)
{
#ifdef __linux__
    flags |= O_DIRECT;
#endif
    return files_reopen_by_number(fd, flags);
}

/* Only the sole opener gets a write lease. An open() during it sends a signal, which must be one
 * that is ignored by default. */
int mk_os_check_only_opener(int fd)
{
#ifdef __linux__
    if (fcntl(fd, F_SETSIG, SIGURG) != 0 || fcntl(fd, F_SETLEASE, F_WRLCK) != 0)
        return -1;
    return fcntl(fd, F_SETLEASE, F_UNLCK);
#else
    (void)fd;
    errno = ENOTSUP;
    return -1;
#endif
}

int mk_os_by_version(const struct dirent **a, const struct dirent **b)
{
    return mk_compare_versions((*a)->d_name, (*b)->d_name);
}

int mk_os_spare_descriptor(void)
{
#ifdef __linux__
    if (mk_os_is_linux())
        return eventfd(0, EFD_CLOEXEC); /* needs no /dev */
#endif
    return open("/dev/null", O_RDONLY | O_CLOEXEC);
}

#ifdef __linux__
bool mk_os_is_nfs(int fd)
{
    struct statfs fs;

    return fstatfs(fd, &fs) == 0 && fs.f_type == LINUX_NFS_MAGIC;
}

bool mk_os_is_tmpfs(int fd)
{
    struct statfs fs;

    return fstatfs(fd, &fs) == 0 && fs.f_type == LINUX_TMPFS_MAGIC;
}

struct timespec mk_os_modified(const struct stat *st)
{
    return st->st_mtim;
}

struct timespec mk_os_changed(const struct stat *st)
{
    return st->st_ctim;
}

/* Not uv_fs_stat(), which passes off the time of the last change where it has no other. */
const char *mk_os_birth(char out[MK_OS_BIRTH_TEXT], const char *path)
{
    struct statx st = {0};

    if (syscall(SYS_statx, AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) != 0 ||
        (st.stx_mask & STATX_BTIME) == 0 || st.stx_btime.tv_sec == 0)
        return NULL;
    (void)snprintf(out, MK_OS_BIRTH_TEXT, "%u:%u:%llu:%lld.%u", st.stx_dev_major, st.stx_dev_minor,
                   (unsigned long long)st.stx_ino, (long long)st.stx_btime.tv_sec,
                   st.stx_btime.tv_nsec);
    return out;
}

int mk_os_memory_file(const char *name)
{
    return (int)syscall(SYS_memfd_create, name, LINUX_MFD_CLOEXEC);
}
#else
bool mk_os_is_nfs(int fd)
{
    struct statfs fs;

    return fstatfs(fd, &fs) == 0 && strcmp(fs.f_fstypename, "nfs") == 0;
}

bool mk_os_is_tmpfs(int fd)
{
    (void)fd;
    return false;
}

struct timespec mk_os_modified(const struct stat *st)
{
    return st->st_mtimespec;
}

struct timespec mk_os_changed(const struct stat *st)
{
    return st->st_ctimespec;
}

/* Without the device, whose number may change at each boot. */
const char *mk_os_birth(char out[MK_OS_BIRTH_TEXT], const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0 || st.st_birthtimespec.tv_sec <= 0)
        return NULL;
    (void)snprintf(out, MK_OS_BIRTH_TEXT, "%llu:%ld.%ld", st.st_ino, st.st_birthtimespec.tv_sec,
                   st.st_birthtimespec.tv_nsec);
    return out;
}

int mk_os_memory_file(const char *name)
{
    (void)name;
    errno = ENOTSUP;
    return -1;
}
#endif
