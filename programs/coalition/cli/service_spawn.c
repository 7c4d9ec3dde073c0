/* service_spawn.c - runs a program on the user's terminal for a service's command (coa_tool_spawn).
 */
#include "program.h"
#include "service_commands.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SPAWN_SIGNALLED 128 /* plus the signal's number, as shells report it */

static const int spawn_signals[] = {SIGINT, SIGTERM, SIGHUP};
static volatile sig_atomic_t spawn_running;

static void spawn_forward(int signo)
{
    kill(spawn_running, signo);
}

/* Passes signals on to the child until it ends, so that the caller always removes the files. They
 * are blocked until then. */
static int spawn_wait(pid_t child, const sigset_t *signals)
{
    struct sigaction before[MK_COUNT(spawn_signals)];
    int status;

    spawn_running = child;
    for (size_t i = 0; i < MK_COUNT(spawn_signals); i++)
        sigaction(spawn_signals[i], &(struct sigaction){.sa_handler = spawn_forward}, &before[i]);
    sigprocmask(SIG_UNBLOCK, signals, NULL);
    status = mk_os_wait(child);
    for (size_t i = 0; i < MK_COUNT(spawn_signals); i++)
        sigaction(spawn_signals[i], &before[i], NULL);
    if (status < 0)
        return 0; /* SIGCHLD is ignored, so the system kept no status */
    return WIFEXITED(status) ? WEXITSTATUS(status) : SPAWN_SIGNALLED + WTERMSIG(status);
}

/* Returns 0 or an errno. posix_spawn() can change the folder only since glibc 2.29, and the wheel
 * runs on older ones. */
static int spawn_child(const char *folder, const char *const *argv, const sigset_t *mask,
                       pid_t *ret)
{
    int report[2], error = 0;

    if (mk_os_pipe(report) != 0)
        return errno;
    *ret = fork();
    if (*ret == 0) {
        sigprocmask(SIG_SETMASK, mask, NULL);
        if (chdir(folder) == 0)
            execvp(argv[0], (char *const *)argv);
        error = errno;
        (void)!write(report[1], &error, sizeof error);
        _exit(EXIT_FAILURE);
    }
    if (*ret < 0)
        error = errno;
    close(report[1]);
    if (*ret > 0 && mk_os_read(report[0], &error, sizeof error) > 0)
        waitpid(*ret, NULL, 0);
    close(report[0]);
    return error;
}

static int spawn_in(const char *folder, const char *const *argv)
{
    sigset_t signals, before;
    pid_t child = 0;
    int rv;

    sigemptyset(&signals);
    for (size_t i = 0; i < MK_COUNT(spawn_signals); i++)
        sigaddset(&signals, spawn_signals[i]);
    sigprocmask(SIG_BLOCK, &signals, &before);
    rv = spawn_child(folder, argv, &before, &child);
    rv = rv == 0
             ? spawn_wait(child, &signals)
             : complain(EXIT_FAILURE, "cannot run %s: %s; is it installed?", argv[0], strerror(rv));
    sigprocmask(SIG_SETMASK, &before, NULL);
    return rv;
}

int service_spawn(struct coa_tool *t, const char *const *argv, const struct coa_tool_file *files,
                  size_t n_files)
{
    const char **paths = mk_arena_take(&t->arena, (n_files + 1) * sizeof *paths);
    char folder[] = "/tmp/coalition-XXXXXX";
    int status = 0;

    if (mkdtemp(folder) == NULL)
        return complain(EXIT_FAILURE, "cannot make a folder in /tmp: %s", strerror(errno));
    for (size_t i = 0; i < n_files && status == 0; i++) {
        struct mk_buf path = {0};

        mk_buf_printf(&path, "%s/%s%c", folder, files[i].name, 0);
        paths[i] = mk_arena_copy(&t->arena, path.p, path.n);
        mk_buf_done(&path);
        status = coa_tool_write(t, paths[i], true, files[i].content);
    }
    if (status == 0)
        status = spawn_in(folder, argv);
    for (size_t i = 0; paths[i] != NULL; i++)
        unlink(paths[i]);
    rmdir(folder);
    return status;
}
