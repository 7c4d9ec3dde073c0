/* slow_sync.c - preloaded into a process, makes each sync take $SLOW_SYNC_MS longer.
 *
 * Unlike fault_disk.c, it leaves the files where they are, so programs can run from that disk. */
#include <errno.h>
#include <stdlib.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <linux/magic.h>

#define EXPORT __attribute__((visibility("default")))

static int slow_sync_call(long number, int fd)
{
    const char *text = getenv("SLOW_SYNC_MS");
    const long ms = text != NULL ? strtol(text, NULL, 10) : 0;
    struct timespec left = {ms / 1000, ms % 1000 * 1000000};

    while (nanosleep(&left, &left) != 0 && errno == EINTR)
        continue;
    return (int)syscall(number, fd);
}

EXPORT int fsync(int fd)
{
    return slow_sync_call(SYS_fsync, fd);
}

EXPORT int fdatasync(int fildes)
{
    return slow_sync_call(SYS_fdatasync, fildes);
}

/* A node syncs a file in memory on its loop's thread, which a real disk would not hold up. */
EXPORT int fstatfs(int fildes, struct statfs *buf)
{
    const int rv = (int)syscall(SYS_fstatfs, fildes, buf);

    if (rv == 0 && buf->f_type == TMPFS_MAGIC)
        buf->f_type = EXT4_SUPER_MAGIC;
    return rv;
}
