/* terminal.c - see terminal.h. */
#include "terminal.h"

#include <internal/output.h>
#include <mosaik/display.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PIECE_MAX 8192u
#define SEQUENCE_MAX 4u /* bytes of one character */
#define GROWTH_MAX 6u   /* one byte becomes \u0000 */

struct filter {
    struct mk_os_filter base; /* first */
    bool raw;
    const char *heading;                  /* to be written before anything else; may be NULL */
    uint8_t in[SEQUENCE_MAX + PIECE_MAX]; /* begins with what the last write left of a character */
    size_t n;
    struct mk_buf out; /* never grows, since "out of memory" is printed through it too */
};

static struct filter output, errors;

static bool terminal_put(int fd, const uint8_t *p, size_t n)
{
    for (size_t done = 0; done < n;) {
        const ssize_t written = write(fd, p + done, n - done);

        if (written < 0 && errno != EINTR)
            return false;
        done += written > 0 ? (size_t)written : 0;
    }
    return true;
}

/** How many of the last bytes begin a character whose rest has not come. */
static size_t terminal_unfinished(const uint8_t *p, size_t n)
{
    for (size_t have = 1; have < SEQUENCE_MAX && have <= n && p[n - have] >= 0x80; have++) {
        const uint8_t first = p[n - have];

        if (first >= 0xc0)
            return have < (first < 0xe0 ? 2u : first < 0xf0 ? 3u : 4u) ? have : 0;
    }
    return 0;
}

static bool terminal_put_piece(struct filter *f, const char *p, size_t n)
{
    size_t whole;

    memcpy(f->in + f->n, p, n);
    f->n += n;
    whole = f->n - terminal_unfinished(f->in, f->n);
    f->out.n = 0;
    mk_display_put(&f->out, (struct mk_str){(const char *)f->in, whole}, MK_DISPLAY_JSON);
    f->n -= whole;
    memmove(f->in, f->in + whole, f->n);
    return terminal_put(f->base.fd, f->out.p, f->out.n);
}

static bool terminal_write(struct mk_os_filter *base, const char *p, size_t n)
{
    struct filter *f = (struct filter *)base;
    const char *heading = f->heading;

    f->heading = NULL;
    if (heading != NULL && !terminal_write(base, heading, strlen(heading)))
        return false;
    if (f->raw)
        return terminal_put(base->fd, (const uint8_t *)p, n);
    for (size_t done = 0; done < n; done += PIECE_MAX) {
        if (!terminal_put_piece(f, p + done, mk_min(n - done, PIECE_MAX)))
            return false;
    }
    return true;
}

static void terminal_open(struct filter *f, int fd, int buffering)
{
    f->base = (struct mk_os_filter){fd, terminal_write};
    mk_buf_reserve(&f->out, GROWTH_MAX * (sizeof f->in + PIECE_MAX));
    if (!mk_os_filter_output(&f->base, buffering))
        _exit(1); /* out of memory */
}

void terminal_filter(void)
{
    terminal_open(&output, STDOUT_FILENO, isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF);
    terminal_open(&errors, STDERR_FILENO, _IONBF);
}

void terminal_set_heading(const char *text)
{
    (void)fflush(stdout);
    output.heading = text;
}

void terminal_allow_raw(void)
{
    output.raw = !isatty(STDOUT_FILENO);
}
