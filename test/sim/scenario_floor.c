/* A stored committee whose machine is below its baseline: a quorum brings it to the floor, nothing
 * new runs by the old rules, and no later start replays them. test/released has the old levels. */
#include "group/admin/access.h"
#include "group/core/order.h"
#include "readers.h"
#include "state/revision.h"
#include "toy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define BASELINE 2u
#define OFTEN 8u /* entries between snapshots, so that a member has a state without a quorum */

static uint16_t floor_revision;
static bool
    floor_is_absent; /* the next member to start awaits all others, as the last release does */

static struct mk_machine *floor_machine(void)
{
    static struct mk_machine_ops all[2];
    struct mk_machine_ops *ops = &all[floor_is_absent];
    struct mk_machine *m = toy_new();

    *ops = *m->ops;
    ops->revision = floor_revision;
    ops->baseline = floor_is_absent ? 0 : floor_revision;
    m->ops = ops;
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

static void floor_restart(struct cluster *c, unsigned i)
{
    if (world_is_up(c->w, i))
        world_kill(c->w, i);
    world_restart(c->w, i);
    while (cluster_group(c, i) == NULL)
        world_step(c->w);
}

static void floor_lead(struct cluster *c, unsigned i)
{
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(mk_group_transfer(cluster_group(c, (unsigned)cluster_leader(c)), &c->peers[i]),
                     0);
    world_run(c->w, 3000);
    assert_int_equal(cluster_leader(c), i);
}

/* Member 2 is dead. Member 1 is upgraded with a shorter log, so member 0 is elected. */
static void test_an_upgraded_follower_takes_the_lead_to_migrate(void **state)
{
    uint64_t last;
    struct cluster *c = floor_stored(&last, (struct cluster_options){.seed = 4, .old = 0x7});

    (void)state;
    floor_is_absent = true;
    floor_restart(c, 0);
    floor_restart(c, 1);
    floor_is_absent = false;
    floor_lead(c, 0);
    assert_int_equal(mk_state_machine(cluster_group(c, 0)->st)->revision, 0);
    world_kill(c->w, 1);
    (void)mk_group_check(cluster_group(c, 0), 1, NULL);
    world_run(c->w, 100);
    c->old = 0x5;
    floor_restart(c, 1);
    world_run(c->w, 10000);
    assert_int_equal(mk_state_machine(cluster_group(c, 1)->st)->revision, BASELINE);
    assert_int_equal(cluster_command(c, 1, "set a new", 5000), 0);
    cluster_free(c);
}

/* Member 2 is dead, and member 0 leads at the floor's level, where the last release would stay. */
static struct cluster *floor_under_old_leader(struct cluster_options o)
{
    struct cluster *c;

    o.old = 0x7;
    c = cluster_new(&o);
    for (unsigned i = 0; i < c->n; i++)
        cluster_group(c, i)->level.propose_ns = UINT64_MAX;
    floor_lead(c, 0);
    for (uint16_t level = mk_group_level(cluster_group(c, 0)); level < MK_PROTOCOL_FLOOR;) {
        const struct mk_logged e = {mk_logged_Level, .u.level = {++level}};

        assert_int_equal(mk_order_submit(cluster_group(c, 0), &e, NULL), 0);
    }
    assert_int_equal(cluster_set(c, "a", "1", 10000), 0);
    for (unsigned i = 0; i < c->n; i++)
        world_kill(c->w, i);
    c->old = 0x5;
    for (unsigned i = 0; i < 2; i++) {
        floor_restart(c, i);
        cluster_group(c, i)->level.propose_ns = UINT64_MAX;
    }
    floor_lead(c, 0);
    assert_int_equal(mk_group_level(cluster_group(c, 1)), MK_PROTOCOL_FLOOR);
    return c;
}

static void test_a_follower_refuses_what_an_old_leader_would_drop(void **state)
{
    static const struct mk_peer first_operator = {{1}};
    struct cluster *c = floor_under_old_leader((struct cluster_options){
        .seed = 5, .operator_ = &first_operator, .trust = MK_TRUST_MAJORITY, .on_raft = true});
    struct mk_group *g = cluster_group(c, 1);
    struct mk_peer_signature v[2];
    struct mk_proposal raise = {{c->deployment, 2, mk_roster_id(&c->roster), c->roster.peers},
                                {v, MK_COUNT(v)}};
    struct mk_access_change change = {.next_operator = {true, c->peers[0]}};
    struct mk_buf m = {0};
    struct mk_fault why;

    (void)state;
    mk_trust_proposal_message(&m, &raise.roster, MK_TRUST_TWO_THIRDS);
    for (size_t i = 0; i < MK_COUNT(v); i++) {
        v[i].peer = c->peers[i];
        mk_sign(&c->keys[i], mk_buf_bytes(&m), &v[i].signature);
    }
    mk_buf_done(&m);
    assert_int_equal(mk_group_propose(g, &raise, &why), MK_EREFUSED);
    assert_non_null(strstr(why.text, "start that member, or upgrade the leader"));
    assert_int_equal(mk_group_check_access(g, &change, &why), MK_EREFUSED);
    assert_non_null(strstr(why.text, "start that member, or upgrade the leader"));
    floor_restart(c, 2);
    world_run(c->w, 3000);
    assert_int_equal(mk_group_check_access(g, &change, &why), 0);
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_wait_for_a_quorum_to_reach_the_floor),
        cmocka_unit_test(test_power_fails_at_each_step_on_raft),
        cmocka_unit_test(test_power_fails_at_each_step_on_simplex),
        cmocka_unit_test(test_an_upgraded_follower_takes_the_lead_to_migrate),
        cmocka_unit_test(test_a_follower_refuses_what_an_old_leader_would_drop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
