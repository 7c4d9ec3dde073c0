/* Skipping an input, in the cases that a seeded life seldom or never reaches. */
#include "group/group_int.h"
#include "group/upkeep/undecided.h"
#include "outcomes.h"
#include "raft_only.h"
#include "scenario_bed.h"
#include "senders.h"
#include "state/runs.h"
#include "state/statements.h"

#include <internal/code.h>
#include <inttypes.h>
#include <string.h>

#define DEFAULT_LIMIT_MS 15000u
#define HOPELESS 100000u /* a slowness at which no limit is enough */

static bool one_has_skipped(void *n)
{
    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL && mk_state_n_skips(state_of(i)) >= *(uint64_t *)n)
            return true;
    return false;
}

static void await_skips(uint64_t n)
{
    run_until(one_has_skipped, &n);
}

static void drop_ballots(unsigned member)
{
    for (unsigned i = 0; i < cluster_group(c, member)->members.n; i++)
        cluster_group(c, member)->members.v[i]->ballot_ns = UINT64_MAX;
}

/* --- how long an endless loop costs ----------------------------------------------------------- */

enum { ONE_DOWN = 1, BUSY = 2, RESTARTS = 4, CIRCUMSTANCES = 8 };

static void lose_one_limit(unsigned n, enum mk_trust_rule trust, unsigned how)
{
    unsigned up = found((struct cluster_options){how + 1, n, .trust = trust}, DEFAULT_LIMIT_MS);
    const unsigned first = leader(), down = (first + 1) % n;
    uint64_t began;

    if ((how & ONE_DOWN) != 0) {
        world_kill(c->w, down);
        world_run(c->w, 5000);
        up &= ~(1u << down);
    }
    for (unsigned i = 0; i < n; i++)
        jobs_host(i)->restarts = (how & RESTARTS) != 0;
    for (unsigned i = 0; i < 20 && (how & BUSY) != 0; i++)
        assert_int_equal(await(send_job(first, (struct job){JOB_GOOD})), 0);
    began = world_time(c->w);
    send_job(first, (struct job){JOB_ENDLESS});
    await_skips(1);
    expect_writes(leader());
    if (world_time(c->w) - began > DEFAULT_LIMIT_MS + 7000)
        fail_msg("%u members, trust %d, circumstances %u: %" PRIu64 " ms", n, trust, how,
                 world_time(c->w) - began);
    await_agreement(up);
    assert_int_equal(counts.retries, 0);
    finish();
}

static void a_quorum_spends_the_time_limit_at_once(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 3 * CIRCUMSTANCES; how++) { /* which is also the seed */
        lose_one_limit(4, MK_TRUST_MAJORITY, how);
        for (unsigned n = 3; n <= 5; n++)
            lose_one_limit(n, MK_TRUST_ALL, how);
    }
}

/* Two of four members can neither skip the input nor elect a leader that tells the other two. */
static void a_follower_that_hears_first_does_not_double_the_outage(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 24; seed++) {
        const enum mk_trust_rule trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
        struct mk_group *g;
        uint64_t began;

        (void)found((struct cluster_options){seed, 4, .trust = trust}, DEFAULT_LIMIT_MS);
        g = cluster_group(c, leader());
        for (unsigned i = 0; i < 3; i++)
            assert_int_equal(await(send_job(leader(), (struct job){JOB_GOOD})), 0);
        began = world_time(c->w);
        send_job(leader(), (struct job){JOB_ENDLESS});
        while (world_time(c->w) < began + 100 && mk_state_doubt(g->st, 0) == NULL) {
            mk_drive_tell_commit(g, g->members.v[(g->members.self + 1) % 4]); /* as for a query */
            world_step(c->w);
        }
        await_skips(1);
        if (world_time(c->w) - began > DEFAULT_LIMIT_MS + 7000)
            fail_msg("seed %u: %" PRIu64 " ms", seed, world_time(c->w) - began);
        finish();
    }
}

static void a_committee_of_one_skips_alone(void **state)
{
    (void)state;
    found((struct cluster_options){1, 1}, LIMIT_MS);
    assert_int_equal(await(send_job(0, (struct job){JOB_ENDLESS})), MK_EREFUSED);
    expect_writes(0);
    finish();
}

/* --- members that cannot follow --------------------------------------------------------------- */

static void a_small_host_fetches_a_snapshot(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        const enum mk_trust_rule trust = i % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
        const unsigned all = found((struct cluster_options){i + 1, 4, .trust = trust}, LIMIT_MS);
        const unsigned small = i < 2 ? leader() : (leader() + 1) % 4, other = (small + 1) % 4;

        jobs_host(small)->slowness = HOPELESS;
        assert_int_equal(await(send_job(other, (struct job){JOB_GOOD, 5})), 0);
        await_agreement(all);
        assert_int_equal(mk_state_n_skips(state_of(small)), 0);
        assert_int_equal(counts.retries, 1);
        world_kill(c->w, other);
        expect_writes(small);
        finish();
    }
}

static bool has_no_doubt(void *member)
{
    return !mk_group_withholds(cluster_group(c, *(unsigned *)member));
}

static bool has_long_pause(void *member)
{
    const struct mk_doubt *x = mk_state_doubt(state_of(*(unsigned *)member), 0);

    return x != NULL && x->attempt >= 3 && cluster_group(c, *(unsigned *)member)->doubts.lags;
}

static void a_restart_tries_an_undecided_run_at_once(void **state)
{
    unsigned all = found((struct cluster_options){1, 4, .trust = MK_TRUST_MAJORITY}, LIMIT_MS);
    unsigned small[] = {(leader() + 1) % 4, (leader() + 2) % 4};

    (void)state;
    jobs_host(small[0])->slowness = jobs_host(small[1])->slowness = HOPELESS;
    (void)send_job(leader(), (struct job){JOB_GOOD, 5});
    run_until(has_long_pause, &small[0]);
    run_until(has_long_pause, &small[1]);
    assert_false(world_run_until(c->w, all_agree, &all, 1000));
    for (size_t i = 0; i < MK_COUNT(small); i++) {
        world_kill(c->w, small[i]);
        jobs_host(small[i])->slowness = 1;
        jobs_start(small[i]);
    }
    assert_true(world_run_until(c->w, all_agree, &all, 20000));
    finish();
}

/* The note of the earlier input must not make each restart look like a corrected cause. */
static void a_run_that_ends_the_process_keeps_its_pauses(void **state)
{
    const unsigned all = found((struct cluster_options){1, 4, .trust = MK_TRUST_MAJORITY}, 10);

    (void)state;
    assert_int_equal(await(send_job(0, (struct job){JOB_HALT})), MK_EREFUSED);
    await_agreement(all);
    for (unsigned i = 1; i <= 2; i++)
        *jobs_host((leader() + i) % 4) = (struct job_host){HOPELESS, .restarts = true};
    (void)send_job(leader(), (struct job){JOB_GOOD, 5});
    world_run(c->w, 100000);
    assert_in_range(counts.deaths, 2 * 3, 2 * 4); /* after pauses of 0, 5 and 20 s */
    finish();
}

static void a_member_that_once_completed_a_run_waits_ever_longer(void **state)
{
    unsigned only = 0;

    (void)state;
    found((struct cluster_options){1, 1}, LIMIT_MS);
    assert_int_equal(await(send_job(0, (struct job){JOB_HALT})), MK_EREFUSED);
    expect_writes(0);
    world_kill(c->w, 0);
    jobs_host(0)->fails = true;
    jobs_start(0);
    world_run(c->w, 3600000);
    assert_int_equal(mk_state_n_skips(state_of(0)), 1);
    assert_in_range(counts.retries, 3, 12);
    jobs_host(0)->fails = false;
    assert_true(world_run_until(c->w, has_no_doubt, &only, 1200000));
    expect_writes(0);
    finish();
}

static bool has_agreed_on_last_run(void *member)
{
    const struct mk_group *g = cluster_group(c, *(unsigned *)member);

    return g->results.agreed >= mk_state_ran_at(g->st);
}

static bool has_snapshot(void *member)
{
    return mk_consensus_snapshot(cluster_group(c, *(unsigned *)member)->drive.raft) > 0;
}

static bool is_open(void *member)
{
    return cluster_group(c, *(const unsigned *)member) != NULL;
}

/* false: the follower's record has survived the power failure. */
static bool forget_a_completed_run(uint64_t seed)
{
    const unsigned all = found((struct cluster_options){seed, 3}, 5000);
    unsigned first = leader();
    unsigned forgets = (first + 1) % 3, slow = (first + 2) % 3;
    uint64_t index;

    jobs_host(slow)->slowness = HOPELESS;
    mk_marks_interest(cluster_group(c, first),
                      1); /* so that no later entry stores the completion */
    world_disk_speed(c->w, forgets, 200000, 200000);
    assert_int_equal(await(send_job(first, (struct job){JOB_GOOD, 1})), 0);
    index = mk_state_ran_at(state_of(first));
    run_until(has_agreed_on_last_run, &first);
    world_crash(c->w, forgets);
    mk_group_snapshot(cluster_group(c, first));
    run_until(has_snapshot, &first);
    world_kill(c->w, first);
    world_disk_speed(c->w, forgets, 100, 200);
    jobs_host(forgets)->slowness = HOPELESS;
    jobs_start(forgets);
    run_until(is_open, &forgets);
    if (cluster_group(c, forgets)->completed.index >= index)
        return false;
    await_skips(1);
    jobs_start(first);
    await_agreement(all);
    world_kill(c->w, slow);
    expect_writes(first);
    return true;
}

/* The rule is free at first, and later never ends on the same member. */
static void a_member_whose_snapshot_holds_a_skipped_run_fetches_another(void **state)
{
    unsigned forgotten = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        forgotten += forget_a_completed_run(seed);
        finish();
    }
    assert_true(forgotten > 0);
}

static void a_fast_member_waits_for_much_slower_ones(void **state)
{
    (void)state;
    for (unsigned percent = 15; percent < 35; percent += 5) {
        const unsigned all = found((struct cluster_options){percent, 3}, DEFAULT_LIMIT_MS);
        const unsigned first = leader();
        struct sent *x;

        jobs_host((first + 1) % 3)->slowness = jobs_host((first + 2) % 3)->slowness = 20;
        x = send_job(first, (struct job){JOB_GOOD, percent});
        if (world_run_until(c->w, has_ended, x, DEFAULT_LIMIT_MS / 2))
            fail_msg("answered before the others had finished, at %u%% of the limit", percent);
        assert_int_equal(await(x), MK_EREFUSED);
        await_agreement(all);
        assert_int_equal(mk_group_undone(cluster_group(c, first)), 0);
        finish();
    }
}

static void a_member_reports_an_answer_that_only_it_could_compute(void **state)
{
    const unsigned all = found((struct cluster_options){1, 3}, DEFAULT_LIMIT_MS);
    const unsigned first = leader();
    struct mk_skips skips;

    (void)state;
    assert_int_equal(await(send_job(first, (struct job){JOB_UNEVEN, .fast = first})), 0);
    world_isolate(c->w, first);
    world_run(c->w, UINT64_C(3) * DEFAULT_LIMIT_MS);
    world_heal(c->w);
    await_agreement(all);
    skips = mk_state_skips(state_of(first));
    assert_int_equal(skips.n, 1);
    assert_int_equal(mk_group_undone(cluster_group(c, first)), skips.v[0].place.index);
    assert_int_equal(mk_group_undone(cluster_group(c, (first + 1) % 3)), 0);
    finish();
}

/* --- queries ---------------------------------------------------------------------------------- */

static void query_beside_expensive_runs(unsigned n)
{
    struct senders *senders;
    uint32_t query = 0;

    (void)found((struct cluster_options){n, n}, 100);
    senders = senders_new(c, PATIENCE_MS);
    /* Several more runs are committed while a result is being compared. */
    world_link(c->w, WORLD_ALL, WORLD_ALL, (struct world_link){40000, 41000});
    for (unsigned i = 0; i < 200; i++) {
        send_job(leader(), (struct job){JOB_GOOD, 15});
        world_run(c->w, 20);
        if (i == 50)
            query = senders_query(senders, 0);
    }
    assert_true(senders_was_answered(senders, query));
    senders_free(senders);
    finish();
}

static void a_steady_flow_of_expensive_runs_starves_no_query(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        jobs_pace_queries = i == 0;
        query_beside_expensive_runs(3);
        query_beside_expensive_runs(5);
    }
}

static void a_query_never_shows_a_run_that_is_then_skipped(void **state)
{
    struct asked query = {{asked_ended}};
    unsigned first;
    struct sent *x;

    (void)state;
    jobs_pace_queries = true;
    (void)found((struct cluster_options){1, 3}, LIMIT_MS);
    first = leader();
    jobs_host((first + 1) % 3)->slowness = jobs_host((first + 2) % 3)->slowness = 20;
    x = send_job(first, (struct job){JOB_GOOD, 15});
    world_run(c->w, LIMIT_MS / 4); /* only the leader has completed it */
    assert_int_equal(mk_group_query(cluster_group(c, first), &query.ask, MK_BYTES("", 0)), 0);
    assert_int_equal(await(x), MK_EREFUSED);
    run_until(has_answer, &query);
    assert_int_equal(outcomes_skips(query.step), 1);
    finish();
    jobs_pace_queries = false;
}

/* --- leaders and rosters ---------------------------------------------------------------------- */

static void a_leader_that_drops_ballots_is_replaced(void **state)
{
    const unsigned all =
        found((struct cluster_options){1, 4, .trust = MK_TRUST_MAJORITY}, LIMIT_MS);
    const unsigned liar = leader();

    (void)state;
    drop_ballots(liar);
    assert_int_equal(await(send_job((liar + 1) % 4, (struct job){JOB_ENDLESS})), MK_EREFUSED);
    await_agreement(all);
    assert_int_not_equal(leader(), liar);
    finish();
}

static bool is_in_second_epoch(void *unused)
{
    (void)unused;
    return cluster_leader(c) >= 0 && mk_group_roster(cluster_group(c, leader()))->epoch == 2 &&
           mk_group_settled(cluster_group(c, leader()));
}

static void a_roster_changes_among_bad_inputs(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 400; steps += 10) {
        const enum mk_trust_rule trust = steps % 20 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
        const unsigned next =
            found((struct cluster_options){steps + 1, 4, 1, .trust = trust}, 50) | 16;

        assert_int_equal(cluster_propose(c, next), 0);
        world_run(c->w, steps / 2);
        send_job(leader(), (struct job){JOB_ENDLESS});
        while (!world_run_until(c->w, is_in_second_epoch, NULL, 5000) &&
               world_time(c->w) < PATIENCE_MS)
            (void)cluster_propose(c, next);
        await_skips(1);
        await_agreement(next);
        assert_true(is_in_second_epoch(NULL));
        expect_writes(4);
        finish();
    }
}

static bool holds_change(void *member)
{
    return mk_state_held_roster(state_of(*(unsigned *)member)) != NULL;
}

static bool has_ended_epoch(void *member)
{
    const struct mk_group *g = cluster_group(c, *(unsigned *)member);

    return g != NULL && mk_state_draft(g->st) != NULL;
}

/* The newcomer fails, so the next roster needs the member that cannot finish the last run. */
static void a_member_signs_a_change_that_it_reached_by_a_snapshot(void **state)
{
    unsigned other = 1, small = 3;

    (void)state;
    world_use_simplex(true);
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        (void)found((struct cluster_options){1, 4, 1, .trust = MK_TRUST_MAJORITY}, LIMIT_MS);
        world_kill(c->w, small);
        assert_int_equal(await(send_job(other, (struct job){JOB_GOOD, 5})), 0);
        assert_int_equal(cluster_propose(c, 0x1e), 0);
        run_until(holds_change, &other);
        world_kill(c->w, 4);
        jobs_host(small)->slowness = HOPELESS;
        jobs_start(small);
        run_until(has_ended_epoch, &small);
        assert_int_equal(cluster_group(c, small)->bypass.fetched,
                         mk_state_change_index(state_of(small)));
        if (restarts > 0) {
            world_crash(c->w, small);
            jobs_start(small);
        }
        run_until(is_in_second_epoch, NULL);
        expect_writes(small);
        finish();
    }
    world_use_simplex(false);
}

#define SLOW_DISK_MS 2000u

static bool has_failed(void *member)
{
    return cluster_group(c, *(unsigned *)member)->life.state == MK_GROUP_FAILED;
}

/* Only that member completes the job, so it applies its log again after the vote. */
static void drift_in_rewind(unsigned member)
{
    struct mk_group_status s;

    jobs_host(member)->drifts = true;
    assert_int_equal(await(send_job(leader(), (struct job){JOB_UNEVEN, .fast = member})),
                     MK_EREFUSED);
    run_until(has_failed, &member);
    cluster_status(c, member, &s);
    assert_non_null(strstr(s.why, MK_PHRASE_OTHER_RESULT " " MK_PHRASE_SIGNED_OTHER));
    await_agreement(0xfu & ~(1u << member));
    expect_writes(leader());
    /* A cancelled snapshot is freed when its write ends, which only a real loop waits for. */
    world_run(c->w, SLOW_DISK_MS);
    finish();
}

static void a_member_whose_results_change_in_a_rewind_stops(void **state)
{
    (void)state;
    (void)found((struct cluster_options){1, 4, .trust = MK_TRUST_MAJORITY}, LIMIT_MS);
    drift_in_rewind((leader() + 1) % 4);
}

/* Entries before a change of roster are applied at once. The slow disk has no snapshot of them. */
static void a_rewind_across_a_change_of_roster_compares_results(void **state)
{
    unsigned slow;

    (void)state;
    world_use_simplex(true);
    (void)found((struct cluster_options){1, 5, .trust = MK_TRUST_MAJORITY}, LIMIT_MS);
    slow = (leader() + 1) % 4;
    world_disk_speed(c->w, slow, SLOW_DISK_MS * 1000, SLOW_DISK_MS * 1000);
    assert_int_equal(cluster_propose(c, 0xf), 0);
    run_until(is_in_second_epoch, NULL);
    drift_in_rewind(slow);
    world_use_simplex(false);
}

static void remove_after_open_run(struct job j, uint64_t n_skips)
{
    const unsigned stay =
        found((struct cluster_options){1, 4, 1, .trust = MK_TRUST_MAJORITY}, LIMIT_MS) & ~1u;

    for (unsigned i = 0; i < 4; i++)
        drop_ballots(i);
    send_job(1, j);
    world_run(c->w, UINT64_C(2) * LIMIT_MS);
    assert_true(mk_state_in_doubt(state_of(1)));
    world_kill(c->w, 0);
    assert_true(cluster_remove(c, stay, 1, 16, PATIENCE_MS));
    await_agreement(stay | 16);
    assert_int_equal(mk_state_n_skips(state_of(4)), n_skips);
    expect_writes(1);
    finish();
}

static void a_removal_decides_a_run_whose_votes_were_never_logged(void **state)
{
    (void)state;
    remove_after_open_run((struct job){JOB_ENDLESS}, 1);
    remove_after_open_run((struct job){JOB_UNEVEN, .fast = 2}, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quorum_spends_the_time_limit_at_once),
        RAFT_ONLY(a_follower_that_hears_first_does_not_double_the_outage),
        cmocka_unit_test(a_committee_of_one_skips_alone),
        cmocka_unit_test(a_small_host_fetches_a_snapshot),
        cmocka_unit_test(a_restart_tries_an_undecided_run_at_once),
        cmocka_unit_test(a_run_that_ends_the_process_keeps_its_pauses),
        cmocka_unit_test(a_member_that_once_completed_a_run_waits_ever_longer),
        cmocka_unit_test(a_member_whose_snapshot_holds_a_skipped_run_fetches_another),
        cmocka_unit_test(a_fast_member_waits_for_much_slower_ones),
        cmocka_unit_test(a_member_reports_an_answer_that_only_it_could_compute),
        cmocka_unit_test(a_steady_flow_of_expensive_runs_starves_no_query),
        cmocka_unit_test(a_query_never_shows_a_run_that_is_then_skipped),
        RAFT_ONLY(a_leader_that_drops_ballots_is_replaced),
        cmocka_unit_test(a_roster_changes_among_bad_inputs),
        cmocka_unit_test(a_member_signs_a_change_that_it_reached_by_a_snapshot),
        cmocka_unit_test(a_member_whose_results_change_in_a_rewind_stops),
        cmocka_unit_test(a_rewind_across_a_change_of_roster_compares_results),
        RAFT_ONLY(a_removal_decides_a_run_whose_votes_were_never_logged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
