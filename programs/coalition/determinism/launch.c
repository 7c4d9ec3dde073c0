/* launch.c - starts a replica of `check organism` in its environment, and reads its records. */
#include "audit/check.h"
#include "replica.h"
#include "self.h"

#include <internal/os.h>

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define START_TIMEOUT_MS 120000u /* an interpreter may have much to import */

extern const unsigned char false_clock_bytes[];
extern const unsigned false_clock_size;

/* Returns a descriptor of false_clock.c's library that a child inherits, or -1. */
static int launch_open_clock(void)
{
    const int file = false_clock_size > 0 ? mk_os_memory_file("false-clock") : -1;
    int inherited = -1;

    if (file < 0)
        return -1;
    if (write(file, false_clock_bytes, false_clock_size) == (ssize_t)false_clock_size)
        inherited = dup(file);
    close(file);
    return inherited;
}

/* A shell sets the variables, because env(1) would take a program's path with '=' for one. */
static void launch_script(struct mk_buf *out, const struct replica_kind *kind, uint32_t hash_seed,
                          int clock_fd)
{
    mk_buf_printf(out, "export PYTHONHASHSEED=%" PRIu32 " MALLOC_PERTURB_=%" PRIu32, hash_seed,
                  hash_seed % 255 + 1);
    if (kind->zone != NULL)
        mk_buf_printf(out, " TZ=%s", kind->zone);
    if (clock_fd >= 0)
        mk_buf_printf(out,
                      " COALITION_CHECK_TIME=%" PRId64 " LD_PRELOAD=\"" MK_OS_DESCRIPTOR_PATH
                      " $LD_PRELOAD\" ASAN_OPTIONS=\"$ASAN_OPTIONS:verify_asan_link_order=0\"",
                      (int64_t)unix_now() + kind->clock_shift_s, clock_fd);
    mk_buf_put_str(out, "; exec \"$@\"");
}

/* What the rules print is dropped, since every replica would repeat it. Returns 0 or an errno. */
static int launch_spawn(pid_t *ret, const struct replica_kind *kind, uint32_t hash_seed,
                        const char *const *arguments, int records)
{
    const int stdio[] = {records, MK_OS_DEV_NULL, STDERR_FILENO};
    const int clock_fd = kind->clock_shift_s != 0 ? launch_open_clock() : -1;
    const char *shell[] = {"/bin/sh", "-c", NULL, "sh", NULL};
    struct mk_buf script = {0};
    struct mk_arena a = {0};
    int error;

    launch_script(&script, kind, hash_seed, clock_fd);
    shell[2] = mk_buf_text(&script);
    error =
        mk_os_spawn(ret, words_join(&a, shell, words_join(&a, self_command(), arguments)), stdio);
    if (clock_fd >= 0)
        close(clock_fd);
    mk_buf_done(&script);
    mk_arena_done(&a);
    return error;
}

/* 0, MK_ECLOSED or MK_ETIMEDOUT. */
static int launch_read(int fd, struct replica_record *ret, uint32_t timeout_ms)
{
    for (size_t have = 0; have < sizeof *ret;) {
        ssize_t n;

        if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, (int)timeout_ms) == 0)
            return MK_ETIMEDOUT;
        n = mk_os_read(fd, (char *)ret + have, sizeof *ret - have);
        if (n <= 0)
            return MK_ECLOSED;
        have += (size_t)n;
    }
    return 0;
}

static int launch_end(pid_t child, int last_read, struct mk_fault *reterr)
{
    int status;

    if (last_read != MK_ECLOSED)
        kill(child, SIGKILL);
    status = mk_os_wait(child);
    if (last_read == MK_ETIMEDOUT)
        return mk_fault(reterr, MK_ETIMEDOUT, "it did not return in time (--timeout)");
    if (last_read == 0 || status == 0)
        return 0;
    if (WIFSIGNALED(status))
        return mk_fault(reterr, MK_EIO, "the process crashed: %s", strsignal(WTERMSIG(status)));
    return mk_fault(reterr, MK_EIO, "the process exited with status %d", WEXITSTATUS(status));
}

int replica_launch(const struct replica_kind *kind, uint32_t hash_seed,
                   const char *const *arguments, uint32_t timeout_ms,
                   bool (*take)(void *arg, const struct replica_record *r), void *arg,
                   struct mk_fault *reterr)
{
    struct replica_record record = {.done = true};
    int fds[2], error, rv = 0;
    pid_t child;

    if (mk_os_pipe(fds) != 0)
        return mk_fault(reterr, MK_EIO, "a replica cannot start: %s", strerror(errno));
    error = launch_spawn(&child, kind, hash_seed, arguments, fds[1]);
    close(fds[1]);
    while (error == 0) {
        rv = launch_read(fds[0], &record, record.done ? START_TIMEOUT_MS : timeout_ms);
        if (rv != 0 || !take(arg, &record))
            break;
    }
    rv = error == 0 ? launch_end(child, rv, reterr)
                    : mk_fault(reterr, MK_EIO, "a replica cannot start: %s", strerror(error));
    close(fds[0]);
    return rv;
}
