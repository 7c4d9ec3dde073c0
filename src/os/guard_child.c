/* guard_child.c - makes a call in a child process, which is safe to kill (internal/guard.h). */
#include "os/guard_parts.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHILD_ORPHAN_S 60u /* after its limit, a child ends itself, in case its parent has died */

/* The result follows it in the pipe. */
struct child_report {
    enum mk_guard_cause cause;
    int signo;
    size_t n;
};

struct child_work {
    const struct mk_guard_child *child;
    struct mk_buf result;
};

static int child_pipe;

static void child_write(const void *p, size_t n)
{
    for (size_t done = 0; done < n;) {
        const ssize_t written = write(child_pipe, (const char *)p + done, n - done);

        if (written < 0 && errno != EINTR)
            _exit(1);
        done += written > 0 ? (size_t)written : 0;
    }
}

static void child_died(struct mk_guard_outcome why)
{
    child_write(&(struct child_report){why.cause, why.signo}, sizeof(struct child_report));
    _exit(0);
}

static void child_close(int fd, int kept)
{
    if (fd != kept)
        close(fd);
}

void mk_guard_close_descriptors(int kept)
{
    mk_guard_each_descriptor(child_close, kept);
}

static void child_call(void *arg)
{
    struct child_work *w = arg;

    w->child->call(w->child->arg, &w->result);
}

/* It holds a copy of the node's keys, and must not hold its lock and sockets. */
static void child_run(const struct mk_guard_child *child, int fd, uint64_t ms)
{
    struct child_work w = {child};

    child_pipe = fd;
    (void)signal(SIGTERM, SIG_DFL);
    (void)signal(SIGINT, SIG_DFL);
    (void)signal(SIGALRM, SIG_DFL);
    alarm((unsigned)(ms / 1000) + CHILD_ORPHAN_S);
    mk_os_forbid_core_files();
    mk_guard_close_descriptors(fd);
    mk_guard_call_unwatched(child_call, &w, child_died);
    child_write(&(struct child_report){.n = w.result.n}, sizeof(struct child_report));
    child_write(w.result.p, w.result.n);
    _exit(0);
}

/* Reads until the child closes the pipe or exceeds a limit. */
static enum mk_guard_cause child_watch(struct mk_buf *received, pid_t pid, int fd,
                                       const struct mk_guard_limits *limits)
{
    const uint64_t most = mk_add_sat(mk_guard_resident(getpid()), limits->bytes);

    for (uint64_t ns = 0; ns <= limits->ms * GUARD_NS_PER_MS;) {
        char bytes[4096];
        const ssize_t n = mk_os_read(fd, bytes, sizeof bytes);

        if (n == 0)
            return MK_GUARD_FINISHED;
        if (n > 0)
            mk_buf_put(received, bytes, (size_t)n);
        else if (mk_guard_resident(pid) > most)
            return MK_GUARD_MEMORY;
        else
            ns += mk_guard_tick(fd, GUARD_TICK_MS);
    }
    return MK_GUARD_TIME;
}

static struct mk_guard_outcome child_outcome(struct mk_buf *ret_result, struct mk_bytes received,
                                             int status)
{
    struct child_report report;

    if (received.n >= sizeof report) {
        memcpy(&report, received.p, sizeof report);
        if (report.n == received.n - sizeof report) {
            mk_buf_put(ret_result, received.p + sizeof report, report.n);
            return (struct mk_guard_outcome){report.cause, report.signo};
        }
    }
    if (status != -1 && WIFSIGNALED(status))
        return (struct mk_guard_outcome){MK_GUARD_SIGNALED, WTERMSIG(status)};
    return (struct mk_guard_outcome){MK_GUARD_EXITED};
}

int mk_guard_call_in_child(struct mk_guard_outcome *ret, struct mk_buf *ret_result,
                           const struct mk_guard_limits *limits, const struct mk_guard_child *child,
                           struct mk_fault *reterr)
{
    struct mk_buf received = {0};
    enum mk_guard_cause cause;
    int ends[2], status;
    pid_t pid;

    if (mk_os_pipe(ends) != 0)
        return mk_fault(reterr, MK_EIO, "no pipe can be made: %s", strerror(errno));
    pid = child->fork != NULL ? child->fork() : fork();
    if (pid == 0)
        child_run(child, ends[1], limits->ms);
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return mk_fault(reterr, MK_EIO, "no child process can be started");
    }
    (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    cause = child_watch(&received, pid, ends[0], limits);
    close(ends[0]);
    kill(pid, SIGKILL);
    status = mk_os_wait(pid);
    *ret = cause != MK_GUARD_FINISHED ? (struct mk_guard_outcome){cause}
                                      : child_outcome(ret_result, mk_buf_bytes(&received), status);
    mk_buf_done(&received);
    return 0;
}
