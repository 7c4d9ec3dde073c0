/* supervisor.c - runs a host, restarts it with backoff, and keeps its log bounded.
 *
 * The host writes to a pipe, so the log can be rotated under it, and a full disk loses only lines.
 * It runs the same way under systemd, which adds the start at boot. */
#include "internal.h"

#include <internal/os.h>
#include <internal/output.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define LOG_BYTES_MAX (1u << 20)
#define SUPERVISOR_LOOK_MS 250
#define PAUSE_MIN_MS 250u
#define PAUSE_MAX_MS 30000u
#define HEALTHY_MS 60000u /* a run of this length resets the backoff */

struct supervisor {
    const struct supervised *host;
    const char *lock_path, *log, *old_log;
    int lock;
    size_t matched; /* bytes of `ready_text` at the end of the output */
};

static volatile sig_atomic_t supervisor_stopping;

static void supervisor_signalled(int signo)
{
    (void)signo;
    supervisor_stopping = 1;
}

static uint64_t supervisor_clock_ms(clockid_t id)
{
    struct timespec now;

    clock_gettime(id, &now); /* tidy: ok, this process runs no loop */
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static uint64_t supervisor_now_ms(void)
{
    return supervisor_clock_ms(CLOCK_MONOTONIC);
}

static bool supervisor_set(const struct supervisor *s, enum supervisor_flag flag, bool on)
{
    struct flock lock = {.l_type = on ? F_WRLCK : F_UNLCK, .l_start = flag, .l_len = 1};

    return fcntl(s->lock, F_SETLK, &lock) == 0;
}

/* Was the directory deleted, moved or replaced? */
static bool supervisor_is_orphaned(const struct supervisor *s)
{
    struct stat held, named;

    if (stat(s->lock_path, &named) != 0)
        return errno == ENOENT || errno == ENOTDIR;
    return fstat(s->lock, &held) == 0 &&
           (held.st_ino != named.st_ino || held.st_dev != named.st_dev);
}

static bool supervisor_should_stop(const struct supervisor *s)
{
    return supervisor_stopping || supervisor_is_orphaned(s);
}

/* --- the log ---------------------------------------------------------------------------------- */

static void supervisor_log(const struct supervisor *s, const char *bytes, size_t n)
{
    const int flags = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC;
    struct stat file;
    int fd = -1;

    if (supervisor_is_orphaned(s))
        return;
    if (stat(s->log, &file) != 0 || (size_t)file.st_size + n <= LOG_BYTES_MAX ||
        rename(s->log, s->old_log) == 0)
        fd = open(s->log, flags, 0600); /* tidy: ok, a log */
    if (fd < 0 || write(fd, bytes, n) != (ssize_t)n)
        (void)fwrite(bytes, 1, n, stderr); /* the journal may be on another disk */
    if (fd >= 0)
        close(fd);
}

static void supervisor_log_exit(const struct supervisor *s, int status, uint32_t pause_ms)
{
    struct mk_buf line = {0};
    char date[MK_DATE_TEXT];

    mk_buf_printf(&line, "%s supervisor: the host ",
                  mk_date_text(supervisor_clock_ms(CLOCK_REALTIME) / 1000, date));
    if (status < 0)
        mk_buf_printf(&line, "could not be started: %s", strerror(-status));
    else if (WIFSIGNALED(status))
        mk_buf_printf(&line, "was killed by signal %d", WTERMSIG(status));
    else
        mk_buf_printf(&line, "exited with status %d", WEXITSTATUS(status));
    mk_buf_printf(&line, "; restarting it in %u ms\n", pause_ms);
    supervisor_log(s, (const char *)line.p, line.n);
    mk_buf_done(&line);
}

/* False: the host has closed its output. */
static bool supervisor_read(struct supervisor *s, int output)
{
    const char *ready = s->host->kind->ready_text;
    char bytes[4096];
    ssize_t n;

    if (poll(&(struct pollfd){output, POLLIN}, 1, SUPERVISOR_LOOK_MS) <= 0)
        return true;
    n = mk_os_read(output, bytes, sizeof bytes);
    if (n > 0)
        supervisor_log(s, bytes, (size_t)n);
    for (ssize_t i = 0; i < n; i++) {
        s->matched = bytes[i] == ready[s->matched] ? s->matched + 1 : bytes[i] == ready[0];
        if (s->matched == strlen(ready)) {
            s->matched = 0;
            supervisor_set(s, SUPERVISOR_READY, true);
            supervisor_set(s, SUPERVISOR_FAILED, false);
        }
    }
    return n > 0;
}

/* --- the host --------------------------------------------------------------------------------- */

static _Noreturn void supervisor_exec(const struct supervisor *s, int output)
{
    const struct supervised *h = s->host;
    const char *argv[] = {h->program, "host", "start", "--unsupervised", h->dir, NULL};

    if (supervisor_stopping)
        _exit(0);
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    execv(h->program, (char *const *)argv);
    dprintf(STDERR_FILENO, "cannot run %s: %s\n", h->program, strerror(errno));
    _exit(127);
}

static int supervisor_watch(struct supervisor *s, pid_t host, int output)
{
    uint64_t kill_ms = 0;
    int status = 0;

    s->matched = s->host->kind->ready_text[0] == '\n'; /* the output begins a line */
    while (supervisor_read(s, output)) {
        if (kill_ms == 0 && supervisor_should_stop(s)) {
            kill(host, SIGTERM);
            kill_ms = supervisor_now_ms() + SUPERVISOR_STOP_GRACE_MS;
        } else if (kill_ms != 0 && supervisor_now_ms() >= kill_ms) {
            kill(host, SIGKILL);
            break;
        }
    }
    supervisor_set(s, SUPERVISOR_READY, false);
    status = mk_os_wait(host);
    return status >= 0 ? status : -errno;
}

/* A status as from waitpid(), or a negative errno. */
static int supervisor_run_once(struct supervisor *s)
{
    int ends[2], status;
    pid_t host;

    if (mk_os_pipe(ends) != 0)
        return -errno;
    host = mk_os_fork_tied(SIGTERM); /* `stop` finds only a supervised host */
    if (host == 0)
        supervisor_exec(s, ends[1]);
    status = -errno;
    close(ends[1]);
    if (host > 0)
        status = supervisor_watch(s, host, ends[0]);
    mk_os_untie(host);
    close(ends[0]);
    return status;
}

static void supervisor_loop(struct supervisor *s)
{
    for (uint32_t pause_ms = PAUSE_MIN_MS; !supervisor_should_stop(s);) {
        const uint64_t started_ms = supervisor_now_ms();
        const int status = supervisor_run_once(s);
        const uint64_t ended_ms = supervisor_now_ms();

        if (supervisor_should_stop(s))
            return;
        if (ended_ms - started_ms >= HEALTHY_MS)
            pause_ms = PAUSE_MIN_MS;
        supervisor_log_exit(s, status, pause_ms);
        supervisor_set(s, SUPERVISOR_FAILED, true);
        while (supervisor_now_ms() < ended_ms + pause_ms && !supervisor_should_stop(s))
            poll(NULL, 0, SUPERVISOR_LOOK_MS);
        pause_ms = pause_ms < PAUSE_MAX_MS / 2 ? 2 * pause_ms : PAUSE_MAX_MS;
    }
}

int supervisor_run(const struct supervised *host, struct mk_fault *reterr)
{
    struct mk_arena *a = host->arena;
    struct supervisor s = {.host = host,
                           .lock_path = mk_files_join(a, host->dir, MK_STR(SUPERVISOR_LOCK)),
                           .log = mk_files_join(a, host->dir, MK_STR(SUPERVISOR_LOG)),
                           .old_log = mk_files_join(a, host->dir, MK_STR(SUPERVISOR_LOG ".1"))};
    const struct sigaction stop = {.sa_handler = supervisor_signalled};
    int rv = 0;

    sigaction(SIGTERM, &stop, NULL);
    sigaction(SIGINT, &stop, NULL);
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL);
    s.lock = open(s.lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600); /* tidy: ok, a lock */
    if (s.lock < 0)
        return mk_fault(reterr, MK_EIO, "%s: %s", s.lock_path, strerror(errno));
    if (supervisor_set(&s, SUPERVISOR_RUNS, true))
        supervisor_loop(&s);
    else
        rv = mk_fault(reterr, MK_EINUSE, "cannot lock %s; is its host started already?",
                      s.lock_path);
    close(s.lock);
    return rv;
}

int supervisor_detach(const struct supervised *s, struct mk_fault *reterr)
{
    const char *argv[] = {s->program, "host", "start", s->dir, "--foreground", NULL};
    const int error = mk_os_spawn_detached(argv);

    if (error != 0)
        return mk_fault(reterr, MK_EIO, "cannot run %s: %s", argv[0], strerror(error));
    return 0;
}
