/* reading.c - see reading.h. */
#include "import/reading.h"

#include "gateway/tools/tasks/bulk.h"

#include <stdio.h>

/* Reading so many archived tasks costs about as much as looking up one name. */
#define TASKS_PER_LOOKUP 16u

struct pass {
    struct import_session *session;
    struct import_snapshot *board;
    const struct import_reading *how;
    struct mk_buf rows; /* of the present task */
    uint32_t missing;   /* its records that have not come yet */
    json_t *segments;   /* the set of those that matter among the first `located` */
    uint64_t located;
    uint64_t erasures; /* when the reading began */
};

static int reading_visit(struct pass *p)
{
    struct mk_arena arena = {0};
    struct import_task task;
    int status = 0;

    if (import_task_decode(&task, mk_buf_bytes(&p->rows), &arena)) {
        import_task_read_origin(&task);
        status = p->how->visit(p->how->arg, &task, mk_buf_bytes(&p->rows));
        json_decref(task.origin);
    }
    p->rows.n = 0;
    mk_arena_done(&arena);
    return status;
}

/* A task that is archived between two pages stays incomplete here, and comes with its segment. */
static int reading_add_row(struct pass *p, const struct door_bulk_row *row, struct mk_arena *a)
{
    const struct mk_bytes encoded = mk_encode_in(a, &door_bulk_row_type, row);

    if (row->tag != door_bulk_row_Record) {
        p->rows.n = 0;
        p->missing = row->tag == door_bulk_row_Task ? row->u.task.detail.records
                                                    : row->u.archived.detail.records;
    } else if (p->missing > 0) {
        p->missing--;
    } else {
        return 0;
    }
    mk_put_varint(&p->rows, encoded.n);
    mk_buf_put(&p->rows, encoded.p, encoded.n);
    return p->missing == 0 ? reading_visit(p) : 0;
}

/* Calls a tool, whose arguments are taken, until it gives no `next`. */
static int reading_pages(struct pass *p, const char *tool, json_t *arguments)
{
    struct import_session *s = p->session;
    int status;

    do {
        struct door_bulk_rows rows = {0};
        struct mk_arena arena = {0};

        status = import_session_call(s, tool, json_incref(arguments), NULL);
        if (status == 0)
            status = import_session_decode(s, &rows, &door_bulk_rows_type, "rows", &arena);
        for (size_t i = 0; status == 0 && i < rows.n; i++)
            status = reading_add_row(p, &rows.v[i], &arena);
        mk_arena_done(&arena);
    } while (status == 0 &&
             json_object_set(arguments, "next", json_object_get(s->value, "next")) == 0);
    json_decref(arguments);
    return status;
}

static int reading_locate_all(struct pass *p, const char *kind, json_t *set)
{
    int status = 0;

    for (void *at = json_object_iter(set); status == 0 && at != NULL;) {
        json_t *batch = json_array(), *segment;
        size_t i;

        for (; at != NULL && json_array_size(batch) < DOOR_BULK_NAMES_MAX;
             at = json_object_iter_next(set, at))
            json_array_append_new(batch, json_string(json_object_iter_key(at)));
        status = import_session_call(p->session, "locate_archived", json_pack("{s:o}", kind, batch),
                                     NULL);
        json_array_foreach(json_object_get(p->session->value, "found"), i, segment)
        {
            json_object_set_new(p->segments, web_str(segment).p, json_true());
        }
    }
    return status;
}

/* For a few names in a large archive, finds the segments that matter. It must come before the pass
 * over the board: what it does not find is on the board then, or in a later segment. */
static int reading_locate(struct pass *p)
{
    const size_t names = json_object_size(p->how->names) + json_object_size(p->how->ids);
    struct import_session *s = p->session;
    int status = import_session_call(s, "locate_archived", json_object(), NULL);

    p->erasures = web_get_number(s->value, "erasures");
    if (status != 0 || p->how->names == NULL ||
        names > web_get_number(s->value, "tasks") / TASKS_PER_LOOKUP)
        return status;
    p->located = web_get_number(s->value, "segments");
    status = reading_locate_all(p, "names", p->how->names);
    return status == 0 ? reading_locate_all(p, "ids", p->how->ids) : status;
}

static int reading_board(struct pass *p)
{
    struct import_snapshot *b = p->board;
    const int status =
        reading_pages(p, "export_page",
                      json_pack("{s:b,s:o*,s:o*}", "reads_archive", true, "count_archived",
                                p->how->count_archived ? json_true() : NULL, "roles",
                                p->how->roles ? json_true() : NULL));
    const json_t *last = p->session->value, *archived = json_object_get(last, "archived");

    b->archived = web_get_number(archived, "tasks");
    b->archived_exact = json_is_true(json_object_get(archived, "exact"));
    b->open_max = web_get_number(last, "open_max");
    b->deployment = web_get_id(last, "deployment");
    /* Without a peer, no task counts as the importer's. */
    (void)mk_peer_unhex(&b->me, web_get_str(last, "peer"));
    b->names = json_incref(json_object_get(last, "names"));
    b->readers = json_incref(json_object_get(last, "readers"));
    b->is_admin = json_is_true(json_object_get(last, "admin"));
    b->is_editor = json_is_true(json_object_get(last, "editor"));
    b->now_ms = web_get_number(last, "now_ms");
    return status;
}

static int reading_segment(struct pass *p, uint64_t number)
{
    struct import_session *s = p->session;
    const int status =
        reading_pages(p, "export_segment", json_pack("{s:I}", "segment", (json_int_t)number));
    const size_t lost = status == 0 ? web_get_number(s->value, "lost") : 0;

    p->board->lost += lost;
    p->board->archived += lost;
    if (lost == 0 || p->how->ignore_lost)
        return status;
    return coa_tool_error(
        s->tool, MK_EUNREACHABLE,
        "no host that answers has segment %llu of the archive, with %zu task%s; "
        "start the other hosts or restore a backup, or add --ignore-lost to go on "
        "without those tasks",
        (unsigned long long)number, lost, lost == 1 ? "" : "s");
}

/* The number of segments is asked after the pass over the board. */
static int reading_archive(struct pass *p)
{
    struct import_session *s = p->session;
    int status = import_session_call(s, "locate_archived", json_object(), NULL);
    const uint64_t segments = web_get_number(s->value, "segments");

    if (segments > 0) { /* the first may have come after the gateway had counted */
        p->board->archived = 0;
        p->board->archived_exact = true;
    }
    for (uint64_t i = 0; status == 0 && i < segments; i++) {
        char key[sizeof "18446744073709551615"];

        snprintf(key, sizeof key, "%llu", (unsigned long long)i);
        if (i >= p->located || web_has(p->segments, key))
            status = reading_segment(p, i);
        if (status == 0 && !p->how->quiet && import_session_is_due(s))
            coa_tool_note(s->tool, "reading the archive: %llu of %llu segments",
                          (unsigned long long)i + 1, (unsigned long long)segments);
    }
    return status;
}

/* What was read may have the erased text, or lack a task whose old record was overwritten. */
static int reading_check_erasures(struct pass *p)
{
    struct import_session *s = p->session;
    const int status = import_session_call(s, "locate_archived", json_object(), NULL);

    if (status != 0 || s->used_copy || web_get_number(s->value, "erasures") == p->erasures)
        return status;
    return coa_tool_error(s->tool, MK_ESTALE,
                          "a text was erased while the board was read; run this again");
}

int import_read(struct import_session *s, struct import_snapshot *io,
                const struct import_reading *r)
{
    struct pass p = {s, io, r, .segments = json_object()};
    int status = reading_locate(&p);

    if (status == 0)
        status = reading_board(&p);
    if (status == 0)
        status = reading_archive(&p);
    if (status == 0)
        status = reading_check_erasures(&p);
    json_decref(p.segments);
    mk_buf_done(&p.rows);
    return status;
}
