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

int launch_temporary_file(void)
{
    int file = mk_os_memory_file("check-organism"), inherited;
    FILE *on_disk = file < 0 ? tmpfile() : NULL;

    if (file < 0 && on_disk == NULL)
        return -1;
    inherited = dup(on_disk != NULL ? fileno(on_disk) : file);
    (void)(on_disk != NULL ? fclose(on_disk) : close(file));
    return inherited;
}

void launch_read_file(struct mk_buf *out, int fd)
{
    char block[1u << 16];
    ssize_t n;

    for (off_t at = 0; (n = pread(fd, block, sizeof block, at)) > 0; at += n)
        mk_buf_put(out, block, (size_t)n);
}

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
static int launch_spawn(pid_t *ret, const struct replica_launch *l, int records, int errors)
{
    const int stdio[] = {records, MK_OS_DEV_NULL, errors >= 0 ? errors : STDERR_FILENO};
    const int clock_fd = l->kind->clock_shift_s != 0 ? launch_open_clock() : -1;
    const char *shell[] = {"/bin/sh", "-c", NULL, "sh", NULL};
    struct mk_buf script = {0};
    struct mk_arena a = {0};
    int error;

    launch_script(&script, l->kind, l->hash_seed, clock_fd);
    shell[2] = mk_buf_text(&script);
    error = mk_os_spawn(ret, words_join(&a, shell, l->words), stdio);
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

static void launch_keep_last_line(struct replica_launch *l, int errors)
{
    struct mk_buf all = {0};
    struct mk_str line = MK_STR("");

    launch_read_file(&all, errors);
    for (struct mk_str rest = mk_str_trim(mk_buf_str(&all)); rest.p != NULL && rest.n > 0;)
        line = mk_str_cut(&rest, '\n');
    mk_fault(&l->last_line, 0, "%.*s", (int)mk_min(line.n, MK_FAULT_MAX), line.p);
    mk_buf_done(&all);
    close(errors);
}

int replica_launch(struct replica_launch *l, struct mk_fault *reterr)
{
    struct replica_record record = {.done = true};
    int fds[2], errors, error, rv = 0;
    pid_t child;

    if (mk_os_pipe(fds) != 0)
        return mk_fault(reterr, MK_EIO, "a replica cannot start: %s", strerror(errno));
    errors = l->quiet ? launch_temporary_file() : -1;
    error = launch_spawn(&child, l, fds[1], errors);
    close(fds[1]);
    while (error == 0) {
        rv = launch_read(fds[0], &record, record.done ? START_TIMEOUT_MS : l->timeout_ms);
        if (rv != 0 || !l->take(l->arg, &record))
            break;
    }
    rv = error == 0 ? launch_end(child, rv, reterr)
                    : mk_fault(reterr, MK_EIO, "a replica cannot start: %s", strerror(error));
    close(fds[0]);
    if (errors >= 0)
        launch_keep_last_line(l, errors);
    return rv;
}
