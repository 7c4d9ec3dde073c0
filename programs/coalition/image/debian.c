/* debian.c - see debian.h. */
#include "debian.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define BATCH 256u /* inputs in one call of dpkg-query */

static void debian_exec(int output, const char *folder, const char *const *argv, bool with_errors)
{
    const int errors = with_errors ? output : open("/dev/null", O_WRONLY | O_CLOEXEC);

    if (dup2(output, STDOUT_FILENO) >= 0 && dup2(errors, STDERR_FILENO) >= 0 &&
        chdir(folder) == 0 && setenv("LC_ALL", "C", 1) == 0)
        execvp(argv[0], (char *const *)argv);
    dprintf(STDERR_FILENO, "%s: %s\n", argv[0], strerror(errno));
    _exit(127);
}

bool debian_run(struct mk_buf *out, const char *folder, const char *const *argv, bool with_errors)
{
    char chunk[4096];
    int ends[2], status = -1;
    ssize_t n;
    pid_t child;

    if (mk_os_pipe(ends) != 0)
        return false;
    child = fork();
    if (child == 0)
        debian_exec(ends[1], folder, argv, with_errors);
    close(ends[1]);
    while ((n = read(ends[0], chunk, sizeof chunk)) > 0 || (n < 0 && errno == EINTR))
        mk_buf_put(out, chunk, n > 0 ? (size_t)n : 0);
    close(ends[0]);
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return status == 0;
}

struct mk_str debian_field(struct mk_str text, const char *name)
{
    while (text.p != NULL) {
        struct mk_str line = mk_str_trim(mk_str_cut(&text, '\n'));

        if (mk_str_skip(&line, name) && mk_str_skip(&line, ": "))
            return line;
    }
    return MK_STR("");
}

/* A file's real path without "/usr", since packages name it with or without; NULL: no package has
 * it. dpkg-query would take some characters for a pattern. */
static const char *debian_short_path(const char *source, struct mk_arena *a)
{
    char real[PATH_MAX];
    struct mk_str path;

    if (source == NULL || realpath(source, real) == NULL || strpbrk(real, "*?[\\\n") != NULL)
        return NULL;
    path = mk_str_of(real);
    if (mk_str_starts(path, "/usr/"))
        mk_str_skip(&path, "/usr");
    return mk_arena_str(a, path).p;
}

/* Reads lines such as "libc6:amd64: /lib/x86_64-linux-gnu/libc.so.6". */
static struct mk_str debian_owner(struct mk_str found, const char *short_path)
{
    while (short_path != NULL && found.p != NULL) {
        struct mk_str line = mk_str_cut(&found, '\n'), owner = mk_str_cut(&line, ' ');

        if (line.p != NULL && mk_str_starts(line, "/usr/"))
            mk_str_skip(&line, "/usr");
        if (line.p != NULL && mk_str_is(line, short_path))
            return mk_str_cut(&owner, ':');
    }
    return MK_STR("");
}

static void debian_name_batch(struct image_input *io, const char *const *sources, size_t n,
                              struct mk_arena *a)
{
    const char *search[2 * BATCH + 3] = {"dpkg-query", "--search"}, *paths[BATCH];
    const char *show[BATCH + 4] = {"dpkg-query", "--show", "--showformat=${Package}: ${Version}\n"};
    struct mk_buf owners = {0}, versions = {0};
    size_t n_search = 2, n_show = 3;

    for (size_t i = 0; i < n; i++) {
        paths[i] = debian_short_path(sources[i], a);
        if (paths[i] == NULL)
            continue;
        search[n_search++] = paths[i];
        search[n_search++] = mk_arena_printf(a, "/usr%s", paths[i]);
    }
    /* It fails for the paths that no package has, and prints the others. */
    debian_run(&owners, "/", search, /* with_errors= */ false);
    for (size_t i = 0; i < n; i++) {
        const struct mk_str owner = debian_owner(mk_buf_str(&owners), paths[i]);

        if (owner.n == 0)
            continue;
        io[i].package = mk_arena_str(a, owner);
        show[n_show++] = io[i].package.p;
    }
    if (n_show > 3)
        debian_run(&versions, "/", show, /* with_errors= */ false);
    for (size_t i = 0; i < n; i++) {
        if (paths[i] != NULL && io[i].package.n > 0)
            io[i].version = mk_arena_str(a, debian_field(mk_buf_str(&versions), io[i].package.p));
    }
    mk_buf_done(&owners);
    mk_buf_done(&versions);
}

void debian_name_packages(struct image_input *io, const char *const *sources, size_t n,
                          struct mk_arena *a)
{
    for (size_t at = 0; at < n; at += BATCH)
        debian_name_batch(io + at, sources + at, mk_min(BATCH, n - at), a);
}
