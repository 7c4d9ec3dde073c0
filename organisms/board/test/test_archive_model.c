/* test_archive_model.c - random work on a board with an archive, and on one that keeps everything.
 *
 * A client that restores on demand must not be able to tell the two apart, whenever hosts report.
 */
#include "test_archive.h"

#include "board/state.h"
#include "kit/numbers.h"

#include <stdlib.h>

#define TASKS 110u
#define STEPS 420u
#define AUTHORS 3u

struct run {
    struct bed archiving, model;
    struct mk_id ids[TASKS], random;
    const struct mk_key *posters[TASKS];
    unsigned n, restored;
};

static unsigned below(struct run *r, unsigned n)
{
    r->random = mk_hash(MK_ID_BYTES(&r->random));
    return (unsigned)(r->random.b[0] << 8 | r->random.b[1]) % n;
}

static const struct mk_key *any_author(struct run *r)
{
    return &r->model.t->members[below(r, AUTHORS)];
}

static int send_both(struct run *r, const struct mk_key *by, const struct mk_id *task,
                     struct board_command c)
{
    const int expected = bed_send(&r->model, by, c);
    int rv = bed_send(&r->archiving, by, c);

    if (bed_refused_with(&r->archiving, BOARD_ARCHIVED)) {
        assert_int_equal(bed_restore(&r->archiving, task), 0);
        rv = bed_send(&r->archiving, by, c);
        r->restored++;
    }
    assert_int_equal(rv, expected);
    assert_true(mk_str_eq(r->archiving.t->outcome.rule, r->model.t->outcome.rule));
    return rv;
}

/* --- steps; only later tasks wait for earlier ones, so there is no cycle -----------------------
 */

static void import(struct run *r, unsigned i)
{
    static const enum board_stage_tag stages[] = {board_stage_Done, board_stage_Done,
                                                  board_stage_Done, board_stage_Cancelled,
                                                  board_stage_Open};
    const struct mk_key *by = i < r->n ? r->posters[i] : any_author(r);
    const enum board_stage_tag stage = stages[below(r, MK_COUNT(stages))];
    const struct board_import_item item = {
        .u.task = {{i, .text = TEXT("work"),
                    .fields.after = {&r->ids[below(r, i + (i == 0))], i > 0 && below(r, 3) == 0}},
                   {mk_str_of(mk_arena_printf(&r->model.t->arena, "bd-%u", i))},
                   {stage},
                   MK_BYTES("result", stage == board_stage_Open ? 0 : 6)}};

    r->posters[i] = by;
    r->ids[i] = society_posted_id("task|", &r->model.t->example.start.deployment, &by->peer, i);
    r->n = mk_max(r->n, i + 1);
    assert_int_equal(send_both(r, by, NULL, COMMAND(Import, import, {&item, 1})), 0);
    assert_true(mk_bytes_eq(r->archiving.t->outcome.answer, r->model.t->outcome.answer));
}

static void finish(struct run *r, const struct mk_id *id)
{
    const struct mk_key *worker = &r->model.t->stranger;

    if (send_both(r, worker, id, COMMAND(Claim, claim, *id)) == 0)
        send_both(r, worker, id,
                  COMMAND(Done, done, *id, bed_task(&r->model, id).task.fence, TEXT("again")));
}

static void change(struct run *r)
{
    const struct mk_key *admin = &r->model.t->operator_;
    const unsigned i = below(r, r->n), later = i + below(r, r->n - i), what = below(r, 16);
    const struct mk_id *id = &r->ids[i];

    if (what < 2)
        send_both(r, any_author(r), id, COMMAND(Update, update, *id, .note = TEXT("note")));
    else if (what < 4)
        send_both(r, admin, id,
                  COMMAND(Conclude, conclude, *id, .cause = {true, {board_cause_Redo}}));
    else if (what < 5)
        send_both(r, admin, id, COMMAND(Cancel, cancel, *id, MK_STR("no need")));
    else if (what < 8)
        send_both(r, admin, id,
                  COMMAND(Update, update, *id, .set = BOARD_SET_PARENT,
                          .fields.parent = {later != i, r->ids[later]}));
    else if (what < 10)
        send_both(r, admin, &r->ids[later],
                  COMMAND(Update, update, r->ids[later], .set = BOARD_SET_AFTER,
                          .fields.after = {id, later != i}));
    else if (what < 11)
        send_both(r, admin, NULL,
                  COMMAND(Transfer, transfer, any_author(r)->peer, any_author(r)->peer));
    else if (what < 12)
        import(r, i);
    else
        finish(r, id);
}

/* --- checks ----------------------------------------------------------------------------------- */

static bool is_on_board(struct run *r, const struct mk_id *id)
{
    return bed_get(&r->archiving, BOARD_TASKS, id) != NULL;
}

static bool has_alias(struct run *r, const struct board_archived *task)
{
    const struct board_page_key key = board_sources_key(task->detail.source.v.id);
    const struct board_sources_page *page = bed_get(&r->archiving, BOARD_SOURCES, &key);
    struct mk_id start;

    for (size_t i = 0;
         page != NULL && board_sources_next(page, &i, &start, task->detail.source.v.id);)
        if (memcmp(&start, &task->card.id, BOARD_ALIAS_BYTES) == 0)
            return true;
    return false;
}

static void check_task(struct run *r, const struct mk_id *id)
{
    struct board_archived is = bed_task(&r->archiving, id), should = bed_task(&r->model, id);
    struct mk_arena *a = &r->model.t->arena;

    assert_true(has_alias(r, &is) != is_on_board(r, id));
    if (!is_on_board(r, id)) /* these are worked out when it comes back */
        is.card.waiting = is.card.stuck = should.card.waiting = should.card.stuck = 0;
    assert_true(mk_bytes_eq(mk_encode_in(a, &board_archived_type, &is),
                            mk_encode_in(a, &board_archived_type, &should)));
    for (uint32_t tag = board_query_Outcome; is_on_board(r, id) && tag <= board_query_Texts;
         tag += 2) {
        const struct mk_bytes query =
            mk_encode_in(a, &board_query_type, &(struct board_query){tag, .u.texts = {*id}});
        struct mk_buf x = {0}, y = {0};

        assert_int_equal(twins_query(r->archiving.t, query, &x), 0);
        assert_int_equal(twins_query(r->model.t, query, &y), 0);
        assert_true(mk_bytes_eq(mk_arena_keep_bytes(a, &x), mk_arena_keep_bytes(a, &y)));
    }
}

/* The list of done tasks is the model's without the archived ones, which the tally counts. */
static void check_list(struct run *r, const struct mk_peer *author)
{
    const struct board_tally is = board_tally_of(twins_surfaces(r->archiving.t), author);
    const struct board_tally should = board_tally_of(twins_surfaces(r->model.t), author);
    const struct board_archive_tally archived = bed_tally(&r->archiving, author);
    struct mk_opt_id at = {is.done > 0, is.newest};
    unsigned cancelled = 0;

    assert_int_equal(is.done + archived.done, should.done);
    for (struct mk_opt_id next = {should.done > 0, should.newest}; next.some;) {
        const struct board_card *card = bed_get(&r->model, BOARD_FINISHED, &next.v);
        const struct board_card *own = bed_get(&r->archiving, BOARD_FINISHED, &next.v);

        if (own != NULL) {
            assert_true(at.some && mk_id_eq(&at.v, &next.v));
            at = author == &everybody ? own->older : own->older_own;
        }
        next = author == &everybody ? card->older : card->older_own;
    }
    assert_true(!at.some || !is_on_board(r, &at.v));
    for (unsigned i = 0; i < r->n; i++) {
        const struct board_card *card = bed_get(&r->model, BOARD_BACKLOG, &r->ids[i]);

        cancelled += card != NULL && !is_on_board(r, &card->id) &&
                     (author == &everybody || mk_peer_eq(&card->author, author));
    }
    assert_int_equal(archived.cancelled, cancelled);
}

/* A walk through the segments meets each archived task once. Returns how many bytes of history the
 * records have. */
static uint64_t check_segments(struct run *r)
{
    struct bed *b = &r->archiving;
    const struct board_archive_tally all = bed_tally(b, &everybody);
    uint64_t history = 0;
    unsigned met = 0;

    for (uint32_t number = 0; number < all.segments; number++) {
        const struct board_segment *segment = bed_get(b, BOARD_SEGMENTS, &number);
        const struct mk_bytes file = bed_file(b, segment);
        struct mk_reader rest = {file.p, file.n};
        const unsigned before = met;
        struct board_archived task;
        struct mk_bytes record;

        for (unsigned i = 0; board_segment_next(&rest, &record); i++) {
            if (board_segment_is_superseded(segment, i))
                continue;
            assert_int_equal(board_archived_decode(&task, record, &b->t->arena, NULL), 0);
            assert_int_equal(bed_place(b, &task.card.id, task.card.name_bytes).segment, number);
            history += board_timeline_bytes(twins_surfaces(r->model.t), &task.detail);
            met++;
        }
        assert_int_equal(met - before, segment->done + segment->cancelled);
    }
    assert_int_equal(met, all.done + all.cancelled);
    assert_int_equal(met + mk_map_count(twins_surfaces(b->t), BOARD_TASKS), r->n);
    return history;
}

static uint64_t history_bytes(struct bed *b)
{
    return board_machine_of(mk_machine_innermost(mk_state_machine(b->t->plain)))
        ->keeping.history_bytes;
}

static void check(struct run *r)
{
    for (unsigned i = 0; i < r->n; i++)
        check_task(r, &r->ids[i]);
    check_list(r, &everybody);
    for (unsigned i = 0; i < AUTHORS; i++)
        check_list(r, &r->model.t->members[i].peer);
    assert_int_equal(history_bytes(&r->archiving) + check_segments(r), history_bytes(&r->model));
}

static void play(uint8_t seed)
{
    struct run r = {bed_open(SMALL_BOARD), bed_open(SMALL_BOARD), .random = {{seed}}};
    const unsigned begins = 20u * (seed % 4);
    const struct board_archive *x;

    print_message("# seed %u\n", seed);
    for (unsigned step = 0; step < STEPS; step++) {
        if (step == begins)
            bed_begin_archive(&r.archiving);
        if (step < 50 || (r.n < TASKS && below(&r, 4) == 0))
            import(&r, r.n);
        else
            change(&r);
        if (step > begins && below(&r, 3) == 0)
            assert_int_equal(bed_store_as(&r.archiving, any_author(&r)), 0);
        if (step % 20 == 0)
            check(&r);
    }
    bed_settle(&r.archiving);
    check(&r);
    x = bed_archive(&r.archiving);
    assert_true(r.restored > 20 && x->done.n + x->cancelled.n <= KEPT + 1);
    assert_int_equal(x->done.n, mk_map_count(twins_surfaces(r.archiving.t), BOARD_FINISHED));
    assert_true(bed_close(&r.archiving) && bed_close(&r.model));
}

static void test_the_archive_changes_nothing_for_a_client(void **state)
{
    const char *setting = getenv("BOARD_SEEDS"); /* each takes seconds */
    uint64_t seeds = 1;

    (void)state;
    if (setting != NULL)
        assert_int_equal(mk_str_u64(&seeds, mk_str_of(setting), UINT8_MAX), 0);
    for (uint64_t seed = 1; seed <= seeds; seed++)
        play((uint8_t)seed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_archive_changes_nothing_for_a_client)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
