/* load.c - finds and reads the files of a backlog. It is the only file here that does I/O. */
#include "backlog/formats.h"

#include <internal/os.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_BYTES 65536u
#define PART_BYTES (1u << 20)

struct load {
    struct backlog *backlog;
    struct mk_arena arena;
    struct mk_fault *fault;
};

static bool load_is_folder(const char *path)
{
    struct stat s;

    return stat(path, &s) == 0 && S_ISDIR(s.st_mode);
}

static const char *load_join(struct load *l, const char *folder, const char *name)
{
    return mk_arena_printf(&l->arena, "%s%s%s", folder,
                           folder[strlen(folder) - 1] == '/' ? "" : "/", name);
}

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
    if (in->total == 0 && in->fd != STDIN_FILENO && l->backlog->format != NULL)
        return mk_fault(l->fault, MK_EMALFORMED, "%s:1: the file is empty", in->name);
    return rv == 0 ? load_parse(l, in, in->rest.n) : rv;
}

static int load_file(struct load *l, const char *path, const char *status)
{
    const bool piped = strcmp(path, "-") == 0;
    const int fd =
        piped ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC); /* tidy: ok, it may be a pipe */
    struct input in = {fd, piped ? "standard input" : path, status};
    const int rv = fd >= 0 ? load_input(l, &in)
                           : mk_fault(l->fault, MK_EINVALID, "%s: %s", path, strerror(errno));

    if (fd >= 0 && !piped)
        close(fd);
    mk_buf_done(&in.rest);
    return rv;
}

static int load_is_listed(const struct dirent *e)
{
    return e->d_name[0] != '.' && strcasecmp(e->d_name, "readme.md") != 0;
}

/* A task's file is named after its id, which has a number. */
static bool load_is_task(const char *name)
{
    const char *dot = strrchr(name, '.');

    return dot != NULL && strcasecmp(dot, ".md") == 0 && strpbrk(name, "0123456789") != NULL;
}

static int load_tasks(struct load *l, const char *folder, const char *status)
{
    struct dirent **entries = NULL;
    const int n = scandir(folder, &entries, load_is_listed, mk_os_by_version);
    int rv = 0;

    if (n < 0 && errno != ENOENT)
        return mk_fault(l->fault, MK_EINVALID, "%s: %s", folder, strerror(errno));
    for (int i = 0; i < n; i++) {
        const char *path = load_join(l, folder, entries[i]->d_name);

        if (!load_is_task(entries[i]->d_name))
            backlog_count(l->backlog, "files and folders that are not tasks, skipped", path);
        else if (rv == 0)
            rv = load_file(l, path, status);
        free(entries[i]); /* tidy: ok, from scandir() */
    }
    free((void *)entries); /* tidy: ok, from scandir() */
    return rv;
}

static int load_markdown(struct load *l, const char *folder)
{
    static const char *const parts[][2] = {{"tasks", NULL},
                                           {"completed", "done"},
                                           {"drafts", "draft"},
                                           {"archive/tasks", "archived"},
                                           {"archive/drafts", "archived"}};
    int rv = 0;

    /* git keeps no empty folder, so either may be missing. */
    if (load_is_folder(load_join(l, folder, "tasks")) ||
        load_is_folder(load_join(l, folder, "completed"))) {
        for (size_t i = 0; rv == 0 && i < MK_COUNT(parts); i++)
            rv = load_tasks(l, load_join(l, folder, parts[i][0]), parts[i][1]);
    } else {
        rv = load_tasks(l, folder, NULL);
    }
    if (rv == 0 && l->backlog->format == NULL)
        rv = mk_fault(l->fault, MK_EINVALID,
                      "%s: found no .beads/issues.jsonl, .taskmaster/tasks/tasks.json or "
                      "backlog/tasks/*.md; name the file, or pipe in `bd export`",
                      folder);
    return rv;
}

/* Leaves *io as it is if the folder holds none of the trackers' usual paths. */
static int load_find(struct load *l, const char **io)
{
    static const char *const trackers[][5] = {
        {".beads/issues.jsonl", ".beads/beads.jsonl", "issues.jsonl", "beads.jsonl"},
        {".taskmaster/tasks/tasks.json", "tasks/tasks.json", "tasks.json"},
        {"backlog/", ".backlog/"}};
    const char *folder = *io;

    for (size_t i = 0; i < MK_COUNT(trackers); i++) {
        for (const char *const *name = trackers[i]; *name != NULL; name++) {
            const char *path = load_join(l, folder, *name);

            if (access(path, F_OK) != 0)
                continue;
            if (*io != folder)
                return mk_fault(l->fault, MK_EINVALID, "found both %s and %s; name one of them",
                                *io, path);
            *io = path;
            break;
        }
    }
    return 0;
}

int backlog_load(struct backlog *b, const char *path, struct mk_fault *reterr)
{
    struct load l = {b, .fault = reterr};
    int rv = load_is_folder(path) ? load_find(&l, &path) : 0;

    if (rv == 0)
        rv = load_is_folder(path) ? load_markdown(&l, path) : load_file(&l, path, NULL);
    if (rv == 0)
        backlog_finish(b);
    mk_arena_done(&l.arena);
    return rv;
}
