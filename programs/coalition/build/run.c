/* run.c - runs compilers and installers, and asks for consent.
 *
 * Their messages quote the source, which may be a stranger's. So they pass through our own standard
 * error, which escapes control characters. */
#include "build.h"
#include "prompt.h"

#include <internal/environment.h>
#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define RUN_PROGRESS_S 5u
#define RUN_NS_PER_S 1000000000u

void build_progress(const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vfprintf(stderr, fmt, ap);
    va_end(ap);
    fputc('\n', stderr);
    fflush(stderr);
}

static struct mk_str run_variable_name(const char *entry)
{
    return (struct mk_str){entry, strcspn(entry, "=")};
}

static bool run_inherits(const struct build_command *c, const char *entry)
{
    const struct mk_str name = run_variable_name(entry);

    for (const char *const *e = c->env; e != NULL && *e != NULL; e++)
        if (mk_str_eq(name, run_variable_name(*e)))
            return false;
    return !c->clean_env || mk_str_is(name, "PATH") || mk_str_is(name, "HOME") ||
           mk_str_is(name, "TMPDIR");
}

/* A relative folder would be searched in the project, which could then supply the program. */
static const char *run_absolute_path(struct build *b, struct mk_str folders)
{
    const char *kept = "";

    while (folders.p != NULL) {
        const struct mk_str folder = mk_str_cut(&folders, ':');

        if (mk_str_starts(folder, "/"))
            kept = mk_arena_printf(&b->arena, "%s:%.*s", kept, (int)folder.n, folder.p);
    }
    return mk_arena_printf(&b->arena, "PATH=%s", kept[0] != '\0' ? kept + 1 : "/usr/bin:/bin");
}

static char **run_environment(struct build *b, const struct build_command *c)
{
    struct mk_buf list = {0};
    char **copy;

    for (char **e = mk_os_environment(); *e != NULL; e++) {
        struct mk_str value = mk_str_of(*e);
        const char *entry = mk_str_skip(&value, "PATH=") ? run_absolute_path(b, value) : *e;

        if (run_inherits(c, entry))
            mk_buf_put(&list, &entry, sizeof entry);
    }
    for (const char *const *e = c->env; e != NULL && *e != NULL; e++)
        if (strchr(*e, '=') != NULL)
            mk_buf_put(&list, e, sizeof *e);
    mk_buf_put(&list, &(char *){NULL}, sizeof(char *));
    copy = mk_arena_copy(&b->arena, list.p, list.n);
    mk_buf_done(&list);
    return copy;
}

static void run_exec(const struct build_command *c, const char *folder, char **env, int output,
                     int errors)
{
    const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);

    mk_os_replace_environment(env);
    if (nothing >= 0 && dup2(nothing, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
        dup2(errors, STDERR_FILENO) >= 0 && chdir(folder) == 0)
        execvp(c->argv[0], (char *const *)c->argv);
    dprintf(STDERR_FILENO, "%s: %s\n", c->argv[0], strerror(errno));
    _exit(127);
}

/* Reads what a pipe holds, and closes it at its end. `to` NULL: it is shown, unless silent. */
static void run_drain(struct pollfd *p, struct mk_buf *to, bool silent)
{
    char chunk[4096];
    ssize_t n;

    if (p->revents == 0)
        return;
    n = mk_os_read(p->fd, chunk, sizeof chunk);
    if (n <= 0) {
        close(p->fd);
        p->fd = -1;
    } else if (to != NULL) {
        mk_buf_put(to, chunk, (size_t)n);
    } else if (!silent) {
        fwrite(chunk, 1, (size_t)n, stderr);
    }
}

static void run_follow(const struct build_command *c, int output, int errors)
{
    struct pollfd pipes[] = {{output, POLLIN}, {errors, POLLIN}};
    const uint64_t start_ns = mk_os_clock_ns();
    unsigned shown_s = 0;

    while (pipes[0].fd >= 0 || pipes[1].fd >= 0) {
        unsigned s;

        if (poll(pipes, MK_COUNT(pipes), 1000) > 0) {
            run_drain(&pipes[0], c->output, c->silent);
            run_drain(&pipes[1], NULL, c->silent);
        }
        s = (unsigned)((mk_os_clock_ns() - start_ns) / RUN_NS_PER_S);
        if (c->doing != NULL && s >= shown_s + RUN_PROGRESS_S) {
            build_progress("still %s (%u s)", c->doing, s);
            shown_s = s;
        }
    }
}

int build_run(struct build *b, const struct build_command *c)
{
    char **env = run_environment(b, c);
    const char *doing = c->doing != NULL ? c->doing : c->argv[0];
    int output[2], errors[2], status;
    pid_t child;

    if (c->doing != NULL)
        build_progress("%s", c->doing);
    if (mk_os_pipe(output) != 0)
        return complain(STATUS_CHECK, "cannot start %s: %s", c->argv[0], strerror(errno));
    if (mk_os_pipe(errors) != 0) {
        close(output[0]);
        close(output[1]);
        return complain(STATUS_CHECK, "cannot start %s: too many open files", c->argv[0]);
    }
    child = fork();
    if (child == 0)
        run_exec(c, c->folder != NULL ? c->folder : b->work, env, output[1], errors[1]);
    close(output[1]);
    close(errors[1]);
    run_follow(c, output[0], errors[0]);
    status = child > 0 ? mk_os_wait(child) : -1;
    if (status == 0 || c->silent)
        return status == 0 ? STATUS_DONE : STATUS_CHECK;
    if (status < 0)
        return complain(STATUS_CHECK, "cannot start %s: the system allows no more processes",
                        c->argv[0]);
    if (WIFSIGNALED(status))
        return complain(STATUS_CHECK, "%s failed: it was ended by signal %d", doing,
                        WTERMSIG(status));
    return complain(STATUS_CHECK, "%s failed; see the messages above", doing);
}

int build_may_install(const struct build *b, const char *what, const char *by_hand)
{
    if (b->install)
        return STATUS_DONE;
    if (mk_os_is_interactive()) {
        build_progress("This build needs %s.", what);
        if (coa_prompt_ask(stdin, "Download and install it?"))
            return STATUS_DONE;
    }
    return complain(STATUS_CHECK, "this build needs %s; add --install to download it, or %s", what,
                    by_hand);
}

int build_may_run_source(const struct build *b, const char *what)
{
    if (b->trust_source)
        return STATUS_DONE;
    if (mk_os_is_interactive()) {
        build_progress(
            "This build runs %s outside the sandbox, with access to your files and keys.", what);
        if (coa_prompt_ask(stdin, "Continue?"))
            return STATUS_DONE;
    }
    return complain(STATUS_CHECK,
                    "this build would run %s outside the sandbox, with access to your files and "
                    "keys; add --trust-source if you trust that code or build in a container",
                    what);
}
