/* folder.c - see folder.h. */
#include "gateway/data/folder.h"

#include <internal/os.h>
#include <mosaik/files.h>
#include <mosaik/gitignore.h>

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A new name survives a power cut only once its folder is synced. */
static void folder_sync_parent(const char *path)
{
    char *copy = mk_strdup(path);
    DIR *folder = opendir(dirname(copy));

    if (folder != NULL) {
        (void)mk_os_sync(dirfd(folder)); /* some file systems cannot sync a folder */
        closedir(folder);
    }
    mk_free(copy);
}

bool door_path_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

uint64_t door_network_view(void)
{
    static const char *const variables[] = {"https_proxy", "HTTPS_PROXY", "all_proxy",
                                            "ALL_PROXY",   "no_proxy",    "NO_PROXY"};
    const uint64_t space = mk_os_network_namespace();
    struct mk_id view;

    view = mk_id_of_text(mk_bytes_str(MK_BYTES(&space, sizeof space)));
    for (size_t i = 0; i < MK_COUNT(variables); i++) {
        const char *value = getenv(variables[i]); /* tidy: ok, the loop dials by them */

        view = mk_derive(&view, mk_str_of(value != NULL ? value : ""));
    }
    return mk_read_u64le(&(struct mk_reader){view.b, sizeof view.b}) >> 1;
}

const char *door_path_absolute(struct mk_arena *a, const char *path)
{
    char here[PATH_MAX];

    return mk_files_join(a, getcwd(here, sizeof here), mk_str_of(path));
}

int door_folder_make(const char *path, struct mk_fault *reterr)
{
    json_t *inside = door_folder_list(path);
    size_t n = json_array_size(inside);

    json_decref(inside);
    if (n > 0)
        return mk_fault(reterr, MK_EEXISTS, "%s: it is not empty; name a new directory", path);
    if (mkdir(path, 0700) != 0 && errno != EEXIST)
        return mk_fault(reterr, MK_EINVALID, "%s: %s", path, strerror(errno));
    folder_sync_parent(path);
    return 0;
}

int door_folder_make_secret(const char *path, struct mk_fault *reterr)
{
    const bool is_new = !door_path_exists(path);
    const int rv = door_folder_make(path, reterr);

    if (rv == 0 && is_new && !mk_gitignore_new_directory(path))
        return mk_fault(reterr, MK_EIO, "%s/.gitignore: %s", path, strerror(errno));
    return rv;
}

/* The log shows who runs the directory, and before the first run the key does. The directory's own
 * owner does not: a container's volume often belongs to somebody else. */
int door_folder_check_user(const char *path, struct mk_fault *reterr)
{
    static const char *const names[] = {"state/log", "state", "node.key", "peer.key"};
    struct mk_arena a = {0};
    const char *found = NULL;
    struct stat st;
    int rv = 0;

    for (size_t i = 0; found == NULL && i < MK_COUNT(names); i++) {
        const char *entry = mk_files_join(&a, path, mk_str_of(names[i]));

        if (stat(entry, &st) == 0)
            found = entry;
    }
    if (found != NULL && st.st_uid != geteuid() && (geteuid() == 0 || access(found, R_OK) != 0))
        rv = mk_fault(reterr, MK_EREFUSED,
                      "%s belongs to another user (uid %u); run the command as that user%s, or "
                      "take the directory over with `chown -R`",
                      found, (unsigned)st.st_uid, geteuid() == 0 ? ", without sudo" : "");
    mk_arena_done(&a);
    return rv;
}

json_t *door_folder_list(const char *path)
{
    json_t *paths = json_array();
    DIR *folder = opendir(path);

    if (folder == NULL)
        return paths;
    for (struct dirent *e; (e = readdir(folder)) != NULL;) {
        struct mk_buf inside = {0};
        size_t at = json_array_size(paths);

        if (e->d_name[0] == '.')
            continue;
        mk_buf_printf(&inside, "%s/%s", path, e->d_name);
        while (at > 0 && strcmp(web_str(json_array_get(paths, at - 1)).p, mk_buf_text(&inside)) > 0)
            at--;
        json_array_insert_new(paths, at, json_string_nocheck(mk_buf_text(&inside)));
        mk_buf_done(&inside);
    }
    closedir(folder);
    return paths;
}
