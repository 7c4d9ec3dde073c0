/* service_spawn.c - runs a program on the user's terminal for a service's command (coa_tool_spawn).
 */
#include "program.h"
#include "service_commands.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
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

static int spawn_in(const char *folder, const char *const *argv)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t signals, before;
    pid_t child;
    int rv;

    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, &before);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &before);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addchdir_np(&actions, folder);
    rv = posix_spawnp(&child, argv[0], &actions, &attributes, (char *const *)argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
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
