/* test_consensus_thrifty.c - a busy leader spares the voters that a commit does not need, and
 * depends on none of the others. Messages and writes take a millisecond each here. */
#include "unit.h"

#include "raft_world.h"

#define COMMIT_MS 3u /* there, a write, and back */
#define STALL_MS 2u  /* as in thrifty.c */
#define HOLD_MS 8u

static struct world *committee(uint64_t seed, unsigned voters, bool thrifty)
{
    struct world *w = world_new(seed);

    w->delay_max = w->disk_max = 0;
    w->thrifty = thrifty;
    world_boot(w, voters);
    assert_non_null(world_wait_leader(w, 3000));
    assert_true(world_wait_agreement(w, 1000));
    world_run(w, 50);
    return w;
}

static void done(struct world *w)
{
    if (w->found != NULL)
        fail_msg("%s", w->found);
    world_free(w);
}

/* Writes once a millisecond. Returns the most entries that were uncommitted. */
static uint64_t stream(struct world *w, unsigned ms)
{
    struct world_node *l = world_leader(w);
    uint64_t most = 0;

    for (unsigned i = 0; i < ms; i++) {
        assert_int_equal(world_submit(w, l, 16), 0);
        world_run(w, 1);
        most = mk_max(most, mk_consensus_last(l->c) - mk_consensus_commit(l->c));
    }
    return most;
}

/* How many followers write to their disks less than half as often as the leader. */
static unsigned spared_in_stream(struct world *w, unsigned voters)
{
    uint64_t writes[WORLD_NODES + 1] = {0};
    unsigned spared = 0;

    for (unsigned id = 1; id <= voters; id++)
        writes[id] = w->node[id].n_writes;
    assert_true(stream(w, 400) <= COMMIT_MS);
    for (unsigned id = 1; id <= voters; id++)
        spared += w->node[id].n_writes - writes[id] < 200;
    return spared;
}

static void only_a_majority_writes_each_batch(void **state)
{
    (void)state;
    for (unsigned voters = 2; voters <= WORLD_NODES; voters++) {
        struct world *on = committee(voters, voters, true), *off = committee(voters, voters, false);

        assert_int_equal(spared_in_stream(on, voters), (voters - 1) / 2);
        assert_int_equal(spared_in_stream(off, voters), 0);
        done(on);
        done(off);
    }
}

static void a_spared_voter_is_never_far_behind(void **state)
{
    struct world *w = committee(1, 3, true);
    struct world_node *l = world_leader(w);

    (void)state;
    for (unsigned ms = 0; ms < 200; ms++) {
        stream(w, 1);
        for (unsigned id = 1; id <= 3; id++)
            assert_true(mk_consensus_last(l->c) - mk_consensus_last(w->node[id].c) <= HOLD_MS);
    }
    world_run(w, COMMIT_MS + STALL_MS + 1);
    for (unsigned id = 1; id <= 3; id++)
        assert_int_equal(mk_consensus_last(w->node[id].c), mk_consensus_last(l->c));
    done(w);
}

static void a_short_burst_goes_to_all(void **state)
{
    struct world *w = committee(2, 3, true);

    (void)state;
    stream(w, 100);
    world_run(w, 20);
    for (unsigned ms = 0; ms < 20; ms++) {
        stream(w, 1);
        for (unsigned id = 1; id <= 3; id++)
            assert_int_equal(mk_consensus_last(w->node[id].c),
                             mk_consensus_last(world_leader(w)->c));
    }
    done(w);
}

static bool holds_despite_stalls(unsigned every_ms)
{
    struct world *w = committee(3, 3, true);
    bool holds = false;

    stream(w, 100);
    for (unsigned i = 0; i < 30; i++) {
        world_run(w, STALL_MS + 1);
        stream(w, every_ms);
    }
    for (unsigned ms = 0; ms < HOLD_MS; ms++) {
        stream(w, 1);
        for (unsigned id = 1; id <= 3; id++)
            holds |= mk_consensus_last(w->node[id].c) < mk_consensus_last(world_leader(w)->c);
    }
    done(w);
    return holds;
}

static void only_frequent_stalls_end_the_holding(void **state)
{
    (void)state;
    assert_true(holds_despite_stalls(16));
    assert_false(holds_despite_stalls(4));
}

/* Each follower in turn, at each moment of a hold. No link is known to break. */
static void a_silent_voter_costs_one_stall(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 4 * HOLD_MS; run++) {
        struct world *w = committee(run, 3, true);
        unsigned victim = (unsigned)(world_leader(w)->id + run % 2) % 3 + 1;

        stream(w, 100 + run / 2);
        world_isolate(w, victim, true);
        assert_true(stream(w, 100) <= 2 * COMMIT_MS + STALL_MS);
        assert_true(stream(w, 20) <= COMMIT_MS);
        done(w);
    }
}

/* What only the leader and the quicker follower had stays committed; the world checks that. */
static void commits_survive_the_leader(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 2 * HOLD_MS; run++) {
        struct world *w = committee(run, 3, true);
        uint64_t committed;

        stream(w, 100 + run);
        committed = w->committed;
        world_crash(w, (unsigned)world_leader(w)->id);
        assert_non_null(world_wait_leader(w, 3000));
        assert_true(mk_consensus_commit(world_leader(w)->c) > committed);
        done(w);
    }
}

static void disturb(struct world *w, unsigned voters)
{
    unsigned id = 1 + world_random(w, voters), what = world_random(w, 5);
    struct world_node *x = &w->node[id], *l = world_leader(w);

    if (!x->up)
        world_start(w, id);
    else if (what == 0)
        world_crash(w, id);
    else if (what == 1)
        world_isolate(w, id, true);
    else if (what == 2 && l != NULL)
        world_transfer(w, l, id);
    else if (what == 3)
        world_snapshot(w, l != NULL ? l : x, world_random(w, 5));
    else
        world_heal(w);
}

static void faults_during_holds_end_in_agreement(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 40; seed++) {
        unsigned voters = 3 + seed % 3;
        struct world *w = committee(seed, voters, true);

        for (unsigned ms = 0; ms < 800; ms++) {
            if (world_leader(w) != NULL)
                world_submit(w, world_leader(w), 1 + world_random(w, 100));
            if (world_random(w, 80) == 0)
                disturb(w, voters);
            world_run(w, 1);
        }
        world_heal(w);
        for (unsigned id = 1; id <= voters; id++)
            if (!w->node[id].up)
                world_start(w, id);
        assert_true(world_wait_agreement(w, 10000));
        done(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_majority_writes_each_batch),
        cmocka_unit_test(a_spared_voter_is_never_far_behind),
        cmocka_unit_test(a_short_burst_goes_to_all),
        cmocka_unit_test(only_frequent_stalls_end_the_holding),
        cmocka_unit_test(a_silent_voter_costs_one_stall),
        cmocka_unit_test(commits_survive_the_leader),
        cmocka_unit_test(faults_during_holds_end_in_agreement),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
