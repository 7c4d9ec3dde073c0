/* program.c - the path by which MCP entries, hooks and services start this program. */
#include "internal.h"

#include <mosaik/files.h>
#include <mosaik/node.h>
#include <mosaik/version.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROGRAM_BYTES_MAX (1u << 30)

/* npx, pnpm dlx, bunx, uvx and pipx run install into folders that are emptied without notice. */
static bool program_is_cached(const char *path)
{
    static const char *const caches[] = {"/_npx/",       "/pnpm/dlx/",    "/bunx-",
                                         "/archive-v0/", "/.cache/pipx/", "/pipx/.cache/",
                                         "/Caches/pipx/"};

    for (size_t i = 0; i < MK_COUNT(caches); i++) {
        if (strstr(path, caches[i]) != NULL)
            return true;
    }
    return false;
}

/* Each build has its own copy, so that trying another version changes no host or entry. */
static int program_copy(const struct supervised *s, const char **ret, const char *path,
                        struct mk_fault *reterr)
{
    const char *home = getenv("HOME"); /* tidy: ok, the copy is per user */
    char build[MK_BUILD_ID_TEXT];
    struct mk_buf content = {0};
    const char *copy;
    int rv = 0;

    if (home == NULL || home[0] != '/')
        return mk_fault(reterr, MK_EINVALID, "HOME is not set");
    copy = mk_arena_printf(s->arena, "%s/.local/share/coalition/programs/%s-%s/coalition", home,
                           MK_RELEASE, mk_build_id(build));
    if (access(copy, X_OK) != 0) {
        rv = mk_files_read(s->loop, &content, path, 0, PROGRAM_BYTES_MAX, reterr);
        if (rv == 0)
            rv = mk_files_write(s->loop, copy, 0, mk_buf_bytes(&content), reterr);
        if (rv == 0 && chmod(copy, 0755) != 0)
            rv = mk_fault(reterr, MK_EIO, "cannot make %s executable", copy);
        if (rv == 0)
            s->note(s->note_arg,
                    mk_arena_printf(
                        s->arena,
                        "This program runs from a temporary cache, so it was copied to %s.", copy));
    }
    if (rv == 0)
        *ret = copy;
    mk_buf_done(&content);
    return rv;
}

const char *supervisor_lasting_path(const struct supervised *s, const char *program)
{
    struct mk_fault fault;

    if (program_is_cached(program) && program_copy(s, &program, program, &fault) != 0)
        s->note(s->note_arg,
                mk_arena_printf(
                    s->arena,
                    "warning: this program runs from a temporary cache and cannot be copied "
                    "(%s); install it, and repeat this command",
                    fault.text));
    return program;
}
