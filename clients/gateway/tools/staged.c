/* staged.c - see staged.h.
 *
 * The upload is a call of its own, since a call has only one command in flight, whose outcome the
 * tool that sends the file takes for its own. */
#include "gateway/tools/staged.h"

#include "gateway/calls/acts.h"
#include "gateway/data/folder.h"
#include "gateway/directory/home.h"
#include "gateway/directory/mandate.h"
#include "gateway/tools/artifact.h"
#include "gateway/tools/private.h"

#include <internal/cleanup.h>
#include <mosaik/files.h>

#include <string.h>
#include <sys/stat.h>

#define STAGED_ENCRYPTED "private/encrypted" /* a file has the ids of the encrypted forms */
#define STAGED_ENCRYPTED_MAX (16U << 20)
/* A file of DOOR_STAGED has the length of its name, that, and its content. */
#define STAGED_FILE_MAX (1 + WORKSPACE_NAME_MAX + WORKSPACE_ARTIFACT_MAX)

struct staged_state {
    struct door_request request;
    struct door *door;
    struct mk_id artifact; /* of that request */
    json_t *outcome;       /* NULL until it has ended */
    struct mk_opt_id deferred;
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
    return mk_arena_printf(a, "%s/" DOOR_STAGED "/%s", d->home.path, MK_HEX(artifact));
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
    json_t *paths = door_home_list(d, DOOR_STAGED);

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
                                 0, STAGED_FILE_MAX, NULL);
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

uint32_t door_staged_bytes(struct door_call *c, const struct mk_id *artifact)
{
    MK_AUTO_BUF(file);
    const int rv =
        mk_files_read(c->door->loop, &file, door_staged_path(c->door, artifact, &c->arena), 0,
                      STAGED_FILE_MAX, NULL);

    return rv == 0 && file.n > 0 ? (uint32_t)mk_sub_sat(file.n, (size_t)file.p[0] + 1) : 0;
}

struct mk_ids door_staged_encrypted(struct door_call *c, const struct mk_id *artifact)
{
    MK_AUTO_BUF(file);
    struct mk_id *ids;

    if (c->door->home.path == NULL ||
        mk_files_read(c->door->loop, &file, staged_encrypted_path(c, artifact), 0,
                      STAGED_ENCRYPTED_MAX, NULL) != 0 ||
        file.n == 0)
        return (struct mk_ids){0};
    ids = mk_arena_take(&c->arena, file.n);
    memcpy(ids, file.p, file.n);
    return (struct mk_ids){ids, file.n / sizeof *ids};
}

void door_staged_find_encrypted(struct door_call *c, struct mk_id *io)
{
    const struct mk_ids forms = door_staged_encrypted(c, io);

    if (forms.n > 0)
        *io = forms.v[forms.n - 1];
}

bool door_staged_find_plain(struct door *d, struct mk_id *ret, const struct mk_id *sent)
{
    json_t *paths = door_home_list(d, STAGED_ENCRYPTED);
    bool found = false;

    for (size_t i = 0; !found && i < json_array_size(paths); i++) {
        MK_AUTO_BUF(file);
        const char *path = json_string_value(json_array_get(paths, i));

        found = mk_files_read(d->loop, &file, path, 0, STAGED_ENCRYPTED_MAX, NULL) == 0 &&
                mk_id_among(sent, (const void *)file.p, file.n / sizeof *sent) &&
                mk_id_unhex(ret, mk_str_of(strrchr(path, '/') + 1)) == 0;
    }
    json_decref(paths);
    return found;
}

/* The earlier ones stay, so that removing the file removes them too. */
static bool staged_add_encrypted(struct door_call *c, const struct mk_id *artifact,
                                 const struct mk_id *sent)
{
    const struct mk_ids forms = door_staged_encrypted(c, artifact);
    MK_AUTO_BUF(file);
    struct mk_fault fault;

    for (size_t i = 0; i < forms.n; i++) {
        if (!mk_id_eq(&forms.v[i], sent))
            mk_buf_put(&file, &forms.v[i], sizeof *sent);
    }
    mk_buf_put(&file, sent, sizeof *sent);
    return mk_files_write(c->door->loop, staged_encrypted_path(c, artifact), MK_FILES_SECRET,
                          mk_buf_bytes(&file), &fault) == 0 ||
           door_fail_storage(c, fault.text);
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
    struct mk_id sent;

    s->outcome = NULL;
    if (web_has(outcome, "error")) {
        /* Another call may have sent the file meanwhile. */
        if (door_is_staged(c, &s->artifact))
            c->result = json_deep_copy(outcome);
    } else if (door_artifact_parse(c, &sent, "attachments", json_object_get(outcome, "artifact")) &&
               (mk_id_eq(&sent, &s->artifact) || staged_add_encrypted(c, &s->artifact, &sent))) {
        mk_files_remove(c->door->loop, door_staged_path(c->door, &s->artifact, &c->arena), 0);
    }
    json_decref(outcome);
    return c->result == NULL;
}

bool door_staged_await(struct door_call *c)
{
    struct staged_state *s = staged_state(c);

    s->deferred.some = false;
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
    return s->outcome == NULL || staged_end_upload(c);
}

bool door_staged_defer(struct door_call *c, const struct mk_id *artifact)
{
    struct staged_state *s = staged_state(c);

    if (!door_is_staged(c, artifact))
        return false;
    if (!s->deferred.some)
        s->deferred = (struct mk_opt_id){.some = true, .v = *artifact};
    return true;
}

bool door_staged_send(struct door_call *c, const struct door_found *about)
{
    const struct mk_opt_id deferred = staged_state(c)->deferred;

    if (deferred.some && door_act_may_begin(c, about))
        staged_begin_upload(c, &deferred.v);
    return !deferred.some;
}
