/* process.c - starts children, and ends them with their parent (internal/os.h).
 *
 * Not uv_spawn(), which needs a running loop to reap a child. */
#include <internal/environment.h>
#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#else
#include <crt_externs.h>
#define environ (*_NSGetEnviron()) /* a shared library has no other access to it */
#endif

#define CANNOT_RUN 127
/* The limit can be a billion. Descriptors are handed out from the bottom, so a search for open ones
 * ends after this many closed ones in a row. */
#define DESCRIPTOR_GAP_MAX 4096

int mk_os_wait(pid_t child)
{
    int status = -1;

    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return status;
}

int mk_os_wait_signal(const sigset_t *signals, bool *ret_from_kernel)
{
    int signo = -1;
#ifdef __linux__
    siginfo_t info;

    signo = sigwaitinfo(signals, &info);
    *ret_from_kernel = signo > 0 && info.si_code == SI_KERNEL;
#else
    errno = sigwait(signals, &signo);
    *ret_from_kernel = false;
#endif
    return signo;
}

void mk_os_close_inherited(void)
{
    for (int fd = STDERR_FILENO + 1, gap = 0; gap < DESCRIPTOR_GAP_MAX; fd++) {
        const int flags = fcntl(fd, F_GETFD);

        gap = flags < 0 ? gap + 1 : 0;
        if (flags == 0)
            close(fd);
    }
}

/* --- starting --------------------------------------------------------------------------------- */

static void process_redirect(posix_spawn_file_actions_t *actions, int from, int fd)
{
    if (from == MK_OS_DEV_NULL)
        posix_spawn_file_actions_addopen(actions, fd, "/dev/null", O_RDWR, 0);
    else if (from != fd)
        posix_spawn_file_actions_adddup2(actions, from, fd);
#ifdef __APPLE__
    else if (fcntl(fd, F_GETFD) >= 0)
        posix_spawn_file_actions_addinherit_np(actions, fd);
#else
    else if (fcntl(fd, F_GETFD) == FD_CLOEXEC) /* it took the place of a closed stream */
        posix_spawn_file_actions_adddup2(actions, fd, fd);
#endif
}

int mk_os_spawn(pid_t *ret, const char *const *argv, const int *stdio)
{
    short flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF;
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t signals;
    int error;

#ifdef __APPLE__
    flags |= POSIX_SPAWN_CLOEXEC_DEFAULT; /* another thread's new socket may not be marked yet */
#endif
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, flags);
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigaddset(&signals, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    posix_spawn_file_actions_init(&actions);
    for (int fd = STDERR_FILENO; fd >= STDIN_FILENO; fd--)
        process_redirect(&actions, stdio != NULL ? stdio[fd] : fd, fd);
    error = posix_spawnp(ret, argv[0], &actions, &attributes, (char *const *)argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return error;
}

/* In a child; it returns only after a failure. */
static void process_exec_detached(const char *const *argv, int input)
{
    const int null = open("/dev/null", O_RDWR);
    sigset_t none;

    sigemptyset(&none);
    if (null < 0 || setsid() < 0 || chdir("/") != 0 ||
        dup2(input == MK_OS_DEV_NULL ? null : input, STDIN_FILENO) < 0 ||
        fcntl(STDIN_FILENO, F_SETFD, 0) != 0 || dup2(null, STDOUT_FILENO) < 0 ||
        dup2(null, STDERR_FILENO) < 0)
        return;
    mk_os_close_inherited();
    sigprocmask(SIG_SETMASK, &none, NULL);
    execvp(argv[0], (char *const *)argv);
}

int mk_os_spawn_detached(const char *const *argv)
{
    int report[2], error = 0;
    pid_t child;

    if (mk_os_pipe(report) != 0)
        return errno;
    child = fork();
    if (child == 0) {
        process_exec_detached(argv, MK_OS_DEV_NULL);
        error = errno;
        (void)!write(report[1], &error, sizeof error);
        _exit(CANNOT_RUN);
    }
    if (child < 0)
        error = errno;
    close(report[1]);
    if (child > 0 && mk_os_read(report[0], &error, sizeof error) > 0)
        mk_os_wait(child);
    close(report[0]);
    return error;
}

/* --- children that end with their parent ------------------------------------------------------ */

/* Without Linux's parent-death signal, a watcher reads from a socket whose other end only the
 * parent holds. A line dismisses it, and the end of the stream means that the parent has died. It
 * is a shell, so it holds no copy of our keys, and survives `killall coalition`. It puts itself
 * into the background, so that the command has no child that it does not know of. */
#define WATCHER "exec 3<&0; (read dismissed <&3 || kill \"$0\" \"$1\") &"

struct tie {
    struct tie *next;
    pid_t child;
    int fd;
};

static struct tie *process_ties;

/* The child starts its own watcher, so it never runs without one. */
static void process_start_watcher(int input, int signo)
{
    static const char failure[] = "cannot start /bin/sh to watch a child process\n";
    char option[16], pid[16];
    const char *const argv[] = {"/bin/sh", "-c", WATCHER, option, pid, NULL};
    pid_t shell;

    (void)snprintf(option, sizeof option, "-%d", signo);
    (void)snprintf(pid, sizeof pid, "%d", (int)getpid());
    (void)signal(SIGCHLD, SIG_DFL);
    shell = fork();
    if (shell == 0) {
        process_exec_detached(argv, input);
        _exit(CANNOT_RUN);
    }
    if (shell < 0 || mk_os_wait(shell) != 0) {
        (void)!write(STDERR_FILENO, failure, sizeof failure - 1);
        _exit(CANNOT_RUN);
    }
}

static pid_t process_fork_watched(int signo)
{
    struct tie *tie;
    int ends[2];
    pid_t child;

    if (mk_os_socketpair(ends) != 0)
        return -1;
    child = fork();
    if (child == 0) {
        process_start_watcher(ends[0], signo);
        return 0;
    }
    close(ends[0]);
    if (child < 0) {
        close(ends[1]);
        return -1;
    }
    tie = mk_alloc(sizeof *tie);
    *tie = (struct tie){process_ties, child, ends[1]};
    process_ties = tie;
    return child;
}

static pid_t process_fork_tied(int signo)
{
#ifdef __linux__
    if (mk_os_is_linux()) {
        const pid_t parent = getpid(), child = fork();

        if (child == 0 && (prctl(PR_SET_PDEATHSIG, signo) != 0 || getppid() != parent))
            _exit(CANNOT_RUN);
        return child;
    }
#endif
    return process_fork_watched(signo);
}

/* The parent's handler would swallow a SIGTERM that reaches the child before it has exec'ed. */
pid_t mk_os_fork_tied(int signo)
{
    sigset_t term, before;
    pid_t child;

    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &term, &before);
    child = process_fork_tied(signo);
    if (child == 0)
        (void)signal(SIGTERM, SIG_DFL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return child;
}

void mk_os_untie(pid_t child)
{
    struct tie **at = &process_ties, *tie;

    while (*at != NULL && (*at)->child != child)
        at = &(*at)->next;
    tie = *at;
    if (tie == NULL)
        return;
    *at = tie->next;
    send(tie->fd, "\n", 1, MSG_NOSIGNAL);
    close(tie->fd);
    mk_free(tie);
}

char **mk_os_environment(void)
{
    return environ;
}

void mk_os_replace_environment(char **entries)
{
    environ = entries;
}
