/* guard_restart.c - executes this process's command line again (internal/guard.h).
 *
 * The process keeps its id, so a supervisor notices nothing. The new program gets what the old one
 * had when the guard started: environment, directory, signal mask and inherited descriptors. */
#include "os/guard_parts.h"

#include <mosaik/text.h>

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#else
#include <crt_externs.h>
#define environ (*_NSGetEnviron()) /* a shared library has no other access to it */
#endif

#define RESTART_INHERITED_MAX 1024
#define RESTART_GAP_MAX 1024 /* closed descriptors in a row that end the search for open ones */

static struct {
    char **command, **environment;
    char directory[PATH_MAX];
    sigset_t mask;
    bool inherited[RESTART_INHERITED_MAX];
    pid_t parent;
    int parent_death_signal;
    struct mk_arena arena; /* until the process ends */
} restart;

void mk_guard_each_descriptor(void (*visit)(int fd, int arg), int arg)
{
    for (int fd = STDERR_FILENO + 1, gap = 0; gap < RESTART_GAP_MAX; fd++) {
        gap = fcntl(fd, F_GETFD) < 0 ? gap + 1 : 0;
        if (gap == 0)
            visit(fd, arg);
    }
}

static char **restart_copy(const char *const *words)
{
    size_t n = 0;
    char **copy;

    while (words[n] != NULL)
        n++;
    copy = mk_arena_take(&restart.arena, (n + 1) * sizeof *copy);
    for (size_t i = 0; i < n; i++)
        copy[i] = mk_arena_printf(&restart.arena, "%s", words[i]);
    return copy;
}

void mk_guard_restart_prepare(const char *const *command)
{
    restart.command = restart_copy(command);
    restart.environment = restart_copy((const char *const *)environ);
    if (getcwd(restart.directory, sizeof restart.directory) == NULL)
        restart.directory[0] = '\0';
    pthread_sigmask(SIG_BLOCK, NULL, &restart.mask);
    for (int fd = 0; fd < RESTART_INHERITED_MAX; fd++)
        restart.inherited[fd] = fcntl(fd, F_GETFD) == 0;
    restart.parent = getppid();
#ifdef __linux__
    prctl(PR_GET_PDEATHSIG, &restart.parent_death_signal);
#endif
}

/* A driver may have opened a socket that is not close-on-exec, and will open it again. */
static void restart_drop_descriptor(int fd, int flags)
{
    if (fd >= RESTART_INHERITED_MAX || !restart.inherited[fd])
        (void)fcntl(fd, F_SETFD, flags);
}

void mk_guard_restart(void)
{
    /* These must not be lost in a handler of the program that is being replaced. */
    (void)signal(SIGTERM, SIG_DFL);
    (void)signal(SIGINT, SIG_DFL);
#ifdef __linux__
    /* The setting belongs to a thread, and only the one that calls execve() remains. */
    if (restart.parent_death_signal != 0 &&
        (prctl(PR_SET_PDEATHSIG, restart.parent_death_signal) != 0 || getppid() != restart.parent))
        return;
#endif
    while (waitpid(-1, NULL, WNOHANG) > 0) /* children from before an earlier restart */
        continue;
    mk_guard_each_descriptor(restart_drop_descriptor, FD_CLOEXEC);
    (void)!chdir(restart.directory);
    pthread_sigmask(SIG_SETMASK, &restart.mask, NULL);
    execve(restart.command[0], restart.command, restart.environment);
}
