/* A loop in the child of a fork(). The child shares the parent's sockets and its epoll set, and has
 * none of its threads. So it either abandons the loop, or replaces all three. */
#include "uv/uv_env.h"

#include <errno.h>
#include <fcntl.h>
#include <internal/os.h>
#include <mosaik/embed.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define FORK_PATIENCE_MS 1000u

/* Not uv_close(): that would take the socket out of the epoll set that the parent shares. */
static void fork_abandon_handle(uv_handle_t *h, void *arg)
{
    uv_os_fd_t fd;

    (void)arg;
    if (uv_fileno(h, &fd) == 0 && fd > STDERR_FILENO)
        close(fd);
}

void mk_loop_abandon(struct mk_env *base)
{
    uv_walk(&mk_uv_env_of(base)->loop, fork_abandon_handle, NULL);
    mk_uv_close_dir(mk_uv_env_of(base));
}

int mk_loop_adopt(struct mk_env *e)
{
    mk_uv_ahead_forget(mk_uv_env_of(e));
    errno = -uv_loop_fork(&mk_uv_env_of(e)->loop);
    return errno == 0 ? 0 : -1;
}

void mk_uv_fork_prepare(struct mk_uv_env *e)
{
    for (unsigned ms = 0; ms < FORK_PATIENCE_MS; ms++) {
        e->forks_at_work = !mk_uv_pool_is_idle(&e->disk) || !mk_uv_pool_is_idle(&e->work);
        if (!e->forks_at_work)
            return;
        poll(NULL, 0, 1);
    }
}

static int fork_socket_option(int fd, int name)
{
    int value;
    socklen_t size = sizeof value;

    return getsockopt(fd, SOL_SOCKET, name, &value, &size) == 0 ? value : -1;
}

/* The connection's owner then finds it closed by the other side, and dials again. */
static void fork_sever_handle(uv_handle_t *h, void *dead)
{
    uv_os_fd_t fd;

    if (uv_fileno(h, &fd) != 0 || fork_socket_option(fd, SO_TYPE) != SOCK_STREAM ||
        fork_socket_option(fd, SO_ACCEPTCONN) > 0)
        return;
    dup2(*(const int *)dead, fd);
    fcntl(fd, F_SETFD, FD_CLOEXEC);
}

static int fork_sever_connections(struct mk_uv_env *e)
{
    int ends[2];

    if (mk_os_socketpair(ends) != 0)
        return -1;
    close(ends[1]);
    uv_walk(&e->loop, fork_sever_handle, &ends[0]);
    close(ends[0]);
    return 0;
}

int mk_uv_fork_adopt(struct mk_uv_env *e, struct mk_fault *reterr)
{
    if (e->forks_at_work)
        return mk_fault(reterr, MK_EINUSE, "one of its threads was at work during the fork");
    if (fork_sever_connections(e) != 0 || mk_loop_adopt(&e->base) != 0)
        return mk_fault(reterr, MK_EIO, "%s", strerror(errno));
    pthread_mutex_init(&e->done_lock, NULL);
    pthread_cond_init(&e->finished, NULL);
    mk_uv_pool_init(&e->disk, e, MK_UV_DISK_THREADS);
    mk_uv_pool_init(&e->work, e, MK_UV_WORK_THREADS);
    mk_loop_wake(&e->base); /* for jobs that ended before the fork */
    e->base.forks++;
    e->base.resumed_ns = mk_clock(&e->base);
    return 0;
}
