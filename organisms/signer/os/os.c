/* os.c - see os.h. */
#include "signer/os/os.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

bool signer_is_folder(const char *path)
{
    DIR *dir = opendir(path);

    return dir != NULL && closedir(dir) == 0;
}

static int os_by_name(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

int signer_list_folder(const char ***ret, size_t *ret_n, const char *path, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    struct dirent **entries;
    int n = scandir(path, &entries, NULL, os_by_name);

    if (n < 0)
        return mk_fault(reterr, MK_EINVALID, "%s: %s", path, strerror(errno));
    *ret = mk_arena_take(a, ((size_t)n + 1) * sizeof **ret);
    *ret_n = (size_t)n;
    for (int i = 0; i < n; i++) {
        (*ret)[i] = mk_arena_str(a, mk_str_of(entries[i]->d_name)).p;
        free(entries[i]); /* tidy: ok, the C library made them */
    }
    free(entries); /* tidy: ok, the C library made it */
    return 0;
}

void signer_use_all_descriptors(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
}
