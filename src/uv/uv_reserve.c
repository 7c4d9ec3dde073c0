/* uv_reserve.c - descriptors that are set aside for a loop's directory.
 *
 * A process that has run out of descriptors must still be able to write its log. Listeners
 * therefore stop accepting some way below the limit. Against other code in the process, the loop
 * holds a few spare descriptors, and trades one for each file that it could not otherwise open. */
#include "uv/uv_env.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#define RESERVE_HEADROOM_PART 4u  /* connections leave this part of the limit free, ... */
#define RESERVE_HEADROOM_MAX 256u /* ... up to so many descriptors */

/* Files are also opened and closed by slow work, hence the lock. */
void mk_uv_reserve_fill(struct mk_uv_env *e)
{
    int fd;

    pthread_mutex_lock(&e->done_lock);
    while (e->dirfd >= 0 && e->n_spares < MK_UV_SPARES && (fd = mk_os_spare_descriptor()) >= 0)
        e->spares[e->n_spares++] = fd;
    pthread_mutex_unlock(&e->done_lock);
}

static bool reserve_release(struct mk_uv_env *e)
{
    bool any;

    pthread_mutex_lock(&e->done_lock);
    any = e->n_spares > 0;
    if (any)
        close(e->spares[--e->n_spares]);
    pthread_mutex_unlock(&e->done_lock);
    return any;
}

void mk_uv_reserve_done(struct mk_uv_env *e)
{
    while (e->n_spares > 0)
        close(e->spares[--e->n_spares]);
}

int mk_uv_reserve_open(struct mk_uv_env *e, const char *path, int flags)
{
    for (;;) {
        int fd = openat(e->dirfd, path, flags, 0600);

        if (fd >= 0)
            return fd;
        if (errno != EMFILE && errno != ENFILE)
            return mk_uv_errno(errno);
        if (!reserve_release(e))
            return MK_EFULL;
    }
}

/* The kernel hands out the lowest free number, so that number tells how many are in use. */
bool mk_uv_reserve_admits(struct mk_uv_env *e, int any_fd)
{
    struct rlimit limit;
    rlim_t headroom;
    int next;

    if (e->dirfd < 0 || getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return true;
    next = fcntl(any_fd, F_DUPFD_CLOEXEC, 0);
    if (next < 0)
        return false;
    close(next);
    headroom = limit.rlim_cur / RESERVE_HEADROOM_PART;
    if (headroom > RESERVE_HEADROOM_MAX)
        headroom = RESERVE_HEADROOM_MAX;
    return (rlim_t)next + headroom < limit.rlim_cur;
}
