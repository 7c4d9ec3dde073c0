/* Copies, snapshots and the log behind them, over long paths and slow lines: they fill the line,
 * and take as long as they must. */
#include "../unit/unit.h"
#include "group/group_int.h"
#include "readers.h"

#include <stdio.h>
#include <string.h>

#define MIB ((size_t)1 << 20)
#define TCP_WINDOW (4 * MIB) /* Linux's send buffer */

static void path(struct cluster *c, unsigned node, unsigned rtt_ms, uint64_t bytes_per_s)
{
    struct world_link link = {rtt_ms * 500, rtt_ms * 500, 0, bytes_per_s};

    world_link(c->w, node, WORLD_ALL, link);
    world_link(c->w, WORLD_ALL, node, link);
}

static struct cluster *ready(struct cluster_options o)
{
    struct cluster *c = cluster_new(&o);

    world_hash_bytes(c->w, false);
    world_tcp_window(c->w, TCP_WINDOW);
    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_until_equal(c, 5000));
    return c;
}

static void fill_map(struct cluster *c, unsigned mib)
{
    char command[32];

    for (unsigned i = 0; i < 4 * mib; i++) {
        snprintf(command, sizeof command, "bulk %u", i);
        assert_int_equal(cluster_command(c, (unsigned)cluster_leader(c), command, 10000), 0);
    }
}

/* What plain TCP needs for a request and an answer of that size on a new connection. */
static uint64_t plain_ms(uint64_t bytes, unsigned rtt_ms)
{
    uint64_t ms = 0;

    for (uint64_t window = 14000; bytes > 0; window = mk_min(2 * window, TCP_WINDOW)) {
        bytes -= mk_min(bytes, window);
        ms += rtt_ms;
    }
    return ms;
}

/* --- a reader's first copy ----------------------------------------------------------------- */

static bool has_copy(void *arg)
{
    return ((struct reader *)arg)->snapshots > 0;
}

/* From the links being up. ret_left: how many members it gave up. */
static uint64_t copy_ms(struct cluster *c, unsigned rtt_ms, uint64_t rate, unsigned *ret_left)
{
    struct reader *r;
    uint64_t began, ms;

    path(c, READER_NODE, rtt_ms, rate);
    r = reader_new(c, READER_NODE);
    world_run(c->w, 100 + 4 * (uint64_t)rtt_ms);
    began = world_time(c->w);
    r->map = reader_follow(r, CLUSTER_MAP);
    assert_true(world_run_until(c->w, has_copy, r, 600000));
    ms = world_time(c->w) - began;
    *ret_left = r->n_said;
    reader_free(r);
    world_run(c->w, 5000);
    return ms;
}

static void test_a_copy_fills_the_line(void **state)
{
    struct cluster *c = ready((struct cluster_options){.seed = 3401});
    unsigned left;

    (void)state;
    fill_map(c, 16);
    assert_in_range(copy_ms(c, 160, 0, &left), 0, plain_ms(16 * MIB, 160) * 10 / 8);
    assert_in_range(copy_ms(c, 2000, 0, &left), 15000, plain_ms(16 * MIB, 2000) * 10 / 8);
    assert_int_equal(left, 0);
    cluster_free(c);
}

static void test_a_copy_on_a_slow_line(void **state)
{
    struct cluster *c = ready((struct cluster_options){.seed = 3402});
    unsigned left;

    (void)state;
    fill_map(c, 3);
    assert_in_range(copy_ms(c, 20, 125000, &left), 24000, 28000);
    assert_int_equal(left, 0);
    copy_ms(c, 20, 20000, &left); /* under the least rate, and under half of it */
    assert_int_equal(left, 2);
    cluster_free(c);
}

/* --- snapshots ----------------------------------------------------------------------------- */

struct away {
    struct cluster *c;
    unsigned i;
};

static struct mk_group_snap_stats stats(const struct away *x)
{
    struct mk_group_snap_stats s;

    mk_group_snap_stats(cluster_group(x->c, x->i), &s);
    return s;
}

static bool is_fetching(void *arg)
{
    const struct away *x = arg;

    return cluster_group(x->c, x->i)->snap_fetch.running != NULL;
}

static bool has_a_chunk(void *arg)
{
    return stats(arg).fetched_bytes > 0;
}

static bool has_installed(void *arg)
{
    return stats(arg).installed > 0;
}

/* A member is away until the others have a snapshot of about twice `mib`, with the history. */
static struct away away(uint64_t seed, unsigned mib)
{
    struct cluster *c = ready((struct cluster_options){.seed = seed, .snapshot_entries = 100});
    struct away x = {c, cluster_follower(c)};

    world_kill(c->w, x.i);
    fill_map(c, mib);
    assert_true(cluster_write_many(c, 210 - 4 * mib));
    world_run(c->w, 3000);
    return x;
}

static void come_back(struct away *x, unsigned rtt_ms, uint64_t rate)
{
    path(x->c, x->i, rtt_ms, rate);
    world_restart(x->c->w, x->i);
    assert_true(world_run_until(x->c->w, is_fetching, x, 60000));
}

static void finish(struct away *x)
{
    assert_true(cluster_until_equal(x->c, 60000));
    cluster_check_durable(x->c);
    cluster_free(x->c);
}

static void test_a_snapshot_and_the_log_behind_it_fill_the_line(void **state)
{
    struct away x = away(3410, 10);
    char *command = mk_alloc(120001);
    uint64_t began;

    (void)state;
    snprintf(command, 120001, "fill %0*d", 120000 - 5, 0);
    come_back(&x, 600, 0);
    began = world_time(x.c->w);
    for (unsigned i = 0; i < 58; i++) /* 7 MB */
        assert_int_equal(cluster_command(x.c, (unsigned)cluster_leader(x.c), command, 10000), 0);
    assert_true(world_run_until(x.c->w, has_installed, &x, 60000));
    assert_in_range(world_time(x.c->w) - began, 0, plain_ms(stats(&x).fetched_bytes, 600) * 10 / 8);
    assert_true(cluster_until_equal(x.c, UINT64_C(8) * 600));
    mk_free(command);
    finish(&x);
}

/* A chunk takes 13 s. */
static void test_a_snapshot_on_a_slow_line(void **state)
{
    struct away x = away(3411, 1);
    struct away leader = {x.c, (unsigned)cluster_leader(x.c)};

    (void)state;
    come_back(&x, 80, 20000);
    assert_true(world_run_until(x.c->w, has_installed, &x, 120000));
    assert_int_equal(stats(&leader).given_bytes, stats(&x).fetched_bytes);
    finish(&x);
}

/* Raft's messages pass the chunks: the giver's group conversation has nothing waiting. */
static void test_chunks_do_not_hold_up_their_group(void **state)
{
    struct away x = away(3412, 3);
    struct away leader = {x.c, (unsigned)cluster_leader(x.c)};
    const struct mk_member *m;

    (void)state;
    come_back(&x, 80, 1250000);
    assert_true(world_run_until(x.c->w, has_a_chunk, &x, 60000));
    m = mk_member_of_peer(cluster_group(x.c, leader.i), &x.c->peers[x.i]);
    assert_int_equal(mk_conv_room(m->conv), MK_NET_MESSAGE_MAX);
    assert_true(mk_conv_room(m->chunks.conv) < MK_NET_MESSAGE_MAX / 2);
    finish(&x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_copy_fills_the_line),
        cmocka_unit_test(test_a_copy_on_a_slow_line),
        cmocka_unit_test(test_a_snapshot_and_the_log_behind_it_fill_the_line),
        cmocka_unit_test(test_a_snapshot_on_a_slow_line),
        cmocka_unit_test(test_chunks_do_not_hold_up_their_group),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
