/* output.c - see internal/output.h. */
#define MK_OS_REAL_OUTPUT
#include <internal/os.h>
#include <internal/output.h>

#include <stdarg.h>
#include <unistd.h>

#ifdef __GLIBC__
#define WRITE_FAILED 0
#else
#define WRITE_FAILED (-1)
#endif

static FILE *output_filtered[STDERR_FILENO + 1];

#ifdef __APPLE__
static int output_write(void *cookie, const char *p, int n)
{
    struct mk_os_filter *f = cookie;

    return f->write(f, p, (size_t)n) ? n : WRITE_FAILED;
}

static FILE *output_open(struct mk_os_filter *f)
{
    return funopen(f, NULL, output_write, NULL, NULL);
}
#else
static ssize_t output_write(void *cookie, const char *p, size_t n)
{
    struct mk_os_filter *f = cookie;

    return f->write(f, p, n) ? (ssize_t)n : WRITE_FAILED;
}

static FILE *output_open(struct mk_os_filter *f)
{
    return fopencookie(f, "w", (cookie_io_functions_t){.write = output_write});
}
#endif

bool mk_os_filter_output(struct mk_os_filter *f, int buffering)
{
    FILE *file = output_open(f);

    if (file == NULL)
        return false;
    (void)setvbuf(file, NULL, buffering, 0);
    output_filtered[f->fd] = file;
#ifdef __GLIBC__
    /* This also covers a user's own service that prints without coa_tool_print(). */
    if (mk_os_is_linux())
        *(f->fd == STDOUT_FILENO ? &stdout : &stderr) = file;
#endif
    return true;
}

FILE *mk_os_output(int fd)
{
    if (output_filtered[fd] != NULL)
        return output_filtered[fd];
    return fd == STDOUT_FILENO ? stdout : stderr;
}

int mk_os_printf(const char *format, ...)
{
    va_list arguments;
    int n;

    va_start(arguments, format);
    n = vfprintf(mk_os_output(STDOUT_FILENO), format, arguments);
    va_end(arguments);
    return n;
}

/* An interactive shell makes a typed command the leader of the foreground process group. A script's
 * commands stay in the script's group, and must not start to wait for an answer. */
bool mk_os_is_interactive(void)
{
    const pid_t foreground = tcgetpgrp(STDIN_FILENO);

    return isatty(STDIN_FILENO) && isatty(STDERR_FILENO) &&
           (foreground <= 0 || foreground == getpid());
}
