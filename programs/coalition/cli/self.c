/* self.c - see self.h. */
#include "self.h"
#include "program.h"

#include <internal/os.h>

#include <stdlib.h>

static const char *const *self_argv;
static struct mk_arena self_arena; /* until the program ends */

/* The path is read at the start, since a rebuild replaces the file while `up` runs. */
void self_set_command(const char *const *command)
{
    static const char *executable[] = {"coalition", NULL};
    static char path[PATH_MAX];

    if (mk_os_program(path) != NULL)
        executable[0] = path;
    self_argv = command != NULL && command[0] != NULL ? command : executable;
}

const char *const *self_command(void)
{
    return self_argv;
}

const char *self_beside(const char *name)
{
    const char *path = mk_files_beside(&self_arena, self_argv[0], mk_str_of(name));

    return path[0] == '/' && path_exists(path) ? path : NULL;
}

const char *self_executable(void)
{
    return self_argv[1] == NULL ? self_argv[0] : self_beside("coalition");
}

const char *self_rust_crate(struct mk_arena *a)
{
    const char *found = self_beside("../share/coalition/rust/coalition");
    char path[PATH_MAX];

    if (found == NULL)
        found = self_beside("../../../rust/coalition");
    if (found == NULL || realpath(found, path) == NULL)
        return NULL;
    return mk_arena_str(a, mk_str_of(path)).p;
}

size_t words_count(const char *const *list)
{
    size_t n = 0;

    while (list[n] != NULL)
        n++;
    return n;
}

const char *const *words_join(struct mk_arena *a, const char *const *first,
                              const char *const *second)
{
    const size_t n = words_count(first), m = words_count(second);
    const char **all = mk_arena_take(a, (n + m + 1) * sizeof *all);

    for (size_t i = 0; i < n + m; i++)
        all[i] = i < n ? first[i] : second[i - n];
    return all;
}
