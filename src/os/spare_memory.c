/* spare_memory.c - see internal/spare_memory.h. */
#include <internal/spare_memory.h>

#include "base/alloc.h"
#include "os/guard_parts.h"
#include "os/memory.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SPARE_TICK_MS 2u
#define SPARE_EXHAUSTED 75 /* the child's exit status */

/* A node refuses writes once less than a quarter of its memory is free, so that much is left to it.
 * Where less is free already, other programs may be the cause, and a third of it may be taken. */
static uint64_t spare_floor(void)
{
    const uint64_t left = mk_os_memory_shared();

    return left == UINT64_MAX ? 0 : mk_min(mk_guard_host_memory() / 4, left - left / 3);
}

/* If the parent comes too late, the kernel then ends this process and not the larger node. */
static void spare_volunteer(void)
{
    const int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    if (fd >= 0) {
        const ssize_t ignored = write(fd, "1000", 4);

        (void)ignored;
        close(fd);
    }
}

static void spare_run(int fd, void (*call)(void *arg, struct mk_buf *result), void *arg)
{
    struct mk_buf result = {0};

    spare_volunteer();
    mk_alloc_exit_on_failure(SPARE_EXHAUSTED);
    call(arg, &result);
    (void)fflush(NULL);
    for (size_t done = 0; done < result.n;) {
        const ssize_t written = write(fd, result.p + done, result.n - done);

        if (written < 0 && errno != EINTR)
            _exit(1);
        done += written > 0 ? (size_t)written : 0;
    }
    _exit(0);
}

/* Reads until the child closes the pipe. False: it has taken too much. What is free is measured,
 * and not what the child holds, since it may have children, and the node may grow meanwhile. */
static bool spare_watch(struct mk_buf *received, int fd, uint64_t floor)
{
    (void)fcntl(fd, F_SETFL, O_NONBLOCK);
    for (;;) {
        char bytes[4096];
        const ssize_t n = mk_os_read(fd, bytes, sizeof bytes);

        if (n == 0)
            return true;
        if (n > 0)
            mk_buf_put(received, bytes, (size_t)n);
        else if (mk_os_memory_shared() < floor)
            return false;
        else
            (void)mk_guard_tick(fd, SPARE_TICK_MS);
    }
}

/* Libraries abort or crash when `ulimit` refuses them memory, and the kernel sends SIGKILL. */
static int spare_outcome(int status, struct mk_fault *reterr)
{
    const int signo = status != -1 && WIFSIGNALED(status) ? WTERMSIG(status) : 0;

    if (status == 0)
        return 0;
    if (signo == SIGKILL || (WIFEXITED(status) && WEXITSTATUS(status) == SPARE_EXHAUSTED))
        return mk_fault(reterr, MK_ENOMEM, "there is too little free memory");
    if (signo != 0)
        return mk_os_memory_is_limited()
                   ? mk_fault(reterr, MK_ENOMEM, "it ended with signal %d under a memory limit",
                              signo)
                   : mk_fault(reterr, MK_EIO, "it ended with signal %d", signo);
    return mk_fault(reterr, MK_EIO, "its process has failed");
}

int mk_call_in_spare_memory(struct mk_buf *ret_result,
                            void (*call)(void *arg, struct mk_buf *result), void *arg,
                            struct mk_fault *reterr)
{
    const uint64_t floor = spare_floor();
    struct mk_buf received = {0};
    int ends[2], rv;
    pid_t child;

    if (mk_os_pipe(ends) != 0)
        return mk_fault(reterr, MK_EIO, "no pipe can be made: %s", strerror(errno));
    (void)fflush(NULL);
    child = mk_os_fork_tied(SIGKILL);
    if (child == 0)
        spare_run(ends[1], call, arg);
    rv = child < 0 ? mk_fault(reterr, errno == ENOMEM ? MK_ENOMEM : MK_EIO,
                              "no child process can be started: %s", strerror(errno))
                   : 0;
    close(ends[1]);
    if (rv == 0) {
        if (!spare_watch(&received, ends[0], floor))
            kill(child, SIGKILL);
        rv = spare_outcome(mk_os_wait(child), reterr);
        mk_os_untie(child);
    }
    close(ends[0]);
    if (rv == 0)
        mk_buf_put(ret_result, received.p, received.n);
    mk_buf_done(&received);
    return rv;
}
