/* search.c - finds the tasks that contain all words of a query (tasks.h).
 *
 * It scans the certified maps in place and keeps no index. An entry is decoded only if its bytes
 * contain a word. A task's words may be spread over its text, tags, notes, results and imported id.
 * The archive is scanned first, in the same way, and only its best hits are kept.
 */
#include "board/words.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/source_fields.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 16u

static const unsigned searched[] = {BOARD_TEXTS, BOARD_TIMELINE, BOARD_DETAILS, BOARD_BACKLOG,
                                    BOARD_FINISHED};

struct hit {
    struct mk_id task;
    unsigned words; /* a bit for each that was found */
    unsigned rank;  /* lower comes first */
    uint64_t posted;
    enum board_stage_tag stage;
};

struct search {
    struct board_word words[WORDS_MAX];
    unsigned n, all;
    unsigned surface; /* that is being scanned */
    struct mk_buf hits;
};

/* Which of these words occur in the text? */
static unsigned search_in(const struct search *s, unsigned words, struct mk_bytes text)
{
    for (unsigned i = 0; i < s->n; i++)
        if ((words & 1u << i) != 0 && !board_word_occurs(&s->words[i], text))
            words &= ~(1u << i);
    return words;
}

/* The same for the parts that people wrote, rather than ids and numbers. */
static unsigned search_in_record(const struct search *s, unsigned words,
                                 const struct board_record *r)
{
    struct mk_buf fields = {0};

    if (r->kind.tag != board_kind_Imported)
        return r->kind.tag != board_kind_Edited ? search_in(s, words, r->text) : 0;
    words = search_in(s, words, r->text);
    if (words != 0)
        door_source_fields_put(&fields, r);
    words = search_in(s, words, mk_buf_bytes(&fields));
    mk_buf_done(&fields);
    return words;
}

static unsigned search_in_detail(const struct search *s, unsigned words,
                                 const struct board_detail *d)
{
    return d->source.some ? search_in(s, words, mk_str_bytes(d->source.v.id)) : 0;
}

static unsigned search_in_card(const struct search *s, unsigned words,
                               const struct board_card *card)
{
    unsigned found = search_in(s, words, mk_str_bytes(card->title));

    for (size_t i = 0; i < card->tags.n; i++)
        found |= search_in(s, words, mk_str_bytes(card->tags.v[i]));
    return found;
}

static unsigned search_in_entry(const struct search *s, unsigned words, struct mk_bytes value)
{
    union {
        struct mk_bytes text;
        struct board_record record;
        struct board_detail detail;
        struct board_card card;
    } e;
    struct mk_arena arena = {0};
    unsigned found = 0;

    if (mk_decode(&e, board_surfaces_v3[s->surface].value, value, &arena, NULL) != 0) {
        found = 0;
    } else if (s->surface == BOARD_TEXTS) {
        found = search_in(s, words, e.text);
    } else if (s->surface == BOARD_TIMELINE) {
        found = search_in_record(s, words, &e.record);
    } else if (s->surface == BOARD_DETAILS) {
        found = search_in_detail(s, words, &e.detail);
    } else {
        found = search_in_card(s, words, &e.card);
    }
    mk_arena_done(&arena);
    return found;
}

/* Each key begins with the task's id. */
static void search_visit(void *arg, struct mk_bytes key, struct mk_bytes was, struct mk_bytes value)
{
    struct search *s = arg;
    struct hit hit = {.words = search_in(s, s->all, value)};

    (void)was;
    if (hit.words != 0)
        hit.words = search_in_entry(s, hit.words, value);
    if (hit.words == 0 || key.n < sizeof hit.task)
        return;
    memcpy(&hit.task, key.p, sizeof hit.task);
    mk_buf_put(&s->hits, &hit, sizeof hit);
}

static int search_by_task(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_id));
}

static int search_by_rank(const void *x, const void *y)
{
    const struct hit *a = x, *b = y;

    if (a->rank != b->rank)
        return a->rank > b->rank ? 1 : -1;
    if (a->posted != b->posted)
        return a->posted < b->posted ? 1 : -1;
    return search_by_task(x, y);
}

static bool search_names_source(const struct search *s, const struct board_detail *d)
{
    for (unsigned i = 0; d->source.some && i < s->n; i++)
        if (board_words_equal(d->source.v.id,
                              (struct mk_str){(const char *)s->words[i].forms[0], s->words[i].n}))
            return true;
    return false;
}

static void search_rank(const struct search *s, struct hit *io, const struct board_card *card,
                        const struct board_detail *detail, enum board_stage_tag stage)
{
    const bool in_title = search_in(s, s->all, mk_str_bytes(card->title)) == s->all;

    io->rank = (search_names_source(s, detail) ? 0u
                : in_title                     ? 2u
                                               : 4u) +
               (stage >= board_stage_Done);
    io->posted = card->posted;
    io->stage = stage;
}

/* Counts and ranks a task that has all words. False: the filter excludes it. */
static bool search_admit(const struct search *s, struct board_copy copy,
                         const struct board_filter *f, struct hit *io, size_t *io_counts,
                         size_t *io_withheld)
{
    const struct board_card *card;
    struct mk_arena arena = {0};
    bool admitted = false;

    copy.arena = &arena;
    if (board_copy_find(&copy, &card, &io->task, sizeof io->task) == 0 &&
        board_filter_passes(&copy, f, card)) {
        const enum board_stage_tag stage = board_copy_stage(&copy, card);
        const bool withheld = stage != board_stage_at(card, copy.now_ms);
        const struct board_detail detail = board_copy_detail(&copy, &card->id);

        io_counts[stage]++;
        *io_withheld += withheld;
        search_rank(s, io, card, &detail, stage);
        admitted = board_filter_has_stage(f, stage, withheld);
    }
    mk_arena_done(&arena);
    return admitted;
}

/* --- the archive ------------------------------------------------------------------------------ */

/* What a call keeps between its steps. */
struct search_state {
    struct door_scan scan;
    struct mk_buf hits; /* at least the best `wanted` */
    size_t wanted, total;
    size_t counts[BOARD_STAGES], withheld;
    bool ranked; /* the board's hits are among them, and all are in order */

    const struct search *search; /* these two are lent for the step */
    const struct board_filter *filter;
};

static void search_state_done(void *arg)
{
    mk_buf_done(&((struct search_state *)arg)->hits);
}

DOOR_CALL_STATE(search_state, search_state_done)

static void search_keep_best(struct search_state *x, size_t most)
{
    const size_t n = x->hits.n / sizeof(struct hit);

    if (n > 0)
        mk_sort(x->hits.p, n, sizeof(struct hit), search_by_rank);
    x->hits.n = mk_min(n, most) * sizeof(struct hit);
}

static bool search_has_all(const struct search *s, const struct board_archived *r)
{
    unsigned lacking = s->all & ~search_in_card(s, s->all, &r->card);

    lacking &= ~search_in_detail(s, lacking, &r->detail);
    if (r->text.some)
        lacking &= ~search_in(s, lacking, r->text.v);
    for (size_t i = 0; lacking != 0 && i < r->timeline.n; i++)
        lacking &= ~search_in_record(s, lacking, &r->timeline.v[i]);
    return lacking == 0;
}

static bool search_visit_archived(void *arg, const struct door_scanned *scanned)
{
    struct search_state *x = arg;
    const struct search *s = x->search;
    struct mk_arena arena = {0};
    struct board_archived r;

    for (unsigned i = 0; i < s->n; i++)
        if (!board_word_occurs(&s->words[i], scanned->bytes))
            return true;
    if (door_scanned_decode(&r, scanned, &arena) && board_archived_passes(x->filter, &r) &&
        search_has_all(s, &r)) {
        struct hit hit = {r.card.id};

        search_rank(s, &hit, &r.card, &r.detail, r.card.stage.tag);
        x->counts[hit.stage]++;
        if ((x->filter->stages & 1u << hit.stage) != 0) {
            mk_buf_put(&x->hits, &hit, sizeof hit);
            x->total++;
        }
    }
    if (x->hits.n / sizeof(struct hit) >= 4 * x->wanted)
        search_keep_best(x, 2 * x->wanted);
    mk_arena_done(&arena);
    return true;
}

/* A task that was restored during the pass is found on the board. */
static void search_drop_restored(struct search_state *x, const struct mk_archive_state *details)
{
    struct hit *hits = (struct hit *)(void *)x->hits.p;
    struct mk_bytes unused;
    size_t kept = 0;

    for (size_t i = 0; i < x->hits.n / sizeof *hits; i++) {
        if (mk_archive_get(details, MK_ID_BYTES(&hits[i].task), &unused) != 0) {
            hits[kept++] = hits[i];
        } else {
            x->counts[hits[i].stage]--;
            x->total--;
        }
    }
    x->hits.n = kept * sizeof *hits;
}

/* --- both together ---------------------------------------------------------------------------- */

static void search_add_board(struct search *s, struct search_state *x,
                             const struct board_copy *copy)
{
    struct hit *hits = (struct hit *)(void *)s->hits.p;
    const size_t n = s->hits.n / sizeof *hits;

    if (n > 0)
        mk_sort(hits, n, sizeof *hits, search_by_task);
    for (size_t i = 0; i < n; i++) {
        if (i + 1 < n && mk_id_eq(&hits[i].task, &hits[i + 1].task)) {
            hits[i + 1].words |= hits[i].words;
        } else if (hits[i].words == s->all &&
                   search_admit(s, *copy, x->filter, &hits[i], x->counts, &x->withheld)) {
            mk_buf_put(&x->hits, &hits[i], sizeof *hits);
            x->total++;
        }
    }
}

static bool search_rank_all(struct door_board *v, struct search *s, struct search_state *x)
{
    const struct board_filter *f = x->filter;
    const unsigned ended = BOARD_STAGE(Done) | BOARD_STAGE(Cancelled);
    const struct door_scanner how = {search_visit_archived, x,   ended, f->author,
                                     f->whole_archive,      true};
    const struct door_surface *maps[MK_COUNT(searched)];
    bool loaded = true;

    for (size_t i = 0; i < MK_COUNT(searched); i++) {
        maps[i] = door_board_need(v, searched[i]);
        loaded &= maps[i] != NULL;
    }
    /* Hits are counted only once, so what their states depend on is looked up first. */
    board_copy_count(&v->copy, &(struct board_wanted){0}, (struct mk_ids){0});
    if (!loaded || v->copy.family->status != 0 ||
        (f->worker == NULL && door_scan_archive(v, &x->scan, &how) != 0))
        return false;
    for (size_t i = 0; i < MK_COUNT(searched); i++) {
        s->surface = searched[i];
        mk_archive_diff(NULL, door_present(maps[i]), search_visit, s);
        if (s->surface == BOARD_DETAILS)
            search_drop_restored(x, door_present(maps[i]));
    }
    search_add_board(s, x, &v->copy);
    search_keep_best(x, x->wanted);
    mk_buf_done(&s->hits);
    x->ranked = true;
    return true;
}

static bool search_fill(const struct door_board *v, struct board_page *ret,
                        const struct search_state *x, size_t from)
{
    const struct hit *hits = (const void *)x->hits.p;
    const size_t n = mk_sub_sat(x->hits.n / sizeof *hits, from);
    struct mk_arena *a = v->copy.arena;
    struct mk_id *ids = mk_arena_take(a, x->filter->limit * sizeof *ids);

    *ret = (struct board_page){mk_arena_take(a, x->filter->limit * sizeof(struct board_card *)),
                               .total = x->total,
                               .counts_done = true,
                               .withheld = x->withheld,
                               .left_out = x->scan.left_out,
                               .unavailable = x->scan.unavailable};
    memcpy(ret->counts, x->counts, sizeof ret->counts);
    for (size_t i = 0; i < n; i++)
        ids[i] = hits[from + i].task;
    if (x->wanted < x->total)
        ret->next = mk_arena_printf(a, "%zu", x->wanted);
    return door_page_add_tasks(v, ret, (struct mk_ids){ids, n}) == 0;
}

bool door_board_search(struct door_board *v, struct board_page *ret, const struct board_filter *f)
{
    struct search_state *x = search_state(v->call);
    struct search s = {0};
    uint64_t from = 0;

    s.n = board_words_split(s.words, WORDS_MAX, f->query);
    s.all = (1u << s.n) - 1;
    if (s.n == 0)
        return door_fail(v->call, "argument", "query: 1 to %u words, each of at most %u bytes",
                         WORDS_MAX, BOARD_WORD_MAX);
    if (f->after.n > 0 && mk_str_u64(&from, f->after, UINT32_MAX) != 0)
        return door_fail(v->call, "argument", "after: `next` of the last answer");
    x->search = &s;
    x->filter = f;
    x->wanted = from + f->limit;
    return (x->ranked || search_rank_all(v, &s, x)) && search_fill(v, ret, x, from);
}
