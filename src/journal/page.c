/* page.c - see page.h. A page never spans a gap or two deployments. */
#include "journal/page.h"

#include <string.h>

#define PAGE_BYTES (512u << 10) /* it ends with the block that passes this */

MK_STRUCT_DEFINE(mk_journal_question, "JournalQuestion", MK_JOURNAL_QUESTION_TABLE)
MK_STRUCT_DEFINE(mk_journal_drop_request, "JournalDropRequest", MK_JOURNAL_DROP_REQUEST_TABLE)
MK_STRUCT_DEFINE(mk_journal_drop_one, "JournalDropOne", MK_JOURNAL_DROP_ONE_TABLE)
MK_ENUM_DEFINE(mk_journal_opening, "JournalOpening", MK_JOURNAL_OPENING_TABLE)
MK_BLOB_DEFINE(mk_lineage_bytes, MK_LINEAGE_MAX)
MK_STRUCT_DEFINE(mk_journal_answer, "JournalAnswer", MK_JOURNAL_ANSWER_TABLE)

struct mk_page_plan {
    struct mk_env *env;
    struct mk_journal_path folder, damage;
    struct mk_buf segments;
    struct mk_segment_index open; /* of the last of them, if its size is not 0 */
    struct mk_search search;
    bool inclusive, is_full;
    struct mk_journal_answer answer;
    struct mk_buf blocks;
    uint64_t block_max; /* bytes; a block is copied twice */
};

/* --- gaps ------------------------------------------------------------------------------------- */

/* Surfaces go on in a successor, and receipts begin anew. last may be NULL. */
static uint64_t page_gap_across(const struct mk_segment *last, const struct mk_segment *next)
{
    const uint64_t commits = last != NULL ? last->end.point.count - last->end.receipts : 0;

    return next->start.receipts +
           mk_sub_sat(next->start.point.count - next->start.receipts, commits);
}

static struct mk_cursor page_cursor(const struct mk_id *deployment, const struct mk_segment_edge *e)
{
    struct mk_cursor c = {{mk_short_id(deployment), e->point}};

    memcpy(c.hash, e->hash.b, sizeof c.hash);
    return c;
}

void mk_journals_gaps(struct mk_journals all, struct mk_buf *out)
{
    const struct mk_segment *last = NULL;
    struct mk_journal_gap gap = {0};

    for (size_t k = 0; k < all.n; k++) {
        size_t n;
        const struct mk_segment *v = mk_journal_segments(all.v[k], &n);

        for (size_t i = 0; i < n; i++) {
            gap.missing = i == 0 ? page_gap_across(last, v)
                                 : mk_sub_sat(v[i].start.point.count, last->end.point.count);
            gap.to = page_cursor(&all.deployments[k], &v[i].start);
            if (gap.missing > 0)
                mk_buf_put(out, &gap, sizeof gap);
            if (i == 0 || mk_block_point_cmp(v[i].end.point, last->end.point) > 0)
                last = &v[i];
            gap.from = page_cursor(&all.deployments[k], &last->end);
        }
    }
}

/* --- planning --------------------------------------------------------------------------------- */

static bool page_is_new(const struct mk_page_plan *p, struct mk_block_point end)
{
    return mk_block_point_cmp(end, p->answer.next.point) >= (p->inclusive ? 0 : 1);
}

static void page_plan_segments(struct mk_page_plan *p, const struct mk_journal *j)
{
    const struct mk_segment_index *open = mk_journal_open_index(j);
    const struct mk_segment *last = NULL;
    size_t n;
    const struct mk_segment *v = mk_journal_segments(j, &n);

    for (size_t i = 0; i < n; i++) {
        if (last != NULL ? mk_block_point_cmp(v[i].end.point, last->end.point) <= 0
                         : !page_is_new(p, v[i].end.point))
            continue;
        if (last != NULL && (p->search.n == 0 || v[i].start.point.count > last->end.point.count))
            break;
        last = &v[i];
        mk_buf_put(&p->segments, last, sizeof *last);
    }
    p->folder = *mk_journal_folder_of(j);
    if (last != NULL && open != NULL &&
        mk_block_point_cmp(open->segment.start.point, last->start.point) == 0)
        mk_segment_index_select(&p->open, open, &p->search);
}

struct mk_page_plan *mk_page_plan_new(struct mk_env *e, struct mk_journals all,
                                      const struct mk_journal_question *q)
{
    const struct mk_segment *last = NULL, *v;
    struct mk_page_plan *p;
    size_t k = 0, n;

    while (q->after.deployment != 0 && k < all.n &&
           mk_short_id(&all.deployments[k]) != q->after.deployment)
        k++;
    if (k == all.n)
        return NULL;
    p = mk_alloc(sizeof *p);
    p->env = e;
    p->block_max = mk_journal_memory_limit(e) / 2;
    if (q->surface.some)
        p->search = mk_search_of(&q->surface.v, q->key.some ? &q->key.v : NULL);
    for (; k < all.n && p->segments.n == 0; k++) {
        const uint64_t deployment = mk_short_id(&all.deployments[k]);
        const bool crosses = deployment != q->after.deployment;

        p->inclusive = crosses || q->inclusive;
        p->answer.next = crosses ? (struct mk_journal_place){deployment} : q->after;
        page_plan_segments(p, all.v[k]);
        v = (const void *)p->segments.p;
        if (p->segments.n > 0) {
            p->answer.missing = crosses ? page_gap_across(last, v)
                                        : mk_sub_sat(v->start.point.count, q->after.point.count);
            p->answer.resumes_ms = v->start.time_ms;
        }
        v = mk_journal_segments(all.v[k], &n);
        last = n > 0 ? &v[n - 1] : last;
    }
    if (p->segments.n == 0)
        p->answer.next = q->after;
    return p;
}

bool mk_page_plan_is_empty(const struct mk_page_plan *p)
{
    return p->segments.n == 0;
}

void mk_page_plan_free(struct mk_page_plan *p)
{
    if (p == NULL)
        return;
    mk_buf_done(&p->segments);
    mk_segment_index_done(&p->open);
    mk_buf_done(&p->blocks);
    mk_free(p);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The asker must hear of what is lost, so a page that has blocks ends before it. */
static void page_note_gap(struct mk_page_plan *p)
{
    p->is_full = p->blocks.n > 0;
    p->answer.missing += !p->is_full;
}

static void page_note_damage(struct mk_page_plan *p, const struct mk_journal_path *path)
{
    p->damage = *path;
    page_note_gap(p);
}

/* The reader then asks another host for it. A length beyond the segment's end is damage. */
static bool page_skip_too_large(struct mk_page_plan *p, struct mk_file *f, uint64_t *io_offset,
                                const struct mk_segment *s)
{
    const uint64_t left = s->size - *io_offset;
    const uint64_t size = left > p->block_max ? mk_journal_frame_size(f, *io_offset) : 0;

    if (size <= p->block_max || size > left)
        return false;
    *io_offset += size;
    page_note_gap(p);
    return true;
}

static int page_take_block(struct mk_page_plan *p, struct mk_file *f, uint64_t *io_offset,
                           const struct mk_segment *s)
{
    struct mk_arena arena = {0};
    struct mk_buf frame = {0};
    struct mk_journal_block b;
    int rv = mk_journal_get_frame(p->env, f, &frame, io_offset, s->size);

    if (rv == 0)
        rv = mk_block_open(&b, mk_buf_bytes(&frame), &arena);
    if (rv == 0 && page_is_new(p, b.head.end)) {
        mk_put_sized(&p->blocks, mk_buf_bytes(&frame));
        p->answer.next.point = b.head.end;
        p->inclusive = false;
        p->is_full = p->blocks.n >= PAGE_BYTES;
    }
    mk_buf_done(&frame);
    mk_arena_done(&arena);
    return rv;
}

/* The first stop beyond an offset, or with `before` the last one that is not new yet. */
static uint64_t page_find_stop(const struct mk_page_plan *p, const struct mk_segment_index *x,
                               uint64_t offset, bool before)
{
    const struct mk_segment_stop *v = (const void *)x->stops.p;
    uint64_t found = before ? 0 : UINT64_MAX;

    for (size_t i = 0; i < x->stops.n / sizeof *v; i++) {
        if (before && !page_is_new(p, v[i].start))
            found = v[i].offset;
        else if (!before && v[i].offset > offset)
            return v[i].offset;
    }
    return found;
}

/* x is empty if the segment has no usable index. All of its blocks are then given. */
static void page_read_segment(struct mk_page_plan *p, const struct mk_segment *s,
                              const struct mk_segment_index *x)
{
    const struct mk_journal_path path = mk_segment_path(&p->folder, s->start.point, "seg");
    const struct mk_segment_term *terms = (const void *)x->terms.p;
    const size_t n_terms = x->terms.n / sizeof *terms;
    const bool selects = p->search.n > 0 && x->segment.size > 0;
    uint64_t offset = page_find_stop(p, x, 0, /* before= */ true);
    struct mk_file *f;

    if (selects && n_terms == 0)
        return;
    if (mk_file_open(p->env, &f, path.text, MK_OPEN_READ) != 0) {
        page_note_damage(p, &path);
        return;
    }
    for (size_t i = 0; !p->is_full;) {
        while (selects && i < n_terms && terms[i].offset < offset)
            i++;
        if (selects)
            offset = i < n_terms ? terms[i].offset : UINT64_MAX;
        if (offset >= s->size)
            break;
        if (page_skip_too_large(p, f, &offset, s) || page_take_block(p, f, &offset, s) == 0)
            continue;
        page_note_damage(p, &path);
        offset = selects ? offset + 1 : page_find_stop(p, x, offset, /* before= */ false);
    }
    mk_file_close(f);
}

void mk_page_plan_read(struct mk_page_plan *p, struct mk_buf *out,
                       const struct mk_journal_answer *known)
{
    const struct mk_segment *v = (const void *)p->segments.p;
    const size_t n = p->segments.n / sizeof *v;

    for (size_t i = 0; i < n && !p->is_full; i++) {
        const bool is_open = i + 1 == n && p->open.segment.size > 0;
        struct mk_segment_index x = {0};

        /* A segment can be read without its index. */
        if (!is_open)
            (void)mk_segment_index_load(
                p->env, &x, mk_segment_path(&p->folder, v[i].start.point, "idx").text, &p->search);
        page_read_segment(p, &v[i], is_open ? &p->open : &x);
        mk_segment_index_done(&x);
        if (!p->is_full) {
            p->answer.next.point = v[i].end.point;
            p->inclusive = false;
        }
    }
    p->answer.lineage = known->lineage;
    p->answer.present = known->present;
    mk_put_varint(out, mk_encoded_len(&mk_journal_answer_type, &p->answer));
    mk_encode(out, &mk_journal_answer_type, &p->answer);
    mk_buf_put(out, p->blocks.p, p->blocks.n);
    mk_buf_done(&p->blocks);
}

const char *mk_page_plan_damage(const struct mk_page_plan *p)
{
    return p->damage.text[0] != '\0' ? p->damage.text : NULL;
}
