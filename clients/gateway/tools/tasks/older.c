/* older.c - lists of tasks that go on into the archive, newest first (archived.h).
 *
 * The board counts its archived tasks by author and state, so such a list reads only the segments
 * of its page. Any other filter takes a pass to count, which covers the recent tasks unless the
 * caller asks for all. */
#include "board/words.h"
#include "gateway/tools/tasks/archived.h"

/* The archive's part of one list. */
struct older_list {
    struct older_list *next;
    struct mk_id key; /* of the filter */
    struct door_scan scan;
    uint64_t from;       /* the first task of the page, by board_archive_order() */
    uint64_t following;  /* that of the next page, plus one; 0: there is none */
    size_t room;         /* for tasks on the page */
    struct mk_buf tasks; /* their ids */
    size_t counts[BOARD_STAGES];
    size_t unseen; /* tasks that the filter can still let through */

    /* Lent for the step. */
    const struct board_filter *filter;
    const struct door_task_test *test;
    struct board_word tag;
    bool counts_itself;
};

struct older_state {
    struct older_list *first; /* the owner's page makes several lists in one call */
};

static void older_state_done(void *arg)
{
    struct older_state *s = arg;

    while (s->first != NULL) {
        struct older_list *l = s->first;

        s->first = l->next;
        mk_buf_done(&l->tasks);
        mk_free(l);
    }
}

DOOR_CALL_STATE(older_state, older_state_done)

/* --- the pass --------------------------------------------------------------------------------- */

static bool older_visit(void *arg, const struct door_scanned *x)
{
    struct older_list *l = arg;
    const uint64_t order = board_archive_order(x->segment, x->position);
    struct mk_arena arena = {0};
    struct board_archived r;

    if ((l->tag.n == 0 || board_word_occurs(&l->tag, x->bytes)) &&
        door_scanned_decode(&r, x, &arena) && board_archived_passes(l->filter, &r) &&
        (l->test == NULL || l->test->passes(l->test->arg, &r))) {
        const bool listed = (l->filter->stages & 1u << r.card.stage.tag) != 0 && order <= l->from;

        l->counts[r.card.stage.tag]++;
        l->unseen--;
        if (listed && l->tasks.n / sizeof r.card.id < l->room)
            mk_buf_put(&l->tasks, &r.card.id, sizeof r.card.id);
        else if (listed && l->following == 0)
            l->following = order + 1;
    }
    mk_arena_done(&arena);
    return l->unseen > 0 && (l->counts_itself || l->following == 0);
}

/* A parent says how many children it has, so the pass can end with the last. */
static size_t older_most(const struct door_board *v, const struct board_page *board,
                         const struct board_filter *f)
{
    size_t seen = 0;

    if (f->parent == NULL || board_copy_detail(&v->copy, f->parent).version == 0)
        return SIZE_MAX;
    for (unsigned i = 0; i < BOARD_STAGES; i++)
        seen += board->counts[i];
    return mk_sub_sat(board_copy_detail(&v->copy, f->parent).children, seen);
}

/* A call's lists differ in their stages, their parent, or their page. */
static struct older_list *older_list_for(const struct door_board *v, const struct board_page *board,
                                         const struct board_filter *f, uint64_t from)
{
    const uint64_t numbers[] = {f->stages, f->limit - board->n, from, board->next != NULL};
    const struct mk_bytes parts[] = {MK_BYTES(numbers, sizeof numbers), mk_str_bytes(f->tag),
                                     MK_ID_BYTES(f->parent != NULL ? f->parent : &MK_ZERO_ID)};
    const struct mk_id key = mk_hash_many(parts, MK_COUNT(parts));
    struct older_list **at = &older_state(v->call)->first;

    while (*at != NULL && !mk_id_eq(&(*at)->key, &key))
        at = &(*at)->next;
    if (*at == NULL) {
        *at = mk_alloc(sizeof **at);
        **at = (struct older_list){.key = key,
                                   .from = from,
                                   .room = board->next != NULL ? 0 : f->limit - board->n,
                                   .unseen = older_most(v, board, f)};
    }
    return *at;
}

static int older_scan(const struct door_board *v, struct older_list *l, uint32_t segments)
{
    const struct board_filter *f = l->filter;
    const struct door_scanner how = {older_visit,
                                     l,
                                     l->counts_itself ? BOARD_ENDED : f->stages,
                                     f->author,
                                     !l->counts_itself || f->whole_archive,
                                     l->counts_itself};

    if (!board_word_init(&l->tag, f->tag))
        l->tag.n = 0;
    if (!l->scan.begun && !l->counts_itself && l->from < board_archive_order(segments, 0)) {
        const uint32_t end = (uint32_t)(l->from / BOARD_SEGMENT_TASKS) + 1;

        l->scan = (struct door_scan){true, .top = end, .end = end,
                                     .skipped = (unsigned)(l->from % BOARD_SEGMENT_TASKS) + 1,
                                     .bounded = true};
    }
    return l->unseen > 0 ? door_scan_archive(v, &l->scan, &how) : 0;
}

/* --- pages ------------------------------------------------------------------------------------ */

int door_page_add_tasks(const struct door_board *v, struct board_page *io, struct mk_ids tasks)
{
    int result = 0;

    for (size_t i = 0; i < tasks.n && v->call->result == NULL; i++) {
        const int rv = door_task_find_mentioned(v, &io->cards[io->n], &tasks.v[i]);

        io->n += rv == 0;
        io->unavailable += rv == MK_ENOTFOUND;
        if (rv != 0 && rv != MK_ENOTFOUND)
            result = rv;
    }
    return result;
}

static void older_add_counts(struct board_page *io, const struct board_filter *f, size_t done,
                             size_t cancelled)
{
    io->counts[board_stage_Done] += done;
    io->counts[board_stage_Cancelled] += cancelled;
    io->total += ((f->stages & BOARD_STAGE(Done)) != 0 ? done : 0) +
                 ((f->stages & BOARD_STAGE(Cancelled)) != 0 ? cancelled : 0);
}

static int older_fill(struct door_board *v, struct board_page *io, struct older_list *l,
                      uint32_t segments)
{
    const int rv = older_scan(v, l, segments);

    if (rv != 0)
        return rv;
    if (l->counts_itself)
        older_add_counts(io, l->filter, l->counts[board_stage_Done],
                         l->counts[board_stage_Cancelled]);
    io->left_out = l->scan.left_out;
    io->unavailable = l->unseen > 0 ? l->scan.unavailable : 0;
    if (io->next == NULL && l->following > 0)
        io->next = board_archive_cursor(l->following - 1, &v->call->arena);
    return door_page_add_tasks(
        v, io, (struct mk_ids){(const void *)l->tasks.p, l->tasks.n / sizeof(struct mk_id)});
}

int door_page_add_archive(struct door_board *v, struct board_page *io, const struct board_filter *f,
                          const struct door_task_test *test)
{
    const bool tallied = f->tag.n == 0 && !board_filter_reads_details(f) && test == NULL;
    struct board_archive_tally all, own;
    const int waits = door_archived_tally(v, &all, NULL) | door_archived_tally(v, &own, f->author);
    const size_t listed = (size_t)((f->stages & BOARD_STAGE(Done)) != 0 ? own.done : 0) +
                          ((f->stages & BOARD_STAGE(Cancelled)) != 0 ? own.cancelled : 0);
    uint64_t from = UINT64_MAX;
    struct older_list *l;

    if (board_is_archive_cursor(f->after) && !board_parse_archive_cursor(&from, f->after))
        return MK_EINVALID;
    if (waits != 0)
        return MK_ESTALE;
    if (f->worker != NULL || all.segments == 0)
        return 0;
    if (tallied)
        older_add_counts(io, f, own.done, own.cancelled);
    else if (listed == 0 && own.cancelled > 0) /* only a pass would make this count true */
        io->counts[board_stage_Cancelled] = 0;
    if (!tallied && listed == 0 && own.done > 0)
        io->counts_done = false;
    if (listed == 0 || (tallied && io->next != NULL))
        return 0;
    if (tallied && io->n == f->limit) {
        io->next = board_archive_cursor(board_archive_order(all.segments, 0) - 1, &v->call->arena);
        return 0;
    }
    l = older_list_for(v, io, f, from);
    l->filter = f;
    l->test = test;
    l->counts_itself = !tallied;
    return older_fill(v, io, l, all.segments);
}

int door_list_with_archive(struct door_board *v, struct board_page *ret,
                           const struct board_filter *f)
{
    struct board_filter on_board = *f, in_archive = *f;
    struct board_place place;
    struct mk_id next_done;
    int rv;

    /* So that this look-up travels with those of the board. */
    door_archived_tally(v, &(struct board_archive_tally){0}, NULL);
    if (board_is_archive_cursor(f->after))
        on_board.after = mk_str_of(mk_arena_hex(&v->call->arena, MK_ZERO_ID.b, sizeof next_done.b));
    rv = board_copy_list(&v->copy, ret, &on_board);
    /* The task that the last page has named as the next may have been archived since. */
    if (rv == 0 && ret->n == 0 && mk_id_unhex(&next_done, f->after) == 0) {
        rv = door_archived_locate(v, &place, &next_done, sizeof next_done);
        if (rv == 0)
            in_archive.after = mk_str_of(board_archive_cursor(
                board_archive_order(place.segment, place.position), &v->call->arena));
        rv = rv == MK_ENOTFOUND ? 0 : rv;
    }
    return rv == 0 ? door_page_add_archive(v, ret, &in_archive, NULL) : rv;
}

void door_page_put_omissions(json_t *io, const struct board_page *page)
{
    struct mk_buf note = {0};

    if (page->left_out > 0) {
        web_set_number(io, "left_out", page->left_out);
        mk_buf_printf(
            &note,
            "The %zu oldest archived tasks were not searched. To include them, call again "
            "with `archive` true.",
            page->left_out);
    }
    if (page->unavailable > 0) {
        web_set_number(io, "unavailable", page->unavailable);
        mk_buf_printf(&note,
                      "%s%zu archived tasks could not be read, because no host that answers has "
                      "their file. Tell your owner.",
                      note.n > 0 ? " " : "", page->unavailable);
    }
    if (note.n > 0)
        json_object_set_new(io, "note", web_json_string(&note));
}
