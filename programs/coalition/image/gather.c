/* gather.c - see gather.h.
 *
 * Nothing of the builder may enter an image but the bytes of its files. So PATH, LD_LIBRARY_PATH
 * and the linker's cache are not consulted, and of a file's mode only "executable" is kept. */
#include "gather.h"
#include "debian.h"

#include <internal/os.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define GATHER_LEN_MAX (1u << 30)
#define ENTRIES_MAX (IMAGE_INPUTS_MAX - 2) /* the firmware and the kernel are inputs too */
#define LIBRARIES "/usr/lib/x86_64-linux-gnu"
#define MODULES "/usr/lib/modules/"

static const char *const merged[] = {"/bin", "/sbin", "/lib", "/lib64"};

void gather_fail(struct gather *g, const char *fmt, ...)
{
    va_list arguments;

    if (g->error != 0)
        return;
    g->error = MK_EINVALID;
    va_start(arguments, fmt);
    vsnprintf(g->fault.text, sizeof g->fault.text, fmt, arguments);
    va_end(arguments);
}

/* --- the builder's disk ---------------------------------------------------------------------- */

struct mk_bytes gather_read(struct gather *g, const char *path)
{
    struct mk_bytes content = {0};
    struct stat st;
    int fd;

    if (g->error != 0)
        return content;
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &st) != 0) {
        gather_fail(g, "%s: %s", path, strerror(errno));
    } else if (!S_ISREG(st.st_mode)) {
        gather_fail(g, "%s: it is not a regular file", path);
    } else if ((uint64_t)st.st_size > GATHER_LEN_MAX - g->len) {
        gather_fail(g, "%s: with it the image would exceed 1 GiB", path);
    } else {
        const size_t len = (size_t)st.st_size;
        uint8_t *p = mk_arena_take(g->arena, len + 1);
        const ssize_t n = read(fd, p, len + 1);

        if (n != st.st_size)
            gather_fail(g, "%s: %s", path, n < 0 ? strerror(errno) : "it changed while being read");
        else
            content = MK_BYTES(p, len);
        g->len += len;
    }
    if (fd >= 0)
        close(fd);
    return content;
}

static bool gather_is_file(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

const char *gather_kernel_path(struct gather *g, const char *pattern)
{
    struct mk_buf whole = {0};
    const char *path = "";
    struct mk_str rest = mk_str_of(pattern);
    const bool or_in_usr = mk_str_skip(&rest, "{usr/,}"); /* musl expands no braces */
    glob_t found = {0};

    for (const char *c = g->kernel; *c != '\0'; c++)
        mk_buf_printf(&whole, strchr("*?[{\\", *c) != NULL ? "\\%c" : "%c", *c);
    glob(mk_arena_printf(g->arena, "%s/%s", mk_buf_text(&whole), rest.p), 0, NULL, &found);
    if (or_in_usr)
        glob(mk_arena_printf(g->arena, "%s/usr/%s", mk_buf_text(&whole), rest.p), GLOB_APPEND, NULL,
             &found);
    if (found.gl_pathc == 1)
        path = mk_arena_printf(g->arena, "%s", found.gl_pathv[0]);
    else
        gather_fail(g, "%s: an unpacked kernel package has one %s, and this has %zu", g->kernel,
                    pattern, found.gl_pathc);
    globfree(&found);
    mk_buf_done(&whole);
    return path;
}

/* --- entries --------------------------------------------------------------------------------- */

static bool gather_is_merged(const char *path)
{
    for (size_t i = 0; i < MK_COUNT(merged); i++) {
        const size_t n = strlen(merged[i]);

        if (strncmp(path, merged[i], n) == 0 && path[n] == '/')
            return true;
    }
    return false;
}

const struct image_entry *gather_find(const struct gather *g, const char *path)
{
    const char *prefix = gather_is_merged(path) ? "/usr" : "";
    const size_t skip = strlen(prefix);

    for (size_t i = 0; i < g->n; i++) {
        const char *has = g->entries[i].path;

        if (strncmp(has, prefix, skip) == 0 && strcmp(has + skip, path) == 0)
            return &g->entries[i];
    }
    return NULL;
}

/* True if the entry is new. The same entry may come twice; another one at its path may not. */
static bool gather_put(struct gather *g, struct image_entry e, const char *source)
{
    const struct image_entry *there = gather_find(g, e.path);

    if (there != NULL && (there->mode != e.mode || !mk_bytes_eq(there->content, e.content)))
        gather_fail(g, "%s: two different things would have this path in the guest", e.path);
    if (there == NULL && g->n == ENTRIES_MAX)
        gather_fail(g, "%s: an image has at most %u files and folders", e.path, ENTRIES_MAX);
    if (there != NULL || g->error != 0)
        return false;
    g->sources[g->n] = source;
    g->entries[g->n++] = e;
    return true;
}

/* The same with its folders. content and source are lent from the arena. */
static bool gather_add(struct gather *g, const char *path, uint32_t mode, struct mk_bytes content,
                       const char *source)
{
    if (!image_path_is_plain(mk_str_of(path)) || !mk_utf8_valid(path, strlen(path)))
        gather_fail(g, "%s: a path in the guest is absolute, short, in UTF-8, and has no \"..\"",
                    path);
    if (g->error != 0)
        return false;
    path = mk_arena_printf(g->arena, "%s%s", gather_is_merged(path) ? "/usr" : "", path);
    for (const char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        const char *folder = mk_arena_printf(g->arena, "%.*s", (int)(end - path), path);

        gather_put(g, (struct image_entry){folder, IMAGE_MODE_FOLDER | 0755}, NULL);
    }
    return gather_put(g, (struct image_entry){path, mode, content}, source);
}

void gather_folder(struct gather *g, const char *path)
{
    gather_add(g, path, IMAGE_MODE_FOLDER | 0755, MK_BYTES(NULL, 0), NULL);
}

void gather_link(struct gather *g, const char *path, const char *target)
{
    gather_add(g, path, IMAGE_MODE_LINK | 0777,
               mk_arena_bytes(g->arena, mk_str_bytes(mk_str_of(target))), NULL);
}

void gather_text(struct gather *g, const char *path, struct mk_bytes content, unsigned mode)
{
    gather_add(g, path, IMAGE_MODE_FILE | mode, mk_arena_bytes(g->arena, content), NULL);
}

void gather_start(struct gather *g)
{
    g->modules = "";
    g->entries = mk_arena_take(g->arena, ENTRIES_MAX * sizeof *g->entries);
    g->sources = mk_arena_take(g->arena, ENTRIES_MAX * sizeof *g->sources);
    for (size_t i = 0; i < MK_COUNT(merged); i++) {
        const char *real = mk_arena_printf(g->arena, "/usr%s", merged[i]);

        gather_folder(g, real);
        gather_link(g, merged[i], real + 1);
    }
}

/* --- files ----------------------------------------------------------------------------------- */

/* NOLINTNEXTLINE(misc-no-recursion): the length of a path in the guest bounds the depth. */
static void gather_tree(struct gather *g, const char *from, const char *to, bool follow)
{
    char target[PATH_MAX] = "";
    struct dirent **names = NULL;
    struct stat st;
    int n = 0;

    if ((follow ? stat(from, &st) : lstat(from, &st)) != 0 ||
        (S_ISLNK(st.st_mode) && readlink(from, target, sizeof target - 1) < 0) ||
        (S_ISDIR(st.st_mode) && (n = scandir(from, &names, NULL, alphasort)) < 0))
        gather_fail(g, "%s: %s", from, strerror(errno));
    else if (S_ISLNK(st.st_mode))
        gather_link(g, to, target);
    else if (S_ISDIR(st.st_mode))
        gather_folder(g, to);
    else if (S_ISREG(st.st_mode) && mk_files_is_private(st.st_mode, st.st_uid))
        gather_fail(g,
                    "%s: only its owner may read it, but everybody can read an image; seal a "
                    "secret with `coalition seal`, or `chmod a+r` what is none",
                    from);
    else
        gather_add(g, to, IMAGE_MODE_FILE | ((st.st_mode & S_IXUSR) != 0 ? 0755 : 0644),
                   gather_read(g, from), from);
    for (int i = 0; i < n; i++) {
        const char *name = names[i]->d_name;

        if (g->error == 0 && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            gather_tree(g, mk_arena_printf(g->arena, "%s/%s", from, name),
                        mk_arena_printf(g->arena, "%s/%s", to, name), /* follow= */ false);
        free(names[i]);
    }
    free(names);
}

void gather_copy(struct gather *g, const char *from, const char *to)
{
    gather_tree(g, mk_files_beside(g->arena, g->recipe, mk_str_of(from)), to, /* follow= */ true);
}

/* --- programs -------------------------------------------------------------------------------- */

static const char *gather_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

/* Resolves a path against the folder that a file is really in, as the linker does for $ORIGIN. */
static const char *gather_beside_real(struct gather *g, const char *file, const char *path)
{
    char real[PATH_MAX];

    return mk_files_beside(g->arena, realpath(file, real) != NULL ? real : file, mk_str_of(path));
}

/* The builder's file of a library that `user` needs, or NULL. */
static const char *gather_find_library(struct gather *g, const char *name, const char *user,
                                       const char *runpath)
{
    struct mk_str folders = mk_str_of(mk_arena_printf(
        g->arena, "%s:" LIBRARIES ":/lib/x86_64-linux-gnu:/usr/lib", runpath ? runpath : ""));

    while (folders.p != NULL) {
        struct mk_str folder = mk_str_cut(&folders, ':');
        const bool relative = mk_str_skip(&folder, "$ORIGIN") || mk_str_skip(&folder, "${ORIGIN}");
        const char *path = mk_arena_printf(g->arena, "%s%.*s/%s", relative ? "." : "",
                                           (int)folder.n, folder.p, name);

        if (relative)
            path = gather_beside_real(g, user, path);
        if ((relative || mk_str_starts(folder, "/")) && gather_is_file(path))
            return path;
    }
    return NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): each library is entered once. */
static void gather_elf(struct gather *g, const char *from, const char *to)
{
    const struct mk_bytes file = gather_read(g, from);
    struct mk_fault why = {{0}};
    struct image_elf elf;

    if (!gather_add(g, to, IMAGE_MODE_FILE | 0755, file, from))
        return;
    if (image_elf_parse(&elf, file, &why) != 0) {
        gather_fail(g, "%s: %s%s", from, why.text,
                    mk_str_starts(mk_bytes_str(file), "#!")
                        ? "; list a script under `files`, and its interpreter under `programs`"
                        : "");
        return;
    }
    if (elf.interpreter != NULL && gather_find(g, elf.interpreter) == NULL)
        gather_elf(g, elf.interpreter, elf.interpreter);
    for (unsigned i = 0; g->error == 0 && i < elf.n_needed; i++) {
        const char *name = elf.needed[i], *found;
        const char *place = mk_arena_printf(g->arena, LIBRARIES "/%s", name);

        /* The C library needs the dynamic linker, which is loaded by then. */
        if (gather_find(g, place) != NULL ||
            gather_find(g, mk_arena_printf(g->arena, "/lib64/%s", name)) != NULL)
            continue;
        found = gather_find_library(g, name, from, elf.runpath);
        if (found == NULL)
            gather_fail(g, "%s: it needs %s, which is not in " LIBRARIES "; install its package",
                        from, name);
        else
            gather_elf(g, found, place);
    }
}

/* Ours are installed side by side; a build directory has coalition-run in ../run. */
static const char *gather_find_ours(struct gather *g, const char *name)
{
    const char *running = mk_os_program(mk_arena_take(g->arena, PATH_MAX));
    const char *self = running != NULL ? running : "/usr/bin/coalition";
    const char *beside = gather_beside_real(g, self, name);
    const char *built = gather_beside_real(g, self, mk_arena_printf(g->arena, "../run/%s", name));

    if (strcmp(name, "coalition") == 0)
        return self;
    return gather_is_file(beside) || !gather_is_file(built) ? beside : built;
}

const char *gather_program(struct gather *g, const char *name)
{
    const char *bin = mk_arena_printf(g->arena, "/usr/bin/%s", gather_base_name(name));
    const char *sbin = mk_arena_printf(g->arena, "/usr/sbin/%s", gather_base_name(name));
    const char *from = NULL, *to = bin;

    if (mk_str_starts(mk_str_of(name), "/usr/") || gather_is_merged(name))
        from = to = mk_arena_printf(g->arena, "%s", name);
    else if (strchr(name, '/') != NULL)
        from = mk_files_beside(g->arena, g->recipe, mk_str_of(name));
    else if (gather_find(g, bin) != NULL)
        to = bin;
    else if (gather_find(g, sbin) != NULL)
        to = sbin;
    else if (strcmp(name, "coalition") == 0 || strcmp(name, "coalition-run") == 0)
        from = gather_find_ours(g, name);
    else if (gather_is_file(bin) || gather_is_file(sbin))
        from = to = gather_is_file(bin) ? bin : sbin;
    else if (gather_is_file(bin + strlen("/usr")))
        from = bin + strlen("/usr");
    else
        gather_fail(g, "no program \"%s\" in /usr/bin or /usr/sbin; install it, or write \"./%s\"",
                    name, name);
    if (from != NULL)
        gather_elf(g, from, to);
    return g->error == 0 ? to : NULL;
}

/* --- modules --------------------------------------------------------------------------------- */

/* The line of a list of modules that has this one, or no text. Linux takes - and _ for the same. */
static struct mk_str gather_find_module(struct mk_bytes list, const char *name)
{
    const size_t n = strlen(name);

    for (struct mk_str rest = mk_bytes_str(list); rest.p != NULL;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');
        const char *base = line.n > n + 3 ? line.p + line.n - n - 3 : NULL;
        bool same = base != NULL && base[-1] == '/' && memcmp(base + n, ".ko", 3) == 0;

        for (size_t i = 0; same && i < n; i++)
            same = base[i] == name[i] || (strchr("-_", base[i]) && strchr("-_", name[i]));
        if (same)
            return line;
    }
    return (struct mk_str){0};
}

static struct mk_bytes gather_unpack_module(struct gather *g, const char *path)
{
    const char *const argv[] = {"xz", "--decompress", "--stdout", "--", path, NULL};
    struct mk_buf module = {0};

    if (!debian_run(&module, ".", argv, /* with_errors= */ false))
        gather_fail(g, "%s: xz could not unpack it; is Debian's package xz-utils installed?", path);
    return mk_arena_keep_bytes(g->arena, &module);
}

/* The names, between commas, in the module's .modinfo. A package has no modules.dep. */
static struct mk_str gather_dependencies(struct mk_bytes module)
{
    static const char key[] = "\0depends=";
    const char *at = module.n > 0 ? memmem(module.p, module.n, key, sizeof key - 1) : NULL;
    struct mk_str rest = mk_bytes_str(module);

    if (at == NULL)
        return (struct mk_str){0};
    at += sizeof key - 1;
    rest = (struct mk_str){at, rest.n - (size_t)(at - rest.p)};
    return mk_str_cut(&rest, '\0');
}

/* NOLINTNEXTLINE(misc-no-recursion): each module is entered once. */
void gather_module(struct gather *g, const char *name)
{
    const char *order = gather_kernel_path(g, "{usr/,}lib/modules/*/modules.order"), *from, *to;
    const char *builtin = mk_files_beside(g->arena, order, MK_STR("modules.builtin"));
    const struct mk_str line = gather_find_module(gather_read(g, order), name);
    struct mk_bytes module;

    if (gather_find_module(gather_read(g, builtin), name).p != NULL)
        return;
    if (line.p == NULL)
        gather_fail(g, "the kernel has no module \"%s\"; %s lists them", name, order);
    if (g->error != 0)
        return;
    from = mk_files_beside(g->arena, order, line);
    to = mk_arena_printf(g->arena, MODULES "%s", gather_base_name(from));
    if (gather_find(g, to) != NULL)
        return;
    module = gather_is_file(from)
                 ? gather_read(g, from)
                 : gather_unpack_module(g, mk_arena_printf(g->arena, "%s.xz", from));
    if (!gather_add(g, to, IMAGE_MODE_FILE | 0644, module, from))
        return;
    for (struct mk_str rest = gather_dependencies(module); rest.p != NULL && rest.n > 0;)
        gather_module(g, mk_arena_str(g->arena, mk_str_cut(&rest, ',')).p);
    g->modules = mk_arena_printf(g->arena, "%s%s\n", g->modules, to);
}
