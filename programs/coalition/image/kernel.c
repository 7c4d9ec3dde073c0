/* kernel.c - `coalition image kernel`: Debian's kernel for guests, kept in the user's cache.
 *
 * apt downloads the package and checks it against the archive's signature. dpkg-deb unpacks it and
 * runs none of its scripts, so the machine's own kernel is not touched and no root is needed. A
 * package gets its folder by one rename, so builds may run side by side. The link `default` names
 * the kernel of recipes that name none; only this command moves it. */
#include "commands.h"
#include "debian.h"

#include <mosaik/text.h>

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KERNEL_PREFIX "linux-image-"

/* Quotes need Linux 6.7. Debian 12 has 6.12 under the first name, and later ones have the second.
 */
static const char *const metapackages[] = {"linux-image-6.12-cloud-amd64",
                                           "linux-image-cloud-amd64"};

static int kernel_open_cache(const char **ret, struct mk_arena *a)
{
    const char *base = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
    char *path;

    if (base == NULL || base[0] != '/') {
        if (home == NULL || home[0] != '/')
            return complain(STATUS_USAGE, "set HOME or XDG_CACHE_HOME: kernels are kept there");
        base = mk_arena_printf(a, "%s/.cache", home);
    }
    path = mk_arena_printf(a, "%s/coalition/kernels/", base);
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (!path_exists(path) && mkdir(path, 0755) != 0 && errno != EEXIST)
            return complain(STATUS_CHECK, "%s: %s; set XDG_CACHE_HOME to a folder of yours", path,
                            strerror(errno));
        *slash = '/';
    }
    *ret = path;
    return STATUS_DONE;
}

/* A manifest may name the package, and the name becomes a folder and an argument of apt. */
static bool kernel_is_package(const char *name)
{
    return mk_str_starts(mk_str_of(name), KERNEL_PREFIX) &&
           name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789+-.")] == '\0';
}

/* The package that apt knows as the newest, or NULL. */
static const char *kernel_find_newest(struct mk_arena *a)
{
    for (size_t i = 0; i < MK_COUNT(metapackages); i++) {
        const char *const argv[] = {"apt-cache", "depends", metapackages[i], NULL};
        struct mk_buf out = {0};
        const char *name;

        debian_run(&out, "/", argv, /* with_errors= */ false);
        name = mk_arena_str(a, debian_field(mk_arena_keep(a, &out), "Depends")).p;
        if (kernel_is_package(name) && !mk_str_starts(mk_str_of(name), KERNEL_PREFIX "6.1."))
            return name;
    }
    return NULL;
}

static int kernel_remove(const char *path, const struct stat *st, int kind, struct FTW *place)
{
    (void)st;
    (void)kind;
    (void)place;
    return remove(path);
}

static int kernel_download(const char *package, const char *folder, struct mk_arena *a)
{
    /* Without the option, apt takes an unknown name with a dot for a regular expression. */
    const char *const download[] = {"apt-get",  "-qo",   "APT::Cmd::Pattern-Only=true",
                                    "download", package, NULL};
    const char *const unpack[] = {"sh", "-c", "dpkg-deb --raw-extract ./*.deb tree", NULL};
    char *work = mk_arena_printf(a, "%s.XXXXXX", folder);
    struct mk_buf out = {0};
    int status = STATUS_DONE;

    if (mkdtemp(work) == NULL)
        return complain(STATUS_CHECK, "%s: %s", work, strerror(errno));
    fprintf(stderr, "downloading %s into %s; it is not installed\n", package, folder);
    if (!debian_run(&out, work, download, /* with_errors= */ true) ||
        !debian_run(&out, work, unpack, /* with_errors= */ true)) {
        fputs(mk_buf_text(&out), stderr);
        status = complain(STATUS_CHECK,
                          "%s: not downloaded; run `apt-get update`, or add Debian's snapshot "
                          "archive to apt's sources if the package has been superseded",
                          package);
    } else if (rename(mk_arena_printf(a, "%s/tree", work), folder) != 0 && errno != ENOTEMPTY) {
        status = complain(STATUS_CHECK, "%s: %s", folder, strerror(errno));
    }
    nftw(work, kernel_remove, 16, FTW_DEPTH | FTW_PHYS);
    mk_buf_done(&out);
    return status;
}

static int kernel_fetch(const char **ret, const char *cache, const char *package,
                        struct mk_arena *a)
{
    if (!kernel_is_package(package))
        return complain(STATUS_USAGE,
                        "\"%s\" is no kernel package; expected " KERNEL_PREFIX
                        "VERSION-cloud-amd64, or in a recipe a folder such as \"./kernel\"",
                        package);
    *ret = mk_arena_printf(a, "%s%s", cache, package);
    if (path_exists(*ret))
        return STATUS_DONE;
    for (size_t i = 0; i < MK_COUNT(metapackages); i++) {
        if (strcmp(package, metapackages[i]) == 0)
            return complain(
                STATUS_USAGE,
                "%s holds no kernel; name the package that `apt-cache depends %s` shows", package,
                package);
    }
    return kernel_download(package, *ret, a);
}

/* Fetches a package, or the newest if it is NULL, and makes it the default. */
static int kernel_choose(const char **ret, const char *cache, const char *package,
                         struct mk_arena *a)
{
    const char *fresh = mk_arena_printf(a, "%sdefault.%d", cache, (int)getpid());
    int status;

    if (package == NULL)
        package = kernel_find_newest(a);
    if (package == NULL)
        return complain(STATUS_CHECK,
                        "apt knows no cloud kernel of Linux 6.12 or newer; run `apt-get update` on "
                        "Debian for amd64, or set `kernel` to a folder with an unpacked package");
    status = kernel_fetch(ret, cache, package, a);
    if (status != STATUS_DONE)
        return status;
    unlink(fresh);
    if (symlink(package, fresh) != 0 || rename(fresh, mk_arena_printf(a, "%sdefault", cache)) != 0)
        return complain(STATUS_CHECK, "%sdefault: %s", cache, strerror(errno));
    return STATUS_DONE;
}

int image_find_kernel(const char **ret, const char *package, struct mk_arena *a)
{
    char chosen[NAME_MAX + 1] = "";
    const char *cache = "";
    const int status = kernel_open_cache(&cache, a);

    if (status != STATUS_DONE)
        return status;
    if (package != NULL)
        return kernel_fetch(ret, cache, package, a);
    if (readlink(mk_arena_printf(a, "%sdefault", cache), chosen, sizeof chosen - 1) > 0)
        return kernel_fetch(ret, cache, chosen, a);
    return kernel_choose(ret, cache, NULL, a);
}

int image_kernel(int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = "[PACKAGE]",
        .json = JSON_ONE,
        .most = 1,
    };
    const char *cache = "", *folder = "";
    struct mk_arena arena = {0};
    struct words words;
    int status;

    parse_command(&words, &syntax, argc, argv);
    image_require_linux("kernel");
    status = kernel_open_cache(&cache, &arena);
    if (status == STATUS_DONE)
        status = kernel_choose(&folder, cache, words.v[0], &arena);
    if (status == STATUS_DONE && words.json)
        print_json(json_pack("{s:s, s:s}", "package", folder + strlen(cache), "dir", folder));
    else if (status == STATUS_DONE)
        puts(folder);
    mk_arena_done(&arena);
    return status;
}
