/* Clocks of one member that run fast or slow, jump ahead and back: machine time follows
 * the majority and never goes back (cluster.h checks it after every event), sessions
 * keep their memory, and nothing is committed twice. */
#include "cluster.h"
#include "group/upkeep/warning.h"
#include "group/core/clocks.h"
#include "group/group_int.h"
#include "readers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define WALL_START_MS UINT64_C(1700000000000) /* of the simulated world */
#define HOUR_MS 3600000
#define YEAR_MS (INT64_C(8760) * HOUR_MS)

static struct cluster *ready(uint64_t seed, unsigned clients)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = seed, .clients = clients, .n = 3});

    assert_true(cluster_until_ready(c, 10000));
    return c;
}

static uint64_t true_ms(struct cluster *c)
{
    return WALL_START_MS + world_time(c->w);
}

static uint64_t time_of(struct cluster *c, unsigned i)
{
    struct mk_group_status s;

    cluster_status(c, i, &s);
    return s.time_ms;
}

static bool has_time(void *arg)
{
    struct cluster *c = arg;

    for (unsigned i = 0; i < c->n; i++)
        if (time_of(c, i) == 0)
            return false;
    return true;
}

static void restart_all(struct cluster *c)
{
    for (unsigned i = 0; i < c->n; i++) {
        world_kill(c->w, i);
        world_restart(c->w, i);
    }
    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_until_equal(c, 10000));
}

/* No member's time is far from the truth: ms may be late by what passed since the last
 * Advance, and by no more than a little early. */
static void assert_near(struct cluster *c, uint64_t late_ms)
{
    for (unsigned i = 0; i < c->n; i++) {
        assert_true(time_of(c, i) <= true_ms(c) + 2000);
        assert_true(time_of(c, i) + late_ms >= true_ms(c));
    }
}

/* One session, one number: whatever the clocks do, the first answer comes again. */
static void add_again(struct cluster *c, uint64_t number, const char *expected)
{
    char answer[64] = "";

    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(cluster_command_as(c, 2, 77, number, "add 1", 5000, answer), 0);
        assert_string_equal(answer, expected);
    }
}

/* The clock of one jumps while it runs, hours ahead and hours back. */
static void test_jumps_of_a_running_member(void **state)
{
    static const int64_t jumps[] = {2 * HOUR_MS, -5 * HOUR_MS, 48 * HOUR_MS, -100 * HOUR_MS};
    struct cluster *c = ready(301, 0);
    char expected[8];

    (void)state;
    assert_true(world_run_until(c->w, has_time, c, 10000));
    for (unsigned i = 0; i < 4; i++) {
        world_clock_jump(c->w, i == 3 ? (unsigned)cluster_leader(c) : i, jumps[i]);
        snprintf(expected, sizeof expected, "%u", i + 1);
        add_again(c, i + 1, expected);
        world_run(c->w, 3000);
        assert_near(c, 30000);
    }
    assert_true(cluster_until_equal(c, 10000));
    cluster_free(c);
}

/* A member that begins with a wrong clock proposes it; the median is not moved by one. */
static void jump_and_restart(uint64_t seed, int64_t jump)
{
    struct cluster *c = ready(seed, 0);

    assert_true(world_run_until(c->w, has_time, c, 10000));
    add_again(c, 1, "1");
    world_clock_jump(c->w, 1, jump);
    restart_all(c);
    add_again(c, 1, "1"); /* the session is not an hour old */
    add_again(c, 2, "2");
    world_run(c->w, 10000);
    restart_all(c);
    add_again(c, 2, "2");
    assert_near(c, 60000);
    cluster_free(c);
}

static void test_a_member_wakes_up_in_the_future(void **state)
{
    (void)state;
    jump_and_restart(302, 300 * HOUR_MS);
}

static void test_a_member_wakes_up_in_the_past(void **state)
{
    (void)state;
    jump_and_restart(303, -300 * HOUR_MS);
}

/* A majority's clocks go back: machine time does not. */
static void test_a_majority_goes_back(void **state)
{
    struct cluster *c = ready(304, 0);
    uint64_t before;

    (void)state;
    assert_true(world_run_until(c->w, has_time, c, 10000));
    assert_true(cluster_until_equal(c, 5000));
    before = time_of(c, 0);
    world_clock_jump(c->w, 0, -HOUR_MS);
    world_clock_jump(c->w, 1, -HOUR_MS);
    restart_all(c);
    add_again(c, 1, "1");
    for (unsigned i = 0; i < c->n; i++) {
        assert_true(time_of(c, i) >= before);
        assert_true(time_of(c, i) <= true_ms(c) + 2000);
    }
    cluster_free(c);
}

static bool idle(void *arg)
{
    return cluster_workload_idle(arg);
}

/* The monotonic clock of one runs 5 % fast, of another 5 % slow, and wall clocks jump,
 * under clients; histories stay linearizable, no addition is done twice. */
static void test_slew_under_load(void **state)
{
    struct cluster *c = ready(305, 3);

    (void)state;
    world_clock_drift(c->w, 0, 50000);
    world_clock_drift(c->w, 1, -50000);
    cluster_workload(c, 3, 5);
    for (unsigned i = 0; i < 12; i++) {
        world_run(c->w, 700);
        world_clock_jump(c->w, i % 3, (i % 2 ? -1 : 1) * (int64_t)(i + 1) * 600000);
        if (i % 4 == 3) {
            unsigned down = i / 4 % 3;

            world_crash(c->w, down);
            world_run(c->w, 400);
            world_restart(c->w, down);
        }
    }
    cluster_workload_stop(c);
    assert_true(world_run_until(c->w, idle, c, 30000));
    assert_true(cluster_operations(c) > 300);
    cluster_check_history(c);
    assert_true(cluster_until_equal(c, 10000));
    cluster_free(c);
}

/* Machine time stands still while nobody reads, and makes up for hours when a member restarts. */
static void test_a_session_used_just_now_is_kept(void **state)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 779});
    char first[64] = "", again[64] = "";
    struct mk_group_status before, after;
    unsigned restarted;

    (void)state;
    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_until_equal(c, 10000));
    world_run(c->w, 67 * 60000);
    cluster_status(c, (unsigned)cluster_leader(c), &before);
    assert_int_equal(cluster_command_as(c, 0, 7, 1, "add x", 5000, first), 0);
    assert_int_equal(cluster_command_as(c, 0, 8, 1, "add y", 5000, NULL), 0);
    restarted = cluster_follower(c);
    world_kill(c->w, restarted);
    world_restart(c->w, restarted);
    world_run(c->w, 3000);
    cluster_status(c, (unsigned)cluster_leader(c), &after);
    assert_true(after.time_ms > before.time_ms + MK_SESSION_LIFE_MS);
    assert_int_equal(cluster_command_as(c, 0, 7, 1, "add x", 5000, again), 0);
    assert_string_equal(again, first);
    assert_int_equal(cluster_command_as(c, 0, 8, 2, "add y", 5000, NULL), 0);
    cluster_free(c);
}

/* The members of the bits found the committee with clocks that are off. */
static struct cluster *ready_with_clocks(unsigned bits, int64_t off_ms)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 310 + bits});

    for (unsigned i = 0; i < c->n; i++)
        if (bits >> i & 1)
            world_clock_jump(c->w, i, off_ms);
    restart_all(c);
    world_run(c->w, 5000);
    return c;
}

static void set_all_clocks(struct cluster *c, int64_t by_ms)
{
    for (unsigned i = 0; i < c->n; i++)
        world_clock_jump(c->w, i, by_ms);
}

static void serve_a_reader(struct cluster *c, unsigned i, uint64_t ms)
{
    struct mk_group *g = cluster_group(c, i);

    mk_time_readers(g, 1);
    mk_group_wake(g);
    world_run(c->w, ms);
    mk_time_readers(g, -1);
}

static void test_one_wrong_clock_does_not_fill_the_log(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 6; round++) {
        unsigned wrong = round % 3;
        bool fast = round < 3;
        struct cluster *c = ready_with_clocks(1u << wrong, fast ? HOUR_MS : -HOUR_MS);
        struct mk_group_status before, after;

        cluster_status(c, 0, &before);
        world_run(c->w, 30000);
        cluster_status(c, 0, &after);
        assert_int_equal(after.last, before.last);
        assert_true(fast ? cluster_warns(c, (wrong + 1) % 3, "has proposed a time 35")
                         : cluster_warns(c, wrong, "the committee's time is 35"));
        serve_a_reader(c, wrong, 12000);
        assert_near(c, 6000);
        cluster_free(c);
    }
}

static void test_slow_clocks_are_set_after_the_start(void **state)
{
    struct cluster *c = ready_with_clocks(7, -HOUR_MS);

    (void)state;
    set_all_clocks(c, HOUR_MS);
    serve_a_reader(c, 0, 25000);
    assert_near(c, 6000);
    assert_false(cluster_warns(c, 0, ""));
    cluster_free(c);
}

static void test_fast_clocks_are_set_after_the_start(void **state)
{
    struct cluster *c = ready_with_clocks(7, HOUR_MS);

    (void)state;
    set_all_clocks(c, -HOUR_MS);
    serve_a_reader(c, 0, 25000);
    assert_true(cluster_warns(c, 0, "was set back by 35"));
    restart_all(c);
    assert_true(cluster_warns(c, 0, "the committee's time is 35"));
    cluster_free(c);
}

/* Machine time could never take such a step back. */
static void test_a_brief_or_late_step_is_not_taken(void **state)
{
    struct cluster *c = ready(311, 0);

    (void)state;
    set_all_clocks(c, HOUR_MS);
    serve_a_reader(c, 0, 8000);
    set_all_clocks(c, -HOUR_MS);
    assert_near(c, 11000);
    world_run(c->w, 11 * 60000);
    serve_a_reader(c, 0, 1000);
    set_all_clocks(c, HOUR_MS);
    serve_a_reader(c, 0, 40000);
    assert_true(time_of(c, 0) < true_ms(c) + 5000);
    assert_true(cluster_warns(c, 0, "was set forward by 35"));
    cluster_free(c);
}

static void test_a_lasting_late_step_is_taken(void **state)
{
    struct cluster *c = ready_with_clocks(7, -HOUR_MS);

    (void)state;
    world_run(c->w, 11 * 60000);
    serve_a_reader(c, 0, 1000);
    set_all_clocks(c, HOUR_MS);
    serve_a_reader(c, 0, 11 * 60000);
    assert_near(c, 6000);
    cluster_free(c);
}

static struct cluster *four_with_trust(uint64_t seed)
{
    struct cluster *c = cluster_new(&(struct cluster_options){
        .seed = seed, .n = 4, .snapshot_entries = 20, .trust = MK_TRUST_MAJORITY});

    assert_true(cluster_until_ready(c, 10000));
    world_run(c->w, 3000);
    return c;
}

static void reboot(struct cluster *c, unsigned i)
{
    world_kill(c->w, i);
    world_restart(c->w, i);
    world_run(c->w, 5000);
}

/* Under both trust settings, corrected with a restart and without. */
static void test_clocks_wrong_in_turn(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        struct cluster *c = round < 2 ? ready(320 + round, 0) : four_with_trust(320 + round);

        for (unsigned k = 0; k < 2 * c->n; k++) {
            const unsigned i = k % c->n;

            world_clock_jump(c->w, i, YEAR_MS);
            reboot(c, i);
            assert_true(cluster_warns(c, (i + 1) % c->n, ""));
            world_clock_jump(c->w, i, -YEAR_MS);
            if (round % 2 == 0)
                reboot(c, i);
            world_run(c->w, 2000);
        }
        restart_all(c);
        serve_a_reader(c, 0, 12000);
        assert_near(c, 6000);
        assert_false(cluster_warns(c, 0, ""));
        assert_int_equal(cluster_set(c, "k", "v", 3000), 0);
        cluster_free(c);
    }
}

static void jump_and_correct(struct cluster *c, int64_t ms)
{
    set_all_clocks(c, ms);
    restart_all(c);
    world_run(c->w, 3000);
    set_all_clocks(c, -ms);
    restart_all(c);
    assert_true(time_of(c, 0) + 10000 > true_ms(c) + (uint64_t)ms);
}

static void test_time_that_jumped_keeps_running(void **state)
{
    struct cluster *c = ready(330, 0);
    uint64_t before;

    (void)state;
    jump_and_correct(c, 120000);
    before = time_of(c, 0);
    serve_a_reader(c, 0, 60000);
    assert_in_range(time_of(c, 0) - before, 48000, 56000);
    world_run(c->w, 20 * 60000);
    serve_a_reader(c, 0, 6000);
    assert_near(c, 6000);
    cluster_free(c);
}

/* The second writer comes when sessions with later ends than its clock gives are forgotten. */
static void test_signed_writes_after_a_jump(void **state)
{
    struct cluster *c = four_with_trust(331);

    (void)state;
    jump_and_correct(c, YEAR_MS);
    for (unsigned round = 0; round < 2; round++) {
        struct reader *r;
        struct call x;

        if (round > 0) {
            serve_a_reader(c, 0, 12000);
            world_run(c->w, 70 * 60000);
        }
        r = reader_new(c, READER_NODE + round);
        assert_int_equal(reader_execute(r, &x, "add k", MK_WANT_CERTIFIED), 0);
        assert_string_equal(x.text, round == 0 ? "1" : "2");
        reader_free(r);
    }
    cluster_free(c);
}

static bool writes_blocked(struct cluster *c, char cause[MK_REASON_MAX])
{
    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL && mk_group_writes_blocked(cluster_group(c, i), cause))
            return true;
    return false;
}

static void test_a_slow_clock_and_a_dead_member(void **state)
{
    struct cluster *c = four_with_trust(332);
    char cause[MK_REASON_MAX], slow[17];

    (void)state;
    world_clock_jump(c->w, 2, HOUR_MS);
    reboot(c, 2);
    assert_false(writes_blocked(c, cause));
    world_clock_jump(c->w, 2, -2 * HOUR_MS);
    reboot(c, 2);
    world_kill(c->w, 3);
    world_run(c->w, HOUR_MS);
    (void)writes_blocked(c, cause); /* asks for readings */
    world_run(c->w, 5000);
    assert_true(writes_blocked(c, cause));
    mk_hex(slow, &c->peers[2], 8);
    assert_non_null(strstr(cause, slow));
    assert_int_equal(cluster_command(c, 0, "set k v", 3000), MK_ETIMEDOUT);
    world_clock_jump(c->w, 2, HOUR_MS);
    serve_a_reader(c, 0, 25000);
    assert_false(writes_blocked(c, cause));
    assert_int_equal(cluster_command(c, 0, "set k v", 3000), 0);
    cluster_free(c);
}

static void test_a_suspended_leader(void **state)
{
    struct cluster *c = ready(333, 0);
    const unsigned sleeper = (unsigned)cluster_leader(c);

    (void)state;
    add_again(c, 1, "1");
    world_suspend(c->w, sleeper, 15 * 60000);
    serve_a_reader(c, sleeper, 15000);
    assert_near(c, 6000);
    add_again(c, 2, "2");
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_session_used_just_now_is_kept),
        cmocka_unit_test(test_jumps_of_a_running_member),
        cmocka_unit_test(test_a_member_wakes_up_in_the_future),
        cmocka_unit_test(test_a_member_wakes_up_in_the_past),
        cmocka_unit_test(test_a_majority_goes_back),
        cmocka_unit_test(test_slew_under_load),
        cmocka_unit_test(test_one_wrong_clock_does_not_fill_the_log),
        cmocka_unit_test(test_slow_clocks_are_set_after_the_start),
        cmocka_unit_test(test_fast_clocks_are_set_after_the_start),
        cmocka_unit_test(test_a_brief_or_late_step_is_not_taken),
        cmocka_unit_test(test_a_lasting_late_step_is_taken),
        cmocka_unit_test(test_clocks_wrong_in_turn),
        cmocka_unit_test(test_time_that_jumped_keeps_running),
        cmocka_unit_test(test_signed_writes_after_a_jump),
        cmocka_unit_test(test_a_slow_clock_and_a_dead_member),
        cmocka_unit_test(test_a_suspended_leader),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
