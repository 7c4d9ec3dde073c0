/* erased_artifacts.c - removes an erased attachment from the agent directory (artifact.h). */
#include "gateway/data/folder.h"
#include "gateway/directory/home.h"
#include "gateway/tools/artifact.h"
#include "gateway/tools/private.h"
#include "gateway/tools/staged.h"
#include "gateway/tools/tasks/redact.h"

#include <mosaik/files.h>

#include <string.h>

static int forget_delete(struct door *d, const char *path, struct mk_fault *reterr)
{
    mk_files_remove(d->loop, path, 0);
    return door_path_exists(path) ? mk_fault(reterr, MK_EIO, "cannot delete %s", path) : 0;
}

static bool forget_is_unchanged(struct door *d, const char *path, const struct mk_id *artifact)
{
    struct mk_buf content = {0};
    const int rv = mk_files_read(d->loop, &content, path, 0, WORKSPACE_ARTIFACT_MAX, NULL);
    const struct mk_id hash = mk_hash(mk_buf_bytes(&content));

    mk_buf_done(&content);
    return rv == 0 && mk_id_eq(&hash, artifact);
}

/* The plaintext of a private file has another hash, so an edit of that goes unnoticed. */
static int forget_fetched(struct door *d, const struct mk_id *artifact, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    const char *hex = mk_arena_hex(a, artifact->b, sizeof artifact->b);
    const bool is_private = door_private_knows_file(d, artifact, a);
    json_t *paths = door_home_list(d, DOOR_INBOX);
    int rv = forget_delete(d, mk_arena_printf(a, "%s/" DOOR_INBOX "/.%s.part", d->home.path, hex),
                           reterr);

    for (size_t i = 0; rv == 0 && i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));

        if (strncmp(strrchr(path, '/') + 1, hex, DOOR_INBOX_DIGITS) == 0 &&
            (is_private || forget_is_unchanged(d, path, artifact)))
            rv = forget_delete(d, path, reterr);
    }
    json_decref(paths);
    return rv;
}

int door_artifact_forget(struct door *d, const struct mk_id *artifact, bool is_gone,
                         struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    struct mk_id plain;
    int rv;

    if (d->home.path == NULL)
        return 0;
    rv = door_redact_artifact(d, mk_arena_printf(&a, DOOR_ARTIFACT_PREFIX "%s", MK_HEX(artifact)),
                              reterr);
    if (rv == 0 &&
        door_staged_find_plain(d, &plain, artifact)) /* the author's journal has that id */
        rv = door_redact_artifact(d, mk_arena_printf(&a, DOOR_ARTIFACT_PREFIX "%s", MK_HEX(&plain)),
                                  reterr);
    if (rv == 0 && is_gone)
        rv = forget_fetched(d, artifact, &a, reterr);
    if (rv == 0 && is_gone)
        rv = forget_delete(d, door_private_key_path(d, artifact, &a), reterr);
    if (rv == 0 && is_gone)
        rv = forget_delete(d, door_staged_path(d, artifact, &a), reterr);
    mk_arena_done(&a);
    return rv;
}
