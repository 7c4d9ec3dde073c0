/* Members that are short of memory or disk space: when growth stops, and when it goes on. */
#include "disks_bed.h"

#include "collections/history.h"
#include "env/shared.h"
#include "group/member/member.h"
#include "group/upkeep/headroom.h"
#include "readers.h"
#include "state/headroom.h"
#include "state/room.h"
#include "toy.h"

#include <internal/apply.h>

#define MIB (UINT64_C(1) << 20)
#define LONG_ABSENCE_MS 11000U

static const struct mk_headroom plenty = {100 * MIB, 900 * MIB, 9000 * MIB, 8000 * MIB};
static const struct mk_headroom little_memory = {800 * MIB, 200 * MIB, 9000 * MIB, 8000 * MIB};
static const struct mk_headroom no_memory = {950 * MIB, 50 * MIB, 9000 * MIB, 8000 * MIB};
static const struct mk_headroom little_disk = {100 * MIB, 900 * MIB, 9000 * MIB, 60 * MIB};

static const struct mk_machine_ops *toy_ops;

/* The toy, with a command that adds data and one that saves memory. */
static int apply_more(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    char rule[MK_RULE_MAX];

    if (mk_bytes_eq(command, MK_BYTES("grow", 4)))
        return mk_apply_lacks_room(a, rule) ? mk_refuse_for(a, MK_CAUSE_NO_ROOM, "%s", rule) : 0;
    if (mk_bytes_eq(command, MK_BYTES("lean", 4))) {
        mk_apply_save_memory(a);
        return 0;
    }
    return toy_ops->apply(m, a, command);
}

static struct mk_machine *machine_new(void)
{
    static struct mk_machine_ops ops;
    struct mk_machine *m = toy_new();

    toy_ops = m->ops;
    ops = *toy_ops;
    ops.apply = apply_more;
    m->ops = &ops;
    return m;
}

static struct cluster *start(unsigned n, enum mk_trust_rule trust, uint64_t seed)
{
    struct cluster *c = ready(&(struct cluster_options){
        .seed = seed, .n = n, .trust = trust, .machine = machine_new, .snapshot_entries = 16});

    c->may_fail = false;
    return c;
}

/* An idle member measures nothing, so something is written meanwhile. */
static int grow_after_a_while(struct cluster *c)
{
    for (unsigned i = 0; i < 3; i++) {
        world_run(c->w, 1500);
        assert_true(cluster_until_ready(c, 10000));
        assert_int_equal(cluster_set(c, "a", "1", 10000), 0);
    }
    world_run(c->w, 1000);
    return cluster_command(c, (unsigned)cluster_leader(c), "grow", 5000);
}

static void expect_refusal(struct cluster *c, const char *part)
{
    char why[MK_RULE_MAX];

    assert_int_equal(grow_after_a_while(c), MK_EREFUSED);
    assert_true(mk_headroom_refusal(cluster_group(c, (unsigned)cluster_leader(c))->st, why));
    assert_non_null(strstr(why, part));
}

static void test_a_sole_member_stops_growth_and_resumes(void **state)
{
    struct cluster *c = start(1, MK_TRUST_ALL, 1);

    (void)state;
    world_headroom(c->w, 0, no_memory);
    expect_refusal(c, "short of memory");
    world_headroom(c->w, 0, little_disk);
    expect_refusal(c, "short of disk space");
    assert_true(cluster_warns(c, 0, "60 MiB free"));
    world_headroom(c->w, 0, plenty);
    assert_int_equal(grow_after_a_while(c), 0);
    converge_and_end(c);
}

static void one_cannot_stop_the_others(enum mk_trust_rule trust, uint64_t seed)
{
    struct cluster *c = start(3, trust, seed);
    const unsigned small = (unsigned)(seed % 3), other = (small + 1) % 3;

    world_headroom(c->w, small, little_memory);
    assert_int_equal(grow_after_a_while(c), 0);
    assert_true(cluster_warns(c, small, "short of memory"));

    world_kill(c->w, other); /* now the committee depends on it */
    world_run(c->w, LONG_ABSENCE_MS);
    expect_refusal(c, "short of memory");
    world_restart(c->w, other);
    assert_int_equal(grow_after_a_while(c), 0);

    world_headroom(c->w, other, little_disk);
    assert_true(cluster_write_many(c, 40)); /* so that snapshots have the votes */
    for (unsigned i = 0; i < 3; i++) {
        world_crash(c->w, i);
        world_restart(c->w, i);
    }
    expect_refusal(c, "short of");

    world_kill(c->w, small); /* its vote stays, and alone stops nothing */
    world_headroom(c->w, other, plenty);
    assert_int_equal(grow_after_a_while(c), 0);
    world_restart(c->w, small);
    converge_and_end(c);
}

static void test_growth_stops_only_without_a_quorum_that_has_room(void **state)
{
    (void)state;
    for (uint64_t seed = 10; seed < 13; seed++) {
        one_cannot_stop_the_others(MK_TRUST_ALL, seed);
        one_cannot_stop_the_others(MK_TRUST_MAJORITY, seed);
    }
}

static void test_a_member_leaves_before_its_memory_is_used_up(void **state)
{
    (void)state;
    for (unsigned small = 0; small < 3; small++) {
        struct cluster *c = start(3, MK_TRUST_ALL, 20);

        world_headroom(c->w, small, no_memory);
        assert_int_equal(grow_after_a_while(c), 0);
        assert_true(cluster_warns(c, small, "has stopped following"));
        assert_int_equal(cluster_set(c, "later", "1", 5000), 0);
        world_run(c->w, 3000);
        assert_string_equal(cluster_value(c, small, "later"), "");

        /* The other two must stay, or nobody could delete anything. */
        for (unsigned i = 0; i < 3; i++)
            world_headroom(c->w, i, no_memory);
        expect_refusal(c, "short of memory");

        for (unsigned i = 0; i < 3; i++)
            world_headroom(c->w, i, plenty);
        assert_int_equal(grow_after_a_while(c), 0);
        converge_and_end(c);
    }
}

static uint64_t limit_after_a_while(struct cluster *c)
{
    assert_int_equal(grow_after_a_while(c), 0);
    return mk_state_room(cluster_group(c, (unsigned)cluster_leader(c))->st).limit / MIB;
}

static void set_budget(struct cluster *c, unsigned member, uint64_t mib)
{
    mk_headroom_set_budget(cluster_group(c, member), mib * MIB);
}

static void limit_is_that_of_a_quorum(enum mk_trust_rule trust)
{
    struct cluster *c = start(3, trust, 40);

    set_budget(c, 0, 1);
    set_budget(c, 1, 50);
    set_budget(c, 2, 900000);
    assert_int_equal(limit_after_a_while(c), 50);
    assert_true(cluster_write_many(c, 40)); /* so that snapshots have the statements */
    world_kill(c->w, 2);                    /* now the committee depends on the smallest */
    world_run(c->w, LONG_ABSENCE_MS);
    assert_int_equal(limit_after_a_while(c), 1);
    world_restart(c->w, 2);
    assert_int_equal(limit_after_a_while(c), 50);
    set_budget(c, 1, 51);
    assert_int_equal(limit_after_a_while(c), 51);
    converge_and_end(c);
}

static void test_one_member_neither_lowers_nor_raises_the_limit(void **state)
{
    (void)state;
    limit_is_that_of_a_quorum(MK_TRUST_ALL);
    limit_is_that_of_a_quorum(MK_TRUST_MAJORITY);
}

/* Member 0 lacks room, so growth depends on all the others. */
static struct cluster *start_with_a_short_member(enum mk_trust_rule trust, bool by_budget)
{
    struct cluster *c = start(trust == MK_TRUST_ALL ? 3 : 4, trust, 50);

    if (by_budget) {
        for (unsigned i = 0; i < c->n; i++)
            set_budget(c, i, 500);
        mk_headroom_set_budget(cluster_group(c, 0), 1);
    } else {
        world_headroom(c->w, 0, little_disk);
    }
    assert_int_equal(grow_after_a_while(c), 0);
    return c;
}

static void grow_for(struct reader *r, uint64_t ms)
{
    struct call x;

    for (const uint64_t end = world_time(r->c->w) + ms; world_time(r->c->w) < end;) {
        assert_int_equal(reader_execute(r, &x, "grow", MK_WANT_CERTIFIED), 0);
        world_run(r->c->w, 100);
    }
}

static void only_a_long_absence_stops_growth(enum mk_trust_rule trust, bool by_budget)
{
    struct cluster *c = start_with_a_short_member(trust, by_budget);
    struct reader *r = reader_new(c, READER_NODE);
    char absent[64];
    struct call x;

    for (unsigned i = 1; i < c->n; i++) {
        world_kill(c->w, i);
        grow_for(r, 4000);
        world_restart(c->w, i);
        grow_for(r, 3000);
    }
    world_kill(c->w, 2);
    world_run(c->w, LONG_ABSENCE_MS + 2000);
    (void)snprintf(absent, sizeof absent, "; member %.16s is absent", MK_HEX(&c->peers[2]));
    assert_int_equal(reader_execute(r, &x, "grow", MK_WANT_CERTIFIED), MK_EREFUSED);
    assert_non_null(strstr(x.text, by_budget ? "has a budget" : "short of disk space"));
    assert_non_null(strstr(x.text, absent));

    world_kill(c->w, 1); /* it does not take the absence for a new one */
    world_restart(c->w, 1);
    world_run(c->w, 4000);
    assert_int_equal(reader_execute(r, &x, "grow", MK_WANT_COMMITTED), MK_EREFUSED);
    assert_non_null(strstr(x.text, absent));

    world_restart(c->w, 2);
    world_run(c->w, 6000);
    grow_for(r, 500);
    reader_free(r);
    cluster_free(c);
}

static void test_a_restart_beside_a_short_member_refuses_no_write(void **state)
{
    (void)state;
    only_a_long_absence_stops_growth(MK_TRUST_ALL, /* by_budget= */ false);
    only_a_long_absence_stops_growth(MK_TRUST_ALL, /* by_budget= */ true);
    only_a_long_absence_stops_growth(MK_TRUST_MAJORITY, /* by_budget= */ false);
    only_a_long_absence_stops_growth(MK_TRUST_MAJORITY, /* by_budget= */ true);
}

static void test_fast_growth_does_not_wait_for_an_absent_member(void **state)
{
    struct cluster *c = start_with_a_short_member(MK_TRUST_ALL, /* by_budget= */ false);
    const uint64_t began = world_time(c->w);
    const struct mk_group *g = cluster_group(c, 1);
    char command[16];

    (void)state;
    world_kill(c->w, 2);
    for (unsigned i = 0; i < 64 && !mk_headroom_stops_growth(g->st); i++) {
        (void)snprintf(command, sizeof command, "bulk %u", i);
        assert_int_equal(cluster_command(c, 1, command, 20000), 0);
    }
    assert_in_range(mk_state_room(g->st).size, 8 * MIB, 10 * MIB);
    assert_true(world_time(c->w) < began + LONG_ABSENCE_MS / 2);
    cluster_free(c);
}

static void test_groups_divide_the_free_memory_and_stay_quiet(void **state)
{
    struct cluster *c = start(1, MK_TRUST_ALL, 41);
    struct mk_group *g = cluster_group(c, 0);
    uint64_t executed;

    (void)state;
    world_headroom(c->w, 0, plenty);
    set_budget(c, 0, 900000);
    assert_int_equal(limit_after_a_while(c), 325);
    *mk_env_growing(g->env) += 4;
    assert_int_equal(limit_after_a_while(c), 65);
    executed = g->apply.n_executed;
    world_headroom(c->w, 0, (struct mk_headroom){200 * MIB, 800 * MIB, 9000 * MIB, 8000 * MIB});
    world_run(c->w, 600000);
    assert_int_equal(g->apply.n_executed, executed);
    assert_int_equal(limit_after_a_while(c), 65);

    mk_group_reopen(g, NULL);
    assert_int_equal(*mk_env_growing(g->env), 4);
    assert_int_equal(g->headroom.budget, 900000 * MIB);
    world_crash(c->w, 0); /* its log was not prepared for reopening */
    world_restart(c->w, 0);
    converge_and_end(c);
}

static void test_a_member_leaves_if_the_others_exceed_its_budget(void **state)
{
    struct cluster *c = start(3, MK_TRUST_ALL, 42);
    const unsigned small = cluster_follower(c);
    char command[16];

    (void)state;
    set_budget(c, small, 1);
    for (unsigned i = 0; i < 20; i++) {
        (void)snprintf(command, sizeof command, "bulk %u", i);
        assert_int_equal(cluster_command(c, (unsigned)cluster_leader(c), command, 20000), 0);
        world_run(c->w, 1100);
    }
    assert_true(cluster_warns(c, small, "over its budget of 1 MiB and has stopped"));
    assert_true(mk_state_room(cluster_group(c, small)->st).size < 3 * MIB);
    assert_int_equal(grow_after_a_while(c), 0);
    set_budget(c, small, 0);
    converge_and_end(c);
}

/* The number of retained commits is in the sealed hash, so a snapshot must bring the same. */
static void test_a_lean_state_reaches_a_new_disk(void **state)
{
    struct cluster *c = start(3, MK_TRUST_MAJORITY, 30);
    const unsigned follower = cluster_follower(c);
    char command[16];

    (void)state;
    for (unsigned i = 0; i < 24; i++) {
        if (i == 20)
            assert_int_equal(cluster_command(c, follower, "lean", 5000), 0);
        snprintf(command, sizeof command, "bulk %u", i);
        assert_int_equal(cluster_command(c, follower, command, 20000), 0);
    }
    assert_true(cluster_write_many(c, 40));
    world_crash(c->w, follower);
    cluster_lose_disk(c, follower);
    assert_true(cluster_until_equal(c, 60000));
    for (unsigned i = 0; i < 3; i++) {
        const struct mk_surface *map = &mk_group_surfaces(cluster_group(c, i))->v[CLUSTER_MAP];

        assert_true(map->history->window_bytes <= MK_LEAN_BYTES);
        assert_true(mk_surface_oldest(map) > 1);
    }
    converge_and_end(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_sole_member_stops_growth_and_resumes),
        cmocka_unit_test(test_growth_stops_only_without_a_quorum_that_has_room),
        cmocka_unit_test(test_a_member_leaves_before_its_memory_is_used_up),
        cmocka_unit_test(test_one_member_neither_lowers_nor_raises_the_limit),
        cmocka_unit_test(test_a_restart_beside_a_short_member_refuses_no_write),
        cmocka_unit_test(test_fast_growth_does_not_wait_for_an_absent_member),
        cmocka_unit_test(test_groups_divide_the_free_memory_and_stay_quiet),
        cmocka_unit_test(test_a_member_leaves_if_the_others_exceed_its_budget),
        cmocka_unit_test(test_a_lean_state_reaches_a_new_disk),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
