/* test_board.c - the board's rules. Numbers in comments are the cheats of spec/society.md. */
#include "unit.h"

#include "board/board.h"
#include "sim_committee.h"
#include "twins.h"

#define CONTENT                                                                              \
    "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\ntype = 'board'\nlease = " \
    "'5s'\nopen = 8\nkeep = '1h'"
#define LEASE_S 5u
#define HOUR_MS 3600000u

static struct twins *t;
static const struct mk_key *author, *ann, *bob;
static struct board_entry last; /* the last answer */

static int setup(void **state)
{
    (void)state;
    t = twins_open(&board_service, CONTENT);
    author = &t->stranger;
    ann = &t->members[0];
    bob = &t->members[1];
    twins_advance(t, 1000);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return !twins_close(t);
}

static void seconds(unsigned n)
{
    while (n-- > 0)
        twins_advance(t, 1000);
}

/* The word that the refusal begins with, or "". */
static const char *send(const struct mk_key *by, struct board_command c)
{
    static char word[MK_RULE_MAX + 1];

    memset(word, 0, sizeof word);
    if (twins_send(t, by, &board_command_type, &c) == 0)
        assert_int_equal(mk_decode(&last, &board_entry_type, t->outcome.answer, NULL, NULL), 0);
    for (size_t i = 0; i < t->outcome.rule.n && t->outcome.rule.p[i] != ':'; i++)
        word[i] = t->outcome.rule.p[i];
    return word;
}
#define expect(word, by, Tag, member, ...) \
    assert_string_equal(                   \
        send(by, (struct board_command){board_command_##Tag, .u.member = {__VA_ARGS__}}), word)

static struct mk_id post(uint64_t nonce)
{
    expect("", author, Post, post, nonce, MK_BYTES("work", 4));
    return last.id;
}

static void test_one_of_two_claimers_finishes(void **state) /* 32 */
{
    struct mk_id task = post(1), hash = mk_hash(MK_BYTES("ok", 2));
    char hex[MK_ID_HEX];

    (void)state;
    expect("open", ann, Done, done, task, 0);
    expect("", ann, Claim, claim, task);
    assert_true(last.task.fence == 1 && mk_bytes_eq(last.body, MK_BYTES("work", 4)));
    expect("held", bob, Claim, claim, task);
    expect("held", bob, Done, done, task, 1);
    assert_memory_equal(t->outcome.rule.p + strlen("held: "), mk_peer_hex(&ann->peer, hex), 64);
    expect("held", ann, Done, done, task, 2);
    expect("", ann, Done, done, task, 1, MK_BYTES("ok", 2));
    assert_true(mk_id_eq(&last.task.state.u.done.result, &hash));
    expect("done", bob, Claim, claim, task);
    post(1);
    assert_int_equal(t->outcome.commits.n, 0);
}

static void test_a_late_holder_keeps_its_task_until_another_comes(void **state)
{
    struct mk_id task = post(1);

    (void)state;
    expect("", ann, Claim, claim, task);
    seconds(LEASE_S + 1);
    expect("", ann, Renew, renew, task, 1);
    seconds(LEASE_S - 1);
    expect("held", bob, Claim, claim, task);
    seconds(1);
    expect("", bob, Claim, claim, task);
    assert_true(last.task.fence == 2 && last.task.lapsed == 1);
    expect("held", ann, Done, done, task, 1);
}

static void test_time_that_stood_still_ends_no_lease_and_fades_no_mark(void **state)
{
    struct mk_id task = post(1);

    (void)state;
    seconds(2);
    expect("", ann, Mark, mark, task, 800);
    expect("", ann, Claim, claim, task);
    twins_advance(t, HOUR_MS);
    expect("held", bob, Claim, claim, task);
    expect("half_life", ann, Mark, mark, task, 1);
    expect("", bob, Mark, mark, task, 1);
    assert_int_equal(last.task.strength, 801);
    seconds(LEASE_S);
    expect("", bob, Claim, claim, task);
}

static void test_claims_and_open_tasks_are_limited(void **state) /* 33 */
{
    struct mk_id tasks[8];

    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        tasks[i] = post(i);
        expect(i < 4 ? "" : "claims", ann, Claim, claim, tasks[i]);
    }
    expect("full", author, Post, post, 8);
    seconds(LEASE_S);
    for (unsigned i = 4; i < 8; i++)
        expect("", ann, Claim, claim, tasks[i]);
    expect("claims", ann, Renew, renew, tasks[0], 1);
    expect("", ann, Release, release, tasks[4], 1);
    expect("", ann, Renew, renew, tasks[0], 1);
}

static void test_a_task_that_kills_its_takers_is_parked(void **state) /* 34 */
{
    struct mk_id task = post(1);

    (void)state;
    for (unsigned i = 0; i <= 3; i++) {
        expect("", ann, Claim, claim, task);
        assert_int_equal(last.task.state.tag, i < 3 ? board_state_Held : board_state_Parked);
        seconds(LEASE_S);
    }
    expect("parked", bob, Claim, claim, task);
    expect("parked", ann, Release, release, task, 3);
    expect("", author, Release, release, task);
    expect("", bob, Claim, claim, task);
    assert_true(last.task.fence == 4 && last.body.n == 4);
    expect("", bob, Done, done, task, 4);
    seconds(1);
    twins_advance(t, HOUR_MS);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_TASKS), 0);
}

static void test_marks_are_limited_fade_and_draw_agents(void **state) /* 35 */
{
    struct mk_buf query = {0}, answer = {0};
    struct mk_id task = post(0);

    (void)state;
    for (unsigned i = 1; i < 8; i++)
        post(i);
    expect("amount", author, Mark, mark, task, 1001);
    expect("", author, Mark, mark, task, 1000);
    seconds(1);
    expect("half_life", author, Mark, mark, task, 1000);
    twins_advance(t, 599000);
    expect("", author, Mark, mark, task, 1000);
    assert_int_equal(last.task.strength, 1500);
    mk_encode(&query, &board_query_type,
              &(struct board_query){board_query_Next, .u.next = {ann->peer}});
    assert_int_equal(twins_query(t, mk_buf_bytes(&query), &answer), 0);
    assert_int_equal(answer.p[0], 8);
    assert_memory_equal(answer.p + 1, &task, sizeof task);
    mk_buf_done(&query);
    mk_buf_done(&answer);
}

/* With whole nodes, so machine time stands still and jumps as it really does. */
static void test_a_claim_outlives_faults_and_then_lapses(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&board_service, CONTENT});

    (void)state;
    for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
        struct board_command command = {board_command_Post, .u.post = {fault}};

        world_run(w, 20000);
        assert_int_equal(sim_committee_send(c, &board_command_type, &command), 0);
        command.tag = board_command_Claim;
        memcpy(&command.u.claim.task, c->outcome.answer.p, sizeof(struct mk_id));
        assert_int_equal(sim_committee_send(c, &board_command_type, &command), 0);
        world_run(w, 2000);
        assert_int_equal(sim_committee_send(c, &board_command_type, &command), MK_EREFUSED);
        sim_committee_strike(c, fault);
        world_run(w, 3000);
        sim_committee_recover(c);
        world_run(w, 8000);
        assert_int_equal(sim_committee_send(c, &board_command_type, &command), 0);
        assert_int_equal(mk_decode(&last, &board_entry_type, c->outcome.answer, NULL, NULL), 0);
        assert_true(last.task.fence == 2 && last.task.lapsed == 1);
    }
    world_free(w);
    sim_committee_free(c);
}

static void test_a_mark_survives_a_small_step_before_the_jump(void **state)
{
    struct mk_id task = post(1);

    (void)state;
    seconds(2);
    expect("", ann, Mark, mark, task, 800);
    twins_advance(t, 3); /* the median first moves to another member's old reading */
    twins_advance(t, HOUR_MS);
    expect("", bob, Mark, mark, task, 1);
    assert_int_equal(last.task.strength, 801);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_one_of_two_claimers_finishes, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_late_holder_keeps_its_task_until_another_comes,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_time_that_stood_still_ends_no_lease_and_fades_no_mark,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_claims_and_open_tasks_are_limited, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_task_that_kills_its_takers_is_parked, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_marks_are_limited_fade_and_draw_agents, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_claim_outlives_faults_and_then_lapses, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_mark_survives_a_small_step_before_the_jump, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
