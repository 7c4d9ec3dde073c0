/* test_retain.c - a board whose time limits are lifted, and the histories of tasks. */
#include "unit.h"

#include "base/protocol.h"
#include "bed.h"
#include "board/state.h"
#include "state/state.h"

#include <mosaik/text.h>

const char bed_content[] = "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\n"
                           "type = 'board'\nattempts = 1\nresults_mib = 1";

static char text[BOARD_BODY_MAX];

static const void *get(unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v2[surface];
    struct mk_bytes value;

    if (mk_map_get(twins_surfaces(t), surface, mk_encode_in(&t->arena, spec->key, key), &value) !=
        0)
        return NULL;
    return mk_decode_in(&t->arena, spec->value, mk_arena_bytes(&t->arena, value));
}

enum { GONE = -1 };
static int stage(struct mk_id task)
{
    const struct board_card *card = get(BOARD_BACKLOG, &task);

    if (card == NULL)
        card = get(BOARD_FINISHED, &task);
    return card != NULL ? (int)card->stage.tag : GONE;
}

/* Empty if there is none. */
static struct board_note note(struct mk_id task, uint32_t index)
{
    const struct board_note *found = get(BOARD_HISTORY, &(struct board_note_key){task, index});

    return found != NULL ? *found : (struct board_note){0};
}

static struct mk_id post(bool review)
{
    static uint64_t nonce;

    if (review)
        expect("", author, Plan, plan, ++nonce, MK_BYTES("work", 4), .review = true);
    else
        expect("", author, Post, post, ++nonce, MK_BYTES("work", 4));
    return last.id;
}

static struct mk_id finish(struct mk_id task, size_t bytes)
{
    expect("", ann, Claim, claim, task);
    expect("", ann, Done, done, task, last.task.fence, MK_BYTES(text, bytes));
    return task;
}

static int retain(const struct mk_key *by)
{
    return twins_send(t, by, &board_command_type, &(struct board_command){board_command_Retain});
}

static int forget(const struct mk_key *by, struct board_batch tasks)
{
    return twins_send(t, by, &board_command_type,
                      &(struct board_command){board_command_Forget, .u.forget = {tasks}});
}

static struct board_batch surplus(void)
{
    const struct board_query query = {board_query_Surplus};
    struct board_surplus answer;
    struct mk_buf out = {0};

    assert_int_equal(twins_query(t, mk_encode_in(&t->arena, &board_query_type, &query), &out), 0);
    assert_int_equal(mk_decode(&answer, &board_surplus_type,
                               mk_str_bytes(mk_arena_keep(&t->arena, &out)), &t->arena, NULL),
                     0);
    return answer.tasks;
}

static void days(unsigned n)
{
    seconds(2); /* a jump straight after a command counts as an outage */
    while (n-- > 0)
        twins_advance(t, COA_DAY_MS);
}

static void test_time_neither_removes_nor_accepts(void **state)
{
    const struct mk_id open = post(false), done = finish(post(false), 2),
                       before = finish(post(true), 2);
    struct mk_id after;

    (void)state;
    assert_int_equal(retain(author), MK_EREFUSED);
    expect("author", &t->operator_, Accept, accept, before, 1);
    assert_int_equal(retain(&t->operator_), 0);
    after = finish(post(true), 2);
    days(400);
    twins_advance(t, 2 * SOCIETY_CENTURY_MS);
    assert_true(stage(open) == board_stage_Open && stage(done) == board_stage_Done);
    assert_true(stage(before) == board_stage_Submitted && stage(after) == board_stage_Submitted);
    expect("done", bob, Claim, claim, before);
    expect("author", bob, Accept, accept, before, 1);
    expect("", &t->operator_, Accept, accept, before, 1);
}

static void test_expired_tasks_come_back_and_failed_ones_do_not(void **state)
{
    const struct mk_id expired = post(false);
    struct mk_id failed;

    (void)state;
    days(31);
    failed = post(false);
    expect("", ann, Claim, claim, failed);
    expect("", ann, Fail, fail, failed, 1);
    assert_int_equal(stage(expired), board_stage_Failed);
    assert_int_equal(retain(&t->operator_), 0);
    assert_true(stage(expired) == board_stage_Open && stage(failed) == board_stage_Failed);
}

static void test_an_upgrade_suspends_the_timers_for_an_hour_of_running(void **state)
{
    const struct mk_id done = finish(post(false), 2);
    struct mk_id waiting;

    (void)state;
    assert_int_equal(retain(&t->operator_), MK_EREFUSED);
    twins_revise(t);
    waiting = finish(post(true), 2);
    days(20);
    assert_true(stage(done) == board_stage_Done && stage(waiting) == board_stage_Submitted);
    expect("done", bob, Claim, claim, waiting);
    for (unsigned minute = 0; minute < 60; minute++)
        twins_advance(t, COA_MINUTE_MS);
    assert_true(stage(done) == GONE && stage(waiting) == board_stage_Done);
}

static void test_a_full_board_refuses_posts_until_the_operator_makes_room(void **state)
{
    const struct mk_id open = post(false), late = post(false);
    struct mk_id done[64];

    (void)state;
    assert_int_equal(retain(&t->operator_), 0);
    for (size_t i = 0; i < MK_COUNT(done); i++) {
        assert_int_equal(surplus().n, mk_sub_sat(i, 42));
        done[i] = finish(post(false), sizeof text);
    }
    expect("full", author, Post, post, 0);
    finish(late, sizeof text);
    assert_int_equal(board_machine_of(mk_state_machine(t->plain))->results.n, 65);
    assert_int_equal(forget(author, surplus()), MK_EREFUSED);
    assert_int_equal(
        forget(&t->operator_, (struct board_batch){(struct mk_id[]){open, done[1]}, 2}), 0);
    assert_true(stage(open) == board_stage_Open && stage(done[1]) == board_stage_Done);
    assert_int_equal(forget(&t->operator_, surplus()), 0);
    assert_true(stage(done[22]) == GONE && stage(done[23]) == board_stage_Done);
    post(false);
}

static int setup_revision_2(void **state)
{
    const int rv = setup_unrevised(state);
    struct mk_logged e = {mk_logged_Level, .u.level = {mk_state_level(t->plain)}};

    while (e.u.level.protocol++ < MK_PROTOCOL_NEWEST)
        twins_apply(t, &e);
    for (uint16_t revision = 1; revision <= 2; revision++)
        twins_apply(t,
                    &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("board"), revision}});
    return rv;
}

static void test_reasons_and_rejected_results_stay_whole_with_their_task(void **state)
{
    const struct mk_id task = finish(post(true), 3000);
    const struct mk_str whole = {text, sizeof text};

    (void)state;
    expect("author", bob, Explain, explain, task, 1, {board_cause_Redo}, whole);
    expect("cause", author, Explain, explain, task, 1, {board_cause_Expired}, whole);
    expect("", author, Redo, redo, task, 1, MK_STR("no"));
    expect("", bob, Claim, claim, task);
    expect("held", ann, Explain, explain, task, 2, {board_cause_Failed}, whole);
    expect("", bob, Explain, explain, task, 2, {board_cause_Failed}, whole,
           .attachments = {&task, 1});
    expect("author", bob, Explain, explain, task, 2, {board_cause_Redo}, whole);
    expect("", author, Explain, explain, task, 2, {board_cause_Redo}, MK_STR("again"));
    assert_int_equal(stage(task), board_stage_Open);
    assert_true(!note(task, 0).cause.some && note(task, 0).text.n == 3000);
    assert_true(mk_bytes_eq(note(task, 2).text, mk_str_bytes(whole)));
    assert_true(note(task, 1).text.n == 2 && note(task, 2).attachments.n == 1 &&
                note(task, 3).text.n == 5);
    for (size_t n = 4; n < BOARD_NOTES_MAX; n++)
        expect("", author, Cancel, cancel, task, n % 2 ? MK_STR("a") : MK_STR("b"));
    expect("full", author, Explain, explain, task, 0, {board_cause_Cancelled}, whole);
    twins_revise(t);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_TIMELINE), BOARD_NOTES_MAX);
    days(8);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_HISTORY), 0);
    assert_int_equal(board_machine_of(mk_state_machine(t->plain))->keeping.history_bytes, 0);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_time_neither_removes_nor_accepts),
        CASE(test_expired_tasks_come_back_and_failed_ones_do_not),
        cmocka_unit_test_setup_teardown(test_an_upgrade_suspends_the_timers_for_an_hour_of_running,
                                        setup_unrevised, teardown),
        CASE(test_a_full_board_refuses_posts_until_the_operator_makes_room),
        cmocka_unit_test_setup_teardown(
            test_reasons_and_rejected_results_stay_whole_with_their_task, setup_revision_2,
            teardown),
    };

    for (size_t i = 0; i < sizeof text; i++)
        text[i] = "é"[i % 2];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
