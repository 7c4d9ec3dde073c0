/* output.h - standard output and standard error that can be filtered. Not installed.
 *
 * musl's stdout and stderr are constants. So in every file that includes this header, they and the
 * functions that imply them stand for streams of our own. tools/check-layers makes sure that each
 * file that prints includes it. */
#ifndef INTERNAL_OUTPUT_H
#define INTERNAL_OUTPUT_H

#include <stdbool.h>
#include <stdio.h>

struct mk_os_filter {
    int fd; /* 1 or 2 */
    /** Takes all n bytes, or returns false with errno. */
    bool (*write)(struct mk_os_filter *f, const char *p, size_t n);
};

/** Sends what is printed for f->fd to f, which is borrowed for ever. Call it before threads start.
 * buffering is as for setvbuf(). False: out of memory. */
bool mk_os_filter_output(struct mk_os_filter *f, int buffering);

/** The stream for descriptor 1 or 2, and printf() to the first. */
FILE *mk_os_output(int fd);
int mk_os_printf(const char *format, ...) __attribute__((format(printf, 1, 2)));

#ifndef MK_OS_REAL_OUTPUT
#undef stdout
#undef stderr
#undef printf
#undef vprintf
#undef putchar
#define stdout mk_os_output(1)
#define stderr mk_os_output(2)
#define printf(...) mk_os_printf(__VA_ARGS__) /* tidy: ok, its definition */
#define vprintf(format, arguments) vfprintf(stdout, format, arguments)
#define puts(text) mk_os_printf("%s\n", text) /* tidy: ok, its definition */
#define putchar(c) mk_os_printf("%c", c)      /* tidy: ok, its definition */
#endif

/** Was the command typed by a person who can answer a question? */
bool mk_os_is_interactive(void);

#endif
