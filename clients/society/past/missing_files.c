/* missing_files.c - lists the attachments that tasks name and no host has (adoption.h).
 *
 * Only releases up to 0.4.0 could lose one, so the tasks are searched once, after the upgrade. */
#include "society/internal.h"

#include <mosaik/loop.h>

#include <string.h>

#define MISSING_CHECK_NS (5 * MK_S)
#define MISSING_CHECK_LATER_NS (600 * MK_S)

/* Both objects have hashes in hex as their keys. */
struct missing_files_search {
    json_t *kept, *missing; /* the latter's values are tasks */
};

static void missing_files_note(struct missing_files_search *x, const char *artifact,
                               const char *task)
{
    struct mk_id id;

    if (mk_id_unhex(&id, mk_str_of(artifact)) == 0 && json_object_get(x->kept, artifact) == NULL)
        json_object_set_new(x->missing, artifact, json_string(task));
}

static void missing_files_note_all(struct missing_files_search *x, struct board_attachments ids,
                                   const struct mk_id *task)
{
    for (size_t i = 0; i < ids.n; i++)
        missing_files_note(x, MK_HEX(&ids.v[i]), MK_HEX(task));
}

static void missing_files_search_entry(struct missing_files_search *x, unsigned surface,
                                       struct mk_bytes key, struct mk_bytes value,
                                       struct mk_arena *a)
{
    const struct board_note_key *at;
    const struct board_record *record;
    const struct board_note *note;
    const struct board_card *card;

    if (surface == BOARD_BACKLOG || surface == BOARD_FINISHED) {
        card = mk_decode_in(a, &board_card_type, value);
        if (card != NULL)
            missing_files_note_all(x, card->attachments, &card->id);
        if (card != NULL && card->result.some)
            missing_files_note_all(x, card->result.v.attachments, &card->id);
        return;
    }
    at = mk_decode_in(a, &board_note_key_type, key);
    note = surface == BOARD_HISTORY ? mk_decode_in(a, &board_note_type, value) : NULL;
    record = surface == BOARD_TIMELINE ? mk_decode_in(a, &board_record_type, value) : NULL;
    if (at != NULL && (note != NULL || record != NULL))
        missing_files_note_all(x, note != NULL ? note->attachments : record->attachments,
                               &at->task);
}

static void missing_files_search_state(struct missing_files_search *x,
                                       const struct society_local *l)
{
    static const unsigned maps[] = {BOARD_BACKLOG, BOARD_FINISHED, BOARD_HISTORY, BOARD_TIMELINE};
    struct mk_id cursor = MK_ZERO_ID;
    struct workspace_copy copy;
    struct mk_bytes key, value;

    while (mk_map_next(l->workspace.surfaces, WORKSPACE_ARTIFACTS, &cursor, &key, &value)) {
        if (mk_decode(&copy, &workspace_copy_type, key, NULL, NULL) == 0)
            json_object_set_new(x->kept, MK_HEX(&copy.artifact), json_true());
    }
    for (size_t i = 0; i < MK_COUNT(maps); i++) {
        for (cursor = MK_ZERO_ID; mk_map_next(l->board.surfaces, maps[i], &cursor, &key, &value);) {
            struct mk_arena a = {0};

            missing_files_search_entry(x, maps[i], key, value, &a);
            mk_arena_done(&a);
        }
    }
}

static void missing_files_search_part(struct missing_files_search *x, const json_t *part,
                                      const char *task)
{
    const json_t *ids = json_object_get(part, "attachments");

    for (size_t i = 0; i < json_array_size(ids); i++)
        missing_files_note(x, web_str(json_array_get(ids, i)).p, task);
}

static void missing_files_search_file(struct missing_files_search *x, struct mk_env *loop,
                                      const char *path)
{
    struct mk_buf text = {0};
    json_t *task = mk_files_read(loop, &text, path, 0, SOCIETY_ARCHIVE_FILE_MAX, NULL) == 0
                       ? door_parse(mk_buf_bytes(&text))
                       : NULL;
    const json_t *card = json_object_get(task, "card"), *history = json_object_get(task, "history");
    const char *id = web_get_text(card, "id");

    missing_files_search_part(x, card, id);
    missing_files_search_part(x, json_object_get(card, "result"), id);
    for (size_t i = 0; i < json_array_size(history); i++)
        missing_files_search_part(x, json_array_get(history, i), id);
    json_decref(task);
    mk_buf_done(&text);
}

static const char *missing_files_path(const struct society_node *s, struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/" SOCIETY_ARCHIVE "/" SOCIETY_MISSING_FILES, s->o.folder);
}

int society_missing_files_find(struct society_node *s, struct mk_fault *reterr)
{
    struct missing_files_search x;
    struct mk_buf lines = {0};
    struct mk_arena a = {0};
    struct society_local l;
    const char *artifact;
    json_t *task;
    int rv;

    if (s->keeper.old_files.has_searched || society_keep_look(s, &l, NULL) != 0 ||
        l.board.replaying || l.workspace.replaying)
        return 0;
    s->keeper.old_files.has_searched = mk_files_exists(s->o.loop, missing_files_path(s, &a), 0);
    if (s->keeper.old_files.has_searched) {
        mk_arena_done(&a);
        return 0;
    }
    x = (struct missing_files_search){json_object(), json_object()};
    missing_files_search_state(&x, &l);
    for (const char **p = society_archive_list(s->o.folder, "tasks", ".json", &a);
         p != NULL && *p != NULL; p++) {
        missing_files_search_file(&x, s->o.loop, *p);
        mk_loop_turn(s->o.loop, 0);
    }
    json_object_foreach(x.missing, artifact, task)
    {
        web_put(&lines, json_pack("{s:o,s:O}", "artifact", json_sprintf("blake3:%s", artifact),
                                  "task", task));
        mk_buf_put_u8(&lines, '\n');
    }
    rv = mk_files_write(s->o.loop, missing_files_path(s, &a), MK_FILES_SECRET, mk_buf_bytes(&lines),
                        reterr);
    s->keeper.old_files.has_searched = rv == 0;
    json_decref(x.kept);
    json_decref(x.missing);
    mk_buf_done(&lines);
    mk_arena_done(&a);
    return rv;
}

static bool missing_files_is_back(const struct society_local *l, struct mk_str line,
                                  struct mk_arena *a)
{
    json_t *row = door_parse(mk_str_bytes(line));
    struct mk_str hex = web_get_str(row, "artifact");
    struct mk_id id;
    const bool is_back = mk_str_skip(&hex, "blake3:") && mk_id_unhex(&id, hex) == 0 &&
                         society_local_get(&l->workspace, WORKSPACE_FILES, &id, a) != NULL;

    json_decref(row);
    return is_back;
}

int society_missing_files_report(struct society_node *s, struct mk_fault *reterr)
{
    struct society_old_files *x = &s->keeper.old_files;
    struct mk_buf before = {0}, after = {0};
    struct mk_arena a = {0};
    struct society_local l;
    size_t n = 0;
    int rv;

    if (!x->has_searched || x->adopt_ns != UINT64_MAX || mk_now(s->o.loop) < x->report_ns ||
        society_keep_look(s, &l, NULL) != 0)
        return 0;
    rv = mk_files_read(s->o.loop, &before, missing_files_path(s, &a), 0, SOCIETY_ARCHIVE_FILE_MAX,
                       reterr);
    for (struct mk_str rest = mk_bytes_str(mk_buf_bytes(&before)); rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        if (!missing_files_is_back(&l, line, &a)) {
            mk_buf_printf(&after, "%.*s\n", SOCIETY_STR(line));
            n++;
        }
    }
    if (rv == 0 && after.n != before.n)
        rv = mk_files_write(s->o.loop, missing_files_path(s, &a), MK_FILES_SECRET,
                            mk_buf_bytes(&after), reterr);
    if (rv == MK_ENOTFOUND) /* its owner has deleted it */
        rv = 0;
    /* Other hosts may still be adopting theirs, so the warning waits until the number is steady. */
    if (n > 0 && n == x->seen && n != x->reported) {
        x->reported = n;
        society_tell(s,
                     "warning: no host has %zu of the attachments that tasks name; %s lists them. "
                     "To restore one, attach the same file again.",
                     n, missing_files_path(s, &a));
    }
    x->seen = n;
    x->report_ns =
        rv == 0 && n == 0
            ? UINT64_MAX
            : mk_now(s->o.loop) + (n == x->reported ? MISSING_CHECK_LATER_NS : MISSING_CHECK_NS);
    mk_buf_done(&before);
    mk_buf_done(&after);
    mk_arena_done(&a);
    return rv;
}
