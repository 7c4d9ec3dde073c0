/* native_launch.c - restarts a node with another program, and undoes that if it fails (native.h).
 *
 * The process that ran the node stays as the parent of the new program, and passes signals on. So
 * it works alike under `host start`, systemd, a container or a shell, and something is left to
 * start the previous program. A child that wants to switch again only ends with LAUNCH_AGAIN. */
#include "known_services.h"
#include "native.h"
#include "past/past.h"
#include "project.h"
#include "self.h"
#include "target.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define LAUNCH_PARENT "COALITION_LAUNCHER" /* the parent's process id, in a child */
#define LAUNCH_AGAIN 75
#define LAUNCH_LOOK_MS 50
#define LAUNCH_IDLE_MS 1000
#define LAUNCH_TRIAL_NS (600 * MK_S)
#define LAUNCH_SIGNALLED 128 /* plus the signal's number, as in a shell */

static volatile sig_atomic_t launch_stops, launch_child;

struct program_words native_own_words(struct mk_arena *a)
{
    const size_t n = *coa_added_services() != NULL ? words_count(self_command()) : 0;
    struct mk_str *v = mk_arena_take(a, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = mk_str_of(self_command()[i]);
    return (struct program_words){v, n};
}

static void launch_signalled(int signo)
{
    const int saved = errno;

    launch_stops |= signo != SIGCHLD;
    if (signo != SIGCHLD && launch_child > 0)
        kill(launch_child, signo);
    errno = saved;
}

static bool launch_is_trial(struct program_switch *ret, const char *config, struct mk_arena *a)
{
    return program_switch_read(program_io(), ret, config, a) && program_switch_trial(ret) != NULL;
}

/* The committees exist by now, so the permission to found them is not passed on. */
static const char *const *launch_arguments(struct mk_arena *a)
{
    const char *const *all = project_arguments();
    const char **v = mk_arena_take(a, (words_count(all) + 1) * sizeof *v);
    size_t n = 0;

    for (; *all != NULL; all++) {
        if (strcmp(*all, "--found") != 0 && strcmp(*all, "-f") != 0)
            v[n++] = *all;
    }
    v[n] = NULL;
    return v;
}

static bool launch_is_overdue(const char *config, bool *io_trial, uint64_t deadline_ns)
{
    struct program_switch s;
    struct mk_arena a = {0};

    if (*io_trial)
        *io_trial = launch_is_trial(&s, config, &a);
    mk_arena_done(&a);
    return *io_trial && mk_os_clock_ns() > deadline_ns;
}

/* Returns the exit status. */
static int launch_run(const char *config, const char *const *argv)
{
    const uint64_t deadline_ns = mk_os_clock_ns() + LAUNCH_TRIAL_NS;
    const pid_t child = mk_os_fork_tied(SIGKILL);
    bool is_trial = true;
    int ended = 0;

    if (child == 0) {
        execvp(argv[0], (char *const *)argv);
        _exit(complain(STATUS_CHECK, "cannot run %s: %s", argv[0], strerror(errno)));
    }
    if (child < 0)
        return complain(STATUS_CHECK, "cannot start a process: %s", strerror(errno));
    launch_child = child;
    while (waitpid(child, &ended, WNOHANG) == 0) {
        if (launch_is_overdue(config, &is_trial, deadline_ns))
            kill(child, SIGKILL);
        else if (launch_stops && is_trial) /* the signal may have come before the child's exec */
            kill(child, SIGTERM);
        poll(NULL, 0, is_trial && !launch_stops ? LAUNCH_LOOK_MS : LAUNCH_IDLE_MS);
    }
    launch_child = 0;
    mk_os_untie(child);
    return WIFSIGNALED(ended) ? LAUNCH_SIGNALLED + WTERMSIG(ended) : WEXITSTATUS(ended);
}

static void launch_prepare(struct mk_arena *a)
{
    const struct sigaction action = {.sa_handler = launch_signalled};

    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGCHLD, &action, NULL);
    project_pin_children();
    (void)setenv(LAUNCH_PARENT, mk_arena_printf(a, "%d", (int)getpid()), 1);
    (void)fflush(NULL);
    mk_os_return_memory();
}

/* A node file that cannot be written would start the wrong program after the next crash. */
static int launch_supervise(const char *config, struct program_words command)
{
    struct mk_arena a = {0};
    struct program_switch s;
    int status = 0;

    launch_prepare(&a);
    for (bool is_fallback = false; !launch_stops;) {
        const char *const *argv = native_argv(command, launch_arguments(&a), &a);

        status = project_set_program(config, argv,
                                     words_count(argv) - words_count(launch_arguments(&a)));
        if (status == 0 || is_fallback)
            status = launch_run(config, words_join(&a, (const char *const[]){argv[0], NULL},
                                                   past_script_words(&a, config, argv + 1)));
        if (launch_stops || !launch_is_trial(&s, config, &a) ||
            (is_fallback && status != LAUNCH_AGAIN))
            break;
        is_fallback = status != LAUNCH_AGAIN;
        command =
            is_fallback ? program_switch_undo(program_io(), config, s) : *program_switch_trial(&s);
        if (is_fallback)
            complain(STATUS_DONE,
                     "warning: the program did not start (status %d), so the node "
                     "returns to the one that ran before",
                     status);
    }
    mk_arena_done(&a);
    return status == LAUNCH_AGAIN ? STATUS_DONE : status;
}

int native_relaunch(const char *config)
{
    const char *parent = getenv(LAUNCH_PARENT);
    struct mk_arena a = {0};
    struct program_switch s;
    int status = LAUNCH_AGAIN;

    if (parent == NULL || strcmp(parent, mk_arena_printf(&a, "%d", (int)getppid())) != 0)
        status =
            launch_is_trial(&s, config, &a)
                ? launch_supervise(config, *program_switch_trial(&s))
                : complain(STATUS_CHECK, "cannot read " PROGRAM_SWITCH "; start the node again");
    mk_arena_done(&a);
    return status;
}

/* The node file decides, since the owner may have named another program meanwhile. */
void native_resume(const char *config)
{
    struct mk_arena a = {0};
    const struct program_words stated = native_words_of_node(config, &a);
    struct program_switch s;

    if (stated.n > 0 && launch_is_trial(&s, config, &a)) {
        const struct program_words *tried = program_switch_trial(&s);

        if (program_words_run(stated, *tried))
            exit(launch_supervise(config, stated));
    }
    mk_arena_done(&a);
}
