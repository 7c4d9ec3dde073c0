/* The sender of a skipped command learns why it was skipped, whichever member answers. */
#include "group/requests/limits.h"
#include "scenario_bed.h"
#include "senders.h"

#include <inttypes.h>
#include <string.h>

#define SEEDS 24u

static struct senders *senders;

static bool call_has_ended(void *job)
{
    return senders_has_ended(senders, *(uint32_t *)job);
}

static uint32_t call(struct job j)
{
    const uint32_t job = jobs_add(j);

    senders_send(senders, 0, job, /* certified= */ c->o.trust == MK_TRUST_MAJORITY);
    return job;
}

static const char *await_refusal(uint32_t job)
{
    run_until(call_has_ended, &job);
    return senders_fault(senders, job);
}

static void expect_refusal(uint32_t job, const char *part)
{
    const char *text = await_refusal(job);

    if (strstr(text, part) == NULL)
        fail_msg("seed %" PRIu64 ", trust %d: no \"%s\" in \"%s\"", c->o.seed, c->o.trust, part,
                 text);
}

static void begin(unsigned seed)
{
    /* Majority trust on Raft is that of earlier releases, which name no cause. */
    const bool liars = seed % 3 == 0 && world_uses_simplex();

    (void)found((struct cluster_options){seed, liars ? 4 : 3,
                                         .trust = liars ? MK_TRUST_MAJORITY : MK_TRUST_ALL},
                LIMIT_MS);
    senders = senders_new(c, PATIENCE_MS);
}

static void end(void)
{
    senders_free(senders);
    finish();
}

/* Such a follower passes on the leader's answer before it has applied the decision. */
static void a_member_with_a_slow_disk_names_the_cause(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        begin(seed);
        world_disk_speed(c->w, (leader() + 1) % c->n, 200000, 300000);
        expect_refusal(call((struct job){JOB_HALT}), " it could not run");
        end();
    }
}

/* The client reaches only that member, which finds the decision in the log before the command is
 * due, and so never runs it. */
static void a_member_that_never_ran_the_command_names_the_cause(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        unsigned slow;

        begin(seed);
        slow = (leader() + 1) % c->n;
        for (unsigned i = 0; i < c->n; i++)
            if (i != slow)
                world_cut(c->w, SENDERS_NODE, i);
        assert_string_equal(await_refusal(call((struct job){JOB_GOOD})), "");
        jobs_host(slow)->slowness = JOBS_SLOWEST;
        jobs_host(slow)->yields = true;
        (void)send_job(leader(), (struct job){JOB_GOOD, 4});
        expect_refusal(call((struct job){JOB_HALT}), " it could not run");
        end();
    }
}

/* The client loses its links, and asks again when the command is long in the log. */
static void the_cause_outlasts_a_crash(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        begin(seed);
        expect_refusal(call((struct job){JOB_CRASH}), " it crashed");
        end();
    }
}

static void each_of_a_senders_commands_gets_its_own_cause(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        uint32_t halts, has_bug, endless;

        begin(seed);
        halts = call((struct job){JOB_HALT});
        has_bug = call((struct job){.has_bug = true});
        endless = call((struct job){JOB_ENDLESS});
        expect_refusal(halts, " it could not run");
        expect_refusal(endless, " it reached its time limit");
        assert_string_equal(await_refusal(has_bug), JOBS_BUG);
        end();
    }
}

/* A distant client writes to all members, and the others answer before the one that it uses. */
static void the_cause_comes_with_a_direct_answer(void **state)
{
    (void)state;
    for (unsigned seed = 3; seed <= SEEDS; seed += 3) {
        begin(seed);
        world_link(c->w, WORLD_ALL, WORLD_ALL, (struct world_link){40000, 41000});
        for (unsigned i = 0; i < 5; i++)
            assert_string_equal(await_refusal(call((struct job){JOB_GOOD})), "");
        world_link(c->w, seed % c->n, SENDERS_NODE, (struct world_link){400000, 410000});
        expect_refusal(call((struct job){JOB_HALT}), " it could not run");
        end();
    }
}

static void a_flood_of_reports_takes_no_more_memory(void **state)
{
    struct mk_group *g;
    struct mk_member *liar;
    size_t full = 0;

    (void)state;
    begin(3);
    g = cluster_group(c, 0);
    liar = g->members.v[(g->members.self + 1) % c->n];
    mk_limits_received(liar, &(struct mk_stopped){.cause = MK_RUN_FUEL + 1});
    assert_int_equal(g->limits.reports.n, 0);
    for (unsigned i = 1; i <= 100 * MK_SKIPS_KEPT; i++) {
        mk_limits_received(liar, &(struct mk_stopped){i, .number = i});
        if (i == MK_SKIPS_KEPT)
            full = g->limits.reports.n;
    }
    assert_int_equal(g->limits.reports.n, full);
    expect_refusal(call((struct job){JOB_HALT}), " it could not run");
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_with_a_slow_disk_names_the_cause),
        cmocka_unit_test(a_member_that_never_ran_the_command_names_the_cause),
        cmocka_unit_test(the_cause_outlasts_a_crash),
        cmocka_unit_test(each_of_a_senders_commands_gets_its_own_cause),
        cmocka_unit_test(the_cause_comes_with_a_direct_answer),
        cmocka_unit_test(a_flood_of_reports_takes_no_more_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
