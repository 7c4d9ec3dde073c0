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

static int load_file(struct load *l, const char *path, const char *status)
{
    const bool piped = strcmp(path, "-") == 0;
    const int fd =
        piped ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC); /* tidy: ok, it may be a pipe */
    const char *name = piped ? "standard input" : path;
    struct mk_buf file = {0};
    ssize_t n = fd >= 0 ? 1 : -1;
    int rv;

    while (n > 0 && file.n <= BACKLOG_FILE_MAX) {
        mk_buf_reserve(&file, READ_BYTES);
        n = mk_os_read(fd, file.p + file.n, READ_BYTES);
        file.n += n > 0 ? (size_t)n : 0;
    }
    if (n != 0)
        rv = mk_fault(l->fault, MK_EINVALID, "%s: %s", name,
                      n < 0 ? strerror(errno) : "it is larger than 512 MiB");
    else if (file.n == 0 && !piped && l->backlog->format != NULL)
        rv = mk_fault(l->fault, MK_EMALFORMED, "%s:1: the file is empty", name);
    else
        rv = backlog_read(l->backlog, name, mk_buf_bytes(&file), status, l->fault);
    if (fd >= 0 && !piped)
        close(fd);
    mk_buf_done(&file);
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
