/* Members that are far apart, with no setting: they found, commit and keep their leader, replace a
 * silent one within a few round trips, and their leases stay safe. */
#include "cluster.h"
#include "../unit/unit.h"
#include "group/group_int.h"

#include <stdio.h>
#include <string.h>

#define MBIT (1000000ull / 8)

struct way {
    unsigned rtt_ms;
    unsigned jitter_percent; /* of the delay, either way */
    unsigned loss_percent;
    uint64_t bytes_per_s;
};

static struct world_link link_of(struct way way)
{
    uint32_t one_way = way.rtt_ms * 500, jitter = one_way / 100 * way.jitter_percent;

    /* The world's delays reach up to five times the mean's distance from the least. */
    return (struct world_link){one_way - jitter, one_way - jitter + 2 * jitter / 5 + 300,
                               way.loss_percent * 10000, way.bytes_per_s};
}

static struct cluster *founded(struct cluster_options o, struct way way)
{
    struct cluster *c = cluster_new(&o);

    world_link(c->w, WORLD_ALL, WORLD_ALL, link_of(way));
    assert_true(cluster_until_ready(c, 2000 + 30 * way.rtt_ms));
    assert_true(cluster_until_settled(c, 2000 + 60 * way.rtt_ms));
    return c;
}

static uint64_t highest_term(struct cluster *c)
{
    uint64_t term = 0;

    for (unsigned i = 0; i < c->n; i++) {
        struct mk_group_status s;

        cluster_status(c, i, &s);
        term = s.term > term ? s.term : term;
    }
    return term;
}

static void write_for(struct cluster *c, uint64_t ms)
{
    for (uint64_t end = world_time(c->w) + ms; world_time(c->w) < end;)
        assert_int_equal(cluster_set(c, "k", "v", 30000), 0);
}

static void finish(struct cluster *c)
{
    world_heal(c->w);
    assert_true(cluster_until_equal(c, 60000));
    cluster_check_durable(c);
    cluster_free(c);
}

static void test_the_leader_stays_at_any_distance(void **state)
{
    static const unsigned rtts[] = {80, 330, 600, 1200, 2000};

    (void)state;
    for (unsigned k = 0; k < 2 * sizeof rtts / sizeof rtts[0]; k += unit_stride()) {
        struct way way = {.rtt_ms = rtts[k / 2]};
        struct cluster *c =
            founded((struct cluster_options){.seed = 3200 + k, .n = 3 + k % 2 * 2}, way);
        uint64_t term = highest_term(c), began;

        write_for(c, 20ull * way.rtt_ms);
        world_run(c->w, 30000); /* it rests */
        assert_true(
            mk_consensus_is_quiet(cluster_group(c, (unsigned)cluster_leader(c))->drive.raft));
        began = world_time(c->w);
        assert_int_equal(cluster_set(c, "k", "w", 30000), 0);
        assert_in_range(world_time(c->w) - began, way.rtt_ms, way.rtt_ms + 20);
        assert_int_equal(highest_term(c), term);
        finish(c);
    }
}

/* The question whether to rest is not repeated while its answer is on the way. */
static void test_falling_quiet_costs_few_messages(void **state)
{
    struct cluster *c =
        founded((struct cluster_options){.seed = 3215, .quiet_ms = 1}, (struct way){.rtt_ms = 600});
    uint64_t events;

    (void)state;
    write_for(c, 5000);
    events = world_events(c->w);
    world_run(c->w, 3000);
    assert_true(mk_consensus_is_quiet(cluster_group(c, (unsigned)cluster_leader(c))->drive.raft));
    assert_in_range(world_events(c->w) - events, 0, 1500);
    finish(c);
}

static void test_loss_and_jitter_cause_no_elections(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 4; k += unit_stride()) {
        struct cluster *c = founded((struct cluster_options){.seed = 3220 + k, .n = 3 + k % 2 * 2},
                                    (struct way){600, 20, 1, 0});
        uint64_t term = highest_term(c);

        write_for(c, 300000);
        assert_in_range(highest_term(c) - term, 0, 1);
        finish(c);
    }
}

/* The slowest of these lines needs eight seconds for one entry. */
static void test_large_writes_on_a_slow_line(void **state)
{
    static const struct way ways[] = {
        {80, 0, 0, 10 * MBIT}, {2, 0, 0, 2 * MBIT}, {160, 0, 0, MBIT / 4}};
    size_t bytes = 240000;
    char *command = mk_alloc(bytes + 1);

    (void)state;
    snprintf(command, bytes, "fill ");
    memset(command + 5, 'f', bytes - 5);
    for (unsigned k = 0; k < sizeof ways / sizeof ways[0]; k++) {
        struct cluster *c = founded((struct cluster_options){.seed = 3230 + k}, ways[k]);
        uint64_t term = highest_term(c);

        for (unsigned i = 0; i < 6; i++) {
            unsigned through = i % 3 == 2 ? cluster_follower(c) : (unsigned)cluster_leader(c);

            assert_int_equal(cluster_command(c, through, command, 25000), 0);
        }
        assert_int_equal(highest_term(c), term);
        finish(c);
    }
    mk_free(command);
}

/* From the leader's stop to a write that a follower has acknowledged. */
static uint64_t fail_over_ms(struct cluster *c)
{
    unsigned leader = (unsigned)cluster_leader(c), follower = cluster_follower(c);
    uint64_t began = world_time(c->w), ms;

    world_pause(c->w, leader);
    assert_int_equal(cluster_command(c, follower, "add k", 30000), 0);
    ms = world_time(c->w) - began;
    world_resume(c->w, leader);
    assert_true(cluster_until_equal(c, 30000));
    return ms;
}

/* Two of the ten round trips that are promised are left for a client. */
static void test_a_silent_leader_is_replaced_soon(void **state)
{
    static const unsigned rtts[] = {80, 160, 250};

    (void)state;
    for (unsigned k = 0; k < 12; k += unit_stride()) {
        struct way way = {rtts[k % 3], 5, 0, 0};
        struct cluster *c =
            founded((struct cluster_options){.seed = 3240 + k, .n = 3 + k % 2 * 2}, way);

        for (unsigned round = 0; round < 4; round++) {
            write_for(c, 5000);
            if (round % 2 == 1)
                world_run(c->w, 3000 + 37 * k); /* it rests */
            assert_in_range(fail_over_ms(c), 0, 300 + 8 * way.rtt_ms);
        }
        finish(c);
    }
}

/* The one that is far must vote, and its answers take longer than the near members' timeouts. */
static void test_one_member_is_much_farther(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 6; k += unit_stride()) {
        struct cluster *c =
            founded((struct cluster_options){.seed = 3260 + k}, (struct way){.rtt_ms = 80});
        unsigned far = cluster_follower(c);

        world_link(c->w, far, WORLD_ALL, link_of((struct way){.rtt_ms = 400}));
        world_link(c->w, WORLD_ALL, far, link_of((struct way){.rtt_ms = 400}));
        write_for(c, 20000);
        assert_in_range(fail_over_ms(c), 0, 300 + 8 * 400);
        finish(c);
    }
}

static void test_a_path_that_gets_longer(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 3270}, (struct way){.rtt_ms = 1});
    uint64_t term;

    (void)state;
    world_link(c->w, WORLD_ALL, WORLD_ALL, link_of((struct way){.rtt_ms = 1500}));
    world_run(c->w, 30000);
    term = highest_term(c);
    write_for(c, 30000);
    assert_int_equal(highest_term(c), term);
    world_link(c->w, WORLD_ALL, WORLD_ALL, link_of((struct way){.rtt_ms = 1}));
    write_for(c, 1000);
    world_run(c->w, 60000);
    assert_in_range(fail_over_ms(c), 0, 700);
    finish(c);
}

static bool warns_of_terms(void *arg)
{
    struct cluster *c = arg;

    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL && cluster_warns(c, i, "terms in a row"))
            return true;
    return false;
}

/* The round trips are short, but a vote waits longer for its disk than any timeout that they give.
 */
static void test_timeouts_double_until_an_election_succeeds(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 3275}, (struct way){.rtt_ms = 1});

    (void)state;
    for (unsigned i = 0; i < c->n; i++)
        world_disk_speed(c->w, i, 700000, 700000);
    world_kill(c->w, (unsigned)cluster_leader(c));
    assert_true(world_run_until(c->w, warns_of_terms, c, 60000));
    assert_true(cluster_until_ready(c, 60000));
    world_run(c->w, 10000);
    assert_false(warns_of_terms(c));
    cluster_free(c);
}

/* Connections die without a word, as behind a NAT that restarts, or for the length of a partition.
 */
static void test_a_dead_path_is_dialed_again(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 12; k += unit_stride()) {
        struct cluster *c =
            founded((struct cluster_options){.seed = 3280 + k}, (struct way){.rtt_ms = 80});
        unsigned leader = (unsigned)cluster_leader(c), gone = cluster_follower(c);
        unsigned needed = 3 - leader - gone;

        world_kill(c->w, gone);
        write_for(c, 1000 + 83 * k);
        if (k % 2 == 0) {
            world_forget(c->w, leader, needed);
        } else {
            world_isolate(c->w, needed);
            world_forget(c->w, leader, needed);
            world_run(c->w, 5000ull * k);
            world_heal(c->w);
        }
        assert_int_equal(cluster_command(c, needed, "add k", 5000), 0);
        world_restart(c->w, gone);
        finish(c);
    }
}

static void test_a_member_joins_under_load(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 3295, .spares = 1, .clients = 8},
                                (struct way){600, 10, 0, 0});

    (void)state;
    cluster_workload(c, 8, 1);
    assert_int_equal(cluster_propose(c, 0xf), 0);
    world_run(c->w, 3000);
    assert_true(cluster_until_settled(c, 60000));
    assert_true(cluster_in_roster(c, 3));
    cluster_free(c);
}

static bool idle(void *arg)
{
    return cluster_workload_idle(arg);
}

/* The hunt for a stale read. The round trip changes from one below a promise's length to one above
 * it and back, so that timeouts lag behind it both ways, and the leader is cut off with a reader.
 */
static void test_leases_stay_safe_while_timeouts_change(void **state)
{
    uint64_t leased = 0;

    (void)state;
    for (unsigned k = 0; k < 12; k += unit_stride()) {
        struct cluster *c =
            founded((struct cluster_options){.seed = 3300 + k, .clients = 3, .lease_ms = 200},
                    (struct way){.rtt_ms = 20});

        cluster_workload(c, 2, 10);
        for (unsigned round = 0; round < 6; round++) {
            unsigned rtt = (unsigned)world_chaos(c->w, round % 2 == 0 ? 170 : 900);
            unsigned leader;

            for (unsigned a = 0; a < c->n; a++)
                for (unsigned b = 0; b < c->n; b++)
                    world_link(c->w, a, b, link_of((struct way){rtt, 20, 0, 0}));
            assert_true(cluster_until_ready(c, 60000));
            leader = (unsigned)cluster_leader(c);
            cluster_snatch(c, 1ull << leader | 1ull << c->n);
            world_run(c->w, 300 + world_chaos(c->w, 1000));
            for (unsigned i = 0; i < c->n && world_chaos(c->w, 4) > 0; i++)
                world_break(c->w, leader, i);
            world_partition(c->w, c->snatched);
            world_run(c->w, 500 + 8 * rtt);
            world_heal(c->w);
            cluster_snatch(c, 0);
        }
        cluster_workload_stop(c);
        assert_true(world_run_until(c->w, idle, c, 60000));
        for (unsigned i = 0; i < c->n; i++)
            leased += cluster_group(c, i)->reads.n_leased;
        cluster_check_history(c);
        cluster_free(c);
    }
    assert_true(leased > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_leader_stays_at_any_distance),
        cmocka_unit_test(test_falling_quiet_costs_few_messages),
        cmocka_unit_test(test_loss_and_jitter_cause_no_elections),
        cmocka_unit_test(test_large_writes_on_a_slow_line),
        cmocka_unit_test(test_a_silent_leader_is_replaced_soon),
        cmocka_unit_test(test_one_member_is_much_farther),
        cmocka_unit_test(test_a_path_that_gets_longer),
        cmocka_unit_test(test_timeouts_double_until_an_election_succeeds),
        cmocka_unit_test(test_a_dead_path_is_dialed_again),
        cmocka_unit_test(test_a_member_joins_under_load),
        cmocka_unit_test(test_leases_stay_safe_while_timeouts_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
