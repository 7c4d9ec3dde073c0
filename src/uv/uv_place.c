/* uv_place.c - see env/place.h. */
#include "uv/uv_env.h"

#include <mosaik/files.h>
#include <mosaik/key.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static bool place_path(char out[PATH_MAX], const struct mk_uv_env *e, const char *path)
{
    return e->dirfd >= 0 && snprintf(out, PATH_MAX, "%s/%s", e->dir, path) < PATH_MAX;
}

static int place_look(struct mk_env *base, struct mk_file_stamp *ret, const char *path,
                      struct mk_file *held)
{
    const struct mk_uv_env *e = mk_uv_env_of(base);
    const int fd = held != NULL ? mk_uv_file_fd(held) : path[0] == '\0' ? e->dirfd : -1;
    struct stat there, own;
    char whole[PATH_MAX];

    if (!place_path(whole, e, path))
        return MK_EIO;
    if (stat(whole, &there) != 0)
        return errno == ENOENT || errno == ENOTDIR ? MK_ENOTFOUND : MK_EIO;
    if (fd >= 0 && fstat(fd, &own) != 0)
        return MK_EIO;
    if (fd >= 0 && (own.st_dev != there.st_dev || own.st_ino != there.st_ino))
        return MK_EEXISTS;
    if (ret != NULL)
        *ret =
            (struct mk_file_stamp){there.st_ino, (uint64_t)there.st_size, (uint64_t)there.st_mtime};
    return 0;
}

/* An inode's number is not used again while the deleted directory below it is open. */
static bool place_has_same_parent(const struct mk_uv_env *e)
{
    const char *slash = strrchr(e->dir, '/');
    char parent[PATH_MAX];
    struct stat st;

    (void)snprintf(parent, sizeof parent, "%.*s.", slash != NULL ? (int)(slash + 1 - e->dir) : 0,
                   e->dir);
    return stat(parent, &st) == 0 && st.st_ino == e->parent_inode;
}

static bool place_has_sign(struct mk_env *base, struct mk_place_sign sign)
{
    struct mk_buf found = {0};
    char whole[PATH_MAX];
    const bool has = place_path(whole, mk_uv_env_of(base), sign.path) &&
                     mk_files_read(base, &found, whole, 0, sign.content.n, NULL) == 0 &&
                     mk_bytes_eq(mk_buf_bytes(&found), sign.content);

    mk_buf_wipe(&found);
    return has;
}

static int place_leave(struct mk_env *base, const char *name, struct mk_bytes content,
                       struct mk_place_sign sign)
{
    const struct mk_uv_env *e = mk_uv_env_of(base);
    char whole[PATH_MAX];

    if (!place_path(whole, e, name))
        return MK_EIO;
    if (!place_has_same_parent(e) && !place_has_sign(base, sign))
        return MK_EEXISTS;
    if (mkdir(e->dir, 0700) == 0)
        (void)mk_files_sync_name(e->dir); /* not every file system can */
    return mk_files_store(whole, 0, 0600, content, NULL);
}

const struct mk_place_ops mk_uv_place_ops = {place_look, place_leave};
