/* folder.c - see folder.h. */
#include "door/folder.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A new name survives a power cut only once its folder is synced. */
static void folder_sync_parent(const char *path)
{
    char *copy = mk_strdup(path);
    DIR *folder = opendir(dirname(copy));

    if (folder != NULL) {
        fsync(dirfd(folder));
        closedir(folder);
    }
    mk_free(copy);
}

bool door_path_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

int door_folder_make(const char *path, struct mk_fault *reterr)
{
    json_t *inside = door_folder_list(path);
    size_t n = json_array_size(inside);

    json_decref(inside);
    if (n > 0)
        return mk_fault(reterr, MK_EEXISTS, "%s: it is not empty; name a new folder", path);
    if (mkdir(path, 0700) != 0 && errno != EEXIST)
        return mk_fault(reterr, MK_EINVALID, "%s: %s", path, strerror(errno));
    folder_sync_parent(path);
    return 0;
}

json_t *door_folder_list(const char *path)
{
    json_t *paths = json_array();
    DIR *folder = opendir(path);

    if (folder == NULL)
        return paths;
    for (struct dirent *e; (e = readdir(folder)) != NULL;) {
        if (e->d_name[0] != '.')
            json_array_append_new(paths, json_sprintf("%s/%s", path, e->d_name));
    }
    closedir(folder);
    return paths;
}
