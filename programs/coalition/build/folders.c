/* folders.c - the cache, the work folder and the files of a build. */
#include "build.h"

#include <internal/libc.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FOLDERS_WORK_PREFIX "work-"
#define FOLDERS_ABANDONED_S 86400
#define FOLDERS_DESCRIPTORS 16

const char *build_path(struct build *b, const char *folder, const char *name)
{
    const size_t n = strlen(folder);

    if (n == 0 || strcmp(folder, ".") == 0)
        return name;
    return mk_arena_printf(&b->arena, "%s%s%s", folder, folder[n - 1] == '/' ? "" : "/", name);
}

static int folders_remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    (void)remove(path);
    return 0;
}

void build_remove(const char *folder)
{
    nftw(folder, folders_remove_entry, FOLDERS_DESCRIPTORS, FTW_DEPTH | FTW_PHYS);
}

/* False: see errno. */
static bool folders_make_parents(struct build *b, const char *path)
{
    char *copy = mk_arena_printf(&b->arena, "%s", path);

    for (char *slash = strchr(copy + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (!path_exists(copy) && mkdir(copy, 0755) != 0 && errno != EEXIST)
            return false;
        *slash = '/';
    }
    return true;
}

/* An interrupted build leaves its work folder behind. */
static void folders_remove_abandoned(struct build *b)
{
    DIR *d = opendir(b->cache);

    if (d == NULL)
        return;
    for (const struct dirent *e = readdir(d); e != NULL; e = readdir(d)) {
        const char *path = build_path(b, b->cache, e->d_name);
        struct stat st;

        if (mk_str_starts(mk_str_of(e->d_name), FOLDERS_WORK_PREFIX) && lstat(path, &st) == 0 &&
            st.st_mtime + FOLDERS_ABANDONED_S < time(NULL))
            build_remove(path);
    }
    closedir(d);
}

int build_open_work(struct build *b)
{
    const char *base = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
    char *work;

    if (base == NULL || base[0] != '/') {
        if (home == NULL || home[0] != '/')
            return complain(STATUS_USAGE, "set HOME or XDG_CACHE_HOME: compilers are kept there");
        base = build_path(b, home, ".cache");
    }
    b->cache = build_path(b, base, "coalition/build");
    work = mk_arena_printf(&b->arena, "%s/" FOLDERS_WORK_PREFIX "XXXXXX", b->cache);
    if (!folders_make_parents(b, work) || mkdtemp(work) == NULL)
        return complain(STATUS_CHECK, "%s: %s; set XDG_CACHE_HOME to a folder of yours", b->cache,
                        strerror(errno));
    b->work = work;
    folders_remove_abandoned(b);
    return STATUS_DONE;
}

int build_write(struct build *b, const char *path, struct mk_bytes content)
{
    FILE *f = folders_make_parents(b, path) ? fopen(path, "we") : NULL;
    const bool written =
        f != NULL && (content.n == 0 || fwrite(content.p, 1, content.n, f) == content.n);

    if (f == NULL || fclose(f) != 0 || !written)
        return complain(STATUS_CHECK, "cannot write %s: %s", path, strerror(errno));
    return STATUS_DONE;
}

int build_unpack(struct build *b, const char *folder, const char *const (*files)[2])
{
    int status = STATUS_DONE;

    for (size_t i = 0; files[i][0] != NULL && status == 0; i++)
        status = build_write(b, build_path(b, folder, files[i][0]),
                             mk_str_bytes(mk_str_of(files[i][1])));
    return status;
}

struct mk_id build_hash_files(const char *const (*files)[2])
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    for (size_t i = 0; files[i][0] != NULL; i++) {
        mk_hasher_put(&h, files[i][0], strlen(files[i][0]) + 1);
        mk_hasher_put(&h, files[i][1], strlen(files[i][1]) + 1);
    }
    return mk_hasher_end(&h);
}

int build_publish(const char *finished, const char *cached)
{
    if (rename(finished, cached) == 0 || errno == EEXIST || errno == ENOTEMPTY)
        return STATUS_DONE;
    return complain(STATUS_CHECK, "cannot create %s: %s", cached, strerror(errno));
}

/* Appends the matching files of one folder to `files`, and its folders to `folders`. Both are
 * arrays of struct mk_str. */
static void folders_scan(struct build *b, struct mk_buf *files, struct mk_buf *folders,
                         const char *within, const char *extension)
{
    DIR *d = opendir(within[0] != '\0' ? build_path(b, b->folder, within) : b->folder);

    if (d == NULL)
        return;
    for (const struct dirent *e = readdir(d); e != NULL; e = readdir(d)) {
        const char *dot = strrchr(e->d_name, '.');
        const struct mk_str path =
            mk_arena_str(&b->arena, mk_str_of(build_path(b, within, e->d_name)));
        struct stat st;

        if (e->d_name[0] == '.' || fstatat(dirfd(d), e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
            continue;
        if (S_ISDIR(st.st_mode))
            mk_buf_put(folders, &path, sizeof path);
        else if (dot != NULL && strcmp(dot, extension) == 0)
            mk_buf_put(files, &path, sizeof path);
    }
    closedir(d);
}

static int folders_by_name(const void *a, const void *b)
{
    return strcmp(((const struct mk_str *)a)->p, ((const struct mk_str *)b)->p);
}

struct build_names build_list(struct build *b, const char *within, const char *extension, bool deep)
{
    struct mk_buf files = {0}, folders = {0};
    struct mk_str *v, next;
    size_t n;

    folders_scan(b, &files, &folders, within, extension);
    for (size_t at = 0; deep && at < folders.n; at += sizeof next) {
        memcpy(&next, folders.p + at, sizeof next);
        folders_scan(b, &files, &folders, next.p, extension);
    }
    v = mk_arena_copy(&b->arena, files.p, files.n);
    n = files.n / sizeof *v;
    mk_sort(v, n, sizeof *v, folders_by_name);
    mk_buf_done(&files);
    mk_buf_done(&folders);
    return (struct build_names){v, n};
}
