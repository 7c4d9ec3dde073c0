/* init.c - the life of a guest: set up the system, run the one command, power off.
 *
 * There is no shell, login or other command. The host can ask the guest to stop, which it could
 * force anyway. Whatever fails before the command starts powers the guest off too. */
#include "init.h"

#include <mosaik/key.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/reboot.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#define INIT_SIGNALLED 128

static int init_read_command(const char ***ret)
{
    const struct mk_str text = mk_bytes_str(os_read_bytes(GUEST_COMMAND));
    const char **argv;
    size_t n = 0;

    if (text.n == 0)
        return run_refuse("the image's recipe names no command");
    argv = mk_arena_take(&run_arena, (text.n + 1) * sizeof *argv);
    for (const char *at = text.p; at < text.p + text.n; at += strlen(at) + 1)
        argv[n++] = at;
    *ret = argv;
    return 0;
}

/* Reaps all that have ended; true if the command is among them. */
static bool init_reap(pid_t command, int *ret_status)
{
    int status;

    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        if (pid == command) {
            *ret_status =
                WIFEXITED(status) ? WEXITSTATUS(status) : INIT_SIGNALLED + WTERMSIG(status);
            return true;
        }
    }
    return false;
}

static int init_run(int console, int *ret_status)
{
    struct pollfd events[] = {{-1, POLLIN}, {console, POLLIN}};
    struct signalfd_siginfo info;
    const char **argv = NULL;
    sigset_t children;
    pid_t command;

    if (init_read_command(&argv) != 0)
        return MK_EIO;
    sigemptyset(&children);
    sigaddset(&children, SIGCHLD);
    sigprocmask(SIG_BLOCK, &children, NULL);
    events[0].fd = signalfd(-1, &children, SFD_CLOEXEC | SFD_NONBLOCK);
    command = events[0].fd >= 0 ? os_spawn(argv, -1, STDOUT_FILENO, STDERR_FILENO) : -1;
    if (command < 0)
        return os_fail("starting the command");
    while (!init_reap(command, ret_status)) {
        poll(events, MK_COUNT(events), -1);
        while (read(events[0].fd, &info, sizeof info) > 0)
            continue;
        if (events[1].revents != 0) { /* what the host sent is never read */
            kill(command, SIGTERM);
            events[1].fd = -1;
        }
    }
    return 0;
}

static int init_prepare(void)
{
    struct input input = {0};
    int rv;

    /* The kernel passes on the words of its command line that it does not know. */
    clearenv();
    setenv("PATH", RUN_PATH, 1);
    setenv("HOME", "/root", 1);
    rv = system_configure();
    if (rv == 0)
        rv = input_read(&input);
    if (rv == 0)
        rv = quotes_start(&input);
    mk_wipe(&input, sizeof input);
    return rv;
}

_Noreturn void init_main(void)
{
    int console = -1, status = GUEST_FAILED;
    int rv = system_start(&console);

    dprintf(STDOUT_FILENO, "\n" GUEST_STARTED " %s\n",
            guest_is_td() ? "in a trust domain" : "without TDX: the host can read everything");
    if (rv == 0)
        rv = init_prepare();
    if (rv == 0)
        rv = init_run(console, &status);
    if (rv != 0)
        dprintf(STDOUT_FILENO, GUEST_SAYS "%s\n", run_fault.text);
    kill(-1, SIGKILL); /* nothing is stored, so nothing needs time to end */
    dprintf(STDOUT_FILENO, GUEST_ENDED "%d\n", status);
    tcdrain(STDOUT_FILENO);
    reboot(RB_POWER_OFF);
    _exit(status); /* the kernel panics, which ends the guest as well */
}
