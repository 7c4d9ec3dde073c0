/* service_spawn.c - runs a program on the user's terminal for a service's command (coa_tool_spawn).
 */
#include "program.h"
#include "service_commands.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SPAWN_SIGNALLED 128 /* plus the signal's number, as shells report it */

/* Passes signals on to the child until it ends, so that the caller always removes the files. */
static int spawn_wait(pid_t child, const sigset_t *signals)
{
    const struct timespec poll = {1, 0}; /* another thread may take the SIGCHLD */
    int status = 0;

    while (waitpid(child, &status, WNOHANG) == 0) {
        int signo = sigtimedwait(signals, NULL, &poll);

        if (signo > 0 && signo != SIGCHLD)
            kill(child, signo);
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : SPAWN_SIGNALLED + WTERMSIG(status);
}

/* Returns 0 or an errno. posix_spawn() can change the folder only since glibc 2.29, and the wheel
 * runs on older ones. */
static int spawn_child(const char *folder, const char *const *argv, const sigset_t *mask,
                       pid_t *ret)
{
    int report[2], error = 0;

    if (pipe2(report, O_CLOEXEC) != 0)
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
    if (*ret > 0 && TEMP_FAILURE_RETRY(read(report[0], &error, sizeof error)) > 0)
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
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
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
