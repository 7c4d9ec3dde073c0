/* attachments.c - finds attachments (finding.h).
 *
 * The workspace has every attachment, whichever task, version or message names it, or none. So the
 * search goes through its list, and not through the tasks. A file is named by its hash, and can
 * only be erased as a whole. */
#include "erase/finding.h"

#include "gateway/data/folder.h"
#include "gateway/directory/mandate.h"

#include <mosaik/base64.h>
#include <mosaik/files.h>

#include <string.h>

#define ATTACHMENTS_FILE_MAX (64u << 20)

/* Gives {id: [its copies]}, as `artifact_copies` lists them. With an id, only that one. */
static int attachments_list(struct import_session *s, json_t *io_findings, json_t *io_copies,
                            const char *id)
{
    json_t *after = NULL, *row;
    size_t i;
    int status;

    while (erase_list(s, io_findings, &status, "artifact_copies",
                      json_pack("{s:o*,s:o*}", "after", after, "artifact",
                                id != NULL ? mk_json_string(id) : NULL),
                      id == NULL ? "attachments" : NULL)) {
        json_array_foreach(json_object_get(s->value, "copies"), i, row)
        {
            const char *artifact = web_get_text(row, "artifact");

            if (!web_has(io_copies, artifact))
                json_object_set_new(io_copies, artifact, json_array());
            json_array_append(json_object_get(io_copies, artifact), row);
        }
        after = json_incref(json_object_get(s->value, "next"));
        if (after == NULL)
            break;
    }
    return status;
}

/* Others chose the names, and they may be the secret, so none is shown. */
static void attachments_add(json_t *io_findings, const char *id, const json_t *copies,
                            const char *what)
{
    json_t *texts = json_array();

    for (size_t i = 0; i < json_array_size(copies); i++) {
        const json_t *copy = json_array_get(copies, i);

        json_array_append_new(texts, json_pack("{s:s,s:O,s:O}", "what", what, "by",
                                               json_object_get(copy, "by"), "bytes",
                                               json_object_get(copy, "bytes")));
    }
    json_array_append_new(io_findings,
                          json_pack("{s:s+,s:o,s:s,s:{s:s}}", "subject", "attachment ", id, "texts",
                                    texts, "tool", "artifact_erase", "arguments", "artifact", id));
}

static const char *attachments_owner(const json_t *copies)
{
    return web_get_text(json_array_get(copies, 0), "by");
}

int erase_find_attachment(struct import_session *s, json_t *io_findings, const char *id,
                          const json_t *added_by)
{
    json_t *all = json_object(), *copies;
    const int status = attachments_list(s, io_findings, all, id);

    json_object_foreach(all, id, copies)
    {
        bool belongs = added_by == NULL;

        for (size_t i = 0; i < json_array_size(copies); i++)
            belongs |= web_has(added_by, web_get_text(json_array_get(copies, i), "owner"));
        /* Otherwise anybody could get a file erased, by naming it in a task that must go. */
        if (belongs)
            attachments_add(io_findings, id, copies, "all of it");
        else
            erase_add_gap(io_findings,
                          json_sprintf("an attachment stays, since its owner %s did not add it to "
                                       "this task; erase it with --attachment %s",
                                       attachments_owner(copies), id));
    }
    json_decref(all);
    return status;
}

/* --- searching -------------------------------------------------------------------------------- */

/* Would the file's format hide a text from a search of its bytes? */
static bool attachments_is_packed(struct mk_bytes file)
{
    static const char *const starts[] = {"\x1f\x8b" /* gzip */,
                                         "PK\x03\x04" /* zip, and office documents */,
                                         "\x28\xb5\x2f\xfd" /* zstd */,
                                         "\xfd\x37zXZ",
                                         "BZh",
                                         "7z\xbc\xaf",
                                         "Rar!\x1a",
                                         "\x04\x22\x4d\x18" /* lz4 */,
                                         "%PDF-",
                                         "# v2 git bundle",
                                         "# v3 git bundle",
                                         "age-encryption.org/",
                                         "-----BEGIN AGE ENCRYPTED",
                                         "-----BEGIN PGP MESSAGE",
                                         "Salted__" /* openssl enc */};

    for (size_t i = 0; i < MK_COUNT(starts); i++) {
        if (mk_str_starts(mk_bytes_str(file), starts[i]))
            return true;
    }
    return false;
}

struct attachments_file {
    struct mk_buf content;
    bool in_name;       /* that of a private file contains the secret */
    const char *hidden; /* NULL, or why it cannot be searched; lent until the next call */
};

static int attachments_read(struct import_session *s, struct attachments_file *io, const char *id,
                            const struct erase_secret *secret)
{
    do {
        const int status = import_session_try(
            s, "artifact_bytes",
            json_pack("{s:s,s:I}", "artifact", id, "offset", (json_int_t)io->content.n));

        if (status != 0 || s->value == NULL)
            return status != 0 ? status : import_session_report(s);
        io->hidden = web_has(s->value, "private")
                         ? "it is private, and this agent has no key for it"
                         : import_session_refusal(s);
        io->in_name |= erase_secret_find(secret, mk_str_bytes(web_get_str(s->value, "name"))).n > 0;
        /* The gateway has encoded it. */
        (void)mk_base64_get(&io->content, web_get_str(s->value, "bytes"));
    } while (web_has(s->value, "next") && web_get_number(s->value, "next") == io->content.n);
    if (io->hidden == NULL && attachments_is_packed(mk_buf_bytes(&io->content)))
        io->hidden = "it is compressed or encrypted";
    return 0;
}

static int attachments_search(struct import_session *s, json_t *io_findings, const char *id,
                              const json_t *copies, const struct erase_secret *secret)
{
    struct attachments_file file = {.hidden = "its upload is not complete"};
    bool is_whole = false;
    int status = 0;

    for (size_t i = 0; i < json_array_size(copies); i++) {
        const json_t *copy = json_array_get(copies, i);

        is_whole |= json_is_true(json_object_get(copy, "whole"));
        file.in_name |= erase_secret_find(secret, mk_str_bytes(web_get_str(copy, "name"))).n > 0;
    }
    if (is_whole && !file.in_name)
        status = attachments_read(s, &file, id, secret);
    if (file.in_name || erase_secret_is_in_file(secret, mk_buf_bytes(&file.content)))
        attachments_add(io_findings, id, copies,
                        file.in_name ? "all of it, for its name" : "all of it");
    else if (status == 0 && file.hidden != NULL)
        erase_add_gap(io_findings, json_sprintf("attachment %s, by %s, was not searched: %s", id,
                                                attachments_owner(copies), file.hidden));
    mk_buf_done(&file.content);
    return status;
}

int erase_find_in_attachments(struct import_session *s, json_t *io_findings,
                              const struct erase_secret *secret)
{
    json_t *all = json_object(), *copies;
    int status = attachments_list(s, io_findings, all, NULL);
    const char *id;
    size_t done = 0;

    json_object_foreach(all, id, copies)
    {
        if (status == 0 && done > 0 && import_session_is_due(s))
            coa_tool_note(s->tool, "searched %zu of %zu attachments", done, json_object_size(all));
        if (status == 0)
            status = attachments_search(s, io_findings, id, copies, secret);
        done++;
    }
    json_decref(all);
    return status;
}

/* --- the agent's own files -------------------------------------------------------------------- */

static void attachments_search_folder(struct coa_tool *t, json_t *io_findings, const char *folder,
                                      const struct erase_secret *secret)
{
    json_t *paths = door_folder_list(folder);

    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        struct mk_buf content = {0};

        if (erase_secret_find(secret, mk_str_bytes(mk_str_of(path + strlen(folder)))).n > 0)
            erase_add_remark(
                io_findings,
                json_sprintf("the name of a file in %s contains it; delete that yourself", folder));
        else if (mk_files_read(t->loop, &content, path, 0, ATTACHMENTS_FILE_MAX, NULL) == 0 &&
                 erase_secret_is_in_file(secret, mk_buf_bytes(&content)))
            erase_add_remark(
                io_findings,
                json_sprintf("the local file %s contains it; delete that yourself", path));
        mk_buf_done(&content);
    }
    json_decref(paths);
}

void erase_find_in_own_files(struct coa_tool *t, json_t *io_findings,
                             const struct erase_secret *secret)
{
    const char *home = coa_tool_word(t, "HOME", 0);

    attachments_search_folder(t, io_findings, mk_files_join(&t->arena, home, MK_STR(DOOR_INBOX)),
                              secret);
    attachments_search_folder(t, io_findings, mk_files_join(&t->arena, home, MK_STR(DOOR_OUTBOX)),
                              secret);
    attachments_search_folder(t, io_findings, mk_files_join(&t->arena, home, MK_STR(DOOR_STAGED)),
                              secret);
}
