/* resync.c - `agent resync`: accepts that hosts went back to older data (calls/rollback.h). */
#include "gateway/commands/commands.h"
#include "gateway/directory/cursors.h"
#include "gateway/directory/home.h"

#include <internal/archive.h>
#include <mosaik/files.h>
#include <mosaik/rollback.h>

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define STOP_TRIES 20u
#define STOP_PAUSE_MS 250u

/* A gateway saves its memory when it ends, and an MCP client may start another at any moment. */
int door_stop_and_lock(struct coa_tool *t, const char *home, int state, struct mk_fault *reterr)
{
    for (unsigned i = 0; i < STOP_TRIES; i++) {
        const int rv = door_stop(t->loop, home, reterr);

        if (rv != 0 && rv != MK_ENOTFOUND)
            return rv;
        if (flock(state, LOCK_EX | LOCK_NB) == 0)
            return 0;
        coa_tool_pause(t, STOP_PAUSE_MS);
    }
    return mk_fault(reterr, MK_EINUSE, "%s is in use; end the program that runs this agent first",
                    home);
}

static void resync_drop_copies(struct coa_tool *t, const char *state)
{
    json_t *files = door_folder_list(mk_files_join(&t->arena, state, MK_STR(MK_COPIES_FOLDER)));

    for (size_t i = 0; i < json_array_size(files); i++)
        mk_files_remove(t->loop, web_str(json_array_get(files, i)).p, 0);
    json_decref(files);
}

/* The cursors come first: after a crash in between, the rollback is reported again. The old
 * certificates are kept, since they are the evidence against a dishonest host. */
static int resync_accept(struct coa_tool *t, const char **ret_kept, const char *home,
                         struct mk_fault *reterr)
{
    const char *path = mk_files_join(&t->arena, home, MK_STR("state"));
    const char *kept =
        mk_arena_printf(&t->arena, MK_READERS_FOLDER ".%" PRIu64, mk_wall_ms(t->loop));
    const int state = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* tidy: ok, for its lock */
    int rv;

    if (state < 0)
        return errno == ENOENT ? 0 : mk_fault(reterr, MK_EIO, "%s: %s", path, strerror(errno));
    rv = door_stop_and_lock(t, home, state, reterr);
    if (rv == 0)
        resync_drop_copies(t, path);
    if (rv == 0)
        rv = door_cursors_invalidate(t->loop, home, reterr);
    if (rv == 0 && renameat(state, MK_READERS_FOLDER, state, kept) == 0)
        *ret_kept = mk_files_join(&t->arena, path, mk_str_of(kept));
    else if (rv == 0 && errno != ENOENT)
        rv = mk_fault(reterr, MK_EIO, "%s/" MK_READERS_FOLDER ": %s", path, strerror(errno));
    close(state);
    return rv;
}

int door_resync(struct coa_tool *t)
{
    const char *home = coa_tool_word(t, "HOME", 0), *kept = NULL;
    struct mk_fault fault;
    int rv = door_home_check(home, &fault);

    if (rv == 0)
        rv = resync_accept(t, &kept, home, &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    if (t->json) {
        web_print(t, json_pack("{s:o}", "kept", kept != NULL ? mk_json_string(kept) : json_null()));
        return 0;
    }
    coa_tool_print(t,
                   "%s now accepts the history that its hosts serve. Its gateway starts again "
                   "with the next call.",
                   home);
    if (kept != NULL)
        coa_tool_print(t, "The certificates that it had verified before are in %s.", kept);
    return 0;
}
