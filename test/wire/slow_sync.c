/* slow_sync.c - preloaded into a process, makes each sync take 20 ms longer.
 *
 * Unlike fault_disk.c, it leaves the files where they are, so programs can run from that disk. */
#include <errno.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <linux/magic.h>

#define EXPORT __attribute__((visibility("default")))
#define SLOW_SYNC_NS 20000000

static int slow_sync_call(long number, int fd)
{
    struct timespec left = {0, SLOW_SYNC_NS};

    while (nanosleep(&left, &left) != 0 && errno == EINTR) /* tidy: ok, the delay is the fault */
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
