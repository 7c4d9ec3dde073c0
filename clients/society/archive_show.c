/* archive_show.c - `society archive`: reads a host's archive (archive.h), also while it is down. */
#include "archive.h"
#include "archive_segments.h"
#include "board/words.h"
#include "internal.h"

#include <internal/cleanup.h>

#include <errno.h>
#include <string.h>

/* Others wrote these texts, so control characters must not reach a terminal. */
static const char *show_text(struct coa_tool *t, json_t *row, const char *key)
{
    json_t *shown = web_has(row, key) ? door_shown(json_object_get(row, key), SIZE_MAX, "") : NULL;
    const char *text = mk_arena_printf(
        &t->arena, "%s", json_is_object(shown) ? "(binary; see --json)" : web_str(shown).p);

    json_decref(shown);
    return text;
}

static void show_task_line(struct coa_tool *t, json_t *task, const char *path)
{
    /* Before the title, which whoever wrote the record has chosen. */
    const char *stated = web_has(task, "stated_by")
                             ? mk_arena_printf(&t->arena, " (not certified: stated by host %s)",
                                               show_text(t, task, "stated_by"))
                             : "";

    (void)path;
    coa_tool_print(t, "%s %s%s%s %s", show_text(t, task, "task"), show_text(t, task, "state"),
                   stated, web_has(task, "replaced") ? " (replaced)" : "",
                   show_text(t, json_object_get(task, "card"), "title"));
}

static void show_part(struct coa_tool *t, const char *heading, const char *by, const char *text,
                      const json_t *with)
{
    const json_t *attachments = json_object_get(with, "attachments");

    coa_tool_print(t, "%s by %s:\n%s", heading, by, text);
    for (size_t i = 0; i < json_array_size(attachments); i++)
        coa_tool_print(t, "Attachment: blake3:%s", web_str(json_array_get(attachments, i)).p);
}

static const char *show_heading(const json_t *note)
{
    if (!web_has(note, "kind"))
        return web_has(note, "cause") ? "\nNote" : "\nEarlier result";
    if (web_is(note, "kind", "Result"))
        return "\nEarlier result";
    return web_has(json_object_get(note, "kind"), "Edited") ? "\nEarlier text, replaced" : "\nNote";
}

static void show_task(struct coa_tool *t, json_t *task, const char *path)
{
    const json_t *card = json_object_get(task, "card"), *history = json_object_get(task, "history");

    show_task_line(t, task, path);
    show_part(t, "\nPosted", show_text(t, task, "by"), show_text(t, task, "text"), card);
    for (size_t i = 0; i < json_array_size(history); i++) {
        json_t *note = json_array_get(history, i);

        if (web_has(note, "text") && (!web_is(note, "text", "") ||
                                      json_array_size(json_object_get(note, "attachments")) > 0))
            show_part(t, show_heading(note), show_text(t, note, "by"), show_text(t, note, "text"),
                      note);
    }
    if (web_has(task, "result"))
        show_part(t, "\nResult", show_text(t, task, "worker"), show_text(t, task, "result"),
                  json_object_get(card, "result"));
}

static void show_artifact(struct coa_tool *t, json_t *artifact, const char *path)
{
    coa_tool_print(t, "%.*s %s %s", (int)(strrchr(path, '.') - path), path,
                   show_text(t, artifact, "by"), show_text(t, artifact, "name"));
}

static void show_message(struct coa_tool *t, json_t *message, const char *path)
{
    (void)path;
    show_part(t, "Message", show_text(t, message, "by"), show_text(t, message, "text"), message);
}

static void show_note(struct coa_tool *t, json_t *note, const char *path)
{
    const char *stated = web_has(note, "stated_by")
                             ? mk_arena_printf(&t->arena, "(not certified: stated by host %s) ",
                                               show_text(t, note, "stated_by"))
                             : "";

    (void)path;
    show_part(t, mk_arena_printf(&t->arena, "%sNote %s", stated, show_text(t, note, "key")),
              show_text(t, note, "by"), show_text(t, note, "text"), note);
}

struct listing {
    const char *part, *suffix;
    void (*show)(struct coa_tool *t, json_t *row, const char *path);
    const char *prefix;  /* of the files' names */
    const char *earlier; /* a part that is shown first, or NULL */
    const char *source;  /* only the tasks that were imported with this id; or NULL */
    json_t *shown; /* the hashes of the notes so far, since several hosts have each; or NULL */
    const struct membership_list *stating; /* the members, if the files are other hosts'; or NULL */
};

/* Marks a note of another host. False: it is none, or has been shown. */
static bool show_admits_note(const struct listing *l, json_t *row, const char *path)
{
    MK_AUTO_BUF(text);
    const struct membership_record *host;
    struct mk_peer peer;
    struct mk_id hash;
    bool is_new;

    web_put(&text, json_pack("[O?,O?,O?]", json_object_get(row, "version"),
                             json_object_get(row, "key"), json_object_get(row, "text")));
    hash = mk_hash(mk_buf_bytes(&text));
    is_new = !web_has(l->shown, MK_HEX(&hash));
    json_object_set_new(l->shown, MK_HEX(&hash), json_true());
    if (l->stating == NULL)
        return true;
    if (!is_new || !json_is_object(row) || !society_shared_stated_by(&peer, path))
        return false;
    host = membership_list_of(l->stating, &peer);
    json_object_set_new(row, "stated_by", host != NULL ? json_text(host->name) : json_id(&peer));
    return true;
}

static int show_file(struct coa_tool *t, bool *io_found, const struct listing *l, const char *path)
{
    struct mk_buf file = {0};
    struct mk_fault fault;
    int rv = mk_files_read(t->loop, &file, path, 0, SOCIETY_ARCHIVE_FILE_MAX, &fault);

    for (struct mk_str rest = {(const char *)file.p, file.n}; rv == 0 && rest.n > 0;) {
        json_t *row = door_parse(mk_str_bytes(mk_str_cut(&rest, '\n')));
        const json_t *source = json_object_get(json_object_get(row, "detail"), "source");
        const bool wanted = l->shown != NULL
                                ? show_admits_note(l, row, path)
                                : l->source == NULL || board_words_equal(web_get_str(source, "id"),
                                                                         mk_str_of(l->source));

        if (!json_is_object(row) && l->stating == NULL)
            rv = mk_fault(&fault, MK_ECORRUPT, "%s: it is damaged; restore it from a backup", path);
        else if (wanted && t->json)
            web_print(t, json_incref(row));
        else if (wanted)
            l->show(t, row, path);
        *io_found |= wanted;
        json_decref(row);
    }
    mk_buf_done(&file);
    return coa_tool_fail(t, rv, &fault);
}

static void show_record(struct coa_tool *t, json_t *row)
{
    if (t->json)
        web_print(t, json_incref(row));
    else
        (coa_tool_has(t, "--task") ? show_task : show_task_line)(t, row, NULL);
}

/* A damaged file does not hide the others. */
static int show_folder(struct coa_tool *t, bool *io_found, const char *dir, const char *part,
                       const struct listing *l)
{
    const char **paths = society_archive_list(dir, part, l->suffix, &t->arena);
    int status = 0;

    if (paths == NULL) {
        *io_found = true; /* it is not known to be empty */
        return coa_tool_error(t, MK_EIO, "%s/" SOCIETY_ARCHIVE ": %s", dir, strerror(errno));
    }
    for (; *paths != NULL; paths++) {
        if (strncmp(strrchr(*paths, '/') + 1, l->prefix, strlen(l->prefix)) == 0) {
            const int shown = show_file(t, io_found, l, *paths);

            status = status != 0 ? status : shown;
            *io_found |= shown != 0 || l->source == NULL;
        }
    }
    return status;
}

/* segments is NULL unless tasks are listed. */
static int show_all(struct coa_tool *t, const char *dir, const struct listing *l,
                    struct society_segment_walk *segments)
{
    bool found = false;
    const int earlier = l->earlier != NULL ? show_folder(t, &found, dir, l->earlier, l) : 0;
    int status = show_folder(t, &found, dir, l->part, l);

    status = status != 0 ? status : earlier;
    if (segments != NULL) {
        const int walked = society_segments_walk(t, segments);

        status = status != 0 ? status : walked;
        found |= segments->shown > 0 || walked != 0;
    }
    if (!found && (l->prefix[0] != '\0' || l->source != NULL))
        return coa_tool_error(t, MK_ENOTFOUND,
                              "this host's archive has no such task; look on the board");
    if (!found && !t->json)
        coa_tool_note(t, "this host has archived no %s", l->part);
    return status;
}

static int show_notes(struct coa_tool *t, const char *dir)
{
    struct listing l = {"notes", ".jsonl", show_note, "", .shown = json_object()};
    struct membership_list members = {0};
    struct membership m = {0};
    bool found = false;
    const int own = show_folder(t, &found, dir, l.part, &l);
    int stated;

    /* Without a copy of the members, hosts have no names. */
    if (membership_read(&m, t->loop, dir, NULL) == 0)
        (void)society_copy_read(&m, &members, &(uint64_t){0}, NULL);
    l.stating = &members;
    stated = show_folder(t, &found, dir, SOCIETY_STATED "notes", &l);
    if (!found && !t->json)
        coa_tool_note(t, "this host has archived no notes");
    membership_list_done(&members);
    membership_done(&m);
    json_decref(l.shown);
    return own != 0 ? own : stated;
}

static void show_missing_files(struct coa_tool *t, const char *dir)
{
    const char *path =
        mk_arena_printf(&t->arena, "%s/" SOCIETY_ARCHIVE "/" SOCIETY_MISSING_FILES, dir);
    struct mk_buf list = {0};

    if (!t->json && mk_files_read(t->loop, &list, path, 0, SOCIETY_ARCHIVE_FILE_MAX, NULL) == 0 &&
        list.n > 0)
        coa_tool_note(t, "tasks name attachments that no host has; %s lists them", path);
    mk_buf_done(&list);
}

int society_archive_show(struct coa_tool *t)
{
    const char *dir = coa_tool_word(t, "DIR", 0), *task = coa_tool_word(t, "--task", 0);
    struct listing l = {"tasks", ".json", show_task_line, ""};
    struct society_segment_walk segments = {dir, .show = show_record};
    struct mk_id id;

    if (!door_path_exists(mk_files_join(&t->arena, dir, MK_STR("node.toml"))))
        return coa_tool_error(
            t, MK_EINVALID,
            "%s has no node.toml; name the directory that `society new` or `society host` made",
            dir);
    if (coa_tool_has(t, "--missing"))
        return society_segments_print_missing(t, dir);
    if (coa_tool_has(t, "--mail")) {
        l = (struct listing){"mail", ".jsonl", show_message, "", SOCIETY_EARLIER_MAIL};
    } else if (coa_tool_has(t, "--notes")) {
        return show_notes(t, dir);
    } else if (coa_tool_has(t, "--artifacts")) {
        l = (struct listing){"artifacts", ".json", show_artifact, ""};
        show_missing_files(t, dir);
    } else if (task != NULL && !board_name_parse(&id, &segments.bytes, mk_str_of(task))) {
        if (task[0] == '\0')
            return coa_tool_misuse(t, "--task: expected an id such as t-49673f4e");
        l.show = show_task;
        l.source = segments.source = task;
    } else if (task != NULL) {
        l.show = show_task;
        l.prefix = mk_arena_printf(&t->arena, "%.*s", (int)(2 * segments.bytes), MK_HEX(&id));
        segments.task = &id;
    }
    return show_all(t, dir, &l, strcmp(l.part, "tasks") == 0 ? &segments : NULL);
}
