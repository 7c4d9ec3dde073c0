/* init.c - see init.h.
 *
 * Process 1 inherits every orphan, and ignores signals for which it has no handler. Reaping inside
 * a command would steal the exit status of that command's own children. So process 1 only reaps and
 * forwards signals, and the command runs in its child. */
#include "init.h"

#include <internal/os.h>

#include <signal.h>
#include <stddef.h>
#include <sys/wait.h>
#include <unistd.h>

#define INIT_SIGNALED 128 /* plus the signal: the exit status that shells use */

static void init_reap(pid_t command)
{
    int status;
    pid_t pid;

    while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
        if (pid == command)
            _exit(WIFEXITED(status) ? WEXITSTATUS(status) : INIT_SIGNALED + WTERMSIG(status));
}

void init_if_first(void)
{
    sigset_t all, before;
    bool from_kernel;
    pid_t command;

    if (getpid() != 1)
        return;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    signal(SIGCHLD, SIG_DFL);
    command = fork();
    while (command > 0) {
        int signo = mk_os_wait_signal(&all, &from_kernel);

        if (signo == SIGCHLD)
            init_reap(command);
        else if (signo > 0 && (!from_kernel || signo == SIGHUP))
            kill(command, signo); /* the keys of a terminal signal the child themselves */
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
}
