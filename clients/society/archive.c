/* archive.c - see archive.h. */
#include "archive.h"

#include <internal/libc.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

const void *society_local_get(const struct mk_hosted *h, unsigned surface, const void *key,
                              struct mk_arena *a)
{
    const struct mk_surface_spec *spec = &h->machine->ops->surfaces[surface];
    struct mk_bytes value;

    if (mk_map_get(h->surfaces, surface, mk_encode_in(a, spec->key, key), &value) != 0)
        return NULL;
    return mk_decode_in(a, spec->value, value);
}

const void *society_local_query(const struct mk_hosted *h, struct mk_bytes query,
                                const struct mk_type *answer, struct mk_arena *a)
{
    struct mk_buf out = {0};
    const int rv = h->machine->ops->query(h->machine, h->surfaces, query, &out, NULL);
    const struct mk_bytes bytes = mk_str_bytes(mk_arena_keep(a, &out));

    return rv == 0 ? mk_decode_in(a, answer, bytes) : NULL;
}

/* --- files ------------------------------------------------------------------------------------ */

static int archive_by_name(const void *x, const void *y)
{
    return strcmp(*(const char *const *)x, *(const char *const *)y);
}

const char **society_archive_list(const char *folder, const char *part, const char *suffix,
                                  struct mk_arena *a)
{
    const char *dir = mk_arena_printf(a, "%s/" SOCIETY_ARCHIVE "/%s", folder, part), *path, **paths;
    DIR *d = opendir(dir);
    struct mk_buf all = {0};

    if (d == NULL && errno != ENOENT)
        return NULL;
    for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        const char *dot = strchr(e->d_name, '.');

        if (dot != NULL && strcmp(dot, suffix) == 0) {
            path = mk_arena_printf(a, "%s/%s", dir, e->d_name);
            mk_buf_put(&all, (const void *)&path, sizeof path);
        }
    }
    if (d != NULL)
        closedir(d);
    path = NULL;
    mk_buf_put(&all, (const void *)&path, sizeof path);
    mk_sort(all.p, all.n / sizeof path - 1, sizeof path, archive_by_name);
    paths = (const char **)mk_arena_copy(a, all.p, all.n);
    mk_buf_done(&all);
    return paths;
}

/* Only members may read a society, so the file is private. */
int society_archive_write(const struct society_local *l, const char *name, struct mk_buf *content,
                          struct mk_fault *reterr)
{
    struct mk_buf path = {0}, present = {0};
    int rv = 0;

    mk_buf_printf(&path, "%s/" SOCIETY_ARCHIVE "/%s", l->folder, name);
    if (mk_files_read(l->loop, &present, mk_buf_text(&path), 0, content->n, NULL) != 0 ||
        !mk_bytes_eq(mk_buf_bytes(&present), mk_buf_bytes(content)))
        rv = mk_files_write(l->loop, mk_buf_text(&path), MK_FILES_SECRET, mk_buf_bytes(content),
                            reterr);
    mk_buf_done(&present);
    mk_buf_done(&path);
    mk_buf_done(content);
    return rv;
}

int society_archive_write_json(const struct society_local *l, const char *name, json_t *taken,
                               struct mk_fault *reterr)
{
    struct mk_buf text = {0};

    web_put(&text, taken);
    mk_buf_put_u8(&text, '\n');
    return society_archive_write(l, name, &text, reterr);
}

/* --- tasks ------------------------------------------------------------------------------------ */

json_t *society_archive_name(const struct society_local *l, const struct mk_peer *peer)
{
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    struct mk_str name;

    while (mk_map_next(l->names.surfaces, 0, &cursor, &key, &value))
        if (mk_bytes_eq(value, MK_ID_BYTES(peer)) &&
            mk_decode(&name, &mk_text_type, key, NULL, NULL) == 0)
            return json_text(name);
    return json_id(peer);
}

json_t *society_archive_text(struct mk_bytes b)
{
    return mk_utf8_valid(b.p, b.n) ? json_stringn(b.n > 0 ? (const char *)b.p : "", b.n)
                                   : json_pack("{s:o}", "hex", web_json_hex(b));
}

/* It takes the history. */
static json_t *archive_task_row(const struct society_local *l, const struct board_card *card,
                                const struct board_texts *texts, json_t *history)
{
    return json_pack(
        "{s:s,s:s,s:o,s:o*,s:o,s:o*,s:o,s:o}", "task", board_name(&card->id, card->name_bytes).text,
        "state", board_stage_names[card->stage.tag], "by", society_archive_name(l, &card->author),
        "worker", card->worker.some ? society_archive_name(l, &card->worker.v) : NULL, "text",
        society_archive_text(texts->body), "result",
        card->result.some ? society_archive_text(texts->result) : NULL, "history", history, "card",
        web_json_of(&board_card_type, card));
}

json_t *society_archive_record_json(const struct society_local *l, const struct board_archived *r)
{
    const struct board_texts texts = {r->text.some ? r->text.v : MK_BYTES("", 0),
                                      board_archived_result(r)};
    json_t *rows = json_array(), *task;

    for (size_t i = 0; i < r->timeline.n; i++) {
        struct board_record entry = r->timeline.v[i];
        json_t *row;

        entry.text.n = 0;
        row = web_json_of(&board_record_type, &entry);
        json_object_set_new(row, "by", society_archive_name(l, &entry.by));
        if (i + 1 == r->detail.result)
            json_object_del(row, "text");
        else
            json_object_set_new(row, "text", society_archive_text(r->timeline.v[i].text));
        json_array_append_new(rows, row);
    }
    task = archive_task_row(l, &r->card, &texts, rows);
    json_object_set_new(task, "detail", web_json_of(&board_detail_type, &r->detail));
    return task;
}

/* --- notes ------------------------------------------------------------------------------------ */

static json_t *archive_note_row(const struct society_local *l, const struct mk_authored_version *v)
{
    return json_pack("{s:I,s:o,s:o,s:s,s:o*,s:I,s:o*,s:I}", "version", (json_int_t)v->id, "key",
                     society_archive_text(mk_authored_text(v->key)), "text",
                     society_archive_text(mk_authored_text(v->value)), "state",
                     v->deleted ? "deleted" : "replaced", "by",
                     v->author.some ? society_archive_name(l, &v->author.v) : NULL, "at_ms",
                     (json_int_t)v->written_ms, "changed_by",
                     v->ended_by.some ? society_archive_name(l, &v->ended_by.v) : NULL,
                     "changed_at_ms", (json_int_t)v->ended_ms);
}

/* The name has the content's hash, since ids are used again after a restore from a backup. */
int society_archive_notes(const struct society_local *l, const struct mk_authored_version *const *v,
                          size_t n, struct mk_fault *reterr)
{
    struct mk_buf lines = {0};
    struct mk_arena a = {0};
    struct mk_id hash;
    int rv;

    for (size_t i = 0; i < n; i++) {
        web_put(&lines, archive_note_row(l, v[i]));
        mk_buf_put_u8(&lines, '\n');
    }
    hash = mk_hash(mk_buf_bytes(&lines));
    rv = society_archive_write(
        l, mk_arena_printf(&a, "notes/%012" PRIu64 "-%.32s.jsonl", v[0]->ended, MK_HEX(&hash)),
        &lines, reterr);
    mk_arena_done(&a);
    return rv;
}
