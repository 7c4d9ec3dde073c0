/* Runs and queries that take several turns of the loop (state/slices.h). */
#include "group/group_int.h"
#include "raft_only.h"
#include "scenario_bed.h"
#include "state/runs.h"
#include "state/slices.h"

#define LONG_JOB ((struct job){JOB_GOOD, 20}) /* 16 to 24 s */

static unsigned found_yielding(unsigned seed)
{
    const enum mk_trust_rule trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
    const unsigned all = found((struct cluster_options){seed, 4, .trust = trust}, 100000);

    for (unsigned i = 0; i < c->n; i++)
        jobs_host(i)->yields = true;
    return all;
}

static bool is_partial(void *member)
{
    return cluster_group(c, *(unsigned *)member) != NULL &&
           mk_state_is_partial(state_of(*(unsigned *)member));
}

static bool has_lost_lead(void *member)
{
    return cluster_leader(c) != (int)*(unsigned *)member;
}

static void a_long_run_holds_up_neither_the_log_nor_earlier_certificates(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 4; seed++) {
        const unsigned all = found_yielding(seed);
        unsigned first = leader();
        uint64_t committed;

        assert_int_equal(await(send_job(first, (struct job){JOB_GOOD})), 0);
        while (mk_state_surface(state_of(first), 0)->head_index !=
               mk_state_surface(state_of(first), 0)->index)
            world_step(c->w); /* until its mark */
        send_job(first, LONG_JOB);
        run_until(is_partial, &first);
        assert_false(world_run_until(c->w, has_lost_lead, &first, 7500));
        committed = cluster_group(c, first)->order.committed;
        send_job((first + 1) % 4, (struct job){JOB_GOOD});
        assert_false(world_run_until(c->w, has_lost_lead, &first, 7500));
        assert_true(is_partial(&first) && is_certified(&first));
        assert_true(cluster_group(c, first)->order.committed > committed);
        await_agreement(all);
        assert_int_equal(leader(), first);
        finish();
    }
}

/* None of these runs yields by itself, as with a native organism. */
static void a_query_sees_all_timers_of_one_moment_or_none(void **state)
{
    struct asked query = {{asked_ended}};
    unsigned first;

    (void)state;
    jobs_pace_queries = true;
    (void)found((struct cluster_options){1, 3}, LIMIT_MS);
    first = leader();
    send_job(first, (struct job){JOB_GOOD, .timers = 16});
    for (unsigned i = 0; i < 16; i++)
        (void)jobs_add((struct job){JOB_GOOD, 8});
    run_until(is_partial, &first);
    assert_int_equal(mk_group_query(cluster_group(c, first), &query.ask, MK_BYTES("", 0)), 0);
    run_until(has_answer, &query);
    await_agreement(7);
    assert_int_equal(query.step, jobs_step(mk_state_machine(state_of(first))));
    finish();
    jobs_pace_queries = false;
}

static bool has_cancelled(void *unused)
{
    (void)unused;
    return counts.cancelled + counts.cancelled_queries > 0;
}

static void compact_without(unsigned member)
{
    world_isolate(c->w, member);
    world_run(c->w, 60000); /* until its links have ended, with all that waits in them */
    for (unsigned round = 0; round < 2; round++) {
        expect_writes((member + 1) % 4);
        for (unsigned i = 1; i < 4; i++) {
            mk_snap_vacate(cluster_group(c, (member + i) % 4));
            mk_group_snapshot(cluster_group(c, (member + i) % 4));
        }
        world_run(c->w, 2000);
    }
    world_heal(c->w);
}

static void a_snapshot_cancels_a_suspended_run_or_query(void **state)
{
    (void)state;
    jobs_pace_queries = true;
    for (unsigned seed = 1; seed <= 4; seed++) {
        const unsigned all = found_yielding(seed);
        struct asked query = {{asked_ended}};
        unsigned slow = (leader() + 1) % 4;

        if (seed <= 2) {
            jobs_host(slow)->slowness = 20;
            send_job(leader(), LONG_JOB);
            run_until(is_partial, &slow);
        }
        jobs_query_ms = 100000;
        assert_int_equal(mk_group_query(cluster_group(c, slow), &query.ask, MK_BYTES("", 0)), 0);
        compact_without(slow);
        jobs_query_ms = 0;
        run_until(has_cancelled, NULL);
        assert_int_equal(counts.cancelled, seed <= 2);
        run_until(has_answer, &query);
        await_agreement(all);
        assert_int_equal(query.step, jobs_step(mk_state_machine(state_of(slow))));
        assert_null(mk_state_note_at(state_of(slow), 0));
        finish();
    }
    jobs_pace_queries = false;
}

static void a_suspended_run_outlasts_its_leader_and_is_repeated_after_a_restart(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 4; seed++) {
        const unsigned all = found_yielding(seed);
        unsigned first = leader();

        send_job(first, LONG_JOB);
        world_run(c->w, 1000);
        world_kill(c->w, first);
        assert_int_equal(counts.cancelled, 1);
        world_run(c->w, 5000);
        assert_true(is_partial(&(unsigned){leader()}));
        jobs_start(first);
        run_until(is_partial, &first);
        await_agreement(all);
        assert_int_equal(mk_state_n_skips(state_of(first)) + counts.retries, 0);
        finish();
    }
}

static void a_suspended_upgrade_is_not_in_force(void **state)
{
    const unsigned all = found_yielding(2);
    unsigned first = 0;

    (void)state;
    jobs_set_upgrade(LONG_JOB);
    for (unsigned i = 0; i < c->n; i++) {
        jobs_host(i)->upgraded = true;
        world_kill(c->w, i);
        jobs_start(i);
    }
    run_until(is_partial, &first);
    assert_true(counts.upgrades > 0);
    assert_int_equal(mk_state_revision_in_force(state_of(first)), 0);
    await_agreement(all);
    assert_int_equal(mk_state_revision_in_force(state_of(first)), 1);
    finish();
}

static void a_removal_cancels_a_suspended_run(void **state)
{
    (void)state;
    (void)found_yielding(1);
    send_job(leader(), (struct job){JOB_ENDLESS});
    world_run(c->w, 1000);
    world_kill(c->w, 3);
    assert_true(cluster_remove(c, 7, 8, 0, 60000));
    assert_int_equal(counts.cancelled, 4);
    await_agreement(7);
    expect_writes(0);
    finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_long_run_holds_up_neither_the_log_nor_earlier_certificates),
        cmocka_unit_test(a_query_sees_all_timers_of_one_moment_or_none),
        cmocka_unit_test(a_snapshot_cancels_a_suspended_run_or_query),
        cmocka_unit_test(a_suspended_run_outlasts_its_leader_and_is_repeated_after_a_restart),
        cmocka_unit_test(a_suspended_upgrade_is_not_in_force),
        RAFT_ONLY(a_removal_cancels_a_suspended_run),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
