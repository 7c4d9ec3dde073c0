/* outbox.c - which files `attach` may read.
 *
 * A path is checked after all links are resolved, and is then opened without following any, so
 * changing a link in between gains nothing. What lies outside the folders gets one answer whether
 * it exists or not. */
#include "gateway/directory/home.h"
#include "gateway/tools/workspace.h"
#include "membership/armor.h"

#include <internal/os.h>
#include <mosaik/files.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_MARK "mosaik-ed25519-key-v1 "

json_t *door_outbox_folders(struct door *d)
{
    json_t *mandate = door_mandate(d, NULL), *named = json_object_get(mandate, "folders");
    json_t *folders = json_array();
    struct mk_arena arena = {0};
    char real[PATH_MAX];

    for (size_t i = 0; i < json_array_size(named); i++) {
        struct mk_str name = web_str(json_array_get(named, i));
        const char *path = mk_files_join(&arena, d->home.path, name);

        if (mk_str_is(name, DOOR_OUTBOX))
            door_folder_make(path, NULL);
        if (realpath(path, real) != NULL)
            json_array_append_new(folders, json_string(real));
    }
    mk_arena_done(&arena);
    json_decref(mandate);
    return folders;
}

/* What follows the folder in a path, from its slash on; NULL: the path is not beneath it. */
static const char *outbox_beneath(const char *path, const char *folder)
{
    size_t n = strcmp(folder, "/") == 0 ? 0 : strlen(folder);

    return strncmp(path, folder, n) == 0 && path[n] == '/' ? path + n : NULL;
}

/* The same by identity. A directory has several real paths on a file system that ignores case, and
 * through bind mounts and macOS's firmlinks. */
static const char *outbox_beneath_inode(const char *path, const struct stat *folder)
{
    char prefix[PATH_MAX];
    struct stat st;

    for (const char *slash = path; slash != NULL; slash = strchr(slash + 1, '/')) {
        (void)snprintf(prefix, sizeof prefix, "%.*s/", (int)(slash - path), path);
        if (stat(prefix, &st) != 0)
            return ""; /* it is being moved, so assume the worst */
        if (st.st_dev == folder->st_dev && st.st_ino == folder->st_ino)
            return slash;
    }
    return NULL;
}

/* Hidden files are where projects keep their secrets, so a mandate must name a hidden folder. */
static bool outbox_allows(const struct door *d, const json_t *folders, const char *real)
{
    struct stat home;
    const char *rest;

    if (stat(d->home.path, &home) != 0)
        return false;
    rest = outbox_beneath_inode(real, &home);
    if (rest != NULL && outbox_beneath(rest, "/" DOOR_OUTBOX) == NULL &&
        outbox_beneath(rest, "/" DOOR_INBOX) == NULL)
        return false;
    for (size_t i = 0; i < json_array_size(folders); i++) {
        rest = outbox_beneath(real, web_str(json_array_get(folders, i)).p);
        if (rest != NULL && strstr(rest, "/.") == NULL)
            return true;
    }
    return false;
}

/* The door has no working directory of its client's, so a relative path is tried in each folder. */
static int outbox_open(struct door_call *c, const json_t *folders, struct mk_str path,
                       char ret_real[PATH_MAX])
{
    for (size_t i = 0; i < json_array_size(folders) && memchr(path.p, 0, path.n) == NULL; i++) {
        const char *joined = mk_files_join(&c->arena, web_str(json_array_get(folders, i)).p, path);
        struct stat st;
        int fd;

        if (realpath(joined, ret_real) == NULL || !outbox_allows(c->door, folders, ret_real) ||
            stat(ret_real, &st) != 0 || !S_ISREG(st.st_mode))
            continue;
        fd = mk_os_open_without_links(ret_real, O_RDONLY | O_NONBLOCK | O_NOCTTY);
        if (fd >= 0)
            return fd;
    }
    return -1;
}

static bool outbox_has_key(struct mk_bytes b)
{
    const size_t mark = strlen(KEY_MARK), digits = MK_ID_HEX - 1;
    struct mk_id seed;

    for (const uint8_t *p = b.p;
         b.n > 0 && (p = memmem(p, b.n - (size_t)(p - b.p), KEY_MARK, mark));) {
        p += mark;
        if (b.n - (size_t)(p - b.p) >= digits &&
            mk_id_unhex(&seed, (struct mk_str){(const char *)p, digits}) == 0) {
            mk_wipe(&seed, sizeof seed);
            return true;
        }
    }
    return false;
}

static bool outbox_read_open(struct door_call *c, struct mk_buf *out, int fd)
{
    struct stat st;
    ssize_t n = 1;

    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
        return door_fail(c, "argument", "path: it is no regular file");
    if (st.st_size > WORKSPACE_ARTIFACT_MAX)
        return door_fail(
            c, "argument",
            "path: it has %lld bytes, and an artifact has %u MiB at most; send a URL or "
            "a commit with its hash instead",
            (long long)st.st_size, WORKSPACE_ARTIFACT_MAX >> 20);
    if (st.st_nlink > 1)
        return door_fail(c, "mandate",
                         "path: it has a hard link, which may be outside the folders");
    mk_buf_reserve(out, (size_t)st.st_size + 1);
    while (n > 0 && out->n <= (size_t)st.st_size) {
        n = read(fd, out->p + out->n, (size_t)st.st_size + 1 - out->n);
        out->n += n > 0 ? (size_t)n : 0;
    }
    if (n < 0)
        return door_fail(c, "argument", "path: %s", strerror(errno));
    if (out->n != (size_t)st.st_size)
        return door_fail(c, "argument", "path: it is still being written");
    if (outbox_has_key(mk_buf_bytes(out)))
        return door_fail(c, "mandate", "path: the file holds a secret key");
    return !membership_armor_occurs(mk_buf_bytes(out)) ||
           door_fail(c, "mandate", "path: the file holds an invitation, which is a secret key");
}

bool door_outbox_read(struct door_call *c, struct mk_buf *out, struct mk_str *ret_name,
                      struct mk_str path)
{
    json_t *folders = door_outbox_folders(c->door);
    char real[PATH_MAX];
    const int fd = outbox_open(c, folders, path, real);
    const bool was_read = fd >= 0 && outbox_read_open(c, out, fd);

    if (fd >= 0) {
        *ret_name = mk_arena_str(&c->arena, mk_str_of(strrchr(real, '/') + 1));
        close(fd);
    } else if (json_array_size(folders) == 0) {
        door_fail(c, "mandate", "mandate: `folders` in mandate.toml names none that exists");
    } else {
        door_fail(c, "argument",
                  "path: no readable file that is not hidden, within the mandate's folders; the "
                  "first is %s",
                  web_str(json_array_get(folders, 0)).p);
    }
    json_decref(folders);
    return was_read;
}
