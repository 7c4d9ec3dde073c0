/* staged.c - see staged.h.
 *
 * The upload is a call of its own, since a call has only one command in flight, whose outcome the
 * tool that sends the file takes for its own. */
#include "gateway/tools/staged.h"

#include "gateway/data/folder.h"
#include "gateway/directory/home.h"
#include "gateway/tools/artifact.h"
#include "gateway/tools/private.h"

#include <internal/cleanup.h>
#include <mosaik/files.h>

#include <string.h>
#include <sys/stat.h>

#define STAGED_FOLDER \
    "private/staged" /* a file has the length of its name, that, and its content */
#define STAGED_ENCRYPTED "private/encrypted" /* a file has the id of the encrypted form */

struct staged_state {
    struct door_request request;
    struct door *door;
    struct mk_id artifact; /* of that request */
    json_t *outcome;       /* NULL until it has ended */
};

static void staged_state_done(void *arg)
{
    struct staged_state *s = arg;

    door_cancel(&s->request);
    json_decref(s->outcome);
}

DOOR_CALL_STATE(staged_state, staged_state_done)

const char *door_staged_path(const struct door *d, const struct mk_id *artifact, struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/" STAGED_FOLDER "/%s", d->home.path, MK_HEX(artifact));
}

static const char *staged_encrypted_path(struct door_call *c, const struct mk_id *artifact)
{
    return mk_arena_printf(&c->arena, "%s/" STAGED_ENCRYPTED "/%s", c->door->home.path,
                           MK_HEX(artifact));
}

bool door_is_staged(struct door_call *c, const struct mk_id *artifact)
{
    return c->door->home.path != NULL &&
           door_path_exists(door_staged_path(c->door, artifact, &c->arena));
}

static void staged_delete_old(struct door *d)
{
    json_t *paths = door_home_list(d, STAGED_FOLDER);

    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        struct stat st;

        if (stat(path, &st) == 0 &&
            mk_sub_sat(mk_wall_ms(d->loop) / 1000, (uint64_t)st.st_mtime) / 3600 >=
                DOOR_STAGED_HOURS)
            mk_files_remove(d->loop, path, 0);
    }
    json_decref(paths);
}

bool door_staged_store(struct door_call *c, const struct mk_id *artifact, struct mk_str name,
                       struct mk_bytes content)
{
    static_assert(WORKSPACE_NAME_MAX <= UINT8_MAX);
    MK_AUTO_BUF(file);
    struct mk_fault fault;

    staged_delete_old(c->door);
    mk_buf_put_u8(&file, (uint8_t)name.n);
    mk_buf_put(&file, name.p, name.n);
    mk_buf_put(&file, content.p, content.n);
    return mk_files_write(c->door->loop, door_staged_path(c->door, artifact, &c->arena),
                          MK_FILES_SECRET, mk_buf_bytes(&file), &fault) == 0 ||
           door_fail_storage(c, fault.text);
}

bool door_staged_load(struct door_call *c, struct mk_buf *out, struct mk_str *ret_name,
                      const struct mk_id *artifact)
{
    const int rv = mk_files_read(c->door->loop, out, door_staged_path(c->door, artifact, &c->arena),
                                 0, 1 + WORKSPACE_NAME_MAX + WORKSPACE_ARTIFACT_MAX, NULL);
    struct mk_id hash = {0};

    if (rv == 0 && out->n > 0 && out->p[0] < out->n) {
        const size_t header = (size_t)out->p[0] + 1;

        *ret_name = mk_arena_str(&c->arena, (struct mk_str){(const char *)out->p + 1, header - 1});
        out->n -= header;
        memmove(out->p, out->p + header, out->n);
        hash = mk_hash(mk_buf_bytes(out));
    }
    return mk_id_eq(&hash, artifact) ||
           door_fail(c, "not_found",
                     "attachments: the copy of %.8s… is damaged; attach the file again",
                     MK_HEX(artifact));
}

void door_staged_find_encrypted(struct door_call *c, struct mk_id *io)
{
    MK_AUTO_BUF(id);

    if (c->door->home.path != NULL &&
        mk_files_read(c->door->loop, &id, staged_encrypted_path(c, io), 0, MK_ID_HEX, NULL) == 0)
        (void)mk_id_unhex(io, mk_buf_str(&id)); /* a damaged one leaves an id that is refused */
}

/* --- uploading -------------------------------------------------------------------------------- */

static void staged_answered(struct door_request *r, const struct door_answer *answer)
{
    struct staged_state *s = mk_container_of(r, struct staged_state, request);

    s->outcome = json_incref(answer->value);
    door_wake(s->door);
}

static void staged_begin_upload(struct door_call *c, const struct mk_id *artifact)
{
    struct door_call *upload = door_call_new(c->door, &door_upload_staged);
    struct staged_state *s = staged_state(c);

    *s = (struct staged_state){{.done = staged_answered, .call = upload}, c->door, *artifact};
    upload->request = &s->request;
    upload->limit_ms = upload->timeout_ms = c->timeout_ms;
    upload->arguments =
        json_pack("{s:s,s:b,s:O*}", "staged", MK_HEX(artifact), "private",
                  door_private_is_wanted(c), "once", json_object_get(c->arguments, "once"));
}

static bool staged_end_upload(struct door_call *c)
{
    struct staged_state *s = staged_state(c);
    json_t *outcome = s->outcome;
    struct mk_fault fault;
    struct mk_id sent;

    s->outcome = NULL;
    if (web_has(outcome, "error")) {
        /* Another call may have sent the file meanwhile. */
        if (door_is_staged(c, &s->artifact))
            c->result = json_deep_copy(outcome);
    } else if (door_artifact_parse(c, &sent, "attachments", json_object_get(outcome, "artifact"))) {
        if (mk_id_eq(&sent, &s->artifact) ||
            mk_files_write(c->door->loop, staged_encrypted_path(c, &s->artifact), MK_FILES_SECRET,
                           mk_str_bytes(mk_str_of(MK_HEX(&sent))), &fault) == 0)
            mk_files_remove(c->door->loop, door_staged_path(c->door, &s->artifact, &c->arena), 0);
        else
            door_fail_storage(c, fault.text);
    }
    json_decref(outcome);
    return c->result == NULL;
}

bool door_staged_send(struct door_call *c, struct mk_id *io)
{
    struct staged_state *s = staged_state(c);

    /* The upload has its own deadline, and the call gets its whole timeout afterwards. */
    if (s->request.call != NULL || s->outcome != NULL)
        c->limit_ms = mk_max(c->limit_ms, c->elapsed_ms + c->timeout_ms);
    if (s->request.call != NULL) {
        if (c->request != NULL) {
            c->request->progress = s->request.progress;
            c->request->total = s->request.total;
        }
        return false;
    }
    if (s->outcome != NULL && !staged_end_upload(c))
        return false;
    if (door_is_staged(c, io)) {
        staged_begin_upload(c, io);
        return false;
    }
    if (door_private_is_wanted(c))
        door_staged_find_encrypted(c, io);
    return true;
}
