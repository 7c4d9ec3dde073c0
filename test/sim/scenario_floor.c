/* A stored committee whose machine is below its baseline: a quorum brings it to the floor, nothing
 * new runs by the old rules, and no later start replays them. test/released has the old levels. */
#include "group/core/order.h"
#include "readers.h"
#include "state/revision.h"
#include "toy.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BASELINE 2u
#define OFTEN 8u /* entries between snapshots, so that a member has a state without a quorum */

static uint16_t floor_revision;

static struct mk_machine *floor_machine(void)
{
    static struct mk_machine_ops ops;
    struct mk_machine *m = toy_new();

    ops = *m->ops;
    ops.baseline = ops.revision = floor_revision;
    m->ops = &ops;
    return m;
}

static struct mk_group_status floor_status(struct cluster *c, unsigned i)
{
    struct mk_group_status s;

    cluster_status(c, i, &s);
    return s;
}

/* All members are down, and will start with the next program. */
static struct cluster *floor_stored(uint64_t *ret_last, struct cluster_options o)
{
    struct cluster *c;

    floor_revision = 0;
    o.machine = floor_machine;
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, 10000));
    for (unsigned i = 0; i < 3 * OFTEN; i++)
        assert_int_equal(cluster_set(c, "a", "old", 5000), 0);
    world_run(c->w, 5000);
    assert_true(cluster_until_equal(c, 10000));
    *ret_last = floor_status(c, 0).last;
    if (o.snapshot_entries == 0) /* a new committee has run no old rule */
        assert_int_equal(floor_status(c, 0).snapshot, 0);
    for (unsigned i = 0; i < c->n; i++)
        world_kill(c->w, i);
    floor_revision = BASELINE;
    world_run(c->w, 3600000);
    return c;
}

static void floor_start_quorum(struct cluster *c)
{
    for (unsigned i = 0; i + 1 < c->n; i++)
        world_restart(c->w, i);
}

/* Alone on Raft, it has only what its snapshot holds. */
static void floor_starts_at_floor(struct cluster *c, unsigned i, uint64_t old_last)
{
    for (unsigned k = 0; k < c->n; k++)
        if (cluster_group(c, k) != NULL)
            world_crash(c->w, k);
    world_restart(c->w, i);
    while (cluster_group(c, i) == NULL)
        world_step(c->w);
    assert_true(floor_status(c, i).snapshot > old_last);
    assert_false(mk_state_is_below_floor(cluster_group(c, i)->st));
}

static void test_requests_wait_for_a_quorum_to_reach_the_floor(void **state)
{
    uint64_t index;
    struct cluster *c =
        floor_stored(&index, (struct cluster_options){.seed = 1, .snapshot_entries = OFTEN});
    struct reader *r = reader_new(c, READER_NODE);
    struct mk_group *g;
    struct call x;

    (void)state;
    world_restart(c->w, 0);
    world_run(c->w, 2000);
    g = cluster_group(c, 0);
    assert_true(floor_status(c, 0).is_migrating);
    assert_int_equal(mk_group_check(g, 1, NULL), MK_ENOTLEADER);
    assert_int_not_equal(reader_query(r, &x, "get a", /* linearizable= */ false), 0);
    reader_start(r, &x, "add 1", MK_WANT_COMMITTED, 30000);
    world_run(c->w, 1000);
    world_restart(c->w, 1);
    while (floor_status(c, 0).is_migrating) {
        const uint64_t applied = floor_status(c, 0).applied;

        for (; index < applied; index++) {
            assert_false(mk_order_entry_is(mk_order_entry(g, index + 1), mk_logged_Execute));
            assert_false(mk_order_entry_is(mk_order_entry(g, index + 1), mk_logged_Advance));
        }
        world_step(c->w);
    }
    assert_int_equal(reader_finish(r, &x), 0);
    assert_int_equal(mk_state_machine(g->st)->revision, BASELINE);
    assert_int_equal(reader_query(r, &x, "get a", /* linearizable= */ false), 0);
    world_restart(c->w, 2);
    assert_true(cluster_until_equal(c, 10000));
    reader_free(r);
    cluster_free(c);
}

static void floor_crash_at_each_step(struct cluster_options o)
{
    bool is_done = false;
    unsigned after_ms = 0;

    for (; !is_done; after_ms++) {
        uint64_t last;
        struct cluster *c = floor_stored(&last, o);

        floor_start_quorum(c);
        while (cluster_group(c, 0) == NULL || floor_status(c, 0).last <= last)
            world_step(c->w);
        world_run(c->w, after_ms);
        is_done = floor_status(c, 0).snapshot > last;
        for (unsigned i = 0; i + 1 < c->n; i++)
            world_crash(c->w, i);
        floor_start_quorum(c);
        world_run(c->w, 10000);
        assert_string_equal(cluster_value(c, 0, "a"), "old");
        assert_int_equal(cluster_command(c, 0, "set a new", 5000), 0);
        for (unsigned i = 0; i + 1 < c->n; i++)
            floor_starts_at_floor(c, i, last);
        cluster_free(c);
    }
    assert_true(after_ms >= 3);
}

static void test_power_fails_at_each_step_on_raft(void **state)
{
    (void)state;
    floor_crash_at_each_step((struct cluster_options){.seed = 2});
}

static void test_power_fails_at_each_step_on_simplex(void **state)
{
    (void)state;
    floor_crash_at_each_step(
        (struct cluster_options){.seed = 3, .n = 4, .trust = MK_TRUST_MAJORITY});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_wait_for_a_quorum_to_reach_the_floor),
        cmocka_unit_test(test_power_fails_at_each_step_on_raft),
        cmocka_unit_test(test_power_fails_at_each_step_on_simplex),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
