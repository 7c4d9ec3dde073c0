/* program.c - finds the running executable (internal/os.h). */
#include <internal/os.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>
#ifdef __linux__
#include <sys/auxv.h>
#endif

#define DELETED " (deleted)" /* Linux appends it to the name of a file that was replaced */

static char program_started_as[PATH_MAX];

/* The path may be relative, so this runs before the working directory can change. */
__attribute__((constructor)) static void program_note(void)
{
#ifdef __linux__
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes it as a number */
    const char *path = (const char *)getauxval(AT_EXECFN);

    if (path != NULL && path[0] == '/')
        (void)snprintf(program_started_as, PATH_MAX, "%s", path);
    else if (path == NULL || realpath(path, program_started_as) == NULL)
        program_started_as[0] = '\0';
#else
    uv_exepath(program_started_as, &(size_t){PATH_MAX});
#endif
}

const char *mk_os_program(char out[PATH_MAX])
{
    const size_t suffix = strlen(DELETED);
    size_t n = PATH_MAX;

    if (!mk_os_is_linux() || uv_exepath(out, &n) != 0)
        return realpath(program_started_as, out);
    if (n > suffix && strcmp(out + n - suffix, DELETED) == 0 && access(out, F_OK) != 0)
        out[n - suffix] = '\0';
    return out;
}
