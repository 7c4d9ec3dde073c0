/* enter.c - `run enter`, the forced command of a login: a shell inside the sandbox. */
#include "run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

/* In a guest the workload shares some with the runner, and no process can enter its own user
 * namespace again. */
static bool enter_is_own(int fd, const char *name)
{
    struct stat theirs, ours;

    return fstat(fd, &theirs) == 0 && stat(os_format("/proc/self/ns/%s", name), &ours) == 0 &&
           theirs.st_ino == ours.st_ino;
}

static int enter_namespaces(void)
{
    static const char *const names[] = {"cgroup", "ipc", "uts", "net", "pid", "mnt", "user"};
    pid_t init = (pid_t)os_number("pid", "", 0);
    int fds[MK_COUNT(names)];
    bool own[MK_COUNT(names)];

    for (size_t i = 0; i < MK_COUNT(names); i++) {
        fds[i] = open(os_format("/proc/%d/ns/%s", init, names[i]), O_RDONLY | O_CLOEXEC);
        own[i] = enter_is_own(fds[i], names[i]);
    }
    /* Checked after opening: the supervisor removes `pid` before that number can be used again. */
    if (!mk_str_is(supervisor_status().state, "running") || access("pid", F_OK) != 0)
        return run_refuse("the workload is not running");
    if (cgroup_join(0) != 0)
        return MK_EIO;
    for (size_t i = 0; i < MK_COUNT(names); i++)
        if (!own[i] && setns(fds[i], 0) != 0)
            return os_fail("entering the sandbox");
    closefrom(STDERR_FILENO + 1);
    return confine_become_root() != 0 ? MK_EIO : confine_lock();
}

static _Noreturn void enter_shell(void)
{
    const char *command = getenv("SSH_ORIGINAL_COMMAND"), *term = getenv("TERM");
    const char *environment[] = {("PATH=" RUN_PATH), "HOME=/root", "USER=root",
                                 os_format("TERM=%s", term != NULL ? term : "dumb"), NULL};

    setsid();
    umask(022);
    os_reset_signals();
    if (command != NULL)
        execle("/bin/sh", "sh", "-c", command, NULL, environment);
    else
        execle("/bin/sh", "-sh", NULL, environment);
    perror("the image's /bin/sh");
    _exit(RUN_NOT_FOUND);
}

/* Input that the shell's terminal has not taken yet. Waiting for it would stop the output too. */
struct enter_input {
    char bytes[BUFSIZ];
    ssize_t at, n;
};

static bool enter_pass_input(struct enter_input *in, int master)
{
    ssize_t sent;

    if (in->at == in->n) {
        in->at = 0;
        in->n = read(STDIN_FILENO, in->bytes, sizeof in->bytes);
        return in->n > 0;
    }
    sent = write(master, in->bytes + in->at, (size_t)(in->n - in->at));
    in->at += sent > 0 ? sent : 0;
    return true;
}

static void enter_relay(int master, int signals)
{
    struct signalfd_siginfo signal = {0};
    struct enter_input in = {.n = 0};
    struct winsize size;
    char output[BUFSIZ];

    fcntl(master, F_SETFL, O_NONBLOCK);
    for (;;) {
        struct pollfd fds[] = {{master, POLLIN}, {signals, POLLIN}, {STDIN_FILENO, POLLIN}};
        ssize_t n;

        if (in.at < in.n)
            fds[2] = (struct pollfd){master, POLLOUT};
        if (poll(fds, MK_COUNT(fds), signal.ssi_signo == SIGCHLD ? 0 : -1) <= 0)
            return;
        if (fds[0].revents != 0 && ((n = read(master, output, sizeof output)) <= 0 ||
                                    os_send(STDOUT_FILENO, output, (size_t)n) != 0))
            return;
        if (fds[1].revents != 0 && read(signals, &signal, sizeof signal) > 0 &&
            ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
            ioctl(master, TIOCSWINSZ, &size);
        if (fds[2].revents != 0 && !enter_pass_input(&in, master))
            return;
    }
}

/* The shell gets a terminal of the sandbox's own devpts, never the machine's. */
static pid_t enter_terminal(const struct termios *mode)
{
    struct termios raw = *mode;
    struct winsize size = {0};
    sigset_t signals;
    pid_t shell;
    int master;

    sigemptyset(&signals);
    sigaddset(&signals, SIGWINCH);
    sigaddset(&signals, SIGCHLD);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    ioctl(STDIN_FILENO, TIOCGWINSZ, &size);
    shell = forkpty(&master, NULL, mode, &size);
    if (shell <= 0)
        return shell;
    cfmakeraw(&raw);
    tcsetattr(STDIN_FILENO, TCSANOW, &raw);
    enter_relay(master, signalfd(-1, &signals, SFD_CLOEXEC));
    tcsetattr(STDIN_FILENO, TCSADRAIN, mode);
    return shell;
}

int enter_sandbox(void)
{
    const char *command = getenv("SSH_ORIGINAL_COMMAND");
    const size_t prefix = strlen(COMPUTE_QUOTE_COMMAND);
    struct termios mode;
    pid_t shell;

    if (command != NULL && strncmp(command, COMPUTE_QUOTE_COMMAND, prefix) == 0)
        return quote_print(command + prefix);
    if (enter_namespaces() != 0)
        return MK_EIO;
    shell = tcgetattr(STDIN_FILENO, &mode) == 0 ? enter_terminal(&mode) : fork();
    if (shell == 0)
        enter_shell();
    if (shell < 0 && errno == ENOMEM) /* also the answer of a namespace whose process 1 is gone */
        return run_refuse("the workload has just ended, or is out of memory");
    return shell > 0 ? os_wait(shell) : os_fail("starting a shell");
}
