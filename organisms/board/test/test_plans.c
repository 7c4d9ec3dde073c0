/* test_plans.c - dependencies, review, timed claims, and the cards that show them. */
#include "unit.h"

#include "bed.h"
#include "board/listing.h"
#include "twins.h"

#define CONTENT                                                                              \
    "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\ntype = 'board'\nlease = " \
    "'5s'\nopen = 12\nattempts = 1\nkeep = '1h'\nexpire = '3d'\nreview = '20s'"

const char bed_content[] = CONTENT;

static struct mk_id plan(const struct mk_id *after, size_t n, bool review)
{
    static uint64_t nonce;

    expect("", author, Plan, plan, ++nonce, MK_BYTES(" work\nmore", 10), .after = {after, n},
           .review = review);
    return last.id;
}

static void finish(struct mk_id task)
{
    expect("", ann, Claim, claim, task);
    expect("", ann, Done, done, task, last.task.fence, MK_BYTES("ok", 2));
}

static int get(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret)
{
    (void)arg;
    return mk_map_get(twins_surfaces(t), surface, key, ret);
}

/* What a reader has; lent until the next command. */
static struct board_copy copy(struct mk_arena *a)
{
    const size_t n = mk_map_count(twins_surfaces(t), BOARD_BACKLOG);
    struct board_card *cards = mk_arena_take(a, (n + 1) * sizeof *cards);
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;

    for (size_t i = 0; mk_map_next(twins_surfaces(t), BOARD_BACKLOG, &cursor, &key, &value); i++)
        assert_int_equal(mk_decode(&cards[i], &board_card_type, value, a, NULL), 0);
    board_sort_cards(cards, n);
    return (struct board_copy){cards, n, 0, get, NULL, a};
}

static const struct board_card *card(struct mk_id task)
{
    const struct board_copy c = copy(&t->arena);
    const struct board_card *found;

    assert_int_equal(board_copy_find(&c, &found, &task, sizeof task), 0);
    return found;
}
#define assert_stage(task, Stage) assert_int_equal(card(task)->stage.tag, board_stage_##Stage)

static void test_a_task_is_ready_when_all_before_it_are_done(void **state)
{
    struct mk_id before[] = {plan(NULL, 0, false), plan(NULL, 0, false), {{0}}}, task;

    (void)state;
    expect("after", author, Plan, plan, 0, .after = {before, 3});
    before[2] = before[0];
    task = plan(before, 3, false);
    assert_false(board_claimable(&last.task, UINT64_MAX - 1)); /* for released readers too */
    finish(before[0]);
    expect("held", bob, Claim, claim, task);
    expect("held", author, Done, done, task, 0);
    assert_int_equal(card(task)->waiting, 2);
    finish(before[1]);
    assert_stage(task, Open);
    assert_stage(plan(before, 2, false), Open);
}

static void test_all_that_wait_for_a_failed_task_say_so_and_expire(void **state)
{
    const struct mk_id first = plan(NULL, 0, false), second = plan(&first, 1, false),
                       third = plan(&second, 1, false);

    (void)state;
    expect("", ann, Claim, claim, first);
    expect("", ann, Fail, fail, first, 1);
    assert_true(card(second)->stuck == 1 && card(third)->stuck == 1);
    expect("", author, Release, release, first);
    assert_true(card(second)->stuck == 0 && card(third)->stuck == 0);
    expect("", author, Cancel, cancel, first);
    assert_int_equal(card(plan(&third, 1, false))->stuck, 1);
    seconds(2);
    for (unsigned day = 0; day < 3; day++)
        twins_advance(t, 24ull * HOUR_MS);
    assert_stage(third, Failed);
    expect("", author, Release, release, third);
    assert_stage(third, Blocked);
}

static void test_a_result_is_sent_back_and_accepted(void **state)
{
    const struct mk_id task = plan(NULL, 0, true), next = plan(&task, 1, false);

    (void)state;
    expect("review", author, Accept, accept, task, 0);
    finish(task);
    assert_stage(task, Submitted);
    seconds(6);
    expect("done", bob, Claim, claim, task);
    expect("done", ann, Take, take, task, 5000);
    expect("author", ann, Accept, accept, task, 1);
    expect("", author, Redo, redo, task, 1, MK_STR("no"));
    assert_true(last.task.lapsed == 0 && !card(task)->result.some);
    finish(task);
    assert_true(mk_str_is(card(task)->redo, "no"));
    expect("review", author, Accept, accept, task, 1);
    assert_stage(next, Blocked);
    expect("", author, Accept, accept, task, 2);
    assert_true(mk_peer_eq(&last.task.state.u.done.by, &ann->peer));
    assert_stage(next, Open);
}

static void test_silence_accepts_but_not_by_a_jump_of_time(void **state)
{
    const struct mk_id task = plan(NULL, 0, true);

    (void)state;
    finish(task);
    twins_advance(t, HOUR_MS);
    seconds(18);
    assert_stage(task, Submitted);
    seconds(1);
    assert_stage(task, Done);
}

static void test_a_claim_lasts_as_long_as_it_says(void **state)
{
    const struct mk_id task = plan(NULL, 0, false);

    (void)state;
    expect("duration", ann, Take, take, task, 9ull * HOUR_MS);
    expect("", ann, Take, take, task, 20000);
    expect("", ann, Renew, renew, task, 1);
    seconds(19);
    expect("held", bob, Take, take, task, 1000);
    expect("", ann, Take, take, task, 3000);
    assert_int_equal(last.task.fence, 1);
    seconds(2);
    expect("held", bob, Claim, claim, task);
    seconds(5);
    expect("", ann, Submit, submit, task, 1, .attachments = {&task, 1});
    assert_int_equal(card(task)->result.v.attachments.n, 1);
}

static void test_tasks_of_revision_0_get_cards(void **state)
{
    struct mk_id tasks[3];

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        expect("", author, Post, post, i, MK_BYTES("old", 3));
        tasks[i] = last.id;
    }
    finish(tasks[0]);
    expect("", bob, Claim, claim, tasks[1]);
    expect("command", author, Plan, plan, 9);
    twins_revise(t);
    assert_true(card(tasks[0])->result.some && mk_str_is(card(tasks[0])->title, "old"));
    assert_true(board_is_worker(card(tasks[1]), &bob->peer));
    assert_int_equal(card(plan(tasks, 3, false))->waiting, 6);
}

static void test_a_name_stays_with_the_older_task(void **state)
{
    const struct board_card cards[] = {{.id = {{1, 2, 3, 4, 5}}, .name_bytes = 4},
                                       {.id = {{1, 2, 3, 4, 6}}, .name_bytes = 5}};
    const struct board_copy c = {cards, 2, .arena = &t->arena};
    static const char *const names[] = {"t-01020304", "t-0102030406", "010203040500"};
    const struct board_card *found;
    struct mk_id id;
    unsigned bytes;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(names); i++) {
        assert_true(board_name_parse(&id, &bytes, mk_str_of(names[i])));
        assert_int_equal(board_copy_find(&c, &found, &id, bytes), 0);
        assert_ptr_equal(found, &cards[i % 2]);
    }
    assert_false(board_name_parse(&id, &bytes, MK_STR("t-010203")));
    assert_false(board_name_parse(&id, &bytes, MK_STR("t-010203040")));
}

#define SEVENTY "1234567890123456789012345678901234567890123456789012345678901234567890"

static void test_a_title_is_whole_words_and_characters(void **state)
{
    static const char *const cases[][2] = {
        {"\n Fix it \r\nat once", "Fix it"},
        {"Refactor the JSON parser so that errors carry the name of their file and linenumbers",
         "Refactor the JSON parser so that errors carry the name of their file and…"},
        {SEVENTY "1234567890\nmore", SEVENTY "1234567890"},
        {SEVENTY "123456\xc3\xa9...", SEVENTY "123456…"},
        {"\xff", ""},
        {"", ""}};
    char room[BOARD_TITLE_MAX];

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++)
        assert_true(
            mk_str_is(board_title_of(mk_str_bytes(mk_str_of(cases[i][0])), room), cases[i][1]));
}

static void check_waiting(const struct board_copy *c, const struct board_card *one)
{
    for (size_t i = 0; i < one->after.n; i++) {
        const struct board_card *first = NULL;
        const bool waits = (one->waiting >> i & 1) != 0;
        bool hopeless = waits; /* if it is forgotten */

        if (board_copy_find(c, &first, &one->after.v[i], sizeof first->id) == 0) {
            assert_int_equal(waits, first->stage.tag != board_stage_Done);
            hopeless = first->stage.tag > board_stage_Done || first->stuck != 0;
        }
        assert_int_equal(one->stuck >> i & 1, hopeless);
    }
    if (one->stage.tag <= board_stage_Done)
        assert_int_equal(one->stage.tag == board_stage_Blocked, one->waiting != 0);
}

/* Small pages list each task of the map `tasks` once, in the state that it has there. */
static void check_cards(unsigned *io_stages)
{
    static const unsigned states[BOARD_STAGES] = {
        board_state_Open, board_state_Held,   board_state_Held,  board_state_Held,
        board_state_Done, board_state_Parked, board_state_Parked};
    struct mk_arena a = {0};
    const struct board_copy c = copy(&a);
    struct board_filter f = {BOARD_ANY_STAGE, .limit = 7};
    struct board_page page;
    size_t listed = 0, own = 0;

    do {
        assert_int_equal(board_copy_list(&c, &page, &f), 0);
        for (size_t i = 0; i < page.n; i++) {
            const struct board_card *one = page.cards[i];
            struct board_card plain;
            struct mk_bytes value;

            assert_int_equal(get(NULL, BOARD_TASKS, MK_ID_BYTES(&one->id), &value), 0);
            assert_true(board_card_of_task(&plain, MK_ID_BYTES(&one->id), value));
            assert_true(states[plain.stage.tag] == states[one->stage.tag] &&
                        plain.fence == one->fence);
            check_waiting(&c, one);
            *io_stages |= 1u << one->stage.tag;
            own += mk_peer_eq(&one->author, &ann->peer);
        }
        listed += page.n;
        f.after = mk_str_of(page.next != NULL ? page.next : "");
    } while (page.next != NULL);
    assert_true(listed == page.total && listed == mk_map_count(twins_surfaces(t), BOARD_TASKS));
    f = (struct board_filter){BOARD_ANY_STAGE, &ann->peer, .limit = 1000};
    assert_int_equal(board_copy_list(&c, &page, &f), 0);
    assert_true(page.n == own && page.total == own);
    mk_arena_done(&a);
}

static void test_any_commands_keep_the_cards_right(void **state)
{
    static const unsigned tags[] = {
        board_command_Plan,   board_command_Take,   board_command_Take,     board_command_Claim,
        board_command_Submit, board_command_Submit, board_command_Done,     board_command_Accept,
        board_command_Redo,   board_command_Fail,   board_command_GiveBack, board_command_Release,
        board_command_Cancel};
    struct mk_id tasks[6] = {{{0}}};
    uint32_t fences[MK_COUNT(tasks)] = {0};
    unsigned stages = 0;
    uint64_t x = 1;

    (void)state;
    for (unsigned step = 0; step < 3000; step++) {
        x = x * 6364136223846793005ull + 1442695040888963407ull;
        const size_t i = (x >> 40) % MK_COUNT(tasks);
        const struct mk_id after[] = {tasks[(x >> 48) % MK_COUNT(tasks)], tasks[i]};
        struct board_command c = {tags[(x >> 24) % MK_COUNT(tags)]};

        if (c.tag == board_command_Plan)
            c.u.plan = (struct board_plan){
                step, .after = {after, (x >> 56) % 5 % 3 * (x >> 20 & 1)}, .review = x >> 21 & 1};
        else if (c.tag == board_command_Take)
            c.u.take = (struct board_take){tasks[i], 3000};
        else if (c.tag == board_command_Cancel)
            c.u.cancel = (struct board_cancel){tasks[i]};
        else
            c.u.renew = (struct board_fenced){tasks[i], fences[i]};
        if (*send(x >> 62 ? ann : bob, c) == '\0') {
            tasks[i] = last.id;
            fences[i] = last.task.fence;
        }
        if (step % 16 == 0)
            twins_advance(t, step % 256 == 0 ? 24ull * HOUR_MS : 1000);
        check_cards(&stages);
    }
    assert_int_equal(stages, BOARD_ANY_STAGE);
}

/* One attempt would park a task here. */
static void test_an_eviction_frees_claims_and_keeps_results(void **state)
{
    const struct mk_id held[] = {plan(NULL, 0, false), plan(NULL, 0, false)};
    const struct mk_id reviewed = plan(NULL, 0, true), others = plan(NULL, 0, false);
    unsigned stages = 0;

    (void)state;
    expect("", ann, Take, take, reviewed, HOUR_MS);
    expect("", ann, Submit, submit, reviewed, 1);
    expect("", bob, Take, take, others, HOUR_MS);
    for (uint32_t fence = 1; fence <= 2; fence++) {
        expect("", ann, Take, take, held[0], HOUR_MS);
        expect("", ann, Take, take, held[1], HOUR_MS);
        expect("operator", author, Evict, evict, ann->peer);
        expect("", &t->operator_, Evict, evict, ann->peer, MK_STR("gone"));
        assert_true(mk_bytes_eq(t->outcome.answer, MK_BYTES("\x02", 1)));
        check_cards(&stages);
        expect("open", ann, Submit, submit, held[0], fence);
    }
    expect("", &t->operator_, Evict, evict, ann->peer);
    assert_int_equal(t->outcome.commits.n, 0);
    expect("", bob, Take, take, held[1], HOUR_MS);
    expect("", bob, Submit, submit, others, 1);
    expect("", author, Accept, accept, reviewed, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_task_is_ready_when_all_before_it_are_done, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_all_that_wait_for_a_failed_task_say_so_and_expire,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_result_is_sent_back_and_accepted, setup, teardown),
        cmocka_unit_test_setup_teardown(test_silence_accepts_but_not_by_a_jump_of_time, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_claim_lasts_as_long_as_it_says, setup, teardown),
        cmocka_unit_test_setup_teardown(test_tasks_of_revision_0_get_cards, setup_unrevised,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_name_stays_with_the_older_task, setup, teardown),
        cmocka_unit_test_setup_teardown(test_any_commands_keep_the_cards_right, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_eviction_frees_claims_and_keeps_results, setup,
                                        teardown),
        cmocka_unit_test(test_a_title_is_whole_words_and_characters),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
