/* lock.c - lock files (lock.h). */
#include "compute/os/lock.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Creates its parents too, as writing the transaction journal does. */
static int lock_create_folder(const char *folder, struct mk_fault *reterr)
{
    const size_t n = strlen(folder);
    struct mk_arena a = {0};
    int rv = 0;

    for (size_t i = 1; rv == 0 && i <= n; i++) {
        const char *part;

        if (i < n && folder[i] != '/')
            continue;
        part = mk_arena_printf(&a, "%.*s", (int)i, folder);
        if (mkdir(part, 0700) == 0 ? !mk_files_sync_name(part) : errno != EEXIST)
            rv = mk_fault(reterr, MK_EIO, "%s: %s", part, strerror(errno));
    }
    mk_arena_done(&a);
    return rv;
}

int compute_lock_take(int *ret_fd, const char *folder, const char *path, struct mk_fault *reterr)
{
    struct stat st;
    int fd, rv = lock_create_folder(folder, reterr);

    if (rv != 0)
        return rv;
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600); /* tidy: ok, the seam has no file locks */
    if (fd < 0)
        return mk_fault(reterr, MK_EIO, "%s: %s", folder, strerror(errno));
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 || fstat(fd, &st) != 0)
        rv = mk_fault(reterr, errno == EWOULDBLOCK ? MK_EEXISTS : MK_EIO, "%s: %s", path,
                      strerror(errno));
    else if (st.st_nlink == 0) /* its holder removed it after we had opened it */
        rv = MK_EEXISTS;
    if (rv == 0)
        *ret_fd = fd;
    else
        close(fd);
    return rv;
}

void compute_lock_release(int fd, const char *path)
{
    unlink(path);
    close(fd);
}
