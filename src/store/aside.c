/* aside.c - a damaged log is moved aside, so that a member can start afresh.
 *
 *   damaged/why                  what was found
 *   damaged/000001.seg, key ...  the log as it was
 *   damaged/<group>-<index>.snap
 *
 * Nothing is deleted: an operator can inspect the folder and then remove it. The key of the log
 * goes last, so that a crash on the way leaves a log that cannot be opened, and is put away again.
 * What was put away earlier under the same names is replaced.
 *
 * Where only one group starts afresh the others go on using the log, so it is copied instead. */
#include "store/store_int.h"

#include <stdio.h>
#include <string.h>

#define FOLDER "damaged"
#define WHY_MAX 4096u
#define COPY_BYTES (1u << 20) /* at a time */
#define PATH_BYTES 384u

struct names {
    char (*v)[128];
    size_t n, cap;
};

static void aside_names_cb(void *arg, const char *name)
{
    struct names *ns = arg;

    if (ns->n == ns->cap) {
        ns->cap = ns->cap == 0 ? 16 : 2 * ns->cap;
        ns->v = mk_realloc(ns->v, ns->cap * sizeof *ns->v);
    }
    snprintf(ns->v[ns->n++], sizeof *ns->v, "%.127s", name);
}

/* Collected first: what is listed is about to move. */
static int aside_list(struct mk_env *e, struct names *ns, const char *dir)
{
    int rv = mk_dir_list(e, dir, aside_names_cb, ns);

    return rv == MK_ENOTFOUND ? 0 : rv;
}

static int aside_move_log(struct mk_env *e, bool key)
{
    struct names ns = {0};
    char from[256], to[256];
    int rv = aside_list(e, &ns, "log");

    for (size_t i = 0; i < ns.n && rv == 0; i++) {
        if ((strcmp(ns.v[i], "key") == 0) != key)
            continue;
        snprintf(from, sizeof from, "log/%s", ns.v[i]);
        snprintf(to, sizeof to, FOLDER "/%s", ns.v[i]);
        rv = mk_rename(e, from, to);
    }
    mk_free(ns.v);
    if (rv == 0)
        rv = mk_dir_sync(e, FOLDER);
    return rv == 0 ? mk_dir_sync(e, "log") : rv;
}

static int aside_move_snapshots_of(struct mk_env *e, const char *group)
{
    struct names ns = {0};
    char dir[160], from[300], to[300];
    int rv;

    snprintf(dir, sizeof dir, "snap/%s", group);
    rv = aside_list(e, &ns, dir);
    for (size_t i = 0; i < ns.n && rv == 0; i++) {
        snprintf(from, sizeof from, "%s/%s", dir, ns.v[i]);
        snprintf(to, sizeof to, FOLDER "/%s-%s", group, ns.v[i]);
        rv = mk_rename(e, from, to);
    }
    mk_free(ns.v);
    if (rv == 0)
        rv = mk_dir_sync(e, FOLDER);
    if (rv == 0)
        rv = mk_dir_sync(e, dir);
    return rv == 0 ? mk_unlink(e, dir) : rv;
}

static int aside_move_snapshots(struct mk_env *e)
{
    struct names ns = {0};
    int rv = aside_list(e, &ns, "snap");

    for (size_t i = 0; i < ns.n && rv == 0; i++)
        rv = aside_move_snapshots_of(e, ns.v[i]);
    mk_free(ns.v);
    return rv == 0 ? mk_dir_sync(e, "snap") : rv;
}

int mk_store_set_aside(struct mk_env *e, const char *why, struct mk_fault *reterr)
{
    size_t n = strlen(why);
    int rv = mk_dir_lock(e);

    if (rv == 0)
        rv = mk_mkdir(e, FOLDER);
    if (rv == 0) /* either may have been deleted */
        rv = mk_mkdir(e, "log");
    if (rv == 0)
        rv = mk_mkdir(e, "snap");
    if (rv == 0)
        rv = mk_file_store(e, FOLDER "/why", MK_BYTES(why, n < WHY_MAX ? n : WHY_MAX));
    if (rv == 0)
        rv = mk_dir_sync(e, "");
    if (rv == 0)
        rv = aside_move_snapshots(e);
    if (rv == 0)
        rv = aside_move_log(e, /* key= */ false);
    if (rv == 0)
        rv = aside_move_log(e, /* key= */ true);
    if (rv == 0)
        rv = mk_lost_remove_note(e);
    return rv == 0 ? 0 : mk_fault(reterr, rv, FOLDER ": %s", mk_strerror(rv));
}

int mk_store_aside(struct mk_env *e, struct mk_buf *ret_why)
{
    return mk_file_load(e, FOLDER "/why", WHY_MAX, ret_why);
}

/* --- copying ---------------------------------------------------------------------------------- */

static int aside_copy_file(struct mk_env *e, const char *folder, const char *dir, const char *name)
{
    struct mk_file *from = NULL, *to = NULL;
    uint8_t *block = mk_alloc(COPY_BYTES);
    char path[PATH_BYTES];
    size_t n = COPY_BYTES;
    int rv;

    snprintf(path, sizeof path, "%s/%s/%s", folder, dir, name);
    rv = mk_file_open(e, &from, path + strlen(folder) + 1, MK_OPEN_READ);
    if (rv == 0)
        rv = mk_file_open(e, &to, path, MK_OPEN_CREATE);
    for (uint64_t at = 0; rv == 0 && n == COPY_BYTES; at += n) {
        rv = mk_file_read(from, block, COPY_BYTES, at, &n);
        if (rv == 0 && n > 0)
            rv = mk_file_write(to, block, n, at);
    }
    if (rv == 0)
        rv = mk_file_sync(to);
    if (from != NULL)
        mk_file_close(from);
    if (to != NULL)
        mk_file_close(to);
    mk_free(block);
    return rv;
}

/* Creates folder/dir and its parents, durably. */
static int aside_make_folders(struct mk_env *e, const char *folder, const char *dir)
{
    char path[PATH_BYTES], parent[PATH_BYTES] = "";
    int rv = 0;

    snprintf(path, sizeof path, "%s/%s/", folder, dir);
    for (char *end = strchr(path, '/'); end != NULL && rv == 0; end = strchr(end + 1, '/')) {
        *end = '\0';
        rv = mk_mkdir(e, path);
        if (rv == 0)
            rv = mk_dir_sync(e, parent);
        snprintf(parent, sizeof parent, "%s", path);
        *end = '/';
    }
    return rv;
}

/* Backwards, so that `top` comes first: a write may be under way, and `top` must not be newer than
 * the segments. A file that has gone meanwhile was not needed. */
static int aside_copy_folder(struct mk_env *e, const char *folder, const char *dir)
{
    struct names ns = {0};
    char path[PATH_BYTES];
    int rv = aside_list(e, &ns, dir);

    if (rv == 0)
        rv = aside_make_folders(e, folder, dir);
    for (size_t i = ns.n; i > 0 && rv == 0; i--) {
        rv = aside_copy_file(e, folder, dir, ns.v[i - 1]);
        rv = rv == MK_ENOTFOUND ? 0 : rv;
    }
    mk_free(ns.v);
    snprintf(path, sizeof path, "%s/%s", folder, dir);
    return rv == 0 ? mk_dir_sync(e, path) : rv;
}

static void aside_remove_copies(struct mk_env *e, const char *folder, const char *dir)
{
    struct names ns = {0};
    char path[PATH_BYTES];

    snprintf(path, sizeof path, "%s/%s", folder, dir);
    (void)aside_list(e, &ns, path);
    for (size_t i = 0; i < ns.n; i++) {
        snprintf(path, sizeof path, "%s/%s/%s", folder, dir, ns.v[i]);
        (void)mk_unlink(e, path);
    }
    mk_free(ns.v);
}

int mk_store_copy(const struct mk_store_group *g, const char *folder)
{
    struct mk_env *e = g->store->env;
    char snapshots[128];
    int rv = aside_copy_folder(e, folder, "log");

    mk_snap_path(snapshots, &g->id, 0, NULL);
    if (rv == 0)
        rv = aside_copy_folder(e, folder, snapshots);
    if (rv != 0) { /* half a copy must not keep the disk full */
        aside_remove_copies(e, folder, "log");
        aside_remove_copies(e, folder, snapshots);
    }
    return rv;
}
