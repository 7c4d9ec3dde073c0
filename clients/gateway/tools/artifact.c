/* artifact.c - attach and fetch, and the argument `attachments`.
 *
 * Entries are looked up, and the bytes travel as a file.  A fetch appends to a hidden file in
 * HOME/inbox, which gets its name once the hash is right. The owner chose the artifact's name, so
 * the file takes only the extension from it. */
#include "gateway/calls/lookups.h"
#include "gateway/tools/artifact.h"
#include "gateway/tools/private.h"
#include "gateway/tools/staged.h"
#include "gateway/tools/table.h"
#include "gateway/tools/transfer.h"

#include <internal/cleanup.h>
#include <internal/os.h>
#include <mosaik/files.h>
#include <mosaik/values.h>

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXTENSION_MAX 8u

enum stage { STAGE_NEW, STAGE_DECLARED, STAGE_UPLOADING, STAGE_FINISHED };

struct artifact_state {
    enum stage stage;
    struct door_transfer *transfer; /* NULL until it begins */
    uint64_t version;               /* of `artifacts`, that shows the declaration */
    json_t *name;
    struct door_private_upload upload; /* of a private upload; it borrows name */
    json_t *part, *path;               /* of a fetch: the partial file, and the final one */
};

static void artifact_state_done(void *arg)
{
    struct artifact_state *s = arg;

    door_transfer_free(s->transfer);
    mk_wipe(&s->upload, sizeof s->upload);
    json_decref(s->name);
    json_decref(s->part);
    json_decref(s->path);
}

DOOR_CALL_STATE(artifact_state, artifact_state_done)

static struct door_surface *artifact_target(const struct door *d)
{
    return door_workspace(d, WORKSPACE_ARTIFACTS);
}

bool door_artifact_parse(struct door_call *c, struct mk_id *ret, const char *argument,
                         const json_t *text)
{
    struct mk_str digits = mk_str_trim(web_str(text));

    mk_str_skip(&digits, DOOR_ARTIFACT_PREFIX);
    return mk_id_unhex(ret, digits) == 0 ||
           door_fail(c, "argument",
                     "%s: \"" DOOR_ARTIFACT_PREFIX "\" and 64 hex digits, as attach gives it",
                     argument);
}

static json_t *artifact_shown(const struct mk_id *id)
{
    return json_sprintf(DOOR_ARTIFACT_PREFIX "%s", MK_HEX(id));
}

json_t *door_attachments_shown(struct mk_ids ids)
{
    json_t *list = ids.n > 0 ? json_array() : NULL;

    for (size_t i = 0; i < ids.n; i++)
        json_array_append_new(list, artifact_shown(&ids.v[i]));
    return list;
}

bool door_artifact_kept(const struct door_surface *s, struct workspace_copy *io,
                        struct workspace_artifact *ret)
{
    struct workspace_artifact artifact;
    struct workspace_copy copy;
    struct mk_bytes key, value;
    struct mk_id cursor = {0};

    *ret = (struct workspace_artifact){0};
    while (mk_archive_each(door_present(s), &cursor, &key, &value)) {
        if (mk_decode(&copy, &workspace_copy_type, key, NULL, NULL) == 0 &&
            mk_id_eq(&copy.artifact, &io->artifact) &&
            mk_decode(&artifact, &workspace_artifact_type, value, NULL, NULL) == 0 &&
            artifact.whole && artifact.until_ms > ret->until_ms) {
            *io = copy;
            *ret = artifact;
        }
    }
    return ret->whole;
}

/* These return 0, MK_ENOTFOUND, or MK_ESTALE if the call has failed or must wait. */
static int artifact_look_up_copy(struct door_call *c, struct workspace_artifact *ret,
                                 const struct workspace_copy *copy, uint64_t least)
{
    struct mk_bytes value;
    const int rv = door_lookup(c, artifact_target(c->door), &value,
                               mk_encode_in(&c->arena, &workspace_copy_type, copy), least);

    if (rv != 0)
        return rv;
    return mk_decode(ret, &workspace_artifact_type, value, NULL, NULL) == 0 ? 0 : MK_ENOTFOUND;
}

static int artifact_find_in_all(struct door_call *c, struct door_artifact *io)
{
    struct door_surface *s = artifact_target(c->door);
    struct workspace_artifact kept;

    if (!door_need_current(c, s))
        return MK_ESTALE;
    if (!door_artifact_kept(s, &io->copy, &kept))
        return MK_ENOTFOUND;
    *io = (struct door_artifact){io->copy, kept.bytes, kept.name};
    return 0;
}

/* What was uploaded in chunks stays so until a quorum has it as a file. */
static int artifact_find_pending(struct door_call *c, struct door_artifact *io)
{
    struct door_surface *s = door_workspace(c->door, WORKSPACE_PENDING);
    struct workspace_artifact kept;
    struct workspace_copy copy;
    struct mk_bytes key, value;
    struct mk_id cursor = {0};
    int rv = MK_ENOTFOUND;

    if (!door_need_current(c, s))
        return MK_ESTALE;
    while (rv == MK_ENOTFOUND && mk_archive_each(door_present(s), &cursor, &key, &value)) {
        if (mk_decode(&copy, &workspace_copy_type, key, NULL, NULL) != 0 ||
            !mk_id_eq(&copy.artifact, &io->copy.artifact))
            continue;
        rv = artifact_look_up_copy(c, &kept, &copy, 0);
        if (rv == 0 && !kept.whole)
            rv = MK_ENOTFOUND;
        if (rv == 0)
            *io = (struct door_artifact){copy, kept.bytes, kept.name};
    }
    return rv;
}

int door_artifact_find(struct door_call *c, struct door_artifact *io)
{
    struct door_surface *files = door_workspace(c->door, WORKSPACE_FILES);
    const struct mk_bytes key = MK_ID_BYTES(&io->copy.artifact);
    const struct mk_archive_status *status;
    struct workspace_file file;
    struct mk_bytes value;
    bool coming = false;
    int rv;

    door_lookup_peek(c->door, files, &value, key, 0); /* it travels with the request for the head */
    status = door_peek_part(c->door, files, DOOR_HEAD, &coming);
    if (!door_need_current_part(c, artifact_target(c->door), DOOR_HEAD) ||
        (coming && !door_patience_ended(c)))
        return MK_ESTALE;
    if (status == NULL || status->error != 0 || status->newest->head.index == 0)
        return artifact_find_in_all(c, io);
    rv = door_lookup(c, files, &value, key, 0);
    if (rv == MK_ESTALE)
        return rv;
    if (rv != 0 || mk_decode(&file, &workspace_file_type, value, NULL, NULL) != 0)
        return artifact_find_pending(c, io);
    *io = (struct door_artifact){{io->copy.artifact, file.owner}, file.bytes, file.name, true};
    return 0;
}

/* It may have been attached a moment ago, so its absence is believed only after a while. */
static bool artifact_find(struct door_call *c, struct door_artifact *io, const char *argument)
{
    const int rv = door_artifact_find(c, io);

    if (rv != MK_ENOTFOUND || !door_patience_ended(c))
        return rv == 0;
    door_fail(c, "not_found", "%s: %.8s… was not attached, or has been removed or lost", argument,
              MK_HEX(&io->copy.artifact));
    door_advise(c, "Use the id that the task or message shows. A file reaches the hosts only with "
                   "one of those, or if it is attached with `public`.");
    return false;
}

bool door_attachments(struct door_call *c, struct mk_ids *ret)
{
    /* The files of a private message have other ids than its caller gave. */
    const json_t *plan = json_object_get(c->record, "letter");
    json_t *given =
        json_object_get(web_has(plan, "attachments") ? plan : c->arguments, "attachments");
    struct mk_id *v = mk_arena_take(&c->arena, (json_array_size(given) + 1) * sizeof *v);
    const bool checks = c->record == NULL && artifact_target(c->door) != NULL;

    *ret = (struct mk_ids){v, json_array_size(given)};
    if (!door_staged_await(c))
        return false;
    for (size_t i = 0; i < ret->n; i++) {
        if (!door_artifact_parse(c, &v[i], "attachments", json_array_get(given, i)))
            return false;
        if (!checks || door_staged_defer(c, &v[i]))
            continue;
        if (door_private_is_wanted(c))
            door_staged_find_encrypted(c, &v[i]);
        if (!artifact_find(c, &(struct door_artifact){{v[i]}}, "attachments") ||
            !door_private_check_attachment(c, &v[i]))
            return false;
    }
    return true;
}

bool door_attachments_are_ids(struct door_call *c)
{
    const json_t *given = json_object_get(c->arguments, "attachments");
    struct mk_id id;

    for (size_t i = 0; i < json_array_size(given); i++) {
        if (!door_artifact_parse(c, &id, "attachments", json_array_get(given, i)))
            return false;
        if (door_is_staged(c, &id))
            continue;
        if (door_private_is_wanted(c))
            door_staged_find_encrypted(c, &id);
        if (!door_private_check_attachment(c, &id))
            return false;
    }
    return true;
}

/* --- attach ----------------------------------------------------------------------------------- */

static struct mk_str artifact_fit_name(struct mk_str name)
{
    while (name.n > WORKSPACE_NAME_MAX || !mk_utf8_valid(name.p, name.n)) {
        name.p++;
        name.n--;
    }
    return name;
}

static void artifact_declare(struct door_call *c)
{
    struct artifact_state *s = artifact_state(c);
    const struct mk_str name =
        door_private_is_wanted(c) ? MK_STR(DOOR_FILE_PUBLIC_NAME) : web_str(s->name);

    s->stage = STAGE_DECLARED;
    door_send(c, artifact_target(c->door)->component, &workspace_command_type,
              &(struct workspace_command){
                  workspace_command_Declare,
                  .u.begin = {s->transfer->copy.artifact, s->transfer->bytes, name}});
}

static bool artifact_begin_act(struct door_call *c, const struct mk_id *id)
{
    return door_act_begin(
        c, json_pack("{s:o,s:O}", "artifact", artifact_shown(id), "name", artifact_state(c)->name),
        NULL);
}

static void artifact_begin(struct door_call *c, struct door_surface *s)
{
    struct door_transfer *t = artifact_state(c)->transfer;
    const bool is_private = door_private_is_wanted(c), was_staged = c->tool == &door_upload_staged;
    const struct mk_id staged = web_get_id(c->arguments, "staged");
    struct mk_str name = {0};

    if (t == NULL) {
        t = artifact_state(c)->transfer = door_transfer_new(c, s->component);
        if (was_staged ? !door_staged_load(c, &t->data, &name, &staged)
                       : !door_outbox_read(c, &t->data, &name, web_get_str(c->arguments, "path")))
            return;
        name = artifact_fit_name(name);
        artifact_state(c)->name = json_stringn(name.p, name.n);
        if (is_private && !door_private_encrypt_file(c, &artifact_state(c)->upload, &t->data,
                                                     web_str(artifact_state(c)->name)))
            return;
        t->up = true;
        t->bytes = (uint32_t)t->data.n;
        t->copy = (struct workspace_copy){mk_hash(mk_buf_bytes(&t->data)), c->door->key.peer};
    }
    if (door_need_time_part(c, s, DOOR_HEAD) &&
        (was_staged || artifact_begin_act(c, &t->copy.artifact)) &&
        (!is_private || door_private_save_upload(c, &artifact_state(c)->upload)))
        artifact_declare(c);
}

static void artifact_answer(struct door_call *c, const struct workspace_copy *copy,
                            const struct workspace_artifact *kept)
{
    const uint64_t left_ms = mk_sub_sat(kept->until_ms, door_time_ms(artifact_target(c->door)));

    c->result =
        json_pack("{s:o,s:I,s:o}", "artifact", artifact_shown(&copy->artifact), "bytes",
                  (json_int_t)kept->bytes, "hours_left", door_time_left(left_ms, COA_HOUR_MS));
}

/* Ends the call once that version or a later one has the copy whole, or no longer has it. */
static void artifact_await_whole(struct door_call *c, uint64_t version)
{
    const struct artifact_state *s = artifact_state(c);
    struct workspace_artifact kept;
    const int rv = artifact_look_up_copy(c, &kept, &s->transfer->copy, version);

    if (rv == 0 && kept.whole) {
        if (door_private_is_wanted(c))
            door_private_end_upload(c, &s->upload);
        artifact_answer(c, &s->transfer->copy, &kept);
    } else if (rv == MK_ENOTFOUND) {
        door_act_settle(c);
        door_fail(c, "stale",
                  "the upload was removed, or had a wrong chunk from before; attach again");
    }
}

/* The file may have changed or gone since the first call, so its upload is looked for first. False:
 * the call has ended or waits. */
static bool artifact_needs_upload(struct door_call *c, struct door_surface *s)
{
    struct workspace_copy first = {{{0}}, c->door->key.peer};
    struct workspace_artifact kept;
    int rv;

    if (!c->resumed)
        return true;
    if (artifact_state(c)->stage == STAGE_NEW) {
        if (!door_need_time_part(c, s, DOOR_HEAD) ||
            !door_artifact_parse(c, &first.artifact, "artifact",
                                 json_object_get(c->record, "artifact")))
            return false;
        rv = artifact_look_up_copy(c, &kept, &first, 0);
        if (rv == 0 && kept.whole)
            artifact_answer(c, &first, &kept);
        if (rv == MK_ESTALE || c->result != NULL)
            return false;
    }
    door_act_found_unapplied(c);
    return true;
}

/* A stored file is uploaded too. That costs nothing unless the hosts have lost it. */
static void artifact_upload(struct door_call *c, struct door_surface *s)
{
    struct artifact_state *own = artifact_state(c);

    if (own->stage == STAGE_DECLARED && !door_workspace_shows(c, s, &own->version))
        return;
    own->stage = STAGE_UPLOADING;
    own->transfer->as_file = true;
    if (door_transfer_step(own->transfer))
        artifact_await_whole(c, own->version);
}

static void artifact_send_file(struct door_call *c)
{
    struct door_surface *s = artifact_target(c->door);

    if (!artifact_needs_upload(c, s))
        return;
    if (artifact_state(c)->stage == STAGE_NEW)
        artifact_begin(c, s);
    else if (c->status != 0)
        door_fail_by(c, s->component, c->status, &c->fault);
    else
        artifact_upload(c, s);
}

static void artifact_stage(struct door_call *c)
{
    MK_AUTO_BUF(content);
    struct mk_str name;
    struct mk_id id;

    if (c->resumed) /* nothing has left the directory */
        door_act_found_unapplied(c);
    if (!door_outbox_read(c, &content, &name, web_get_str(c->arguments, "path")))
        return;
    name = artifact_fit_name(name);
    id = mk_hash(mk_buf_bytes(&content));
    json_decref(artifact_state(c)->name);
    artifact_state(c)->name = json_stringn(name.p, name.n);
    if (!artifact_begin_act(c, &id) || !door_staged_store(c, &id, name, mk_buf_bytes(&content)))
        return;
    c->answered_locally = true;
    c->result = json_pack("{s:o,s:I,s:i,s:s}", "artifact", artifact_shown(&id), "bytes",
                          (json_int_t)content.n, "hours_left", DOOR_STAGED_HOURS, "note",
                          "It is sent once you pass this id in `attachments`.");
}

static void artifact_attach(struct door_call *c)
{
    if (!door_private_is_chosen(c))
        artifact_stage(c);
    else if (door_private_check_choice(c))
        artifact_send_file(c);
}

/* --- fetch ------------------------------------------------------------------------------------ */

/* With its dot; empty unless it is a few letters and digits. */
static struct mk_str artifact_extension(struct mk_str name)
{
    size_t n = 0;

    while (n < name.n && n < EXTENSION_MAX && isascii(name.p[name.n - 1 - n]) &&
           isalnum((uint8_t)name.p[name.n - 1 - n]))
        n++;
    if (n == 0 || n == name.n || name.p[name.n - 1 - n] != '.')
        return MK_STR("");
    n++;
    if (name.n >= n + 4 && memcmp(name.p + name.n - n - 4, ".tar", 4) == 0)
        n += 4;
    return (struct mk_str){name.p + name.n - n, n};
}

static bool artifact_fail_file(struct door_call *c)
{
    const int error = errno;

    if (error == ENOSPC || error == EDQUOT || error == EFBIG || error == EIO)
        return door_fail_storage(c, mk_arena_printf(&c->arena, "%s/" DOOR_INBOX ": %s",
                                                    c->door->home.path, strerror(error)));
    door_act_settle(c);
    return door_fail(c, "refused", "HOME/" DOOR_INBOX ": %s", strerror(error));
}

static bool artifact_name_files(struct door_call *c, const struct mk_id *id, struct mk_str name)
{
    const char *path = mk_files_join(&c->arena, c->door->home.path, MK_STR(DOOR_INBOX));
    const struct mk_str extension = artifact_extension(name);
    char inbox[PATH_MAX];
    json_t *given;

    door_folder_make(path, NULL);
    if (realpath(path, inbox) == NULL)
        return artifact_fail_file(c);
    json_decref(artifact_state(c)->name);
    json_decref(artifact_state(c)->part);
    json_decref(artifact_state(c)->path);
    given = json_stringn(name.p, name.n);
    artifact_state(c)->name = door_shown(given, WORKSPACE_NAME_MAX, "");
    json_decref(given);
    artifact_state(c)->part = json_sprintf("%s/.%s.part", inbox, MK_HEX(id));
    artifact_state(c)->path = json_sprintf("%s/%.*s%.*s", inbox, DOOR_INBOX_DIGITS, MK_HEX(id),
                                           (int)extension.n, extension.p);
    return true;
}

static bool artifact_is_whole(const struct door_transfer *t)
{
    const struct mk_id hash = mk_hash(mk_buf_bytes(&t->data));

    return mk_id_eq(&hash, &t->copy.artifact);
}

static void artifact_fetched(struct door_call *c)
{
    c->result = json_pack("{s:O*,s:I,s:O}", "path", artifact_state(c)->path, "bytes",
                          (json_int_t)artifact_state(c)->transfer->bytes, "untrusted",
                          artifact_state(c)->name);
}

/* Two calls would write one file, so the second waits and then finds it. */
static bool artifact_has_turn(struct door_call *c, const struct mk_id *id)
{
    mk_list_each_of (struct door_call, other, &c->door->calls, node) {
        if (other->tool == c->tool && artifact_state(other)->transfer != NULL &&
            other->result == NULL &&
            mk_id_eq(&artifact_state(other)->transfer->copy.artifact, id)) {
            c->limit_ms = c->elapsed_ms + c->door->timeout_ms;
            return false;
        }
    }
    return true;
}

static bool artifact_resume(struct door_call *c)
{
    struct door_artifact found = {0};
    const struct mk_id *id = &found.copy.artifact;
    struct door_transfer *t;

    if (!door_artifact_parse(c, &found.copy.artifact, "artifact",
                             json_object_get(c->arguments, "artifact")) ||
        !artifact_has_turn(c, id) || !artifact_find(c, &found, "artifact") ||
        !door_act_begin(c, json_pack("{s:o}", "artifact", artifact_shown(id)), NULL) ||
        !artifact_name_files(c, id, found.name))
        return false;
    t = artifact_state(c)->transfer = door_transfer_new(c, artifact_target(c->door)->component);
    t->copy = found.copy;
    t->bytes = (uint32_t)mk_min(found.bytes, WORKSPACE_ARTIFACT_MAX);
    if (mk_files_read(c->door->loop, &t->data, web_str(artifact_state(c)->path).p, 0, t->bytes,
                      NULL) == 0 &&
        artifact_is_whole(t) && !door_file_is_private(mk_buf_bytes(&t->data))) {
        artifact_fetched(c);
        return false;
    }
    mk_buf_clear(&t->data);
    if (mk_files_read(c->door->loop, &t->data, web_str(artifact_state(c)->part).p, 0, t->bytes,
                      NULL) != 0)
        mk_buf_clear(&t->data);
    t->asked = t->done = (uint32_t)(t->data.n / WORKSPACE_CHUNK);
    t->saved = t->data.n = (size_t)t->done * WORKSPACE_CHUNK;
    t->as_file = found.is_file && t->done == 0; /* the file store sends no rest without its hash */
    mk_buf_reserve(&t->data, t->bytes - t->data.n);
    return true;
}

/* Writes what has come from `at` on. The last write also ends the file there and makes it durable.
 */
static bool artifact_save(struct door_call *c, size_t at, bool last)
{
    const struct mk_buf *data = &artifact_state(c)->transfer->data;
    const char *part = web_str(artifact_state(c)->part).p;
    const int flags = O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    const int fd = open(part, flags, 0600); /* tidy: ok, a user's file */
    bool saved = fd >= 0;

    while (saved && at < data->n) {
        const ssize_t n = pwrite(fd, data->p + at, data->n - at, (off_t)at);

        saved = n > 0;
        at += saved ? (size_t)n : 0;
    }
    saved = saved && (!last || (ftruncate(fd, (off_t)at) == 0 && mk_os_sync_data(fd) == 0));
    if (!saved)
        artifact_fail_file(c);
    if (fd >= 0)
        close(fd);
    return saved;
}

static void artifact_decrypt(struct door_call *c)
{
    struct door_transfer *t = artifact_state(c)->transfer;
    struct mk_fault fault;
    struct mk_str name;

    if (!door_private_decrypt_file(c, &t->data, &name, &t->copy.artifact) ||
        !artifact_name_files(c, &t->copy.artifact, name))
        return;
    t->bytes = (uint32_t)t->data.n;
    if (mk_files_store(web_str(artifact_state(c)->path).p, 0, 0600, mk_buf_bytes(&t->data),
                       &fault) == 0)
        artifact_fetched(c);
    else
        door_fail_storage(c, fault.text);
}

static void artifact_fetch(struct door_call *c)
{
    const char *part;
    struct door_transfer *t;
    bool all;

    if (c->resumed) /* a download changes nothing for others */
        door_act_found_unapplied(c);
    if (artifact_state(c)->stage == STAGE_FINISHED) {
        artifact_decrypt(c);
        return;
    }
    if (artifact_state(c)->transfer == NULL && !artifact_resume(c))
        return;
    part = web_str(artifact_state(c)->part).p;
    t = artifact_state(c)->transfer;
    all = door_transfer_step(t);
    if ((!all && t->saved == t->data.n) || !artifact_save(c, t->saved, all))
        return;
    t->saved = t->data.n;
    if (!all)
        return;
    if (!artifact_is_whole(artifact_state(c)->transfer)) {
        unlink(part);
        door_act_settle(c);
        door_fail(c, "stale",
                  "artifact: the bytes had another hash and were discarded; fetch again");
    } else if (door_file_is_private(mk_buf_bytes(&artifact_state(c)->transfer->data))) {
        unlink(part);
        artifact_state(c)->stage = STAGE_FINISHED;
        artifact_decrypt(c);
    } else if (rename(part, web_str(artifact_state(c)->path).p) != 0) {
        artifact_fail_file(c);
    } else {
        artifact_fetched(c);
    }
}

const struct door_tool door_attach = {"attach", artifact_attach, artifact_target};
const struct door_tool door_upload_staged = {"upload", artifact_send_file};
const struct door_tool door_fetch = {"fetch", artifact_fetch, artifact_target};
