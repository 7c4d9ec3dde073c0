/* snapshot.c - see snapshot.h. */
#include "import/snapshot.h"

#include "board/archive.h"
#include "gateway/tools/tasks/bulk.h"
#include "import/texts.h"

#include <stdio.h>
#include <string.h>

static bool snapshot_next_row(struct door_bulk_row *ret, struct mk_reader *rest, struct mk_arena *a)
{
    struct mk_bytes row;

    return board_segment_next(rest, &row) && mk_decode(ret, &door_bulk_row_type, row, a, NULL) == 0;
}

bool import_task_decode(struct import_task *ret, struct mk_bytes rows, struct mk_arena *a)
{
    struct mk_reader rest = {rows.p, rows.n};
    struct door_bulk_row row;
    const struct door_bulk_archived *x = &row.u.archived;

    if (!snapshot_next_row(&row, &rest, a) || row.tag == door_bulk_row_Record)
        return false;
    if (row.tag == door_bulk_row_Task)
        *ret = (struct import_task){row.u.task.card, row.u.task.detail, row.u.task.text,
                                    .rank = IMPORT_CURRENT};
    else
        *ret = (struct import_task){x->card,
                                    x->detail,
                                    x->text,
                                    x->result,
                                    x->stated_by,
                                    true,
                                    !x->superseded      ? IMPORT_CURRENT
                                    : x->stated_by.some ? IMPORT_REPLACED
                                                        : IMPORT_SUPERSEDED};
    ret->n_records = mk_min(ret->detail.records, BOARD_RECORDS_MAX);
    ret->records = mk_arena_take(a, ret->n_records * sizeof *ret->records);
    for (size_t i = 0; i < ret->n_records; i++) {
        if (!snapshot_next_row(&row, &rest, a) || row.tag != door_bulk_row_Record)
            return false;
        ret->records[i] = row.u.record;
    }
    return true;
}

void import_task_read_origin(struct import_task *t)
{
    for (size_t i = 0; t->origin == NULL && i < t->n_records; i++) {
        if (t->records[i].kind.tag == board_kind_Imported && t->records[i].text.n > 0) {
            struct mk_str line;

            t->rest = mk_bytes_str(t->records[i].text);
            line = mk_str_cut(&t->rest, '\n');
            t->origin = json_loadb(line.p, line.n, JSON_ALLOW_NUL, NULL);
        }
    }
}

const struct board_record *import_task_part(const struct import_task *t, const char *key,
                                            size_t part)
{
    const struct board_record *found = NULL;
    char id[BOARD_SOURCE_MAX];

    snprintf(id, sizeof id, "%s.%zu", key, part);
    for (size_t i = 0; t != NULL && i < t->n_records; i++) {
        const struct board_record *r = &t->records[i];

        if (r->source.some && mk_str_is(r->source.v.id, id) &&
            (found == NULL || mk_peer_eq(&r->by, &t->card.author)))
            found = r;
    }
    return found;
}

struct mk_str import_task_join(const struct import_task *t, const char *key, struct mk_bytes start,
                               const struct mk_peer *by, bool *io_used, struct mk_arena *a)
{
    const size_t n = strlen(IMPORT_CONTINUED);
    struct mk_buf text = {0};

    mk_buf_put(&text, start.p, start.n);
    for (size_t part = 1; text.n >= n && memcmp(text.p + text.n - n, IMPORT_CONTINUED, n) == 0;
         part++) {
        const struct board_record *r = import_task_part(t, key, part);

        if (r == NULL || (by != NULL && !mk_peer_eq(&r->by, by)))
            break;
        text.n -= n;
        mk_buf_put(&text, r->text.p, r->text.n);
        if (io_used != NULL)
            io_used[r - t->records] = true;
    }
    return mk_arena_keep(a, &text);
}
