/* test_withholding.c - the rule of withholding.h, on the board and on a reader's copy, against a
 * plain model. */
#include "test_archive.h"

#include "board/listing.h"
#include "board/state.h"
#include "kit/numbers.h"

#define TASKS 10u
#define DEEP BOARD_OPEN_MAX

static struct bed bed;
static uint64_t nonce, seed;

static int setup(void **state)
{
    (void)state;
    bed = bed_open(SMALL_BOARD);
    bed_begin_archive(&bed);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return !bed_close(&bed);
}

#define send(...) bed_send(&bed, &bed.t->stranger, COMMAND(__VA_ARGS__))
#define accepted(...) assert_int_equal(send(__VA_ARGS__), 0)

static struct mk_id last_id(void)
{
    return society_posted_id("task|", &bed.t->example.start.deployment, &bed.t->stranger.peer,
                             nonce);
}

static struct mk_id post(struct board_fields fields)
{
    accepted(Create, create, ++nonce, .text = TEXT("work"), .fields = fields);
    return last_id();
}
#define POST(...) post((struct board_fields){__VA_ARGS__})

static const struct board_machine *board(void)
{
    return board_machine_of(mk_state_machine(bed.t->plain));
}

static int copy_get(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret)
{
    return mk_map_get(twins_surfaces(arg), surface, key, ret);
}

/* The board and a reader must agree. */
static bool is_withheld(struct mk_id task)
{
    const bool on_board =
        board_offers_withholding(board(), twins_surfaces(bed.t), &task).until_ms != 0;
    struct board_copy copy = {NULL, 0, bed.t->now_ms, copy_get, bed.t, &bed.t->arena};

    copy.family = board_copy_family(&copy);
    assert_int_equal(board_copy_withholding(&copy, board_card_of(board(), &task)).until_ms != 0,
                     on_board);
    return on_board;
}

static struct board_counts counts(struct board_match match)
{
    return board_offers_count(board(), twins_surfaces(bed.t), &bed.t->members[0].peer, &match)
        .counts;
}

/* The tag for so many days from now. */
static struct mk_str deferred_for(unsigned days)
{
    char date[MK_DATE_TEXT];

    mk_date_text((bed.t->now_ms + days * COA_DAY_MS) / 1000, date);
    return mk_str_of(mk_arena_printf(&bed.t->arena, "deferred:%.10s", date));
}

/* --- examples --------------------------------------------------------------------------------- */

static void test_dates(void **state)
{
    static const char *const malformed[] = {
        "deferred:",           "deferred:soon",        "deferred:2027-02-29",
        "deferred:2100-02-29", "deferred:2027-13-01",  "deferred:2027-1-1",
        "deferred:2027-01-00", "deferred: 2027-01-01", "deferred:2027-01-01T00:00:00Z"};
    char date[MK_DATE_TEXT];
    uint64_t ms;

    (void)state;
    for (uint64_t day = 0; day < 2932897; day += day < 50000 ? 1 : 97) {
        mk_date_text(day * COA_DAY_MS / 1000, date);
        assert_true(board_parse_day(&ms, (struct mk_str){date, 10}) && ms == day * COA_DAY_MS);
    }
    for (size_t i = 0; i < MK_COUNT(malformed); i++) {
        const struct mk_str tag = mk_str_of(malformed[i]);

        assert_true(board_tag_has_bad_date(tag));
        assert_true(board_postponed_until((struct board_tags){&tag, 1}) == UINT64_MAX);
    }
    assert_true(board_tag_postpones(MK_STR("Deferred")));
    assert_false(board_tag_postpones(MK_STR("deferred-loading")));
}

static void test_a_date_that_passes_leaves_one_trace(void **state)
{
    const struct mk_str tag = deferred_for(2);
    const struct mk_id epic = POST(.tags = {&tag, 1}), task = POST(.parent = {true, epic});
    const uint64_t traces = mk_surface_index(twins_surfaces(bed.t), BOARD_TRACES);
    const uint64_t due_ms = (bed.t->now_ms / COA_DAY_MS + 2) * COA_DAY_MS;

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        twins_advance(bed.t, 1000);
    assert_true(mk_state_waits_for(bed.t->plain) == due_ms);
    twins_advance(bed.t, due_ms - 1 - bed.t->now_ms);
    assert_true(is_withheld(task));
    twins_advance(bed.t, 1);
    assert_false(is_withheld(task));
    twins_advance(bed.t, COA_DAY_MS);
    assert_int_equal(mk_surface_index(twins_surfaces(bed.t), BOARD_TRACES), traces + 1);
    assert_true(mk_state_waits_for(bed.t->plain) == UINT64_MAX);
}

static void test_an_archived_epic_that_was_cancelled_stops_its_subtasks(void **state)
{
    const struct mk_id cancelled = POST(0), done = POST(0);
    struct mk_id stopped;

    (void)state;
    accepted(Cancel, cancel, cancelled);
    accepted(Close, close, done);
    for (unsigned i = 0; i < KEPT + 2; i++)
        accepted(Close, close, POST(0));
    bed_settle(&bed);
    assert_true(bed_get(&bed, BOARD_TASKS, &cancelled) == NULL);
    stopped = POST(.parent = {true, cancelled});
    assert_true(is_withheld(stopped));
    assert_false(is_withheld(POST(.parent = {true, done})));
    assert_int_equal(bed_restore(&bed, &cancelled), 0);
    assert_true(is_withheld(stopped));
    accepted(Conclude, conclude, cancelled, .cause = {true, {board_cause_Redo}});
    assert_false(is_withheld(stopped));
}

static void test_a_postponed_task_does_not_expire(void **state)
{
    struct mk_id wanted, epic, subtask;
    struct mk_str tag;

    assert_int_equal(teardown(state), 0);
    bed.t = twins_open(&board_service, SMALL_BOARD); /* with time limits */
    twins_advance(bed.t, 1000);
    tag = deferred_for(60);
    wanted = POST(0);
    epic = POST(.tags = {&tag, 1});
    subtask = POST(.parent = {true, epic});
    for (unsigned day = 0; day < 32; day++)
        twins_advance(bed.t, COA_DAY_MS);
    assert_int_equal(board_card_of(board(), &wanted)->stage.tag, board_stage_Failed);
    assert_int_equal(board_card_of(board(), &epic)->stage.tag, board_stage_Open);
    assert_int_equal(board_card_of(board(), &subtask)->stage.tag, board_stage_Open);
}

static void test_tasks_of_other_repositories_are_passed_over(void **state)
{
    const struct mk_str tags[] = {MK_STR("Repo:other"), MK_STR("repo:OURS")};
    const struct board_match match = {.repository = MK_STR("repo:ours")};
    const struct mk_id other = POST(.tags = {tags, 1});
    const struct mk_id wanted[] = {POST(1, .tags = {tags, 2}), POST(2)};

    (void)state;
    for (unsigned i = 0; i < MK_COUNT(wanted); i++) {
        accepted(ClaimNext, claim_next, i, .match = match);
        assert_int_equal(board_card_of(board(), &wanted[i])->stage.tag, board_stage_Held);
    }
    assert_int_equal(counts(match).elsewhere, 1);
    accepted(ClaimNext, claim_next, 9);
    assert_int_equal(board_card_of(board(), &other)->stage.tag, board_stage_Held);
}

static struct mk_id numbered(uint32_t i)
{
    struct mk_id id = {{0}};

    memcpy(id.b, &i, sizeof i);
    return id;
}

/* Each task is the parent of the next and waits for the last. The first is cancelled, or with an
 * argument the child of the last. */
static int read_chain(const void *is_cycle, struct board_relative *io, const struct mk_id *task)
{
    uint32_t i;

    memcpy(&i, task->b, sizeof i);
    io->parent = (struct mk_opt_id){i > 0 || is_cycle != NULL, numbered((i + DEEP - 1) % DEEP)};
    io->cancelled = i == 0;
    io->blockers[0] = numbered(DEEP - 1);
    io->n_blockers = i > 0 && i < DEEP - 1;
    return 0;
}

static void test_the_deepest_tree_is_read_once(void **state)
{
    struct mk_arena arena = {0};
    struct board_family family = {read_chain, NULL, &arena}, cycle = {read_chain, &arena, &arena};

    (void)state;
    for (uint32_t i = DEEP; i > 0; i--) {
        const struct mk_id id = numbered(i - 1);

        assert_int_equal(board_family_stop(&family, &id).stop, BOARD_STOP_CANCELLED);
    }
    assert_int_equal(family.n, DEEP);
    assert_true(board_family_stop(&cycle, &MK_ZERO_ID).until_ms == UINT64_MAX);
    mk_arena_done(&arena);
}

/* --- the model -------------------------------------------------------------------------------- */

static struct mk_opt_id model_parent(struct mk_id task)
{
    return board_detail_of(board(), &task)->parent;
}

static bool model_descends(struct mk_id task, struct mk_id epic)
{
    for (struct mk_opt_id x = model_parent(task); x.some; x = model_parent(x.v))
        if (mk_id_eq(&x.v, &epic))
            return true;
    return false;
}

/* The blockers of a blocked task that are not done. */
static size_t model_blockers(struct mk_id ret[BOARD_AFTER_MAX], struct mk_id task)
{
    const struct board_card *card = board_card_of(board(), &task);
    size_t n = 0;

    for (size_t i = 0; card != NULL && card->stage.tag == board_stage_Blocked && i < card->after.n;
         i++)
        if (board_card_of(board(), &card->after.v[i]) != NULL)
            ret[n++] = card->after.v[i];
    return n;
}

/* Dates in this form compare as texts. */
static bool model_is_postponed(struct mk_id task)
{
    const struct board_card *card = board_card_of(board(), &task);
    const struct mk_str today = deferred_for(0);

    for (size_t i = 0; card != NULL && i < card->tags.n; i++) {
        const struct mk_str tag = card->tags.v[i];

        if (tag.n == today.n ? memcmp(tag.p, today.p, tag.n) > 0 : !mk_str_is(tag, "bug"))
            return true;
    }
    return false;
}

static bool model_stops(struct mk_id epic, unsigned io_seen[3])
{
    struct mk_id blockers[BOARD_AFTER_MAX], next[BOARD_AFTER_MAX];
    bool blocked = false;

    for (size_t i = model_blockers(blockers, epic); i-- > 0;) {
        bool own = model_descends(blockers[i], epic);

        io_seen[0] += own;
        for (size_t k = model_blockers(next, blockers[i]); k-- > 0 && !own;)
            io_seen[1] += own = model_descends(next[k], epic);
        blocked |= !own;
    }
    io_seen[2] += blocked;
    return blocked || model_is_postponed(epic) ||
           coa_table_find(&board()->cancelled, &epic) != NULL;
}

static unsigned choose(unsigned n)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(seed >> 33) % n;
}

static void change_something(const struct mk_id tasks[TASKS])
{
    const struct mk_str tags[] = {MK_STR("bug"),          MK_STR("bug"),   MK_STR("DEFERRED"),
                                  MK_STR("deferred:bad"), deferred_for(0), deferred_for(1),
                                  deferred_for(2)};
    const struct mk_id task = tasks[choose(TASKS)];
    const struct mk_id others[] = {tasks[choose(TASKS)], tasks[choose(TASKS)]};
    const struct board_fields fields = {.parent = {choose(8) > 0, others[0]},
                                        .after = {others, choose(3)},
                                        .tags = {&tags[choose(MK_COUNT(tags) - 1)], choose(3)}};
    const uint16_t sets[] = {BOARD_SET_PARENT, BOARD_SET_PARENT, BOARD_SET_PARENT, BOARD_SET_AFTER,
                             BOARD_SET_AFTER,  BOARD_SET_AFTER,  BOARD_SET_TAGS};
    const unsigned kind = choose(13);

    if (kind < MK_COUNT(sets))
        send(Update, update, task, .set = sets[kind], .fields = fields);
    else if (kind == 7)
        send(Cancel, cancel, task);
    else if (kind == 8)
        send(Close, close, task);
    else if (kind < 12)
        send(Conclude, conclude, task, .cause = {true, {board_cause_Redo}});
    else
        twins_advance(bed.t, COA_DAY_MS);
}

static void test_the_rule_agrees_with_the_model(void **state)
{
    unsigned seen[3] = {0};

    for (uint64_t first = 1; first <= 6; first++) {
        struct mk_id tasks[TASKS];

        seed = first;
        assert_int_equal(teardown(state) | setup(state), 0);
        for (unsigned i = 0; i < TASKS; i++)
            tasks[i] = POST(0);
        for (unsigned step = 0; step < 150; step++) {
            unsigned withheld = 0;

            change_something(tasks);
            for (const struct mk_id *x = tasks; x < tasks + TASKS; x++) {
                bool expected = model_is_postponed(*x);

                if (board_has_ended(board(), x))
                    continue;
                for (struct mk_opt_id a = model_parent(*x); a.some; a = model_parent(a.v))
                    expected |= model_stops(a.v, seen);
                if (is_withheld(*x) != expected)
                    fail_msg("seed %u, step %u", (unsigned)first, step);
                withheld += expected && board_card_of(board(), x)->stage.tag == board_stage_Open;
            }
            assert_int_equal(counts((struct board_match){0}).withheld, withheld);
        }
    }
    assert_true(seen[0] > 0 && seen[1] > 0 && seen[2] > 0);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_dates),
        CASE(test_a_date_that_passes_leaves_one_trace),
        CASE(test_an_archived_epic_that_was_cancelled_stops_its_subtasks),
        CASE(test_a_postponed_task_does_not_expire),
        CASE(test_tasks_of_other_repositories_are_passed_over),
        cmocka_unit_test(test_the_deepest_tree_is_read_once),
        CASE(test_the_rule_agrees_with_the_model),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
