/* bulk_archive.c - the calls of bulk.h that read the archive. */
#include "board/erasure.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/bulk.h"

#include <mosaik/base64.h>

#define SEGMENT_PAGE_BYTES (2u << 20) /* of texts; most segments fit in one page */

struct segment_page {
    struct door_bulk_row *rows;
    size_t n, bytes;
    uint64_t position, row; /* the next: of the segment, and of that task */
};

/* False: the page is full. */
static bool segment_page_add(struct segment_page *p, const struct board_archived *r,
                             const struct board_segment *s)
{
    const struct mk_peer *host = board_segment_stated_by(s, (unsigned)p->position);

    for (; p->row <= r->timeline.n; p->row++) {
        struct door_bulk_row *row = &p->rows[p->n];

        if (p->n == DOOR_BULK_ROWS_MAX || p->bytes >= SEGMENT_PAGE_BYTES)
            return false;
        if (p->row == 0) {
            *row = (struct door_bulk_row){
                door_bulk_row_Archived,
                .u.archived = {r->card,
                               r->detail,
                               {r->text.some, r->text.v},
                               r->result,
                               host != NULL ? (struct mk_opt_peer){true, *host}
                                            : (struct mk_opt_peer){0},
                               board_segment_is_superseded(s, (unsigned)p->position)}};
            row->u.archived.detail.records = (uint32_t)r->timeline.n;
        } else {
            *row =
                (struct door_bulk_row){door_bulk_row_Record, .u.record = r->timeline.v[p->row - 1]};
        }
        p->bytes += p->row == 0 ? r->text.v.n + r->result.n : row->u.record.text.n;
        p->n++;
    }
    p->position++;
    p->row = 0;
    return true;
}

/* Only the index knows the short id of an adopted task, which may have become longer. */
static int segment_page_rename(const struct door_board *v, struct board_archived *io)
{
    struct board_place place;
    const int rv = door_archived_locate(v, &place, &io->card.id, sizeof io->card.id);

    if (rv == 0)
        io->card.name_bytes = place.name_bytes;
    return rv == MK_ENOTFOUND ? 0 : rv;
}

/* 0: the page has reached the segment's end. MK_ELIMIT: it is full. */
static int segment_page_fill(const struct door_board *v, struct segment_page *p,
                             const struct board_segment *s, struct door_scanned x)
{
    struct mk_reader rest = {x.bytes.p, x.bytes.n};
    int waits = 0;

    for (; board_segment_next(&rest, &x.bytes); x.position++) {
        struct board_archived r;

        if (x.position < p->position)
            continue;
        if (board_record_is_blank(x.bytes)) {
            p->position++;
            p->row = 0;
            continue;
        }
        if (!door_scanned_decode(&r, &x, &v->call->arena))
            return MK_EMALFORMED;
        if (s->hosts.n > 0 && r.detail.source.v.id.n == 0 && segment_page_rename(v, &r) != 0)
            waits = MK_ESTALE;
        if (!segment_page_add(p, &r, s))
            return waits != 0 ? waits : MK_ELIMIT;
    }
    return rest.failed ? MK_EMALFORMED : waits;
}

static void bulk_export_segment(struct door_call *c)
{
    const json_t *from = json_object_get(c->arguments, "next");
    struct door_scanned x = {(uint32_t)web_get_number(c->arguments, "segment")};
    struct segment_page p = {.position = web_get_number(from, "position"),
                             .row = web_get_number(from, "row")};
    struct board_segment s;
    struct door_board v;
    int rv;

    if (!door_board_view(&v, c) || door_board_need(&v, BOARD_SEGMENTS) == NULL ||
        door_archived_key_changes(&v, &x.key_changes) != 0 ||
        door_archived_segment(&v, &s, x.segment) != 0)
        return;
    p.rows = mk_arena_take(&c->arena, DOOR_BULK_ROWS_MAX * sizeof *p.rows);
    rv = door_fetch_segment(&v, &x.bytes, &s, x.segment, 0);
    if (rv == 0)
        rv = segment_page_fill(&v, &p, &s, x);
    if (rv == MK_EMALFORMED)
        door_fail(c, "refused", "segment %u of the archive is malformed; upgrade this program",
                  x.segment);
    if (rv == MK_ESTALE || rv == MK_EMALFORMED)
        return;
    c->result = json_pack("{s:o}", "rows",
                          door_base64(mk_encode_in(&c->arena, &door_bulk_rows_type,
                                                   &(struct door_bulk_rows){p.rows, p.n})));
    if (rv == MK_ENOTFOUND)
        web_set_number(c->result, "lost", (uint64_t)s.done + s.cancelled);
    if (rv == MK_ELIMIT)
        json_object_set_new(
            c->result, "next",
            json_pack("{s:I,s:I}", "position", (json_int_t)p.position, "row", (json_int_t)p.row));
}

const struct door_tool door_export_segment = {"export_segment", bulk_export_segment};

/* All look-ups begin in the same step. */
static bool bulk_locate_all(const struct door_board *v, struct mk_buf *io_places)
{
    const json_t *names = json_object_get(v->call->arguments, "names");
    const json_t *ids = json_object_get(v->call->arguments, "ids");
    bool waits = false;

    for (size_t i = 0; i < mk_min(json_array_size(names), DOOR_BULK_NAMES_MAX); i++)
        waits |=
            door_archived_locate_imported(v, io_places, web_str(json_array_get(names, i))) != 0;
    for (size_t i = 0; i < mk_min(json_array_size(ids), DOOR_BULK_NAMES_MAX); i++) {
        struct board_place place;
        struct mk_id id;
        const int rv = mk_id_unhex(&id, web_str(json_array_get(ids, i))) == 0
                           ? door_archived_locate(v, &place, &id, sizeof id)
                           : MK_ENOTFOUND;

        if (rv == 0)
            mk_buf_put(io_places, &place, sizeof place);
        waits |= rv == MK_ESTALE;
    }
    return !waits;
}

static bool bulk_count_erasures(const struct door_board *v, uint64_t *ret)
{
    const bool needed = !v->call->offline;
    const struct door_surface *map = needed ? door_board_need(v, BOARD_ERASURES) : NULL;
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    struct board_erasure e;

    while (map != NULL && mk_archive_each(door_present(map), &cursor, &key, &value))
        if (mk_decode(&e, &board_erasure_type, value, NULL, NULL) == 0)
            *ret = mk_max(*ret, e.number);
    return map != NULL || !needed;
}

static void bulk_locate_archived(struct door_call *c)
{
    struct board_archive_tally all;
    struct mk_buf places = {0};
    uint64_t erasures = 0;
    struct door_board v;

    if (door_board_view(&v, c) && door_archived_tally(&v, &all, NULL) == 0 &&
        bulk_count_erasures(&v, &erasures) && bulk_locate_all(&v, &places)) {
        const struct board_place *found = (const void *)places.p;
        json_t *segments = json_array();

        for (size_t i = 0; i < places.n / sizeof *found; i++)
            json_array_append_new(segments, json_sprintf("%u", found[i].segment));
        c->result = json_pack("{s:I,s:I,s:o}", "segments", (json_int_t)all.segments, "tasks",
                              (json_int_t)all.done + all.cancelled, "found", segments);
        web_set_number(c->result, "erasures", erasures);
    }
    mk_buf_done(&places);
}

const struct door_tool door_locate_archived = {"locate_archived", bulk_locate_archived};
