/* git_urls.c - the address of a git remote, and the URI of an MCP root. */
#include "targets.h"

#include "gateway/data/git_urls.h"

#include <string.h>

bool fuzz_git_urls(const uint8_t *p, size_t n)
{
    const struct mk_str text = mk_bytes_str(MK_BYTES(p, n));
    struct mk_arena a = {0};
    const char *shown = door_remote_public(&a, text), *path = door_file_uri_path(&a, text);
    const bool accepted = shown != NULL || path != NULL;

    FUZZ_CHECK(shown == NULL ||
               (strpbrk(shown, "@?# \n\"<") == NULL && strncmp(shown, "file", 4) != 0));
    FUZZ_CHECK(path == NULL || (path[0] == '/' && strlen(path) < n));
    FUZZ_CHECK(door_remote_name(&a, text).n <= n);
    mk_arena_done(&a);
    return accepted;
}

void fuzz_make_git_urls(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const starts[] = {"https://me:secret@git.example:8443/",
                                         "git@git.example:", "ssh://git.example/~", "file:///%20"};

    mk_buf_printf(out, "%steam/app%u.git", starts[fuzz_below(r, MK_COUNT(starts))],
                  (unsigned)fuzz_below(r, 100));
}
