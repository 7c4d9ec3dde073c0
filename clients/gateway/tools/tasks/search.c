/* search.c - finds the tasks that contain all words of a query (tasks.h).
 *
 * It scans the certified maps in place and keeps no index. An entry is decoded only if its bytes
 * contain a word. A task's words may be spread over its text, tags, notes, results and imported id.
 */
#include "board/words.h"
#include "gateway/tools/tasks/tasks.h"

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

/* The same for the parts of an entry that people wrote, rather than its ids and numbers. */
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
        if (e.record.kind.tag != board_kind_Edited && e.record.kind.tag != board_kind_Imported)
            found = search_in(s, words, e.record.text);
    } else if (s->surface == BOARD_DETAILS) {
        if (e.detail.source.some)
            found = search_in(s, words, mk_str_bytes(e.detail.source.v.id));
    } else {
        found = search_in(s, words, mk_str_bytes(e.card.title));
        for (size_t i = 0; i < e.card.tags.n; i++)
            found |= search_in(s, words, mk_str_bytes(e.card.tags.v[i]));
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
    return (a->posted < b->posted) - (a->posted > b->posted);
}

/* Counts and ranks a task that has all words. False: the filter excludes it. */
static bool search_admit(const struct search *s, struct board_copy copy,
                         const struct board_filter *f, struct hit *io, size_t *io_counts)
{
    const struct board_card *card;
    struct mk_arena arena = {0};
    bool admitted = false;

    copy.arena = &arena;
    if (board_copy_find(&copy, &card, &io->task, sizeof io->task) == 0 &&
        board_filter_passes(&copy, f, card)) {
        const enum board_stage_tag stage = board_stage_at(card, copy.now_ms);
        const bool in_title = search_in(s, s->all, mk_str_bytes(card->title)) == s->all;

        io_counts[stage]++;
        io->rank = (in_title ? 0u : 2u) + (stage >= board_stage_Done);
        io->posted = card->posted;
        admitted = (f->stages & 1u << stage) != 0;
    }
    mk_arena_done(&arena);
    return admitted;
}

static void search_fill(const struct search *s, const struct board_copy *copy,
                        const struct board_filter *f, struct board_page *io, size_t from)
{
    struct hit *hits = (struct hit *)(void *)s->hits.p;
    const size_t n = s->hits.n / sizeof *hits;

    if (n == 0)
        return;
    mk_sort(hits, n, sizeof *hits, search_by_task);
    for (size_t i = 0; i < n; i++) {
        if (i + 1 < n && mk_id_eq(&hits[i].task, &hits[i + 1].task))
            hits[i + 1].words |= hits[i].words;
        else if (hits[i].words == s->all && search_admit(s, *copy, f, &hits[i], io->counts))
            hits[io->total++] = hits[i];
    }
    mk_sort(hits, io->total, sizeof *hits, search_by_rank);
    for (; from < io->total && io->n < f->limit; from++)
        io->n += board_copy_find(copy, &io->cards[io->n], &hits[from].task, sizeof hits->task) == 0;
    if (from < io->total)
        io->next = mk_arena_printf(copy->arena, "%zu", from);
}

bool door_board_search(struct door_board *v, struct board_page *ret, const struct board_filter *f)
{
    const struct door_surface *maps[MK_COUNT(searched)];
    struct search s = {0};
    uint64_t from = 0;
    bool loaded = true;

    if (!door_board_need_details(v, "query"))
        return false;
    s.n = board_words_split(s.words, WORDS_MAX, f->query);
    s.all = (1u << s.n) - 1;
    if (s.n == 0)
        return door_fail(v->call, "argument", "query: 1 to %u words, each of at most %u bytes",
                         WORDS_MAX, BOARD_WORD_MAX);
    if (f->after.n > 0 && mk_str_u64(&from, f->after, UINT32_MAX) != 0)
        return door_fail(v->call, "argument", "after: `next` of the last answer");
    for (size_t i = 0; i < MK_COUNT(searched); i++) {
        maps[i] = door_board_need(v, searched[i]);
        loaded &= maps[i] != NULL;
    }
    if (!loaded)
        return false;
    for (size_t i = 0; i < MK_COUNT(searched); i++) {
        s.surface = searched[i];
        mk_archive_diff(NULL, door_present(maps[i]), search_visit, &s);
    }
    *ret = (struct board_page){mk_arena_take(v->copy.arena, f->limit * sizeof(struct board_card *)),
                               .counts_done = true};
    search_fill(&s, &v->copy, f, ret, from);
    mk_buf_done(&s.hits);
    return true;
}
