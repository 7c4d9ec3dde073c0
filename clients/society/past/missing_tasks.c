/* missing_tasks.c - finds the tasks that left the board and that no host has sent (adoption.h).
 *
 * The board kept no list of them. But its traces name tasks, and so do the cards of other tasks. */
#include "society/adoption.h"

#include "board/archiving.h"
#include "gateway/data/text.h"

#include <internal/vec.h>
#include <internal/libc.h>
#include <mosaik/erasure.h>
#include <mosaik/files.h>
#include <mosaik/text.h>
#include <mosaik/values.h>

#include <string.h>

struct missing {
    const struct society_local *local;
    uint64_t last_trace; /* no task has been lost since */
    MK_VEC(struct mk_id) ids;
};

static void missing_note(struct missing *m, const struct mk_id *task)
{
    const struct mk_surfaces *s = m->local->board.surfaces;
    struct mk_arena a = {0};
    struct board_places bucket;
    struct mk_bytes value;
    bool known = false;

    if (mk_map_get(s, BOARD_TASKS, MK_ID_BYTES(task), &value) == 0)
        return;
    bucket = board_bucket_of(s, task, &a);
    for (size_t i = 0; i < bucket.n; i++)
        known |= mk_id_eq(&bucket.v[i].task, task);
    if (!known)
        MK_VEC_PUSH(&m->ids, *task);
    mk_arena_done(&a);
}

static void missing_in_cards(struct missing *m, unsigned surface)
{
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;

    while (mk_map_next(m->local->board.surfaces, surface, &cursor, &key, &value)) {
        struct mk_arena a = {0};
        const struct board_card *card = mk_decode_in(&a, &board_card_type, value);

        for (size_t i = 0; card != NULL && i < card->after.n; i++)
            missing_note(m, &card->after.v[i]);
        if (card != NULL && card->older.some)
            missing_note(m, &card->older.v);
        if (card != NULL && card->older_own.some)
            missing_note(m, &card->older_own.v);
        mk_arena_done(&a);
    }
}

/* Adopted children name their parents. */
static void missing_parents(struct missing *m)
{
    struct mk_id cursor = MK_ZERO_ID, parent;
    struct mk_bytes key, value;

    while (mk_map_next(m->local->board.surfaces, BOARD_CHILDREN, &cursor, &key, &value))
        if (mk_decode(&parent, &mk_id_type, key, NULL, NULL) == 0)
            missing_note(m, &parent);
}

static void missing_in_stream(struct missing *m)
{
    struct mk_bytes item;

    for (uint64_t i = m->last_trace; i > 0; i--) {
        struct mk_arena a = {0};
        const struct board_trace *trace;

        if (mk_stream_is_erased(m->local->board.surfaces, BOARD_TRACES, i))
            continue;
        if (mk_stream_get(m->local->board.surfaces, BOARD_TRACES, i, &item) != 0)
            break;
        trace = mk_decode_in(&a, &board_trace_type, item);
        if (trace != NULL)
            missing_note(m, &trace->task);
        mk_arena_done(&a);
    }
}

/* Returns whether later files may have traces up to the last. */
static bool missing_in_file(struct missing *m, const char *path)
{
    struct mk_buf file = {0};
    bool goes_on = true;

    /* An unreadable file has no traces. */
    (void)mk_files_read(m->local->loop, &file, path, 0, SOCIETY_ARCHIVE_FILE_MAX, NULL);
    for (struct mk_str rest = {(const char *)file.p, file.n}; goes_on && rest.n > 0;) {
        json_t *row = door_parse(mk_str_bytes(mk_str_cut(&rest, '\n')));
        const struct mk_str hex = web_str(json_object_get(row, "task"));
        struct mk_id task;

        goes_on = (uint64_t)json_integer_value(json_object_get(row, "index")) <= m->last_trace;
        if (goes_on && mk_unhex(task.b, sizeof task.b, hex.p, hex.n) == 0)
            missing_note(m, &task);
        json_decref(row);
    }
    mk_buf_done(&file);
    return goes_on;
}

static int missing_by_id(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_id));
}

struct mk_ids society_missing_tasks(const struct society_local *l, bool reads_files,
                                    struct mk_arena *a)
{
    const struct board_archiving *archive = &board_archive_of(l->board.machine)->progress;
    const char **path = reads_files ? society_archive_list(l->folder, "traces", ".jsonl", a) : NULL;
    struct missing m = {l, archive->begun ? archive->begun_at
                                          : mk_surface_index(l->board.surfaces, BOARD_TRACES)};
    struct mk_id *ids;
    size_t all, n = 0;

    missing_in_cards(&m, BOARD_BACKLOG);
    missing_in_cards(&m, BOARD_FINISHED);
    missing_parents(&m);
    missing_in_stream(&m);
    while (path != NULL && *path != NULL && missing_in_file(&m, *path))
        path++;
    all = m.ids.n;
    ids = MK_VEC_KEEP(&m.ids, a);
    mk_vec_done(&m.ids);
    if (all > 0)
        mk_sort(ids, all, sizeof *ids, missing_by_id);
    for (size_t i = 0; i < all; i++)
        if (n == 0 || !mk_id_eq(&ids[n - 1], &ids[i]))
            ids[n++] = ids[i];
    return (struct mk_ids){ids, n};
}
