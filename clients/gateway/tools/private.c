/* private.c - see private.h. */
#include "gateway/tools/private.h"
#include "gateway/calls/key_changes.h"
#include "gateway/calls/log.h"
#include "gateway/calls/names.h"
#include "gateway/data/folder.h"
#include "gateway/directory/home.h"
#include "gateway/directory/pins.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"

#include <mosaik/crypto.h>
#include <mosaik/files.h>
#include <mosaik/values.h>

#include <string.h>
#include <strings.h>

static bool private_is_explicit(const struct door_call *c)
{
    return json_is_true(json_object_get(c->arguments, "private"));
}

static bool private_is_declined(const struct door_call *c)
{
    return json_is_true(json_object_get(c->arguments, "public"));
}

static bool private_message_at(struct workspace_letter *ret, const struct door_surface *s,
                               uint64_t index, struct mk_arena *a)
{
    return door_decode(ret, s, &workspace_surfaces[WORKSPACE_MAIL], index, a) &&
           door_body_is_private(ret->act.body);
}

/* --- the keys of the agent's own files -------------------------------------------------------- */

const char *door_private_key_path(const struct door *d, const struct mk_id *artifact,
                                  struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/private/files/%s", d->home.path, MK_HEX(artifact));
}

static const char *private_key_path(struct door_call *c, const struct mk_id *artifact)
{
    return door_private_key_path(c->door, artifact, &c->arena);
}

static bool private_has_key(struct door_call *c, const struct mk_id *artifact)
{
    return mk_files_exists(c->door->loop, private_key_path(c, artifact), 0);
}

static bool private_load_key(struct door_call *c, struct door_file_key *ret,
                             const struct mk_id *artifact)
{
    struct mk_buf file = {0};
    const bool loaded = mk_files_read(c->door->loop, &file, private_key_path(c, artifact),
                                      MK_FILES_SECRET, COA_FILE_MAX, NULL) == 0 &&
                        mk_decode(ret, &door_file_key_type,
                                  mk_arena_bytes(&c->arena, mk_buf_bytes(&file)), NULL, NULL) == 0;

    mk_buf_done(&file);
    return loaded;
}

static bool private_save_key(struct door_call *c, const struct door_file_key *k)
{
    struct mk_fault fault;
    const int rv = mk_files_write(c->door->loop, private_key_path(c, &k->artifact),
                                  MK_FILES_SECRET | MK_FILES_NEW,
                                  mk_encode_in(&c->arena, &door_file_key_type, k), &fault);

    return rv == 0 || rv == MK_EEXISTS || door_fail_storage(c, fault.text);
}

/* --- sending ---------------------------------------------------------------------------------- */

static bool private_is_cited(struct door_call *c, struct mk_str text)
{
    struct workspace_letter cited;
    struct door_ref ref;
    const struct door_surface *s =
        door_ref_parse(&ref, text) ? door_surface_named(&c->door->catalog, ref.surface) : NULL;

    if (s == NULL || s->archive == NULL)
        return false;
    if (door_decode(&cited.act, s, &voice_surfaces[VOICE_ACTS], ref.index, &c->arena))
        return door_body_is_private(cited.act.body);
    return private_message_at(&cited, s, ref.index, &c->arena);
}

static bool private_cites_task(const struct door_call *c, struct mk_str text)
{
    const struct door_surface *traces = door_board_traces(c->door);
    struct door_ref ref;

    if (traces == NULL)
        return false;
    return door_ref_parse(&ref, text)
               ? door_surface_named(&c->door->catalog, ref.surface) == traces
               : board_name_parse(&(struct mk_id){{0}}, &(unsigned){0}, text);
}

static bool private_is_addressed(const struct door_call *c)
{
    return mk_str_trim(web_get_str(c->arguments, "to")).n > 0 &&
           strcasecmp(web_get_text(c->arguments, "to"), "all") != 0;
}

/* `private: false` decides nothing, since some clients fill in every argument. */
bool door_private_is_wanted(struct door_call *c)
{
    const json_t *refs = json_object_get(c->arguments, "cites");
    bool is_about_task = false;

    if (c->tool != &door_say || private_is_explicit(c))
        return private_is_explicit(c);
    for (size_t i = 0; i < json_array_size(refs); i++) {
        if (private_is_cited(c, web_str(json_array_get(refs, i))))
            return true;
        is_about_task |= private_cites_task(c, web_str(json_array_get(refs, i)));
    }
    return private_is_addressed(c) && !is_about_task && !private_is_declined(c);
}

bool door_private_check_choice(struct door_call *c)
{
    return !private_is_declined(c) || !door_private_is_wanted(c) ||
           door_fail(c, "argument", "public: leave it out %s",
                     private_is_explicit(c) ? "when you pass `private`"
                                            : "of a message that cites a private one");
}

bool door_private_is_chosen(const struct door_call *c)
{
    return private_is_explicit(c) || private_is_declined(c);
}

bool door_private_check_recipient(struct door_call *c, const struct door_surface *mail,
                                  const struct mk_opt_peer *to)
{
    const struct mk_str name = door_address_of(mk_str_trim(web_get_str(c->arguments, "to"))).member;
    struct mk_fault fault;
    struct mk_peer key;
    int rv;

    if (mail == NULL)
        return door_fail(c, "argument",
                         "to: a private message needs a workspace, and `mail` in mandate.toml; "
                         "pass `public` if others may read this one");
    if (!to->some)
        return door_fail(c, "argument", "to: a %s needs one member's name or public key",
                         private_is_explicit(c) || private_is_addressed(c)
                             ? "private message"
                             : "message that cites a private one is private too, and");
    if (mk_peer_unhex(&key, name) == 0)
        return true;
    door_keys_update(c->door, name);
    rv = door_pin_check(c->door->loop, c->door->home.path, name, &to->v, &fault);
    if (rv != MK_ESTALE)
        return rv == 0 || door_fail(c, "refused", "%s", fault.text);
    /* The new key is left out: it has to come from the member, not from the hosts. */
    door_fail(c, "refused", "to: the key of %.*s has changed since it was pinned; nothing was sent",
              (int)name.n, name.p);
    door_advise(c,
                "Do not send it another way. Your owner must ask that member's owner for the key "
                "that `coalition agent keys` shows, and pass it to `coalition agent trust`.");
    return false;
}

bool door_private_encrypt(struct door_call *c, struct mk_bytes *io_body, const json_t *plan)
{
    struct door_surface *mail = door_workspace(c->door, WORKSPACE_MAIL);
    const struct mk_id salt = door_act_secret(c->door, c->arguments, 0);
    struct door_envelope e = {
        .author = c->door->key.peer, .sent_ms = web_get_number(plan, "sent_ms"), .text = *io_body};
    struct door_file_key *keys;
    struct mk_ids ids;

    if (mail == NULL)
        return door_fail(c, "not_found", "the coalition has no mail any more");
    if (!door_need_part(c, mail, DOOR_HEAD) || !door_attachments(c, &ids))
        return false;
    e.deployment = *door_mail_deployment(mail);
    e.files.v = keys = mk_arena_take(&c->arena, (ids.n + 1) * sizeof *keys);
    for (size_t i = 0; i < ids.n; i++) {
        if (private_has_key(c, &ids.v[i]) && !private_load_key(c, &keys[e.files.n++], &ids.v[i]))
            return door_fail(c, "argument",
                             "attachments: the key of %.8s… cannot be read; attach the file again",
                             MK_HEX(&ids.v[i]));
    }
    return (mk_peer_unhex(&e.to, web_get_str(plan, "to")) == 0 &&
            door_envelope_encrypt(io_body, &e, &c->door->key, &salt, &c->arena)) ||
           door_fail(c, "argument", "to: it is not a valid public key");
}

/* --- reading ---------------------------------------------------------------------------------- */

/* A name that the member list does not pin, such as a job's, is pinned at its first message. */
static void private_pin_author(struct door *d, const struct mk_peer *author)
{
    json_t *name = door_name_of(d, author);
    struct mk_peer named;
    struct mk_fault fault;

    door_keys_update(d, web_str(name));
    if (d->home.path != NULL && !mk_peer_eq(author, &d->key.peer) &&
        door_peer_named(d, &named, web_str(name))) {
        const int rv = door_pin_check(d->loop, d->home.path, web_str(name), author, &fault);

        /* A pin that differs is reported when a message is sent to that name. */
        if (rv != 0 && rv != MK_ESTALE)
            door_log(d, "an author's key is not pinned: %s", fault.text);
    }
    json_decref(name);
}

struct door_envelope door_private_read(struct door_call *c, json_t *io_row,
                                       const struct door_surface *mail,
                                       const struct workspace_letter *message)
{
    struct door_envelope e = {.text = message->act.body};

    if (door_body_is_private(e.text)) {
        json_object_set_new(io_row, "private", json_true());
        if (door_envelope_decrypt(&e, message, door_mail_deployment(mail), &c->door->key,
                                  &c->arena)) {
            private_pin_author(c->door, &message->author);
        } else {
            json_object_set_new(io_row, "unreadable", json_true());
            e = (struct door_envelope){0};
        }
    }
    if (!mk_peer_eq(&message->author, &c->door->key.peer))
        json_object_update_new(io_row, door_member_marks(c->door, &message->author));
    return e;
}

bool door_private_reveal(struct door_call *c, json_t *io_item, const struct door_found *f)
{
    struct workspace_letter message;
    struct door_envelope e;
    json_t *marks;
    bool readable;

    if (c->raw || !private_message_at(&message, f->surface, f->ref.index, &c->arena) ||
        !door_mail_is_genuine(f->surface, f->ref.index, &message))
        return false;
    marks = json_object();
    e = door_private_read(c, marks, f->surface, &message);
    readable = !web_has(marks, "unreadable");
    if (readable) {
        json_object_update(io_item, marks);
        json_object_set_new(json_object_get(json_object_get(io_item, "untrusted"), "act"), "body",
                            door_body(e.text));
    }
    json_decref(marks);
    return readable;
}

/* --- files ------------------------------------------------------------------------------------ */

/* The file that holds the salt of an unfinished upload. Its name reveals nothing of the content. */
static const char *private_upload_path(struct door_call *c, const struct mk_id *upload)
{
    return mk_arena_printf(&c->arena, "%s/private/uploads/%s", c->door->home.path, MK_HEX(upload));
}

bool door_private_save_upload(struct door_call *c, const struct door_private_upload *u)
{
    struct mk_fault fault;

    if (!private_save_key(c, &u->key))
        return false;
    return mk_files_write(c->door->loop, private_upload_path(c, &u->id), MK_FILES_SECRET,
                          MK_ID_BYTES(&u->salt), &fault) == 0 ||
           door_fail_storage(c, fault.text);
}

void door_private_end_upload(struct door_call *c, const struct door_private_upload *u)
{
    mk_files_remove(c->door->loop, private_upload_path(c, &u->id), 0);
}

bool door_private_encrypt_file(struct door_call *c, struct door_private_upload *ret,
                               struct mk_buf *io, struct mk_str name)
{
    const struct mk_bytes parts[] = {
        {c->door->key.secret, sizeof c->door->key.secret}, mk_str_bytes(name), mk_buf_bytes(io)};
    struct mk_buf earlier = {0};

    ret->id = mk_tagged("private-file-upload", parts, MK_COUNT(parts));
    ret->salt = door_act_secret(c->door, c->arguments, 0);
    if (mk_files_read(c->door->loop, &earlier, private_upload_path(c, &ret->id), MK_FILES_SECRET,
                      sizeof ret->salt, NULL) == 0 &&
        earlier.n == sizeof ret->salt)
        memcpy(&ret->salt, earlier.p, earlier.n);
    mk_buf_done(&earlier);
    ret->key = door_file_encrypt(io, name, &c->door->key, &ret->salt);
    return io->n <= WORKSPACE_ARTIFACT_MAX ||
           door_fail(c, "argument",
                     "path: once encrypted, it is %zu bytes over the limit of %u MiB",
                     io->n - WORKSPACE_ARTIFACT_MAX, WORKSPACE_ARTIFACT_MAX >> 20);
}

bool door_private_check_attachment(struct door_call *c, const struct mk_id *artifact)
{
    if (private_has_key(c, artifact))
        return door_private_is_wanted(c) ||
               door_fail(c, "argument",
                         "attachments: %.8s… is private, so only a private message can carry it",
                         MK_HEX(artifact));
    /* A queued message was accepted with that file, and its author can no longer be asked. */
    return !door_private_is_wanted(c) || c->delivery != NULL ||
           door_fail(c, "argument",
                     "attachments: this message is private, but %.8s… is not your own private "
                     "file; attach the file again, or pass `public` if all may read both",
                     MK_HEX(artifact));
}

static const char *private_messages_folder(struct door_call *c, const struct mk_id *artifact)
{
    return mk_arena_printf(&c->arena, "%s/private/messages/%s", c->door->home.path,
                           MK_HEX(artifact));
}

bool door_private_keep_message(struct door_call *c, const struct workspace_letter *message,
                               struct mk_bytes item)
{
    const struct mk_id name = mk_hash(item);
    struct mk_fault fault;

    for (size_t i = 0; door_body_is_private(message->act.body) && i < message->attachments.n; i++) {
        const char *path =
            mk_arena_printf(&c->arena, "%s/%s",
                            private_messages_folder(c, &message->attachments.v[i]), MK_HEX(&name));

        if (!mk_files_exists(c->door->loop, path, 0) &&
            mk_files_write(c->door->loop, path, MK_FILES_SECRET, item, &fault) != 0)
            return door_fail_storage(c, fault.text);
    }
    return true;
}

/* Lent from a; NULL if it cannot be read. */
static const struct workspace_letter *private_read_kept(struct door *d, const char *path,
                                                        struct mk_arena *a)
{
    struct mk_buf item = {0};

    /* An unreadable file is empty, which is no letter. */
    (void)mk_files_read(d->loop, &item, path, 0, WORKSPACE_LETTER_MAX, NULL);
    return mk_decode_in(a, &workspace_letter_type, mk_arena_keep_bytes(a, &item));
}

static int private_forget_in(struct door *d, const char *folder, const json_t *erased,
                             struct mk_fault *reterr)
{
    json_t *paths = door_folder_list(folder);
    struct mk_arena a = {0};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        const struct workspace_letter *message = private_read_kept(d, path, &a);
        struct workspace_erase x;

        if (message == NULL)
            continue;
        x = workspace_erase_of(message, 0, &a);
        if (!web_has(json_object_get(erased, MK_HEX(&x.author)), MK_HEX(&x.act)))
            continue;
        mk_files_remove(d->loop, path, 0);
        if (mk_files_exists(d->loop, path, 0))
            rv = mk_fault(reterr, MK_EIO, "cannot delete %s", path);
    }
    mk_arena_done(&a);
    json_decref(paths);
    return rv;
}

int door_private_forget_messages(struct door *d, const json_t *erased, struct mk_fault *reterr)
{
    json_t *folders = door_home_list(d, "private/messages");
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < json_array_size(folders); i++)
        rv = private_forget_in(d, json_string_value(json_array_get(folders, i)), erased, reterr);
    json_decref(folders);
    return rv;
}

/* Anybody can send a wrong key for a file, so only one that fits ends the search. */
static bool private_key_in(struct door_call *c, struct door_file_key *io,
                           const struct door_surface *mail, const struct workspace_letter *message,
                           struct mk_bytes file)
{
    struct door_envelope e;
    bool listed = false;

    for (size_t i = 0; i < message->attachments.n; i++)
        listed |= mk_id_eq(&message->attachments.v[i], &io->artifact);
    if (!listed ||
        !door_envelope_decrypt(&e, message, door_mail_deployment(mail), &c->door->key, &c->arena))
        return false;
    for (size_t i = 0; i < e.files.n; i++) {
        if (door_file_key_fits(&e.files.v[i], file)) {
            *io = e.files.v[i];
            return true;
        }
    }
    return false;
}

static bool private_key_in_kept(struct door_call *c, struct door_file_key *io,
                                const struct door_surface *mail, struct mk_bytes file)
{
    json_t *paths = door_folder_list(private_messages_folder(c, &io->artifact));
    bool found = false;

    for (size_t i = 0; !found && i < json_array_size(paths); i++) {
        const struct workspace_letter *message =
            private_read_kept(c->door, json_string_value(json_array_get(paths, i)), &c->arena);

        found = message != NULL && private_key_in(c, io, mail, message, file);
    }
    json_decref(paths);
    return found;
}

static bool private_refuse_file(struct door_call *c, const char *why)
{
    door_act_settle(c);
    door_fail(c, "refused", "artifact: it is a private file, and %s", why);
    door_advise(c, "Ask its author to attach it again and send it to you in a private message.");
    return false;
}

static int private_find_key(struct door_call *c, struct door_file_key *ret,
                            const struct mk_id *artifact, struct mk_bytes file)
{
    struct door_surface *mail = door_workspace(c->door, WORKSPACE_MAIL);
    const struct mk_archive_status *held;

    if (private_load_key(c, ret, artifact))
        return 0;
    if (!door_need_current(c, mail))
        return MK_ESTALE;
    held = mk_archive_status(mail->archive);
    ret->artifact = *artifact;
    if (private_key_in_kept(c, ret, mail, file))
        return 0;
    for (uint64_t i = held->last; i > 0 && i >= held->first; i--) {
        struct workspace_letter message;

        if (private_message_at(&message, mail, i, &c->arena) &&
            private_key_in(c, ret, mail, &message, file))
            return 0;
    }
    return MK_ENOTFOUND;
}

int door_private_try_file(struct door_call *c, struct mk_buf *io, struct mk_str *ret_name,
                          const struct mk_id *artifact)
{
    struct door_file_key k = {0};
    struct mk_buf plain = {0};
    const int rv = private_find_key(c, &k, artifact, mk_buf_bytes(io));

    if (rv != 0)
        return rv;
    if (!door_file_decrypt(&plain, &k, mk_buf_bytes(io))) {
        mk_buf_done(&plain);
        return MK_ECORRUPT;
    }
    mk_buf_done(io);
    *io = plain;
    *ret_name = k.name;
    return 0;
}

/* An empty file, by which an erasure recognizes the plaintext in the inbox. */
static const char *private_fetched_path(const struct door *d, const struct mk_id *artifact,
                                        struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/private/fetched/%s", d->home.path, MK_HEX(artifact));
}

static bool private_mark_fetched(struct door_call *c, const struct mk_id *artifact)
{
    struct mk_fault fault;

    return mk_files_write(c->door->loop, private_fetched_path(c->door, artifact, &c->arena),
                          MK_FILES_SECRET, MK_BYTES("", 0), &fault) == 0 ||
           door_fail_storage(c, fault.text);
}

bool door_private_decrypt_file(struct door_call *c, struct mk_buf *io, struct mk_str *ret_name,
                               const struct mk_id *artifact)
{
    int rv;

    if (c->request == NULL || c->request->public_only)
        return private_refuse_file(c, "is not served at a URL");
    rv = door_private_try_file(c, io, ret_name, artifact);
    if (rv == MK_ECORRUPT)
        return private_refuse_file(c, "its author did not encrypt it correctly");
    if (rv == MK_ENOTFOUND && door_patience_ended(c))
        return private_refuse_file(c, "no message to you has its key");
    return rv == 0 && private_mark_fetched(c, artifact);
}

bool door_private_knows_file(const struct door *d, const struct mk_id *artifact, struct mk_arena *a)
{
    return door_path_exists(door_private_key_path(d, artifact, a)) ||
           door_path_exists(private_fetched_path(d, artifact, a)) ||
           door_path_exists(
               mk_arena_printf(a, "%s/private/messages/%s", d->home.path, MK_HEX(artifact)));
}
