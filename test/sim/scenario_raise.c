/* Raising the quorum of a running committee, and stalls (spec/trust.md). */
#include "cluster.h"
#include "group/core/order.h"
#include "group/raft/raft_int.h"
#include "group/certificates/seals.h"
#include "group/certificates/stall.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ALL_FIVE 0x1fu
#define HOUR_MS 3600000u

static void certifies(struct cluster *c, unsigned writes)
{
    assert_true(cluster_until_ready(c, 20000));
    assert_true(cluster_write_many(c, writes));
    assert_true(cluster_until_certified(c, 30000));
}

static struct cluster *five(uint64_t seed)
{
    struct cluster *c = cluster_new(&(struct cluster_options){
        .seed = seed, .n = 5, .trust = MK_TRUST_MAJORITY, .snapshot_entries = 32});

    certifies(c, 3);
    return c;
}

static struct mk_group *leader_of(struct cluster *c)
{
    assert_true(cluster_leader(c) >= 0);
    return cluster_group(c, (unsigned)cluster_leader(c));
}

static void all_have_quorum(struct cluster *c, size_t quorum)
{
    assert_true(cluster_until_equal(c, 60000));
    for (unsigned i = 0; i < c->n; i++)
        assert_int_equal(mk_group_quorum(cluster_group(c, i)), quorum);
}

static void raise_quorum(struct cluster *c)
{
    assert_int_equal(cluster_propose_taking(c, ALL_FIVE, MK_TRUST_TWO_THIRDS), 0);
    world_run(c->w, 2000);
    assert_true(cluster_until_settled(c, 20000));
}

/* The chain has a change with a bare majority, which snapshots and new disks must still accept. */
static void a_raise_outlasts_snapshots_restarts_and_lost_disks(void **state)
{
    struct cluster *c = five(1);
    unsigned other = cluster_follower(c);

    (void)state;
    assert_int_equal(cluster_propose(c, ALL_FIVE & ~(1u << other)), 0);
    world_run(c->w, 2000);
    assert_true(cluster_until_settled(c, 20000));
    assert_int_equal(cluster_propose(c, ALL_FIVE), 0);
    world_run(c->w, 2000);
    assert_true(cluster_until_settled(c, 20000));
    raise_quorum(c);
    all_have_quorum(c, 4);
    assert_int_equal(cluster_propose_taking(c, ALL_FIVE, MK_TRUST_MAJORITY), MK_EREFUSED);
    assert_int_equal(cluster_propose_taking(c, ALL_FIVE, MK_TRUST_TWO_THIRDS), MK_EREFUSED);
    certifies(c, 120);
    for (unsigned i = 0; i < c->n; i++) {
        world_crash(c->w, i);
        world_restart(c->w, i);
    }
    certifies(c, 3);
    other = cluster_follower(c);
    world_crash(c->w, other);
    cluster_lose_disk(c, other);
    assert_true(cluster_until_state(c, other, MK_GROUP_FOLLOWING, 60000));
    certifies(c, 3);
    all_have_quorum(c, 4);
    assert_int_equal(mk_group_raised(cluster_group(c, other)), 4);
    cluster_free(c);
}

/* Readers accept a majority's signatures, so a member must give none without two thirds' seals. */
static void three_of_five_sign_nothing(void **state)
{
    struct cluster *c = five(2);
    struct mk_stall stall;
    uint64_t signatures;
    struct mk_group *g;

    (void)state;
    raise_quorum(c);
    certifies(c, 1);
    world_run(c->w, 100); /* its receipt is signed too */
    g = leader_of(c);
    for (unsigned k = 1; k <= 2; k++)
        world_crash(c->w, ((unsigned)cluster_leader(c) + k) % c->n);
    signatures = g->heads.n_signed;
    (void)cluster_set(c, "k", "v", 1000);
    assert_false(mk_group_stall(g, &stall));
    world_run(c->w, MK_STALL_MS + 1000);
    assert_int_equal(g->heads.n_signed, signatures);
    /* Simplex orders nothing without the quorum, so it has no commit that could be stalled. */
    assert_true(g->simplex != NULL
                    ? !mk_order_is(g, MK_ORDER_AVAILABLE)
                    : mk_group_stall(g, &stall) && !stall.by_leader && stall.n_unsigning == 2);
    assert_false(mk_group_certifies(g));
    cluster_free(c);
}

static void a_forced_removal_then_takes_two_thirds(void **state)
{
    struct cluster *c = five(3);

    (void)state;
    raise_quorum(c);
    assert_false(cluster_remove(c, 0x07, 0x10, 0, 5000));
    assert_true(cluster_remove(c, 0x0f, 0x10, 0, 60000));
    certifies(c, 3);
    cluster_free(c);
}

static void nobody_stalls(struct cluster *c)
{
    struct mk_stall stall;

    for (unsigned i = 0; i < c->n; i++)
        assert_false(cluster_group(c, i) != NULL && mk_group_stall(cluster_group(c, i), &stall));
}

static void a_healthy_committee_reports_no_stall(void **state)
{
    struct cluster *c = five(5);

    (void)state;
    for (unsigned i = 0; i < 30; i++) { /* busy for longer than the limit, without any reader */
        assert_true(cluster_write_many(c, 2));
        nobody_stalls(c);
        world_run(c->w, MK_STALL_MS / 20);
    }
    assert_true(cluster_write_many(c, 2));
    raise_quorum(c); /* heads that nobody has assembled are lost with their epoch */
    world_run(c->w, UINT64_C(6) * MK_STALL_MS);
    nobody_stalls(c);
    for (unsigned i = 0; i < c->n; i++)
        world_crash(c->w, i);
    world_run(c->w, HOUR_MS);
    for (unsigned i = 0; i < c->n; i++)
        world_restart(c->w, i);
    for (unsigned i = 0; i < 30; i++) {
        world_run(c->w, MK_STALL_MS / 10);
        nobody_stalls(c);
    }
    for (unsigned i = 0; i < c->n; i++)
        assert_true(mk_group_certifies(cluster_group(c, i)));
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_raise_outlasts_snapshots_restarts_and_lost_disks),
        cmocka_unit_test(three_of_five_sign_nothing),
        cmocka_unit_test(a_forced_removal_then_takes_two_thirds),
        cmocka_unit_test(a_healthy_committee_reports_no_stall),
    };

    world_use_simplex(true); /* hosts that can raise the quorum also leave Raft */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
