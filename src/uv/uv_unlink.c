/* Deleting a file without stalling the loop or the disk.
 *
 * A file system frees a file's blocks in the call that drops its last reference, and may discard
 * them on the device. For a snapshot of a gigabyte that takes most of a second, during which the
 * log's syncs wait too. So a large file loses its name at once, but a thread keeps it open and
 * shortens it in steps. The thread shares nothing with the loop; if the process ends first, the
 * kernel frees the rest. */
#include "uv/uv_unlink.h"
#include "uv/uv_env.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define LARGE_BYTES ((off_t)16 << 20)
#define STEP_BYTES ((off_t)2 << 20)
#define READERS_POLL_MS 200u

/* A backup, or a member that fetches this snapshot, may still read it or have a link to it. */
static off_t unlink_size_once_unused(int fd)
{
    struct stat st;

    while (fstat(fd, &st) == 0 && st.st_nlink == 0) {
        if (mk_os_check_only_opener(fd) == 0)
            return st.st_size;
        if (errno != EAGAIN)
            break;
        uv_sleep(READERS_POLL_MS);
    }
    return 0;
}

/* Each step is synced, or a journal would free many of them together. */
static void *unlink_thread(void *arg)
{
    const int fd = (int)(intptr_t)arg;

    for (off_t size = unlink_size_once_unused(fd) - STEP_BYTES; size > 0; size -= STEP_BYTES) {
        const uint64_t began_ns = uv_hrtime();

        if (ftruncate(fd, size) != 0 || mk_os_sync_data(fd) != 0)
            break;
        uv_sleep((unsigned)((uv_hrtime() - began_ns) / MK_MS)); /* leaves the disk half its time */
    }
    close(fd);
    return NULL;
}

/* On a disk that is nearly full, the space matters more than the delay. */
static bool unlink_is_gradual(int dirfd, const char *path)
{
    struct statvfs disk;
    struct stat st;

    return fstatat(dirfd, path, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
           st.st_size > LARGE_BYTES && fstatvfs(dirfd, &disk) == 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize > 2 * (uint64_t)st.st_size;
}

int mk_uv_unlink(int dirfd, const char *path)
{
    const int fd = unlink_is_gradual(dirfd, path)
                       ? openat(dirfd, path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW)
                       : -1;
    const int rv = unlinkat(dirfd, path, 0), error = errno;
    pthread_t thread;

    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the thread's argument is only a number */
    if (fd >= 0 && rv == 0 && mk_uv_thread_start(&thread, unlink_thread, (void *)(intptr_t)fd))
        pthread_detach(thread);
    else if (fd >= 0)
        close(fd);
    errno = error;
    return rv;
}
