/* load.c - reads the files of a backlog. Only this file and folder.c do I/O. */
#include "backlog/formats.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_BYTES 65536u
#define PART_BYTES (1u << 20)

struct load {
    struct backlog *backlog;
    struct mk_fault *fault;
};

/* One file that is being read. */
struct input {
    int fd;
    const char *name, *status;
    struct mk_buf rest; /* read, but not parsed yet */
    uint64_t total;     /* bytes that were read */
    size_t lines;       /* that were parsed */
};

/* Is it a sequence of JSON objects in UTF-8? */
static bool load_is_json_lines(struct mk_bytes start)
{
    return mk_str_starts(web_trim(start), "{") && memchr(start.p, 0, mk_min(start.n, 16)) == NULL;
}

/* Where the last line in the newest bytes begins that follows a "}" and starts with a "{"; or 0. In
 * valid JSON that happens only between two values at the top level. */
static size_t load_last_boundary(struct mk_bytes text)
{
    for (size_t i = text.n - 1; i >= 3 && i + READ_BYTES >= text.n; i--) {
        if (text.p[i] == '{' && text.p[i - 1] == '\n' &&
            text.p[text.p[i - 2] == '\r' ? i - 3 : i - 2] == '}')
            return i;
    }
    return 0;
}

/* If the file begins like none of the formats, the length of a start that shows it; else 0. */
static size_t load_foreign_start(struct mk_bytes start)
{
    const struct mk_str text = web_trim(start);
    size_t n = 0;

    if (text.n < 2 || strchr("{[-", text.p[0]) != NULL)
        return 0;
    while (n < text.n && text.p[n] >= ' ' && text.p[n] <= '~')
        n++;
    return n < 2 ? 0 : (size_t)((const uint8_t *)text.p - start.p) + n;
}

static int load_parse(struct load *l, struct input *in, size_t n)
{
    const int rv = backlog_read_part(l->backlog, in->name, MK_BYTES(in->rest.p, n), in->status,
                                     &in->lines, l->fault);

    in->rest.n -= n;
    memmove(in->rest.p, in->rest.p + n, in->rest.n);
    return rv;
}

/* Parses what can be parsed before the file has ended, or refuses the file. */
static int load_advance(struct load *l, struct input *in, uint64_t size)
{
    const struct mk_bytes rest = mk_buf_bytes(&in->rest), start = MK_BYTES(rest.p, READ_BYTES);
    const bool in_parts = load_is_json_lines(start);
    const size_t n = in_parts ? load_last_boundary(rest) : load_foreign_start(start);

    if (in_parts && size > BACKLOG_LINES_MAX)
        return mk_fault(l->fault, MK_EINVALID,
                        "%s: it is larger than 2 GiB; split it, and import each part", in->name);
    if (n == 0 && (in_parts ? rest.n : size) > BACKLOG_FILE_MAX)
        return mk_fault(
            l->fault, MK_EINVALID,
            "%s: it is larger than 512 MiB; split it, or write one task a line in UTF-8", in->name);
    if (n > 0 && l->backlog->progress != NULL)
        l->backlog->progress(l->backlog);
    return n > 0 ? load_parse(l, in, n) : 0;
}

static int load_input(struct load *l, struct input *in)
{
    struct stat s;
    const uint64_t size = fstat(in->fd, &s) == 0 && S_ISREG(s.st_mode) ? (uint64_t)s.st_size : 0;
    ssize_t n = 1;
    int rv = 0;

    while (rv == 0 && n > 0) {
        mk_buf_reserve(&in->rest, READ_BYTES);
        n = mk_os_read(in->fd, in->rest.p + in->rest.n, READ_BYTES);
        if (n < 0)
            return mk_fault(l->fault, MK_EINVALID, "%s: %s", in->name, strerror(errno));
        in->rest.n += (size_t)n;
        in->total += (size_t)n;
        if (in->rest.n > PART_BYTES)
            rv = load_advance(l, in, mk_max(size, in->total));
    }
    return rv == 0 ? load_parse(l, in, in->rest.n) : rv;
}

int backlog_load_file(struct backlog *b, const char *path, const char *status,
                      struct mk_fault *reterr)
{
    const bool piped = strcmp(path, "-") == 0;
    const int fd =
        piped ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC); /* tidy: ok, it may be a pipe */
    struct input in = {fd, piped ? "standard input" : path, status};
    const int rv = fd >= 0 ? load_input(&(struct load){b, reterr}, &in)
                           : mk_fault(reterr, MK_EINVALID, "%s: %s", path, strerror(errno));

    if (fd >= 0 && !piped)
        close(fd);
    mk_buf_done(&in.rest);
    return rv;
}

int backlog_load(struct backlog *b, const char *path, struct mk_fault *reterr)
{
    const int rv = backlog_is_folder(path) ? backlog_load_folder(b, path, reterr)
                                           : backlog_load_file(b, path, NULL, reterr);

    if (rv == 0)
        backlog_finish(b);
    return rv != 0 ? rv : backlog_check_readable(b, reterr);
}
