/* A member drops its state for a fetched snapshot: what it keeps if that goes wrong.
 * And its own snapshot must not become a second state either. */
#include "disks_bed.h"

#include "group/parts/parts.h"

#define MIB (UINT64_C(1) << 20)
#define MEMBERS 4u

static void write_bulk(struct cluster *c, unsigned from, unsigned to)
{
    char command[16];

    assert_true(cluster_until_ready(c, 20000));
    for (unsigned i = from; i < to; i++) {
        (void)snprintf(command, sizeof command, "bulk %u", i);
        assert_int_equal(cluster_command(c, (unsigned)cluster_leader(c), command, 20000), 0);
    }
    assert_true(cluster_write_many(c, 40));
}

/* Member 0 is down with a = 1. The others have a = 2 and 2 MB more, and only a snapshot of that. */
static struct cluster *left_behind(bool majority, uint64_t seed)
{
    struct cluster *c =
        ready(&(struct cluster_options){.seed = seed,
                                        .n = MEMBERS,
                                        .trust = majority ? MK_TRUST_MAJORITY : MK_TRUST_ALL,
                                        .snapshot_entries = 16});

    write_bulk(c, 0, 1);
    assert_true(cluster_until_equal(c, 20000));
    world_kill(c->w, 0);
    write_bulk(c, 1, 5);
    assert_int_equal(cluster_set(c, "a", "2", 20000), 0);
    assert_true(cluster_write_many(c, 40));
    return c;
}

static bool is_fetching(void *cluster)
{
    const struct mk_group *g = cluster_group(cluster, 0);

    return g != NULL && g->snap_fetch.bytes > 0;
}

static bool is_installing(void *cluster)
{
    const struct mk_group *g = cluster_group(cluster, 0);

    return g != NULL && g->snap_install.running != NULL;
}

/* Without the others, it must have all from its own disk. Returns the value of `a` there. */
static char restart_alone_then_all(struct cluster *c)
{
    char value;

    for (unsigned i = 0; i < MEMBERS; i++)
        world_crash(c->w, i);
    world_restart(c->w, 0);
    assert_true(cluster_until_state(c, 0, MK_GROUP_FOLLOWING, 5000));
    assert_string_equal(mk_store_damage(cluster_group(c, 0)->disk), "");
    value = cluster_value(c, 0, "a")[0];
    for (unsigned i = 1; i < MEMBERS; i++)
        world_restart(c->w, i);
    return value;
}

static void test_an_unreadable_file_costs_nothing_durable(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct cluster *c = left_behind(majority, 1);

        world_restart(c->w, 0);
        assert_true(world_run_until(c->w, is_fetching, c, 60000));
        assert_string_equal(cluster_value(c, 0, "a"), "1");
        world_disk_fail_on(c->w, 0, WORLD_READS, "snap", MK_EIO, 1000);
        assert_true(cluster_until_state(c, 0, MK_GROUP_FAILED, 60000));
        assert_non_null(strstr(cluster_group(c, 0)->life.failure, "could not be read"));
        assert_int_equal(mk_state_index(cluster_group(c, 0)->st), 0);
        world_run(c->w, 2000);
        world_disk_fail_on(c->w, 0, 0, NULL, 0, 0);
        assert_int_equal(restart_alone_then_all(c), '1');
        converge_and_end(c);
    }
}

static void test_power_loss_leaves_the_old_state_or_the_new(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 4; k++) {
        struct cluster *c = left_behind(k % 2, 10 + k);

        world_restart(c->w, 0);
        assert_true(world_run_until(c->w, k < 2 ? is_fetching : is_installing, c, 60000));
        assert_in_range(restart_alone_then_all(c), '1', k < 2 ? '1' : '2');
        converge_and_end(c);
    }
}

static void test_a_snapshot_that_cannot_fit_is_declined(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct cluster *c = left_behind(majority, 20);

        world_headroom(c->w, 0, (struct mk_headroom){MIB, MIB / 2, 9000 * MIB, 8000 * MIB});
        world_restart(c->w, 0);
        world_run(c->w, 25000);
        assert_true(cluster_warns(c, 0, "cannot catch up"));
        assert_string_equal(cluster_value(c, 0, "a"), "1");
        assert_in_range(cluster_group(c, 0)->snap_fetch.bytes, 2 * MIB, 6 * MIB);

        /* This is room for the difference, but not for a second state. */
        world_headroom(c->w, 0, (struct mk_headroom){MIB, 2400000, 9000 * MIB, 8000 * MIB});
        assert_true(cluster_until_equal(c, 60000));
        assert_false(cluster_warns(c, 0, "cannot catch up"));
        converge_and_end(c);
    }
}

static bool is_writing(void *cluster)
{
    return cluster_group(cluster, 0)->snap_take.running != NULL;
}

static bool has_applied_all(void *cluster)
{
    const struct mk_group *g = cluster_group(cluster, 0);

    return mk_state_index(g->st) == g->order.committed;
}

static void test_applying_waits_for_a_snapshot_that_uses_up_memory(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 30, .n = 3});

    (void)state;
    write_bulk(c, 0, 60);
    for (unsigned scarce = 0; scarce < 2; scarce++) {
        const char *value = scarce ? "scarce" : "ample";

        world_headroom(c->w, 0, (struct mk_headroom){MIB, 900 * MIB, 9000 * MIB, 8000 * MIB});
        world_disk_speed(c->w, 0, 50000, 50000);
        mk_group_snapshot(cluster_group(c, 0));
        assert_true(world_run_until(c->w, is_writing, c, 5000));
        if (scarce)
            world_headroom(c->w, 0, (struct mk_headroom){MIB, 500 * MIB, 9000 * MIB, 8000 * MIB});
        assert_int_equal(cluster_command(c, 1, scarce ? "set b scarce" : "set b ample", 5000), 0);
        world_run(c->w, 150);
        assert_true(is_writing(c));
        assert_string_equal(cluster_value(c, 0, "b"), "ample");
        assert_true(world_run_until(c->w, has_applied_all, c, 5000));
        assert_string_equal(cluster_value(c, 0, "b"), value);
        world_run(c->w, 5000);
    }
    converge_and_end(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_unreadable_file_costs_nothing_durable),
        cmocka_unit_test(test_power_loss_leaves_the_old_state_or_the_new),
        cmocka_unit_test(test_a_snapshot_that_cannot_fit_is_declined),
        cmocka_unit_test(test_applying_waits_for_a_snapshot_that_uses_up_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
