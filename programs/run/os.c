/* os.c - small files and child processes (run.h). */
#include "run.h"

#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define OS_SIGNALLED 128
#define OS_DIGITS "0123456789"

struct mk_fault run_fault;
struct mk_arena run_arena;

int os_fail(const char *what)
{
    return mk_fault(&run_fault, MK_EIO, "%s: %s", what, strerror(errno));
}

const char *os_format(const char *format, ...)
{
    const char *kept;
    va_list arguments;
    char *text;

    va_start(arguments, format);
    if (vasprintf(&text, format, arguments) < 0)
        abort();
    va_end(arguments);
    kept = mk_arena_str(&run_arena, mk_str_of(text)).p;
    free(text);
    return kept;
}

struct mk_bytes os_read_bytes(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct mk_buf all = {0};
    char part[BUFSIZ];
    ssize_t n;

    while (fd >= 0 && (n = read(fd, part, sizeof part)) > 0)
        mk_buf_put(&all, part, (size_t)n);
    if (fd >= 0)
        close(fd);
    return mk_str_bytes(mk_arena_keep(&run_arena, &all));
}

char *os_read(const char *path)
{
    return (char *)os_read_bytes(path).p;
}

void os_print(const struct mk_type *type, const void *value)
{
    struct mk_buf json = {0};

    mk_print_json(&json, type, value);
    printf("%.*s\n", (int)json.n, json.p);
    fflush(stdout);
    mk_buf_done(&json);
}

int os_send(int fd, const void *p, size_t n)
{
    for (size_t at = 0; at < n;) {
        ssize_t sent = write(fd, (const char *)p + at, n - at);

        if (sent < 0)
            return MK_EIO;
        at += (size_t)sent;
    }
    return 0;
}

static int os_put(const char *path, int flags, struct mk_bytes content)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC | flags, 0666);
    int rv = fd >= 0 && os_send(fd, content.p, content.n) == 0 ? 0 : os_fail(path);

    if (fd >= 0)
        close(fd);
    return rv;
}

int os_write(const char *path, struct mk_bytes content)
{
    const char *draft = os_format("%s.new", path);

    unlink(draft);
    if (os_put(draft, O_CREAT | O_EXCL, content) != 0)
        return MK_EIO;
    return rename(draft, path) == 0 ? 0 : os_fail(path);
}

int os_set(const char *path, const char *text)
{
    return os_put(path, 0, MK_BYTES(text, strlen(text)));
}

uint64_t os_number(const char *path, const char *label, unsigned n)
{
    const char *at = strstr(os_read(path), label);
    uint64_t value = 0;

    if (at == NULL)
        return 0;
    at += strlen(label);
    for (unsigned i = 0; i <= n; i++) {
        at += strcspn(at, OS_DIGITS);
        for (value = 0; *at >= '0' && *at <= '9'; at++)
            value = 10 * value + (uint64_t)(*at - '0');
    }
    return value;
}

void os_reset_signals(void)
{
    sigset_t none;

    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    signal(SIGPIPE, SIG_DFL);
}

pid_t os_spawn(const char *const *argv, int input, int output, int errors)
{
    const int streams[] = {input, output, errors};
    pid_t pid = fork();

    if (pid != 0)
        return pid;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    os_reset_signals();
    for (int i = 0; i <= STDERR_FILENO; i++)
        dup2(streams[i] >= 0 ? streams[i] : open("/dev/null", O_RDWR | O_CLOEXEC), i);
    execvp(argv[0], (char *const *)argv);
    fprintf(stderr, "%s; is it installed?\n", strerror(errno));
    _exit(RUN_NOT_FOUND);
}

int os_wait(pid_t pid)
{
    int status;

    if (pid < 0 || waitpid(pid, &status, 0) < 0)
        return RUN_NOT_FOUND;
    return WIFEXITED(status) ? WEXITSTATUS(status) : OS_SIGNALLED + WTERMSIG(status);
}

int os_finish(pid_t pid, const char *name, int errors)
{
    char text[MK_FAULT_MAX / 2] = "";
    int status = os_wait(pid);
    ssize_t n = pread(errors, text, sizeof text - 1, 0);

    close(errors);
    if (status == 0)
        return 0;
    return run_refuse("%s ended with status %d: %.*s", name, status,
                      n > 0 ? (int)strcspn(text, "\n") : 0, text);
}

int os_run(const char *const *argv, const char *input)
{
    int in = memfd_create("input", MFD_CLOEXEC), errors = memfd_create("errors", MFD_CLOEXEC);
    pid_t pid = -1;

    if (os_send(in, input, strlen(input)) == 0 && lseek(in, 0, SEEK_SET) == 0)
        pid = os_spawn(argv, in, -1, errors);
    close(in);
    return os_finish(pid, argv[0], errors);
}
