/* fetch.c - see fetch.h.
 *
 * Where the board's tallies give a list's total, only the segments of its page are read. */
#include "board/fetch.h"

#include <internal/filestore.h>

/* --- files ------------------------------------------------------------------------------------ */

/* Appends the verified bytes at a place of that file. */
static int fetch_piece(const struct board_fetcher *x, struct mk_buf *out,
                       const struct board_file *file, const struct board_place *place)
{
    const struct mk_file_fetch piece = {.id = {file->hash, file->size},
                                        .offset = place->offset,
                                        .length = place->size,
                                        .piece_hash = place->hash};
    const int rv = mk_file_fetch_wait(x->bond, out, &piece, x->timeout_ms, x->fault);

    if (rv != MK_ENOTFOUND)
        return rv;
    return mk_fault(x->fault, MK_ENOTFOUND,
                    "segment %u of the board's archive cannot be fetched: no host that answers has "
                    "it; `coalition society members` shows what hosts lack",
                    place->segment);
}

/* Another map has named the segment, so this one will have it. */
static int fetch_segment_entry(const struct board_fetcher *x, struct board_segment *ret,
                               uint32_t number)
{
    const int rv = board_copy_read(x->copy, ret, BOARD_SEGMENTS, &number);

    return rv == MK_ENOTFOUND ? MK_ESTALE : rv;
}

/* --- one task --------------------------------------------------------------------------------- */

int board_fetch_place(const struct board_fetcher *x, struct board_place *ret,
                      const struct mk_id *id, unsigned bytes)
{
    const int rv = board_copy_locate(x->copy, ret, id, bytes);

    return rv == 0 && ret->standing.tag != board_standing_Certified ? MK_ENOTFOUND : rv;
}

int board_fetch_record(const struct board_fetcher *x, struct board_archived *ret,
                       struct mk_bytes *ret_bytes, const struct board_place *place)
{
    struct board_key_changes changes;
    struct board_segment segment;
    struct mk_buf bytes = {0};
    int rv = board_copy_key_changes(x->copy, &changes);

    if (rv == 0)
        rv = fetch_segment_entry(x, &segment, place->segment);
    if (rv == 0)
        rv = fetch_piece(x, &bytes, &segment.file, place);
    if (rv != 0)
        return rv;
    *ret_bytes = mk_arena_keep_bytes(x->copy->arena, &bytes);
    if (!board_archived_open(ret, *ret_bytes, place, changes, NULL, x->copy->arena))
        return mk_fault(x->fault, MK_ECORRUPT, "the task's archived record is malformed");
    return 0;
}

/* --- lists ------------------------------------------------------------------------------------ */

struct fetch_pass {
    const struct board_fetcher *fetcher;
    const struct board_filter *filter;
    struct board_page *page;
    size_t on_board; /* the cards that the page had before */
    struct board_key_changes changes;
    uint64_t from; /* the first task of the page, by board_archive_order() */
    bool counts;   /* the pass reads all segments, to find the total */
};

/* The task may have been archived just after the board's maps were read. */
static bool fetch_is_listed(const struct fetch_pass *p, const struct mk_id *task)
{
    for (size_t i = 0; i < p->on_board; i++)
        if (mk_id_eq(&p->page->cards[i]->id, task))
            return true;
    return false;
}

static void fetch_visit(const struct fetch_pass *p, struct mk_bytes record, uint32_t segment,
                        unsigned position)
{
    const uint64_t order = board_archive_order(segment, position);
    struct mk_arena scratch = {0}, *kept = p->fetcher->copy->arena;
    struct board_page *page = p->page;
    struct board_archived r;
    bool passes = board_archived_decode(&r, record, &scratch, NULL) == 0;

    if (passes) {
        board_archived_update(&r, segment, p->changes, NULL);
        passes = (p->filter->stages & 1u << r.card.stage.tag) != 0 &&
                 board_archived_passes(p->filter, &r) && !fetch_is_listed(p, &r.card.id);
    }
    page->total += passes && p->counts;
    if (passes && order <= p->from && page->next == NULL) {
        if (page->n < p->filter->limit)
            page->cards[page->n++] =
                mk_decode_in(kept, &board_card_type, mk_encode_in(kept, &board_card_type, &r.card));
        else
            page->next = board_archive_cursor(order, kept);
    }
    mk_arena_done(&scratch);
}

static int fetch_scan_segment(const struct fetch_pass *p, uint32_t number)
{
    struct mk_bytes records[BOARD_SEGMENT_TASKS];
    struct mk_buf content = {0};
    struct board_segment s;
    int rv = fetch_segment_entry(p->fetcher, &s, number);

    if (rv != 0 ||
        board_segment_wanted(&s, number, p->changes, p->filter->stages, p->filter->author) == 0)
        return rv;
    rv = fetch_piece(
        p->fetcher, &content, &s.file,
        &(struct board_place){.hash = s.file.hash, .segment = number, .size = s.file.size});
    for (unsigned i = rv == 0 ? board_segment_split(records, mk_buf_bytes(&content)) : 0; i-- > 0;)
        if (!board_segment_is_superseded(&s, i) && board_segment_stated_by(&s, i) == NULL)
            fetch_visit(p, records[i], number, i);
    mk_buf_done(&content);
    return rv;
}

static int fetch_scan(struct fetch_pass *p)
{
    const struct board_copy *c = p->fetcher->copy;
    const struct board_filter *f = p->filter;
    struct board_archive_tally all, own;
    int rv = board_copy_archive_tally(c, &all, NULL);

    if (rv != 0 || all.segments == 0)
        return rv;
    rv = board_copy_archive_tally(c, &own, f->author);
    if (rv == 0)
        rv = board_copy_key_changes(c, &p->changes);
    p->counts = f->tag.n > 0 || own.stated > 0; /* a tally includes the statements */
    if (!p->counts)
        p->page->total += (size_t)((f->stages & BOARD_STAGE(Done)) != 0 ? own.done : 0) +
                          ((f->stages & BOARD_STAGE(Cancelled)) != 0 ? own.cancelled : 0);
    for (uint32_t i = all.segments; rv == 0 && i-- > 0 && (p->counts || p->page->next == NULL);)
        if (p->counts || board_archive_order(i, 0) <= p->from)
            rv = fetch_scan_segment(p, i);
    return rv;
}

int board_fetch_list(const struct board_fetcher *x, struct board_page *ret,
                     const struct board_filter *f)
{
    struct fetch_pass p = {x, f, ret, .from = UINT64_MAX};
    struct board_filter on_board = *f;
    struct board_place place;
    struct mk_id next_done;
    int rv;

    if (board_parse_archive_cursor(&p.from, f->after)) /* no done task has this id */
        on_board.after = mk_str_of(mk_arena_hex(x->copy->arena, MK_ZERO_ID.b, sizeof next_done.b));
    rv = board_copy_list(x->copy, ret, &on_board);
    if (rv != 0 || (f->stages & BOARD_ENDED) == 0)
        return rv;
    p.on_board = ret->n;
    /* The task that the last page has named as the next may have been archived since. */
    if (ret->n == 0 && mk_id_unhex(&next_done, f->after) == 0) {
        rv = board_fetch_place(x, &place, &next_done, sizeof next_done);
        if (rv == 0)
            p.from = board_archive_order(place.segment, place.position);
    }
    return rv == 0 || rv == MK_ENOTFOUND ? fetch_scan(&p) : rv;
}
