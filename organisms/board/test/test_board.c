/* test_board.c - the board's rules. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "unit.h"

#include "bed.h"
#include "board/board.h"
#include "sim_committee.h"
#include "state/state.h"
#include "twins.h"

#include <mosaik/cap.h>

#define CONTENT                                                                              \
    "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\ntype = 'board'\nlease = " \
    "'5s'\nopen = 8\nkeep = '1h'\nexpire = '3d'\nresults_mib = 1"
#define LEASE_S 5u
#define DAY_MS (24 * HOUR_MS)

const char bed_content[] = CONTENT;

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
    assert_true(mk_str_starts(t->outcome.rule, "held: the fence is wrong"));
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

/* --- revision 1 ------------------------------------------------------------------------------- */

/* The answer is lent until the twins close. */
static void *query(struct board_query q, const struct mk_type *answer_type)
{
    struct mk_buf answer = {0};
    void *value = NULL;

    if (twins_query(t, mk_encode_in(&t->arena, &board_query_type, &q), &answer) == 0)
        value =
            mk_decode_in(&t->arena, answer_type, mk_arena_bytes(&t->arena, mk_buf_bytes(&answer)));
    mk_buf_done(&answer);
    assert_non_null(value);
    return value;
}

static const struct mk_ids *next(const struct mk_key *agent)
{
    return query((struct board_query){board_query_Next, .u.next = {agent->peer}}, &mk_ids_type);
}

static const struct board_entry *show(struct mk_id task)
{
    return query((struct board_query){board_query_Show, .u.show = {task}}, &board_entry_type);
}

static const struct board_opt_outcome *outcome(struct mk_id task)
{
    return query((struct board_query){board_query_Outcome, .u.outcome = {task}},
                 &board_opt_outcome_type);
}

/* Takes the task that is suggested first. False: there is none. */
static bool take(const struct mk_key *agent)
{
    const struct mk_ids *ids = next(agent);

    if (ids->n > 0)
        expect("", agent, Claim, claim, ids->v[0]);
    return ids->n > 0;
}

static struct mk_cap cap(const char *name)
{
    struct mk_caps caps = {0};

    mk_machine_caps(mk_state_machine(t->plain), twins_surfaces(t), &caps);
    for (unsigned i = 0; i < caps.n; i++)
        if (strcmp(caps.v[i].name, name) == 0)
            return caps.v[i];
    fail_msg("no cap %s", name);
    return caps.v[0];
}

/* A released worker gives back what it fails at; a later one says so. */
static void work_with_one_bad_task(bool says_failed, unsigned expected_tries)
{
    unsigned tries = 0, done = 0;
    struct mk_id bad;

    for (unsigned i = 0; i < 8; i++)
        post(i);
    bad = next(ann)->v[0];
    while (take(ann) && tries < 100) {
        if (!mk_id_eq(&last.id, &bad)) {
            assert_int_equal(tries, 1); /* it was offered last */
            expect("", ann, Done, done, last.id, last.task.fence);
            done++;
        } else if (tries++, says_failed) {
            expect("", ann, Fail, fail, bad, last.task.fence, MK_STR("no such file"));
        } else {
            expect("", ann, Release, release, bad, last.task.fence);
        }
    }
    assert_true(done == 7 && tries == expected_tries);
    assert_int_equal(show(bad)->task.state.tag, board_state_Parked);
    assert_int_equal(outcome(bad)->v.cause.tag,
                     says_failed ? board_cause_Failed : board_cause_GivenBack);
    assert_true(mk_str_is(outcome(bad)->v.reason, says_failed ? "no such file" : ""));
}

static void test_a_task_that_fails_is_offered_last_and_parked(void **state)
{
    (void)state;
    work_with_one_bad_task(true, 3);
}

static void test_giving_the_same_task_back_again_is_a_failure(void **state)
{
    (void)state;
    work_with_one_bad_task(false, 4);
}

static void test_a_worker_that_fails_at_everything_pauses(void **state)
{
    unsigned failures = 0;

    (void)state;
    for (unsigned nonce = 0; failures < 1000; failures++) {
        if (cap("unfinished_tasks").used == 0)
            post(nonce++);
        if (!take(ann))
            break;
        expect("", ann, Fail, fail, last.id, last.task.fence);
    }
    assert_int_equal(failures, 16 * 3 + 1);
    assert_int_equal(last.task.lapsed, 0); /* the last one no longer counted */
    expect("claims", ann, Claim, claim, last.id);
    assert_int_equal(next(bob)->n, 1);
    seconds(LEASE_S);
    assert_true(take(ann));
    expect("", ann, Done, done, last.id, last.task.fence);
    expect("", ann, Claim, claim, post(99));
    expect("", ann, Fail, fail, last.id, last.task.fence);
    assert_int_equal(last.task.lapsed, 1);
}

static void test_one_author_leaves_room_and_the_operator_always_fits(void **state)
{
    struct mk_cap tasks;

    (void)state;
    for (unsigned i = 0; i < 8; i++)
        post(i);
    expect("full", author, Post, post, 8);
    tasks = cap("unfinished_tasks");
    assert_int_equal(mk_cap_verdict(&tasks), MK_CAP_NEARLY_FULL);
    expect("", ann, Post, post, 1);
    expect("", bob, Post, post, 1);
    expect("full", &t->members[2], Post, post, 1);
    expect("", &t->operator_, Post, post, 1);
    expect("author", ann, CancelAll, cancel_all, author->peer);
    expect("", &t->operator_, CancelAll, cancel_all, author->peer);
    assert_true(mk_bytes_eq(t->outcome.answer, MK_BYTES("\x08", 1)));
    assert_int_equal(cap("unfinished_tasks").used, 3);
}

static void test_cancelling_is_the_authors_and_final(void **state)
{
    struct mk_id task = post(1), finished = post(2);

    (void)state;
    expect("", ann, Claim, claim, task);
    expect("author", ann, Cancel, cancel, task);
    expect("", author, Cancel, cancel, task, MK_STR("not needed"));
    assert_int_equal(last.task.state.tag, board_state_Parked);
    assert_int_equal(outcome(task)->v.cause.tag, board_cause_Cancelled);
    expect("parked", ann, Done, done, task, 1);
    expect("parked", author, Release, release, task);
    expect("", author, Cancel, cancel, task);
    assert_int_equal(t->outcome.commits.n, 0);
    expect("", ann, Claim, claim, finished);
    expect("", ann, Done, done, finished, 1);
    expect("done", author, Cancel, cancel, finished);
    seconds(1);
    twins_advance(t, HOUR_MS);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_TASKS), 0);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_OUTCOMES), 0);
}

static void test_a_task_that_nobody_claims_expires_but_not_by_an_outage(void **state)
{
    struct mk_id task = post(1), wanted = post(2);

    (void)state;
    seconds(1);
    twins_advance(t, 1000ull * DAY_MS);
    twins_advance(t, DAY_MS);
    expect("", ann, Claim, claim, wanted);
    expect("", ann, Release, release, wanted, 1);
    assert_int_equal(show(task)->task.state.tag, board_state_Open);
    seconds(1);
    twins_advance(t, DAY_MS);
    assert_int_equal(outcome(task)->v.cause.tag, board_cause_Expired);
    assert_int_equal(show(wanted)->task.state.tag, board_state_Open);
    expect("parked", ann, Claim, claim, task);
    expect("", author, Release, release, task);
    expect("", ann, Claim, claim, task);
    assert_true(mk_bytes_eq(last.body, MK_BYTES("work", 4)));
}

static void test_a_nonce_serves_one_task(void **state)
{
    struct mk_id task = post(1);

    (void)state;
    expect("nonce", author, Post, post, 1, MK_BYTES("more", 4));
    expect("", ann, Claim, claim, task);
    expect("", ann, Done, done, task, 1);
    expect("nonce", author, Post, post, 1, MK_BYTES("more", 4));
    post(1);
}

static struct mk_id finish_a_large_one(uint64_t nonce)
{
    static const uint8_t large[BOARD_BODY_MAX];

    expect("", ann, Claim, claim, post(nonce));
    expect("", ann, Done, done, last.id, 1, {large, sizeof large});
    return last.id;
}

static void test_results_are_bounded_by_their_bytes(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= (1u << 20) / BOARD_BODY_MAX; i++)
        finish_a_large_one(i);
    assert_int_equal(cap("result_bytes").used, 1u << 20);
    seconds(1);
    twins_advance(t, HOUR_MS);
    assert_int_equal(cap("result_bytes").used, 0);
}

static void test_the_first_rules_hold_until_the_revision_and_their_tasks_go_on(void **state)
{
    struct mk_id task = post(1), finished = finish_a_large_one(2);
    const struct board_trace *claimed;
    struct mk_arena arena = {0};
    struct mk_bytes item;

    (void)state;
    for (unsigned fence = 1; fence <= 5; fence++) {
        expect("", ann, Claim, claim, task);
        expect("", ann, Release, release, task, fence);
    }
    expect("", author, Post, post, 1, MK_BYTES("more", 4));
    expect("command", author, Cancel, cancel, task);
    twins_revise(t);
    assert_int_equal(cap("result_bytes").used, BOARD_BODY_MAX);
    assert_false(board_result_is_gone(show(finished)));
    expect("nonce", author, Post, post, 1, MK_BYTES("more", 4));
    expect("", ann, Claim, claim, task);
    assert_int_equal(mk_stream_get(twins_surfaces(t), BOARD_TRACES, last.task.seq, &item), 0);
    claimed = mk_decode_in(&arena, &board_trace_type, item);
    assert_true(mk_bytes_eq(claimed->body, MK_BYTES("work", 4)));
    mk_arena_done(&arena);
    expect("", author, CancelAll, cancel_all, author->peer);
    assert_int_equal(outcome(task)->v.cause.tag, board_cause_Cancelled);
}

/* Whatever is sent, the machine's own counts agree with its certified map. */
static void test_any_commands_keep_the_counts_right(void **state)
{
    const struct mk_key *keys[] = {author, ann, bob, &t->operator_};
    struct mk_id tasks[24] = {{{0}}};
    uint32_t fences[MK_COUNT(tasks)] = {0};
    uint64_t x = 1;

    (void)state;
    for (unsigned step = 0; step < 2000; step++) {
        x = x * 6364136223846793005ull + 1442695040888963407ull;
        const size_t i = (x >> 40) % MK_COUNT(tasks);
        const struct mk_key *by = keys[(x >> 60) % MK_COUNT(keys)];
        struct board_command c = {(x >> 24) % (board_command_CancelAll + 1)};
        struct mk_id cursor = MK_ZERO_ID;
        struct mk_bytes key, value;
        uint64_t unfinished = 0;

        if (c.tag == board_command_Post)
            c.u.post = (struct board_post){step};
        else if (c.tag == board_command_CancelAll)
            c.u.cancel_all = (struct board_cancel_all){by->peer};
        else if (c.tag == board_command_Cancel)
            c.u.cancel = (struct board_cancel){tasks[i]};
        else
            c.u.renew = (struct board_fenced){tasks[i], fences[i]};
        if (send(by, c)[0] == '\0' && c.tag != board_command_CancelAll) {
            tasks[i] = last.id;
            fences[i] = last.task.fence;
        }
        if (step % 16 == 0)
            twins_advance(t, step % 256 == 0 ? DAY_MS : 1000);
        while (mk_map_next(twins_surfaces(t), BOARD_TASKS, &cursor, &key, &value)) {
            struct board_task task;

            assert_int_equal(mk_decode(&task, &board_task_type, value, NULL, NULL), 0);
            unfinished += task.state.tag <= board_state_Held;
        }
        assert_int_equal(cap("unfinished_tasks").used, unfinished);
    }
}

static void test_a_task_is_claimed_once_among_far_members(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&board_service, CONTENT});
    struct board_command command = {board_command_Post, .u.post = {1}};

    (void)state;
    world_link(w, WORLD_ALL, WORLD_ALL, (struct world_link){.min_us = 150000, .mean_us = 152000});
    world_run(w, 20000);
    assert_int_equal(sim_committee_send(c, &board_command_type, &command), 0);
    command.tag = board_command_Claim;
    memcpy(&command.u.claim.task, c->outcome.answer.p, sizeof(struct mk_id));
    assert_int_equal(sim_committee_send(c, &board_command_type, &command), 0);
    assert_int_equal(sim_committee_send(c, &board_command_type, &command), MK_EREFUSED);
    world_run(w, 13000);
    assert_int_equal(sim_committee_send(c, &board_command_type, &command), 0);
    world_free(w);
    sim_committee_free(c);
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
        cmocka_unit_test_setup_teardown(test_a_task_that_fails_is_offered_last_and_parked, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_giving_the_same_task_back_again_is_a_failure, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_worker_that_fails_at_everything_pauses, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_one_author_leaves_room_and_the_operator_always_fits,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_cancelling_is_the_authors_and_final, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_task_that_nobody_claims_expires_but_not_by_an_outage,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_nonce_serves_one_task, setup, teardown),
        cmocka_unit_test_setup_teardown(test_results_are_bounded_by_their_bytes, setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_the_first_rules_hold_until_the_revision_and_their_tasks_go_on, setup_unrevised,
            teardown),
        cmocka_unit_test_setup_teardown(test_any_commands_keep_the_counts_right, setup, teardown),
        cmocka_unit_test(test_a_task_is_claimed_once_among_far_members),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
