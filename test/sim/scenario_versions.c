/* Builds that cannot be members of a committee, and sessions that end. A build that knows less than
 * the committee's level, or runs another machine, is refused in words that name both sides. */
#include "readers.h"

#include "group/admin/insist.h"
#include "group/core/order.h"
#include "state/insisting.h"
#include "state/state_int.h"
#include "toy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct cluster *ready(uint64_t seed, uint64_t snapshots)
{
    struct cluster *c = cluster_new(&(struct cluster_options){
        .seed = seed, .n = 3, .clients = 2, .snapshot_entries = snapshots});

    assert_true(cluster_until_ready(c, 10000));
    return c;
}

static bool all_at_newest(void *arg)
{
    struct cluster *c = arg;

    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) == NULL ||
            mk_group_level(cluster_group(c, i)) != MK_PROTOCOL_NEWEST)
            return false;
    return true;
}

/* What some member says of the i-th member. */
static bool is_said(struct cluster *c, unsigned by, const char *what)
{
    char detail[MK_REASON_MAX];

    for (unsigned i = 0; i < 8; i++)
        if (cluster_group(c, by) != NULL && mk_group_estranged(cluster_group(c, by), i, detail) &&
            strstr(detail, what) != NULL)
            return true;
    return false;
}

static bool idle(void *arg)
{
    return cluster_workload_idle(arg);
}

static void end(struct cluster *c)
{
    cluster_workload_stop(c);
    assert_true(world_run_until(c->w, idle, c, 60000));
    assert_true(cluster_until_equal(c, 20000));
    cluster_check_history(c);
    cluster_free(c);
}

/* Back to the build before: it stops and says why; so do the others, of it. The same with what it
 * needs in a snapshot instead of its log. */
static void go_back(uint64_t seed, uint64_t snapshots)
{
    struct cluster *c = ready(seed, snapshots);
    struct mk_group_status s = {0};
    const char *says;
    unsigned who = 0;

    c->may_fail = true;
    c->excuse = "protocol";
    assert_true(world_run_until(c->w, all_at_newest, c, 5000));
    for (unsigned i = 0; i < 30; i++)
        assert_int_equal(cluster_set(c, "a", "1", 5000), 0);
    assert_true(cluster_until_equal(c, 10000));
    who = cluster_follower(c);
    c->old = 1u << who;
    world_kill(c->w, who);
    world_restart(c->w, who);
    world_run(c->w, 3000);
    if (cluster_group(c, who) != NULL)
        cluster_status(c, who, &s);
    says = cluster_group(c, who) != NULL ? s.why : cluster_process(c, who)->failed;
    print_message("# it says: %s\n", says);
    assert_non_null(strstr(says, "the group works at protocol 9;"));
    assert_non_null(strstr(says, "knows protocols up to 8"));
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0); /* the others go on */
    c->old = 0;
    world_crash(c->w, who);
    world_restart(c->w, who);
    end(c);
}

static void test_no_way_back(void **state)
{
    (void)state;
    go_back(603, 1000);
    go_back(604, 8);
}

struct word {
    struct cluster *c;
    unsigned who;
    const char *what;
};

static bool both_say(void *arg)
{
    struct word *w = arg;
    bool others = false;

    for (unsigned i = 0; i < w->c->n; i++)
        others = others || (i != w->who && is_said(w->c, i, w->what));
    return others && is_said(w->c, w->who, w->what);
}

/* An old member whose disk is lost is refused at the hello, in the same words on both sides. */
static void test_a_stranger_to_the_level_is_refused_by_name(void **state)
{
    struct cluster *c = ready(605, 0);
    struct word w = {c, 2, "the group works at protocol 9; node"};

    (void)state;
    assert_true(world_run_until(c->w, all_at_newest, c, 5000));
    w.who = cluster_follower(c);
    world_crash(c->w, w.who);
    c->old = 1u << w.who;
    cluster_lose_disk(c, w.who);
    assert_true(world_run_until(c->w, both_say, &w, 10000));
    c->old = 0;
    world_crash(c->w, w.who);
    world_restart(c->w, w.who);
    assert_true(cluster_until_settled(c, 30000));
    end(c);
}

/* Another machine than the others': both versions, on both sides. */
static void test_another_machine_is_refused_by_name(void **state)
{
    struct cluster *c = ready(606, 0);
    struct word ours = {c, 2, "machine toy version"}, theirs = {c, 2, "toy version 2 ("};

    (void)state;
    assert_int_equal(cluster_set(c, "a", "1", 5000), 0);
    ours.who = theirs.who = cluster_follower(c);
    c->foreign = 1u << ours.who;
    world_crash(c->w, ours.who);
    cluster_lose_disk(c, ours.who);
    assert_true(world_run_until(c->w, both_say, &ours, 10000));
    assert_true(world_run_until(c->w, both_say, &theirs, 10000));
    theirs.what = "toy version 1 (";
    assert_true(world_run_until(c->w, both_say, &theirs, 10000));
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    c->foreign = 0;
    world_crash(c->w, ours.who);
    world_restart(c->w, ours.who);
    assert_true(cluster_until_settled(c, 30000));
    end(c);
}

static void restart_all(struct cluster *c, unsigned foreign)
{
    c->may_fail = true;
    c->excuse = "the log was written by machine";
    c->foreign = foreign;
    for (unsigned i = 0; i < c->n; i++)
        world_crash(c->w, i);
    for (unsigned i = 0; i < c->n; i++)
        world_restart(c->w, i);
    world_run(c->w, 100);
}

static void assert_refused_by_its_log(struct cluster *c, unsigned i)
{
    const char *says = cluster_process(c, i)->failed;

    print_message("# it says: %s\n", says);
    assert_null(cluster_group(c, i));
    assert_non_null(strstr(says, "the log was written by machine toy version 1 ("));
    assert_non_null(strstr(says, "), this build runs toy version 2 ("));
}

/* With all of them gone nobody is left to refuse at a hello: what is stored says whose it is, from
 * the log and from a checkpoint alike. */
static void come_back_with_another_machine(uint64_t seed, uint64_t snapshots)
{
    struct cluster *c = ready(seed, snapshots);

    for (unsigned i = 0; i < 30; i++)
        assert_int_equal(cluster_set(c, "a", i % 2 != 0 ? "1" : "2", 5000), 0);
    assert_true(cluster_until_equal(c, 10000));
    restart_all(c, 7);
    for (unsigned i = 0; i < c->n; i++)
        assert_refused_by_its_log(c, i);
    restart_all(c, 0); /* nothing was harmed */
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    end(c);
}

static void test_a_log_is_refused_to_another_machine(void **state)
{
    (void)state;
    come_back_with_another_machine(608, 1000);
    come_back_with_another_machine(609, 8);
}

/* An earlier build noted no machine: its logs are taken for this build's, once. */
static void test_a_log_without_a_machine_is_taken_over_once(void **state)
{
    struct cluster *c = ready(610, 0);

    (void)state;
    assert_int_equal(cluster_set(c, "a", "1", 5000), 0);
    for (unsigned i = 0; i < c->n; i++) {
        struct process *p = cluster_process(c, i);

        assert_false(mk_group_adopted(p->group));
        assert_int_equal(mk_store_put(mk_store_find(p->store, &c->deployment), NULL, "machine",
                                      MK_BYTES(NULL, 0)),
                         0);
    }
    world_run(c->w, 1000);
    restart_all(c, 0);
    for (unsigned i = 0; i < c->n; i++)
        assert_true(mk_group_adopted(cluster_group(c, i)));
    assert_true(cluster_until_ready(c, 10000));
    restart_all(c, 7);
    for (unsigned i = 0; i < c->n; i++)
        assert_refused_by_its_log(c, i);
    restart_all(c, 0);
    assert_true(cluster_until_ready(c, 10000));
    for (unsigned i = 0; i < c->n; i++)
        assert_false(mk_group_adopted(cluster_group(c, i)));
    end(c);
}

/* A roster with a node that could not take part is refused before it is one. */
static void test_an_old_newcomer_is_no_peer(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 607, .n = 3, .spares = 1, .old = 8});

    (void)state;
    assert_true(cluster_until_ready(c, 10000));
    world_run(c->w, 3000);
    assert_int_equal(mk_group_level(cluster_group(c, 0)), MK_PROTOCOL_NEWEST);
    assert_int_equal(cluster_propose(c, 0xe), MK_EREFUSED);
    c->old = 0;
    world_crash(c->w, 3);
    world_restart(c->w, 3);
    world_run(c->w, 2000);
    assert_int_equal(cluster_propose(c, 0xe), 0);
    assert_true(cluster_until_settled(c, 30000));
    cluster_free(c);
}

/* --- a quorum that insists ---------------------------------------------------------------------
 */

static uint16_t next_revision; /* of the program with which a member starts */

static struct mk_machine *toy_of_next_revision(void)
{
    static struct mk_machine_ops ops[3];
    struct mk_machine *m = toy_new();

    ops[next_revision] = *m->ops;
    ops[next_revision].revision = next_revision;
    m->ops = &ops[next_revision];
    return m;
}

static void upgrade_to(struct cluster *c, unsigned i, uint16_t revision)
{
    next_revision = revision;
    c->old &= ~(1u << i);
    if (world_is_up(c->w, i))
        world_kill(c->w, i);
    world_restart(c->w, i);
    world_run(c->w, 3000);
}

/* As the nodes do whose owners have agreed. */
static void insist(struct cluster *c, unsigned members)
{
    for (unsigned round = 0; round < 8; round++) {
        for (unsigned i = 0; i < c->n; i++)
            if ((members >> i & 1) != 0)
                mk_insist_for_owners(cluster_group(c, i));
        world_run(c->w, 1000);
    }
}

static void assert_rules(struct cluster *c, uint16_t level, uint16_t revision)
{
    assert_int_equal(mk_group_level(cluster_group(c, 0)), level);
    assert_int_equal(mk_state_machine(cluster_group(c, 0)->st)->revision, revision);
}

/* Member 3 holds the upgrade back, and leads if it runs. Member 2 lacks revision 2. */
static void test_a_quorum_goes_on_without_a_host(void **state)
{
    enum { OLD_RELEASE, OLD_PROGRAM, ABSENT, WAYS };

    (void)state;
    for (unsigned k = 0; k < 2 * WAYS; k++) {
        const unsigned way = k / 2;
        const uint16_t level = way == OLD_PROGRAM ? MK_PROTOCOL_NEWEST : MK_PROTOCOL_OLDEST;
        struct mk_group_status s;
        struct cluster *c;

        next_revision = 0;
        c = cluster_new(
            &(struct cluster_options){.seed = 630 + k,
                                      .n = 4,
                                      .trust = k % 2 != 0 ? MK_TRUST_MAJORITY : MK_TRUST_ALL,
                                      .old = way == OLD_PROGRAM ? 0 : 0xf,
                                      .machine = toy_of_next_revision});
        c->may_fail = true;
        c->excuse = "upgrade it";
        assert_int_equal(cluster_set(c, "a", "1", 10000), 0);
        for (unsigned i = 0; i < 3; i++)
            upgrade_to(c, i, i < 2 ? 2 : 1);
        assert_int_equal(mk_group_transfer(cluster_group(c, 0), &c->peers[3]), 0);
        if (way == ABSENT)
            world_crash(c->w, 3);
        world_run(c->w, 5000);
        assert_true(way == ABSENT || cluster_leader(c) == 3);
        assert_true(mk_insist_is_held_back_by(cluster_group(c, 2), &c->peers[3]));
        assert_false(mk_insist_is_held_back_by(cluster_group(c, 2), &c->peers[0]));
        assert_int_equal(mk_insist_check(cluster_group(c, 0), MK_PROTOCOL_NEWEST, 2, NULL), 0);
        assert_int_equal(mk_insist_check(cluster_group(c, 2), MK_PROTOCOL_NEWEST, 2, NULL),
                         MK_ENOTSUP);

        insist(c, 0x3);
        world_run(c->w, 15000); /* their consent lapses */
        insist(c, 0x6);
        if (k % 2 != 0) { /* a liar logs the steps anyway */
            const struct mk_logged steps[] = {{mk_logged_Level, .u.level = {MK_PROTOCOL_NEWEST}},
                                              {mk_logged_Revise, .u.revise = {MK_STR("toy"), 1}}};

            for (size_t i = 0; i < MK_COUNT(steps); i++)
                assert_int_equal(mk_order_submit(cluster_group(c, 1), &steps[i], NULL), 0);
            world_run(c->w, 3000);
        }
        assert_rules(c, level, 0);

        c->deceived = true; /* member 3 passes the entry that stops it */
        insist(c, 0x7);
        assert_rules(c, MK_PROTOCOL_NEWEST, 1);
        assert_int_equal(mk_insist_check(cluster_group(c, 2), MK_PROTOCOL_NEWEST, 1, NULL),
                         MK_EEXISTS);
        assert_int_equal(cluster_set(c, "a", "2", 10000), 0);
        if (way != ABSENT) {
            cluster_status(c, 3, &s);
            assert_non_null(strstr(s.why, "upgrade it"));
        }
        upgrade_to(c, 3, 1);
        c->deceived = false;
        end(c);
    }
}

static unsigned n_started;

static struct mk_machine *toy_of_founder(void)
{
    if (n_started < 3)
        next_revision = n_started++ == 0 ? 2 : 1;
    return toy_of_next_revision();
}

/* One founder knows revision 2, and the committee begins at 1. A second member that insists on 2
 * later has no quorum with that founder. */
static void test_a_founder_stops_insisting_once_time_begins(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 2; k++) {
        struct cluster *c;
        unsigned ahead = 0, other;

        n_started = 0;
        c = cluster_new(
            &(struct cluster_options){.seed = 640 + k,
                                      .trust = k != 0 ? MK_TRUST_MAJORITY : MK_TRUST_ALL,
                                      .machine = toy_of_founder});
        assert_int_equal(cluster_set(c, "a", "1", 10000), 0);
        world_run(c->w, 3000);
        assert_rules(c, MK_PROTOCOL_NEWEST, 1);
        while (!mk_insist_is_ahead(cluster_group(c, ahead)))
            ahead++;
        other = (ahead + 1) % c->n;
        upgrade_to(c, other, 2);
        insist(c, 1u << other);
        assert_rules(c, MK_PROTOCOL_NEWEST, 1);
        end(c);
    }
}

/* It is stopped before it can learn that time has begun. */
static void test_a_founder_does_not_insist_on_a_later_program(void **state)
{
    (void)state;
    for (uint16_t revision = 1; revision <= 2; revision++) {
        struct cluster *c;

        next_revision = 1;
        c = cluster_new(&(struct cluster_options){.seed = 642, .machine = toy_of_next_revision});
        while (cluster_group(c, 0) == NULL || !cluster_group(c, 0)->order.is_open)
            world_step(c->w);
        world_kill(c->w, 1);
        world_kill(c->w, 2);
        upgrade_to(c, 0, revision);
        assert_int_equal(mk_insists(cluster_group(c, 0)), revision == 1);
        cluster_free(c);
    }
}

/* `replay --snapshots` wraps the machine that the members named in their statements. */
static void test_a_wrapper_does_not_change_what_a_quorum_knows(void **state)
{
    struct mk_known_revision toy = {mk_hash(mk_str_bytes(MK_STR("toy"))), 2};
    const struct mk_knows knows = {MK_PROTOCOL_NEWEST | MK_KNOWS_INSISTS, {&toy, 1}};
    struct mk_offer offers[3], common;
    struct mk_machine wrapper;
    struct mk_state *s;
    struct cluster *c;

    (void)state;
    next_revision = 1;
    c = cluster_new(&(struct cluster_options){
        .seed = 640, .n = 4, .trust = MK_TRUST_MAJORITY, .machine = toy_of_next_revision});
    assert_int_equal(cluster_set(c, "a", "1", 10000), 0);
    world_run(c->w, 1000);
    assert_rules(c, MK_PROTOCOL_NEWEST, 1);
    s = cluster_group(c, 0)->st;
    wrapper = (struct mk_machine){s->machine->ops, .inner = s->machine};
    s->machine = &wrapper;
    for (size_t i = 0; i < MK_COUNT(offers); i++)
        offers[i] = mk_offer_of_knows(s, &knows);
    common = mk_offer_of_quorum(s, offers, MK_COUNT(offers));
    s->machine = wrapper.inner;
    assert_int_equal(common.protocol, MK_PROTOCOL_NEWEST);
    assert_int_equal(common.revisions[0], 0);
    assert_int_equal(common.revisions[1], 2);
    end(c);
}

static struct cluster *at_rest(uint64_t seed)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = seed});

    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_until_equal(c, 10000));
    return c;
}

/* As if machine time had jumped by an hour, which the client does not notice. A client that is cut
 * off gives up its conversation first, so that no late answer reaches it. */
static void end_sessions(struct cluster *c)
{
    world_run(c->w, 5000);
    assert_true(cluster_until_equal(c, 10000));
    for (unsigned i = 0; i < c->n; i++) {
        struct mk_state *s = cluster_group(c, i)->st;

        mk_sessions_expire(&s->sessions, UINT64_MAX / 2);
    }
}

/* The first command is refused, or it is committed. */
static void test_a_command_whose_session_ended_gets_a_new_one(void **state)
{
    (void)state;
    for (unsigned refused = 0; refused < 2; refused++) {
        struct cluster *c = at_rest(620 + refused);
        struct reader *r = reader_new(c, READER_NODE);
        struct call x;

        assert_int_equal(
            reader_execute(r, &x, refused ? "refuse early" : "add 2", MK_WANT_COMMITTED),
            refused ? MK_EREFUSED : 0);
        end_sessions(c);
        assert_int_equal(reader_execute(r, &x, "add 1", MK_WANT_COMMITTED), 0);
        assert_string_equal(x.text, "1");
        reader_free(r);
        cluster_free(c);
    }
}

/* Its answer is lost, and the session ends before the client asks again. */
static void test_a_command_that_was_applied_gets_no_new_session(void **state)
{
    struct cluster *c = at_rest(622);
    struct reader *r = reader_new(c, READER_NODE);
    struct call x;

    (void)state;
    assert_int_equal(reader_execute(r, &x, "add 1", MK_WANT_COMMITTED), 0);
    for (unsigned i = 0; i < c->n; i++)
        world_cut(c->w, i, READER_NODE);
    reader_start(r, &x, "add 1", MK_WANT_COMMITTED, 120000);
    world_run(c->w, 200);
    end_sessions(c);
    world_heal(c->w);
    assert_int_equal(reader_finish(r, &x), MK_EUNKNOWN);
    assert_int_equal(reader_execute(r, &x, "add 1", MK_WANT_COMMITTED), 0);
    assert_string_equal(x.text, "3");
    reader_free(r);
    cluster_free(c);
}

static void check_nothing(void *process, uint64_t index)
{
    (void)process;
    (void)index;
}

/* The checkers are off, since they would hash 64 MiB after each entry. */
static void test_a_retry_is_unknown_after_its_session_was_evicted(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 623, .applied = check_nothing});
    unsigned leader;
    char sum[64];

    (void)state;
    assert_true(cluster_until_ready(c, 10000));
    leader = (unsigned)cluster_leader(c);
    assert_int_equal(cluster_command_as(c, leader, 1, 1, "add 1", 5000, sum), 0);
    for (unsigned i = 0; i < MK_SESSIONS_BYTES_MAX / MK_ANSWER_MAX; i++)
        assert_int_equal(cluster_command_as(c, leader, 9000 + i, 1, "talk", 5000, NULL), 0);
    world_run(c->w, MK_SESSION_IDLE_NS / MK_MS);
    assert_int_equal(cluster_command_as(c, leader, 1, 1, "add 1", 5000, sum), MK_EUNKNOWN);
    assert_int_equal(cluster_command_as(c, leader, 2, 1, "add 1", 5000, sum), 0);
    assert_string_equal(sum, "2");
    world_run(c->w, 3 * 60000);
    assert_int_equal(mk_state_waits_for(cluster_group(c, leader)->st), UINT64_MAX);
    cluster_free(c);
}

/* The answer is lost, and the client's computer sleeps until the session has ended. */
static void test_a_first_command_is_not_sent_again_after_a_sleep(void **state)
{
    struct cluster *c = at_rest(624);
    struct reader *r = reader_new(c, READER_NODE);
    struct call x;

    (void)state;
    world_run(c->w, 1000);
    for (unsigned i = 0; i < c->n; i++)
        world_cut(c->w, i, READER_NODE);
    reader_start(r, &x, "add 1", MK_WANT_COMMITTED, 120000);
    world_run(c->w, 200);
    world_clock_jump(c->w, READER_NODE, MK_SESSION_LIFE_MS);
    end_sessions(c);
    world_heal(c->w);
    assert_int_equal(reader_finish(r, &x), MK_ETIMEDOUT);
    assert_int_equal(reader_execute(r, &x, "add 1", MK_WANT_COMMITTED), 0);
    assert_string_equal(x.text, "2");
    reader_free(r);
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_way_back),
        cmocka_unit_test(test_a_stranger_to_the_level_is_refused_by_name),
        cmocka_unit_test(test_another_machine_is_refused_by_name),
        cmocka_unit_test(test_a_log_is_refused_to_another_machine),
        cmocka_unit_test(test_a_log_without_a_machine_is_taken_over_once),
        cmocka_unit_test(test_an_old_newcomer_is_no_peer),
        cmocka_unit_test(test_a_quorum_goes_on_without_a_host),
        cmocka_unit_test(test_a_wrapper_does_not_change_what_a_quorum_knows),
        cmocka_unit_test(test_a_founder_stops_insisting_once_time_begins),
        cmocka_unit_test(test_a_founder_does_not_insist_on_a_later_program),
        cmocka_unit_test(test_a_command_whose_session_ended_gets_a_new_one),
        cmocka_unit_test(test_a_command_that_was_applied_gets_no_new_session),
        cmocka_unit_test(test_a_retry_is_unknown_after_its_session_was_evicted),
        cmocka_unit_test(test_a_first_command_is_not_sent_again_after_a_sleep),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
