/* backup_files.c - listing, copying and hashing files of any size (backup.h). */
#include "backup.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define COPY_BYTES (64u << 20) /* of one system call */
#define HASH_BYTES (64u << 10)
#define SETTLED_MS 50 /* more than the step of a file's modification time */
#define WALK_DESCRIPTORS 16

const char *backup_join(struct mk_arena *a, const char *folder, const char *name)
{
    return mk_arena_printf(a, "%s/%s", folder, name);
}

const char *backup_below(const char *path, const char *prefix)
{
    return strncmp(path, prefix, strlen(prefix)) == 0 ? path + strlen(prefix) : NULL;
}

bool backup_is_compiled(const char *path, bool in_data)
{
    return (in_data && backup_below(path, "compiled/") != NULL) ||
           strstr(path, ".cache/coalition/code/") != NULL;
}

bool backup_is_log(const char *path)
{
    return backup_below(path, "log/") != NULL || backup_below(path, "snap/") != NULL;
}

bool backup_is_store(const char *folder)
{
    struct mk_arena a = {0};
    const bool found = path_exists(backup_join(&a, folder, "log/top")) ||
                       (path_exists(backup_join(&a, folder, "log/.")) &&
                        path_exists(backup_join(&a, folder, "snap/.")));

    mk_arena_done(&a);
    return found;
}

bool backup_has_log(const char *folder)
{
    struct mk_arena a = {0};
    const bool found =
        path_exists(backup_join(&a, folder, "log")) || path_exists(backup_join(&a, folder, "snap"));

    mk_arena_done(&a);
    return found;
}

int backup_is_listed(const struct dirent *entry)
{
    const char *name = entry->d_name;

    return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && strcmp(name, "lost+found") != 0;
}

int backup_failed(const char *path)
{
    return complain(STATUS_CHECK, "%s: %s", path, strerror(errno));
}

static int backup_list_entry(json_t *paths, const char *folder, const char *name,
                             struct mk_arena *a)
{
    const char *path = backup_join(a, folder, name);
    struct stat st;

    if (stat(path, &st) != 0)
        return errno == ENOENT ? 0 : backup_failed(path);
    if (!mk_utf8_valid(name, strlen(name)))
        return complain(STATUS_CHECK, "%s: the name is not UTF-8; rename or move the file", path);
    if (S_ISDIR(st.st_mode))
        return backup_list(paths, folder, backup_join(a, name, ""));
    if (S_ISREG(st.st_mode))
        json_array_append_new(paths, json_string(name));
    return 0;
}

int backup_list(json_t *paths, const char *folder, const char *part)
{
    struct mk_arena a = {0};
    const char *path = backup_join(&a, folder, part);
    struct dirent **entries = NULL;
    int n = scandir(path, &entries, backup_is_listed, alphasort);
    int status = n < 0 && errno != ENOENT ? backup_failed(path) : 0;

    for (int i = 0; i < n; i++) {
        const char *name = entries[i]->d_name;

        if (status == 0)
            status = backup_list_entry(paths, folder, mk_arena_printf(&a, "%s%s", part, name), &a);
        free(entries[i]);
    }
    free(entries);
    mk_arena_done(&a);
    return status;
}

int backup_make_parents(const char *path)
{
    char *folder = mk_strdup(path);
    int status = 0;

    for (char *end = folder; status == 0 && (end = strchr(end + 1, '/')) != NULL; *end = '/') {
        *end = '\0';
        if (mkdir_durably(folder, 0700) != 0 && errno != EEXIST)
            status = backup_failed(folder);
    }
    mk_free(folder);
    return status;
}

static int64_t backup_ms(struct timespec t)
{
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* A copy gets its source's time only if no further write can fall into the same instant. */
static int backup_transfer(int in, const struct stat *source, const char *to)
{
    struct timespec now, times[2] = {{.tv_nsec = UTIME_OMIT}, {0}};
    int status, out = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    ssize_t n;

    if (out < 0)
        return backup_failed(to);
    clock_gettime(CLOCK_REALTIME, &now);
    times[1] = mk_os_modified(source);
    if (backup_ms(now) - backup_ms(mk_os_modified(source)) < SETTLED_MS)
        times[1].tv_sec--;
    do
        n = mk_os_copy(out, in, COPY_BYTES);
    while (n > 0 || (n < 0 && errno == EINTR));
    status = n < 0 ? backup_failed(to) : 0;
    (void)futimens(out, times); /* without it the file is merely copied again */
    return close(out) != 0 && status == 0 ? backup_failed(to) : status;
}

static bool backup_is_current(const struct stat *source, const char *copy)
{
    struct stat st;

    return stat(copy, &st) == 0 && st.st_size == source->st_size &&
           backup_ms(mk_os_modified(&st)) == backup_ms(mk_os_modified(source));
}

int backup_copy(const char *from, const char *to)
{
    int status, in = open(from, O_RDONLY | O_CLOEXEC);
    struct stat source;

    if (in < 0)
        return errno == ENOENT ? 0 : backup_failed(from);
    status = fstat(in, &source) == 0 ? backup_make_parents(to) : backup_failed(from);
    if (status == 0 && !backup_is_current(&source, to))
        status = backup_transfer(in, &source, to);
    close(in);
    return status;
}

int backup_hash(const char *path, struct mk_id *ret, uint64_t *io_bytes)
{
    uint8_t block[HASH_BYTES];
    struct mk_hasher hasher;
    struct stat st;
    ssize_t n;
    int status, fd;

    if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
        return complain(STATUS_CHECK, "%s: it is not a regular file", path);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return backup_failed(path);
    mk_hasher_init(&hasher);
    while ((n = read(fd, block, sizeof block)) > 0) {
        mk_hasher_put(&hasher, block, (size_t)n);
        *io_bytes += (uint64_t)n;
    }
    status = n < 0 ? backup_failed(path) : 0;
    *ret = mk_hasher_end(&hasher);
    mk_wipe(block, sizeof block); /* the file may be a key */
    mk_wipe(&hasher, sizeof hasher);
    close(fd);
    return status;
}

int backup_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int status =
        fd >= 0 && mk_os_sync(fd) == 0 && durable_sync_parent(path) == 0 ? 0 : backup_failed(path);

    if (fd >= 0)
        close(fd);
    return status;
}

static int backup_remove(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    return remove(path);
}

void backup_discard(const char *folder)
{
    nftw(folder, backup_remove, WALK_DESCRIPTORS, FTW_DEPTH | FTW_PHYS);
}

/** How many whole names two paths share at their ends. */
static unsigned backup_shared_names(const char *a, const char *b)
{
    size_t i = strlen(a), k = strlen(b);
    unsigned n = 0;

    while (i > 0 && k > 0 && a[i - 1] == b[k - 1]) {
        n += a[--i] == '/';
        k--;
    }
    return n;
}

/* A backup keeps a file of the node's folder under its relative path, and any other under its
 * absolute one. It does not record where that folder was, so the ends of the paths are compared. */
const char *backup_copy_of(struct mk_arena *a, json_t *manifest, const char *unpacked,
                           const char *path)
{
    const char *name, *best = NULL;
    unsigned most = 0;
    json_t *hash;

    if (backup_below(path, unpacked) != NULL && path_exists(path))
        return path;
    json_object_foreach(json_object_get(manifest, "files"), name, hash)
    {
        const unsigned n = backup_shared_names(name, path);

        if (n > most && backup_below(name, BACKUP_DATA) == NULL) {
            most = n;
            best = name;
        }
    }
    return best != NULL ? backup_join(a, unpacked, best) : path;
}
