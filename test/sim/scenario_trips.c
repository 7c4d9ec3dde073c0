/* What a client of a distant committee waits for, counted in round trips; and where the lead goes.
 */
#include "readers.h"
#include "../unit/unit.h"

#include <string.h>

#define MBIT (1000000u / 8)
#define OUTSTANDING 64u

static struct world_link link_of(unsigned rtt_ms, uint64_t bytes_per_s)
{
    return (struct world_link){rtt_ms * 500, rtt_ms * 500 + 100, 0, bytes_per_s};
}

static void set_path(struct cluster *c, unsigned a, unsigned b, struct world_link link)
{
    world_link(c->w, a, b, link);
    world_link(c->w, b, a, link);
}

static void set_paths(struct cluster *c, unsigned node, struct world_link link)
{
    for (unsigned i = 0; i < c->n; i++)
        if (i != node)
            set_path(c, node, i, link);
}

static struct cluster *founded_with(const struct cluster_options *o, struct world_link link)
{
    struct cluster *c = cluster_new(o);

    world_link(c->w, WORLD_ALL, WORLD_ALL, link);
    assert_true(cluster_until_ready(c, 60000));
    assert_true(cluster_until_settled(c, 120000));
    return c;
}

static struct cluster *founded(uint64_t seed, unsigned n, struct world_link link)
{
    return founded_with(&(struct cluster_options){.seed = seed, .n = n}, link);
}

static uint64_t write_ms(struct reader *r, const char *command, enum mk_want want)
{
    uint64_t began = world_time(r->c->w);
    struct call x;

    reader_start(r, &x, command, want, 55000);
    assert_int_equal(reader_finish(r, &x), 0);
    return world_time(r->c->w) - began;
}

/* One that has found the leader. */
static struct reader *client_of(struct cluster *c, struct world_link link)
{
    struct reader *r;

    set_paths(c, READER_NODE, link);
    r = reader_new(c, READER_NODE);
    world_run(c->w, 10000);
    write_ms(r, "set k 0", MK_WANT_COMMITTED);
    return r;
}

static void finish(struct reader *r)
{
    struct cluster *c = r->c;

    reader_free(r);
    cluster_free(c);
}

static void test_a_certified_write_takes_three_round_trips(void **state)
{
    static const unsigned rtts[] = {80, 160, 600, 2000};

    (void)state;
    for (unsigned k = 0; k < 8; k += unit_stride()) {
        unsigned rtt = rtts[k / 2];
        struct reader *r =
            client_of(founded(3400 + k, 3 + k % 2 * 2, link_of(rtt, 0)), link_of(rtt, 0));

        for (unsigned i = 0; i < 6; i++) {
            assert_in_range(write_ms(r, i % 2 ? "set k 1" : "set k 2", MK_WANT_CERTIFIED), 2 * rtt,
                            32 * rtt / 10);
            world_run(r->c->w, i < 3 ? 0 : 7000);
        }
        assert_int_equal(r->n_said, 0);
        finish(r);
    }
}

/* Simplex adds half a round trip, and one more for a write that waits for the next view. */
static unsigned sealed_write_max_ms(unsigned rtt)
{
    return (world_uses_simplex() ? 52 : 38) * rtt / 10;
}

/* Seals add half a round trip. The pauses let the group rest, and its time fall behind. */
static void test_a_sealed_write_takes_three_and_a_half_round_trips(void **state)
{
    static const unsigned pauses_ms[] = {0, 0, 0, 7000, 7000, 70000, 0, 200000, 0};

    (void)state;
    for (unsigned k = 0; k < 4; k += unit_stride()) {
        const struct cluster_options o = {
            .seed = 3500 + k, .n = 4 + k % 2, .trust = MK_TRUST_MAJORITY};
        unsigned rtt = k < 2 ? 160 : 600, waited = 0;
        struct reader *r = client_of(founded_with(&o, link_of(rtt, 0)), link_of(rtt, 0));

        write_ms(r, "set k 3", MK_WANT_CERTIFIED);
        for (unsigned i = 0; i < MK_COUNT(pauses_ms); i++) {
            uint64_t ms;

            world_run(r->c->w, pauses_ms[i]);
            ms = write_ms(r, i % 2 ? "set k 1" : "set k 2", MK_WANT_CERTIFIED);
            assert_in_range(ms, 3 * rtt, sealed_write_max_ms(rtt));
            waited += ms > 42 * rtt / 10;
        }
        assert_in_range(waited, 0, 2);
        world_run(r->c->w, 400000); /* so far behind that the time must advance first */
        assert_in_range(write_ms(r, "set k 4", MK_WANT_CERTIFIED), 3 * rtt,
                        (world_uses_simplex() ? 83 : 70) * rtt / 10);
        assert_int_equal(r->n_said, 0);
        finish(r);
    }
}

/* Marks are spaced meanwhile, so a write may wait for the next one. */
static void test_sealed_writes_are_no_slower_beside_others(void **state)
{
    const struct cluster_options o = {.seed = 3510, .n = 4, .trust = MK_TRUST_MAJORITY};
    struct reader *r = client_of(founded_with(&o, link_of(160, 0)), link_of(160, 0));
    const unsigned gap_ms = 8, most = sealed_write_max_ms(160) / gap_ms;
    static struct call calls[300];

    (void)state;
    for (unsigned i = 0; i < MK_COUNT(calls) + most; i++) {
        if (i >= most)
            assert_true(calls[i - most].n == 1 && calls[i - most].status == 0);
        if (i < MK_COUNT(calls))
            reader_start(r, &calls[i], i % 2 ? "set k 1" : "set k 2", MK_WANT_CERTIFIED, 10000);
        world_run(r->c->w, gap_ms);
    }
    finish(r);
}

static void test_many_writes_take_two_round_trips_each(void **state)
{
    struct reader *r = client_of(founded(3410, 3, link_of(160, 0)), link_of(160, 0));
    struct call calls[OUTSTANDING];
    char command[160] = "set k ";
    unsigned done = 0;

    (void)state;
    memset(command + 6, 'v', 150);
    for (unsigned i = 0; i < OUTSTANDING; i++)
        reader_start(r, &calls[i], command, MK_WANT_COMMITTED, 10000);
    for (unsigned ms = 0; ms < 12000; ms++) {
        world_run(r->c->w, 1);
        for (unsigned i = 0; i < OUTSTANDING; i++) {
            if (calls[i].n == 0)
                continue;
            assert_int_equal(calls[i].status, 0);
            done++;
            reader_start(r, &calls[i], command, MK_WANT_COMMITTED, 10000);
        }
    }
    assert_in_range(done, OUTSTANDING * 12000 / (2 * 160 + 16), UINT32_MAX);
    finish(r);
}

/* Far more batches than a member keeps heads are proposed within one round trip. */
static void test_certificates_come_while_writes_go_on(void **state)
{
    static struct call writes[400];
    struct reader *r = client_of(founded(3415, 5, link_of(300, 0)), link_of(300, 0));
    struct call certified = {0};

    (void)state;
    for (unsigned i = 0; i < MK_COUNT(writes); i++) {
        reader_start(r, &writes[i], i % 2 ? "set k 1" : "set k 2", MK_WANT_COMMITTED, 10000);
        if (i == 250)
            reader_start(r, &certified, "set c 1", MK_WANT_CERTIFIED, 10000);
        world_run(r->c->w, 8);
    }
    assert_int_equal(certified.n, 1);
    assert_int_equal(certified.status, 0);
    finish(r);
}

static void test_a_near_client_stays_with_a_member_that_is_far_from_the_rest(void **state)
{
    static struct call calls[OUTSTANDING];
    struct reader *r = client_of(founded(3420, 3, link_of(2000, 0)), link_of(1, 0));
    struct reader *busy = reader_new(r->c, READER_NODE + 1);
    struct call x;

    (void)state;
    set_paths(r->c, READER_NODE + 1, link_of(1, 0));
    world_run(r->c->w, 10000);
    for (unsigned i = 0; i < OUTSTANDING; i++)
        reader_start(busy, &calls[i], "add k", MK_WANT_COMMITTED, 20000);
    world_run(r->c->w, 50);
    assert_in_range(write_ms(r, "set k 1", MK_WANT_CERTIFIED), 0, 4500);
    assert_int_equal(reader_query(r, &x, "get k", true), 0);
    assert_int_equal(r->n_said + busy->n_said, 0);
    reader_free(busy);
    finish(r);
}

/* The write takes four seconds over the slow line: the client's own, then the members'. */
static void test_a_large_write_is_sent_once(void **state)
{
    static char command[250000] = "fill ";
    const struct world_link slow = link_of(80, MBIT / 2), fast = link_of(80, 0);

    (void)state;
    memset(command + 5, 'f', sizeof command - 6);
    for (unsigned k = 0; k < 6; k++) {
        struct cluster *c = founded(3430 + k, 3, k < 4 ? fast : slow);
        struct reader *r;

        set_paths(c, READER_NODE, k < 4 ? slow : fast);
        r = reader_new(c, READER_NODE);
        assert_in_range(write_ms(r, command, MK_WANT_COMMITTED), 4000, k < 4 ? 6000 : 20000);
        assert_in_range(write_ms(r, "set k 1", MK_WANT_COMMITTED), 0, k < 4 ? 2 * 80 + 30 : 5000);
        assert_int_equal(r->n_said, 0);
        finish(r);
    }
}

static void test_a_client_outlasts_a_silent_leader(void **state)
{
    static const unsigned rtts[] = {80, 160, 250};

    (void)state;
    for (unsigned k = 0; k < 12; k += unit_stride()) {
        unsigned rtt = rtts[k % 3];
        struct cluster *c = founded(3440 + k, 3 + k % 2 * 2, link_of(rtt, 0));
        struct reader *r = client_of(c, link_of(rtt, 0));

        for (unsigned round = 0; round < 3; round++) {
            unsigned leader = (unsigned)cluster_leader(c);

            for (unsigned i = 0; i < 20; i++)
                write_ms(r, "add k", MK_WANT_COMMITTED);
            world_pause(c->w, leader);
            assert_in_range(write_ms(r, "add k", MK_WANT_COMMITTED), 0, 300 + 10 * rtt);
            world_resume(c->w, leader);
            world_run(c->w, 10000);
        }
        finish(r);
    }
}

/* Moves one member away from the others, who are 10 ms apart. */
static void move_away(struct cluster *c, unsigned member, unsigned rtt_ms)
{
    for (unsigned i = 0; i < c->n; i++)
        set_paths(c, i, link_of(10, 0));
    set_paths(c, member, link_of(rtt_ms, 0));
    assert_int_equal(cluster_set(c, "k", "v", 10000), 0);
}

static void write_for(struct cluster *c, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i += 5) {
        world_run(c->w, 5000);
        assert_true(cluster_until_ready(c, 10000));
        assert_int_equal(cluster_set(c, "k", "v", 10000), 0);
    }
}

static void test_the_lead_moves_to_the_majority_once_in_five_minutes(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 5; n += 2) {
        struct cluster *c = founded(3470 + n, n, link_of(10, 0));
        int first = cluster_leader(c), second;

        move_away(c, (unsigned)first, 160);
        write_for(c, 35);
        second = cluster_leader(c);
        assert_int_not_equal(second, first);
        move_away(c, (unsigned)second, 160);
        write_for(c, 240);
        assert_int_equal(cluster_leader(c), second);
        write_for(c, 80);
        assert_int_not_equal(cluster_leader(c), second);
        cluster_free(c);
    }
}

static void test_an_operators_choice_stands_for_five_minutes(void **state)
{
    struct cluster *c = founded(3480, 3, link_of(10, 0));
    unsigned far = cluster_follower(c);

    (void)state;
    move_away(c, far, 160);
    write_for(c, 30);
    assert_int_equal(mk_group_transfer(cluster_group(c, far), &c->peers[far]), 0);
    world_run(c->w, 290000);
    assert_int_equal(cluster_leader(c), far);
    world_run(c->w, 20000);
    assert_int_not_equal(cluster_leader(c), far);
    cluster_free(c);
}

static void test_small_differences_move_no_lead(void **state)
{
    static const unsigned rtts[][2] = {{1, 15}, {100, 190}}; /* the others'; the leader's */

    (void)state;
    for (unsigned k = 0; k < MK_COUNT(rtts); k++) {
        struct cluster *c = founded(3490 + k, 3, link_of(rtts[k][0], 0));
        int leader = cluster_leader(c);

        set_paths(c, (unsigned)leader, link_of(rtts[k][1], 0));
        write_for(c, 60);
        assert_int_equal(cluster_leader(c), leader);
        cluster_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_certified_write_takes_three_round_trips),
        cmocka_unit_test(test_a_sealed_write_takes_three_and_a_half_round_trips),
        cmocka_unit_test(test_sealed_writes_are_no_slower_beside_others),
        cmocka_unit_test(test_many_writes_take_two_round_trips_each),
        cmocka_unit_test(test_certificates_come_while_writes_go_on),
        cmocka_unit_test(test_a_near_client_stays_with_a_member_that_is_far_from_the_rest),
        cmocka_unit_test(test_a_large_write_is_sent_once),
        cmocka_unit_test(test_a_client_outlasts_a_silent_leader),
        cmocka_unit_test(test_the_lead_moves_to_the_majority_once_in_five_minutes),
        cmocka_unit_test(test_an_operators_choice_stands_for_five_minutes),
        cmocka_unit_test(test_small_differences_move_no_lead),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
