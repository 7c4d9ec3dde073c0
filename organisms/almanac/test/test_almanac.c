/* test_almanac.c - Almanac's rules on two replicas, and its cadence in the simulated world. */
#include "unit.h"

#include "almanac/internal.h"
#include "node/node.h"
#include "sim_committee.h"
#include "twins.h"

#include <mosaik/feed.h>

#define FILE_WITH(keys) \
    "schema_version = 1\ninstance_name = \"t\"\n[almanac]\ninstance = \"a\"\nacl = []\n" keys
#define CADENCE_MS 250u /* of the example */

/* --- rules ------------------------------------------------------------------------------------ */

static int send_report(struct twins *t, uint64_t seq, struct almanac_observation o)
{
    struct almanac_command c = {almanac_command_Observe, .u.observe = {seq, o.unix_ms, {&o, 1}}};

    return twins_send(t, &t->stranger, &almanac_command_type, &c);
}

static int observe(struct twins *t, const struct mk_key *by, uint64_t seq, uint64_t ms)
{
    return send_report(t, seq, almanac_observe(by, &t->roster.deployment, seq, ms));
}

static int tick(struct twins *t, uint64_t seq, const uint64_t *ms, size_t n)
{
    struct almanac_observation v[TWINS_MEMBERS];
    struct almanac_command c = {almanac_command_Tick, .u.tick = {seq, {v, n}}};

    for (size_t i = 0; i < n; i++)
        v[i] = almanac_observe(&t->members[i], &t->roster.deployment, seq, ms[i]);
    return twins_send(t, &t->stranger, &almanac_command_type, &c);
}

/** All zero where there is no such tick. */
static struct almanac_bracket ask(struct twins *t, struct almanac_query q)
{
    struct mk_buf query = {0}, answer = {0};
    struct almanac_bracket b = {0};
    int rv;

    mk_encode(&query, &almanac_query_type, &q);
    rv = twins_query(t, mk_buf_bytes(&query), &answer);
    if (rv != MK_ENOTFOUND)
        assert_int_equal(mk_decode(&b, &almanac_bracket_type, mk_buf_bytes(&answer), NULL, NULL),
                         0);
    mk_buf_done(&query);
    mk_buf_done(&answer);
    return b;
}

static uint64_t tick_at(struct twins *t, uint64_t ms)
{
    return ask(t, (struct almanac_query){almanac_query_AtOrAfter, .u.at_or_after = {ms}}).seq;
}

static void assert_bracket(struct twins *t, struct almanac_bracket expected)
{
    struct almanac_bracket b =
        ask(t, (struct almanac_query){almanac_query_Bracket, .u.bracket = {expected.seq}});

    assert_memory_equal(&b, &expected, sizeof b);
}

static void assert_refused(struct twins *t, int rv, const char *rule)
{
    assert_int_equal(rv, MK_EREFUSED);
    assert_memory_equal(t->outcome.rule.p, rule, strlen(rule));
}

static void test_a_majority_or_the_deadline_closes_a_round(void **state)
{
    struct twins *t = twins_open(&almanac_service, FILE_WITH("first_seq = 7"));

    (void)state;
    assert_int_equal(observe(t, &t->members[2], 7, 100), 0);
    assert_int_equal(observe(t, &t->members[2], 7, 999), 0);
    assert_int_equal(ask(t, (struct almanac_query){almanac_query_Latest}).seq, 0);
    assert_int_equal(observe(t, &t->members[0], 7, 104), 0);
    assert_bracket(t, (struct almanac_bracket){7, 100, 100, 100, 104});
    assert_int_equal(tick(t, 8, (uint64_t[]){90}, 1), 0);
    assert_bracket(t, (struct almanac_bracket){8, 100, 90, 90, 90});
    assert_int_equal(observe(t, &t->members[2], 9, 200), 0);
    assert_int_equal(tick(t, 9, (uint64_t[]){900, 150}, 2), 0);
    assert_bracket(t, (struct almanac_bracket){9, 200, 150, 200, 900});
    assert_int_equal(ask(t, (struct almanac_query){almanac_query_Latest}).seq, 9);
    assert_true(twins_close(t));
}

static void test_open_rounds_close_in_order(void **state)
{
    struct twins *t = twins_open(&almanac_service, NULL);

    (void)state;
    assert_refused(t, observe(t, &t->members[0], 2, 2), "seq");
    for (uint64_t seq = 1; seq <= ALMANAC_OPEN_MAX; seq++)
        assert_int_equal(observe(t, &t->members[0], seq, seq), 0);
    assert_refused(t, observe(t, &t->members[0], ALMANAC_OPEN_MAX + 1, 99), "seq");
    assert_int_equal(observe(t, &t->members[1], 2, 7), 0);
    assert_int_equal(t->outcome.commits.n, 0);
    assert_int_equal(observe(t, &t->members[2], 1, 7), 0);
    assert_int_equal(mk_surface_index(twins_surfaces(t), ALMANAC_TICKS), 2);
    assert_true(twins_close(t));
}

static void test_forged_and_misplaced_observations_are_refused(void **state)
{
    struct twins *t = twins_open(&almanac_service, NULL);
    struct almanac_observation o = almanac_observe(&t->members[0], &t->roster.deployment, 1, 100);

    (void)state;
    assert_int_equal(tick(t, 1, &o.unix_ms, 1), 0);
    assert_refused(t, tick(t, 1, &o.unix_ms, 1), "seq");
    assert_refused(t, tick(t, 3, &o.unix_ms, 1), "seq");
    assert_refused(t, tick(t, 2, NULL, 0), "command");
    assert_refused(t, observe(t, &t->operator_, 2, 100), "peer");
    assert_refused(t, send_report(t, 2, o), "signature");
    o = almanac_observe(&t->members[0], &t->example.start.stable_id, 2, 100);
    assert_refused(t, send_report(t, 2, o), "signature");
    o = almanac_observe(&t->members[0], &t->roster.deployment, 2, 100);
    o.unix_ms++;
    assert_refused(t, send_report(t, 2, o), "signature");
    assert_int_equal(mk_surface_index(twins_surfaces(t), ALMANAC_TICKS), 1);
    assert_true(twins_close(t));
}

static void test_look_ups_equal_a_scan_when_clocks_go_back(void **state)
{
    enum { TICKS = 60, STEP = 5, JITTER = 30 };
    struct twins *t = twins_open(&almanac_service, NULL);
    struct world *dice = world_new(1);
    uint64_t read[TICKS];

    (void)state;
    for (unsigned i = 0; i < TICKS; i++) {
        read[i] = STEP * i + world_workload(dice, JITTER);
        assert_int_equal(tick(t, i + 1, &read[i], 1), 0);
    }
    for (uint64_t ms = 0; ms < STEP * TICKS + JITTER; ms++) {
        unsigned first = 0;

        while (first < TICKS && read[first] < ms)
            first++;
        assert_int_equal(tick_at(t, ms), first < TICKS ? first + 1 : 0);
    }
    world_free(dice);
    assert_true(twins_close(t));
}

/* --- the simulated world ---------------------------------------------------------------------- */

/** A committee, and a reader that checks each certified tick. */
struct run {
    struct world *w;
    struct sim_committee *c;
    struct mk_feed *feed;
    uint64_t began_ms, read, lonely;
};

static void run_item_cb(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct run *r = mk_feed_owner(f);
    struct mk_arena arena = {0};
    struct almanac_tick t;

    assert_int_equal(mk_decode(&t, &almanac_tick_type, item, &arena, NULL), 0);
    assert_int_equal(t.seq, ++r->read);
    assert_int_equal(t.seq, index);
    r->lonely += t.observed_at.n == 1;
    mk_arena_done(&arena);
}

static void run_ended_cb(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    (void)f;
    fail_msg("%s: %s", mk_strerror(status), fault->text);
}

static void run_open(struct run *r, uint64_t seed, unsigned members)
{
    static const struct mk_feed_cbs cbs = {.item = run_item_cb, .ended = run_ended_cb};

    *r = (struct run){.w = world_new(seed)};
    r->c = sim_committee_open(
        r->w, &(struct sim_committee_options){&almanac_service, .members = members});
    r->began_ms = world_time(r->w);
    assert_int_equal(mk_feed_open(r->c->bond, &r->feed, almanac_surfaces, NULL, &cbs, r), 0);
}

static uint64_t run_ticks(struct run *r)
{
    return mk_surface_index(sim_committee_surfaces(r->c), ALMANAC_TICKS);
}

static bool run_all_read(void *arg)
{
    struct run *r = arg;

    return r->read == run_ticks(r);
}

static void run_close(struct run *r)
{
    assert_true(world_run_until(r->w, run_all_read, r, SIM_PATIENCE_MS));
    mk_feed_close(r->feed);
    world_free(r->w);
    sim_committee_free(r->c);
}

static void assert_ticks_for(struct run *r, uint64_t ms)
{
    uint64_t before = run_ticks(r);

    world_run(r->w, ms);
    assert_in_range(run_ticks(r) - before, ms / CADENCE_MS - 1, ms / CADENCE_MS + 1);
}

static void test_the_cadence_does_not_drift(void **state)
{
    struct run r;

    (void)state;
    run_open(&r, 1, 3);
    world_link(r.w, WORLD_ALL, WORLD_ALL, (struct world_link){.min_us = 5000, .mean_us = 10000});
    world_clock_jump(r.w, sim_committee_leader(r.c), -3600000);
    assert_ticks_for(&r, getenv("TEST_LONG") != NULL ? 3600000 : 30000);
    assert_int_equal(r.lonely, 0);
    run_close(&r);
}

/** Runs so many ticks of 10 ms over slow links, and looks up the first and a recent one. */
static void tick_fast(unsigned members, uint64_t ticks)
{
    struct world *w = world_new(4);
    struct sim_committee *c = sim_committee_open(
        w, &(struct sim_committee_options){&almanac_service, FILE_WITH("cadence_ms = 10"),
                                           .members = members});
    const bool past_retention = ticks > ALMANAC_RETAINED;
    struct mk_machine *m = sim_committee_host(c, sim_committee_leader(c))->machine;
    struct almanac_query q = {almanac_query_AtOrAfter};
    struct mk_buf query = {0}, answer = {0};
    struct almanac_bracket b;

    world_link(w, WORLD_ALL, WORLD_ALL, (struct world_link){.min_us = 20000, .mean_us = 21000});
    world_run(w, ticks * 10);
    assert_in_range(almanac_rounds_of(m)->next, ticks - 25, ticks + 2);
    mk_encode(&query, &almanac_query_type, &q);
    assert_int_equal(
        m->ops->query(m, sim_committee_surfaces(c), mk_buf_bytes(&query), &answer, NULL),
        past_retention ? MK_ENOTFOUND : 0);
    mk_buf_clear(&query);
    mk_buf_clear(&answer);
    q.u.at_or_after.unix_ms = mk_wall_ms(world_node(w, 0)) - 1000;
    mk_encode(&query, &almanac_query_type, &q);
    m->ops->query(m, sim_committee_surfaces(c), mk_buf_bytes(&query), &answer, NULL);
    assert_int_equal(mk_decode(&b, &almanac_bracket_type, mk_buf_bytes(&answer), NULL, NULL), 0);
    assert_in_range(b.seq, ticks - 100, ticks - 97);
    mk_buf_done(&query);
    mk_buf_done(&answer);
    world_free(w);
    sim_committee_free(c);
}

static void test_the_cadence_may_be_shorter_than_a_round_trip(void **state)
{
    (void)state;
    tick_fast(3, 200);
    if (getenv("TEST_LONG") != NULL)
        tick_fast(1, ALMANAC_RETAINED + 1000);
}

static void test_faults_skip_and_repeat_no_tick_and_keep_the_schedule(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= (getenv("TEST_LONG") != NULL ? 10 : 1); seed++) {
        struct run r;

        run_open(&r, seed, 3);
        for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
            const struct almanac_rounds *rounds =
                almanac_rounds_of(sim_committee_host(r.c, 0)->machine);
            uint64_t due;

            /* Strike inside of a round. */
            while (rounds->next == rounds->end)
                assert_true(world_step(r.w));
            world_run(r.w, world_chaos(r.w, 3));
            sim_committee_strike(r.c, fault);
            world_run(r.w, 2000);
            sim_committee_recover(r.c);
            world_run(r.w, 10000);
            due = (world_time(r.w) - r.began_ms) / CADENCE_MS;
            assert_in_range(run_ticks(&r), due, due + 2);
        }
        run_close(&r);
    }
}

static void test_a_long_outage_or_a_clock_set_back_causes_no_burst_or_stall(void **state)
{
    struct run r;

    (void)state;
    run_open(&r, 2, 1);
    for (int64_t jump_ms = 0; jump_ms >= -3600000; jump_ms -= 3600000) {
        sim_committee_strike(r.c, SIM_KILL_ALL);
        world_run(r.w, 60000);
        world_clock_jump(r.w, 0, jump_ms);
        sim_committee_recover(r.c);
        assert_ticks_for(&r, 3000);
    }
    run_close(&r);
}

static void test_the_leader_ticks_alone_when_nobody_else_observes(void **state)
{
    struct almanac_observation unsigned_ = {0};
    struct almanac_command c = {almanac_command_Tick, .u.tick = {0, {&unsigned_, 1}}};
    struct run r;

    (void)state;
    run_open(&r, 3, 3);
    assert_int_equal(sim_committee_send(r.c, &almanac_command_type, &c), MK_EREFUSED);
    for (unsigned i = 1; i < 3; i++)
        mk_driver_stop(sim_committee_host(r.c, (sim_committee_leader(r.c) + i) % 3));
    world_run(r.w, 3000);
    assert_in_range(r.lonely, 9, 12);
    run_close(&r);
}

/* Members assemble no certificates while nobody reads, so the last one that they have is old. */
static void test_a_reader_of_what_comes_gets_no_old_ticks(void **state)
{
    static const struct mk_feed_cbs cbs = {.item = run_item_cb, .ended = run_ended_cb};
    struct run r;

    (void)state;
    run_open(&r, 6, 1);
    world_run(r.w, 4 * CADENCE_MS);
    mk_feed_close(r.feed);
    world_run(r.w, 12 * CADENCE_MS + 3 * CADENCE_MS / 4);
    r.read = run_ticks(&r);
    assert_int_equal(mk_feed_open(r.c->bond, &r.feed, almanac_surfaces,
                                  &(struct mk_feed_options){MK_FEED_NEWEST}, &cbs, &r),
                     0);
    world_run(r.w, 2 * CADENCE_MS);
    run_close(&r);
}

/** Publishes any Tick, and no other. */
static int lawless_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    (void)m;
    if (command.p[0] != almanac_command_Tick)
        return mk_refuse(a, "stalled");
    mk_stream_append(a, ALMANAC_TICKS, MK_BYTES(command.p + 1, command.n - 1));
    return 0;
}

/** Has the committee certify a tick, and returns a reader's verdict on it. */
static int certify(struct sim_committee *c, uint64_t seq, const struct mk_peer *observer)
{
    struct almanac_observation o = almanac_observe(&c->keys[0], &c->reference.deployment, seq, 0);
    const struct almanac_command command = {almanac_command_Tick, .u.tick = {seq, {&o, 1}}};

    o.peer = *observer;
    assert_int_equal(sim_committee_send(c, &almanac_command_type, &command), 0);
    return almanac_tick_check(&command.u.tick, c->outcome.commits.v[0].index, 1,
                              &c->reference.deployment, NULL);
}

static void test_a_dishonest_majority_lies_about_time_and_nothing_else(void **state)
{
    struct sim_committee *c;
    struct mk_machine_ops lawless;
    struct run honest;
    uint64_t next;

    (void)state;
    run_open(&honest, 5, 1);
    c = sim_committee_open(honest.w, &(struct sim_committee_options){
                                         &almanac_service, FILE_WITH(""), .after = honest.c});
    world_run(c->w, 500); /* between two rounds */
    next = almanac_rounds_of(sim_committee_host(c, 0)->machine)->next;
    lawless = *sim_committee_host(c, 0)->machine->ops;
    lawless.apply = lawless_apply;
    for (unsigned i = 0; i < c->members; i++)
        sim_committee_host(c, i)->machine->ops = &lawless;
    assert_int_equal(certify(c, next, &c->keys[0].peer), 0);
    assert_int_equal(certify(c, next + 1, &c->keys[2].peer), MK_ECONFLICT);
    assert_int_equal(certify(c, next + 1, &c->keys[0].peer), MK_ECONFLICT);
    assert_int_equal(certify(c, next + 9, &c->keys[0].peer), MK_ECONFLICT);
    assert_ticks_for(&honest, 2000);
    run_close(&honest);
    sim_committee_free(c);
}

static void test_far_members_keep_the_cadence_and_all_ticks_have_a_majority(void **state)
{
    (void)state;
    for (uint32_t rtt_ms = 160; rtt_ms <= 300; rtt_ms += 140) {
        struct run r;

        run_open(&r, 5, 3);
        world_link(r.w, WORLD_ALL, WORLD_ALL, (struct world_link){rtt_ms * 500, rtt_ms * 510});
        world_run(r.w, 40000);
        r.lonely = 0;
        for (uint64_t before = r.read, i = 1; i <= 2; i++) {
            world_run(r.w, 40 * CADENCE_MS);
            assert_in_range(r.read - before, 40 * i - 5, 40 * i + 5);
        }
        assert_int_equal(r.lonely, 0);
        mk_feed_close(r.feed);
        world_free(r.w);
        sim_committee_free(r.c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_majority_or_the_deadline_closes_a_round),
        cmocka_unit_test(test_open_rounds_close_in_order),
        cmocka_unit_test(test_forged_and_misplaced_observations_are_refused),
        cmocka_unit_test(test_look_ups_equal_a_scan_when_clocks_go_back),
        cmocka_unit_test(test_the_cadence_does_not_drift),
        cmocka_unit_test(test_the_cadence_may_be_shorter_than_a_round_trip),
        cmocka_unit_test(test_faults_skip_and_repeat_no_tick_and_keep_the_schedule),
        cmocka_unit_test(test_a_long_outage_or_a_clock_set_back_causes_no_burst_or_stall),
        cmocka_unit_test(test_the_leader_ticks_alone_when_nobody_else_observes),
        cmocka_unit_test(test_a_reader_of_what_comes_gets_no_old_ticks),
        cmocka_unit_test(test_a_dishonest_majority_lies_about_time_and_nothing_else),
        cmocka_unit_test(test_far_members_keep_the_cadence_and_all_ticks_have_a_majority),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
