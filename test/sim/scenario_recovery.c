/* A committee loses its majority: to a partition, to older copies of logs, to empty disks. */
#include "checks.h"
#include "cluster.h"
#include "group/group_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct cluster *committee(const struct cluster_options *o)
{
    struct cluster *c = cluster_new(o);

    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_write_many(c, o->snapshot_entries > 0 ? 40 : 2));
    assert_true(cluster_until_equal(c, 5000));
    return c;
}

/* Raft's invariants do not hold across a rewritten history. Equal states are still checked. */
static void rewrite_history(struct cluster *c)
{
    checks_close(c);
    checks_open(c);
    world_on_step(c->w, NULL, NULL);
}

static void reboot(struct cluster *c, unsigned i)
{
    world_crash(c->w, i);
    world_restart(c->w, i);
}

static void wipe(struct cluster *c, unsigned i)
{
    world_crash(c->w, i);
    cluster_lose_disk(c, i);
}

static void test_a_member_that_is_cut_off_is_not_linked(void **state)
{
    struct cluster *c = committee(&(struct cluster_options){.seed = 900});
    unsigned away = cluster_follower(c);
    struct mk_group_status s;

    (void)state;
    world_run(c->w, 8000);
    world_isolate(c->w, away);
    world_run(c->w, 5100);
    for (unsigned i = 0; i < c->n; i++) {
        cluster_status(c, i, &s);
        assert_int_equal(s.links, i == away ? 0 : 1);
        assert_string_equal(s.why, i == away ? "no majority: 1 of 3 members linked" : "");
    }
    world_heal(c->w);
    world_run(c->w, 10000);
    cluster_status(c, away, &s);
    assert_int_equal(s.links, 2);
    cluster_free(c);
}

/* Members 0 and 1 go back to before "k" was written. With `elections` the real history has used the
 * term that the copies will use. */
static void restore_two(struct cluster *c, bool elections)
{
    struct mk_buf copy[2] = {{0}};
    char answer[64];

    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(world_disk_read(c->w, i, "log/000001.seg", &copy[i]), 0);
    for (unsigned i = 0; elections && i < c->n; i++)
        reboot(c, i);
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "k", "acknowledged", 5000), 0);
    world_run(c->w, 4000);
    world_isolate(c->w, 2);
    rewrite_history(c);
    for (unsigned i = 0; i < 2; i++) {
        world_crash(c->w, i);
        world_disk_put(c->w, i, "log/000001.seg", mk_buf_bytes(&copy[i]));
        world_restart(c->w, i);
        mk_buf_done(&copy[i]);
    }
    world_run(c->w, 3000);
    assert_int_equal(cluster_command_as(c, 0, UINT32_MAX, 1, "fill", 5000, answer), 0);
}

/* Whichever side leads, the other one stops. */
static bool one_names_it(void *arg)
{
    struct cluster *c = arg;
    struct mk_group_status s;

    for (unsigned i = 0; i < c->n; i++) {
        mk_group_glance(cluster_group(c, i), &s);
        if (strstr(s.why, "went back to older data") != NULL)
            return true;
    }
    return false;
}

/* Member 2 meets the restored ones, and its log is still good for a recovery. */
static void rejoin_and_recover(struct cluster *c, bool restarted)
{
    if (restarted)
        reboot(c, 2);
    world_heal(c->w);
    assert_true(world_run_until(c->w, one_names_it, c, 30000));
    reboot(c, 2);
    assert_true(world_run_until(c->w, one_names_it, c, 30000));
    wipe(c, 0);
    wipe(c, 1);
    reboot(c, 2);
    rewrite_history(c);
    world_run(c->w, 3000);
    assert_int_equal(mk_group_recover(cluster_group(c, 2), NULL), 0);
    assert_true(cluster_until_state(c, 0, MK_GROUP_FOLLOWING, 20000));
    assert_true(cluster_until_equal(c, 20000));
    assert_string_equal(cluster_value(c, 0, "k"), "acknowledged");
}

static void test_older_copies_do_not_overwrite_a_commit(void **state)
{
    (void)state;
    for (unsigned seed = 904; seed < 912; seed++) {
        struct cluster *c = committee(&(struct cluster_options){.seed = seed});

        restore_two(c, seed & 1);
        rejoin_and_recover(c, seed & 2);
        cluster_free(c);
    }
}

static void test_no_recovery_while_a_majority_may_exist(void **state)
{
    struct cluster *c = committee(&(struct cluster_options){.seed = 910});

    (void)state;
    assert_int_equal(mk_group_recover(cluster_group(c, 0), NULL), MK_EREFUSED);
    world_kill(c->w, 1);
    wipe(c, 2);
    world_run(c->w, 3000);
    assert_int_equal(mk_group_recover(cluster_group(c, 0), NULL), MK_ENOMAJORITY);
    assert_int_equal(mk_group_recover(cluster_group(c, 2), NULL), MK_EREFUSED);
    world_restart(c->w, 1);
    assert_true(cluster_until_state(c, 2, MK_GROUP_FOLLOWING, 20000));
    cluster_free(c);
}

/* Committees of two, three and five, with and without snapshots; the survivor crashes before the
 * recovery, at some moment of it, or not at all. */
static void test_a_survivor_brings_the_committee_back(void **state)
{
    static const unsigned sizes[] = {2, 3, 5};

    (void)state;
    for (unsigned seed = 0; seed < 18; seed++) {
        struct cluster *c = committee(&(struct cluster_options){
            .seed = 920 + seed, .n = sizes[seed % 3], .snapshot_entries = seed % 2 * 16});
        unsigned crash = seed / 6 % 3;

        world_on_step(c->w, NULL, NULL);
        world_run(c->w, 2000);
        for (unsigned i = c->n / 2; i < c->n; i++)
            wipe(c, i);
        if (crash == 1)
            reboot(c, 0);
        assert_int_not_equal(cluster_command(c, 0, "fill", 6000), 0);
        assert_int_equal(mk_group_recover(cluster_group(c, 0), NULL), 0);
        if (crash == 2) {
            world_run(c->w, world_chaos(c->w, 4) * world_chaos(c->w, 400));
            reboot(c, 0);
            world_run(c->w, 6000);
            mk_group_recover(cluster_group(c, 0), NULL); /* refused if the first was stored */
        }
        assert_true(cluster_until_settled(c, 30000));
        if (c->n > 2)
            world_kill(c->w, 0);
        world_run(c->w, 2000);
        assert_int_equal(cluster_set(c, "after", "1", 5000), 0);
        if (c->n > 2)
            world_restart(c->w, 0);
        assert_true(cluster_until_equal(c, 20000));
        cluster_check_durable(c);
        cluster_free(c);
    }
}

static bool has_candidate(void *arg)
{
    struct cluster *c = arg;

    return cluster_group(c, 0)->drive.role == MK_ROLE_CANDIDATE;
}

/* A leader that shuts down hands over. Its successor then holds one election after another. */
static void test_failed_elections_do_not_delay_a_recovery(void **state)
{
    struct cluster *c = committee(&(struct cluster_options){.seed = 939});
    struct mk_group_status s;

    (void)state;
    if (cluster_leader(c) == 0) {
        assert_int_equal(mk_group_transfer(cluster_group(c, 0), &c->peers[1]), 0);
        world_run(c->w, 1000);
    }
    assert_int_equal(mk_group_transfer(cluster_group(c, (unsigned)cluster_leader(c)), &c->peers[0]),
                     0);
    assert_true(world_run_until(c->w, has_candidate, c, 1000));
    rewrite_history(c);
    wipe(c, 1);
    wipe(c, 2);
    world_run(c->w, 60000);
    cluster_status(c, 0, &s);
    assert_true(s.timeout_ms > MK_CONSENSUS_TIMEOUT_MAX_MS / 2);
    assert_int_equal(mk_group_recover(cluster_group(c, 0), NULL), 0);
    assert_true(cluster_until_settled(c, 2000));
    cluster_free(c);
}

/* The restored members go on until they have dropped the entries that differ. Their map stays
 * shorter than the real one, or outgrows it. */
static void test_a_snapshot_does_not_overwrite_a_commit(void **state)
{
    (void)state;
    for (unsigned seed = 940; seed < 944; seed++) {
        struct cluster *c =
            committee(&(struct cluster_options){.seed = seed, .snapshot_entries = 64});

        restore_two(c, false);
        for (unsigned i = 0; i < 140; i++)
            assert_int_equal(cluster_command(c, 0,
                                             seed & 1 ? "fill"
                                             : i & 1  ? "set x 1"
                                                      : "set x 2",
                                             5000),
                             0);
        rejoin_and_recover(c, seed & 2);
        cluster_free(c);
    }
}

static void test_a_copied_key_is_named_and_kept_out(void **state)
{
    (void)state;
    for (unsigned original = 0; original < 3; original++) {
        struct cluster *c = committee(&(struct cluster_options){.seed = 950 + original});
        unsigned other = (original + 1) % 3, copy = c->n;
        struct mk_group_status before, after;

        world_on_step(c->w, NULL, NULL);
        cluster_boot_copy(c, original, copy);
        world_run(c->w, 5000);
        for (unsigned i = 0; i <= copy; i++)
            assert_true(cluster_warns(c, i, "two processes use the key"));
        assert_true(cluster_until_settled(c, 20000));
        cluster_status(c, other, &before);
        world_run(c->w, 40000);
        cluster_status(c, other, &after);
        assert_int_equal(after.last, before.last);
        assert_int_equal(cluster_command(c, original, "fill", 5000), 0);

        /* It was a move to another host after all. */
        world_kill(c->w, original);
        world_run(c->w, 40000);
        assert_int_equal(cluster_command(c, copy, "fill", 5000), 0);
        assert_false(cluster_warns(c, other, ""));
        cluster_free(c);
    }
}

/* --- by the owners' signatures: four members, of which 2 and 3 lose their data ---------------- */

struct order {
    uint64_t raft_ids[4];
    struct mk_recovery recovery;
    struct mk_peer_signature by[3];
};

static void sign_order(struct cluster *c, struct order *o)
{
    struct mk_buf message = {0};
    bool silent;

    for (unsigned i = 0; i < c->n; i++)
        o->raft_ids[i] = mk_group_disk(cluster_group(c, i), &silent);
    o->recovery = (struct mk_recovery){c->deployment, c->peers[0], {o->raft_ids, c->n}};
    mk_recovery_message(&message, &o->recovery);
    for (unsigned i = 0; i < MK_COUNT(o->by); i++) {
        o->by[i].peer = c->peers[i];
        mk_sign(&c->keys[i], mk_buf_bytes(&message), &o->by[i].signature);
    }
    mk_buf_done(&message);
}

/* Asks again as the command does. */
static int give_order(struct cluster *c, unsigned i, const struct order *o, size_t signatures)
{
    int rv = MK_ENOMAJORITY;

    for (unsigned tries = 0; tries < 100 && rv == MK_ENOMAJORITY; tries++) {
        world_run(c->w, 100);
        rv = mk_group_recover_by(cluster_group(c, i), &o->recovery, NULL,
                                 &(struct mk_peer_signatures){o->by, signatures}, NULL);
    }
    return rv;
}

static void damage(struct cluster *c, unsigned i)
{
    assert_int_equal(mk_store_set_damage(cluster_group(c, i)->disk, NULL, "a flipped bit"), 0);
    world_run(c->w, 500);
}

static void lose_two(struct cluster *c, unsigned damaged)
{
    for (unsigned i = 2; i < 2 + damaged; i++)
        damage(c, i);
    rewrite_history(c);
    for (unsigned i = 2; i < 4; i++)
        (i < 2 + damaged ? reboot : wipe)(c, i);
    world_run(c->w, 8000);
}

static void recover_by_owners(struct cluster *c, struct order *o)
{
    sign_order(c, o);
    for (unsigned i = 1; i <= c->n; i++)
        assert_int_equal(give_order(c, i % c->n, o, 3), 0);
    assert_true(cluster_until_settled(c, 30000));
    assert_int_equal(cluster_set(c, "after", "v", 10000), 0);
    assert_true(cluster_until_equal(c, 10000));
    assert_true(cluster_until_certified(c, 10000));
    assert_string_equal(cluster_value(c, 3, "before"), "v");
}

static struct cluster *trusted_four(uint64_t seed)
{
    struct cluster *c =
        committee(&(struct cluster_options){.seed = seed, .n = 4, .trust = MK_TRUST_MAJORITY});

    assert_int_equal(cluster_set(c, "before", "v", 5000), 0);
    assert_true(cluster_until_equal(c, 5000));
    return c;
}

static void test_signatures_recover_from_one_loss_only(void **state)
{
    (void)state;
    for (unsigned damaged = 0; damaged <= 2; damaged++) {
        struct cluster *c = trusted_four(940 + damaged);
        struct order order;

        lose_two(c, damaged);
        recover_by_owners(c, &order);
        lose_two(c, damaged);
        assert_int_equal(give_order(c, 2, &order, 3), MK_EREFUSED);
        assert_int_equal(give_order(c, 0, &order, 3), damaged > 0 ? MK_ENOMAJORITY : MK_EREFUSED);
        recover_by_owners(c, &order);
        cluster_free(c);
    }
}

/* The survivor remembers the Raft ids of the lost disks until their members link with it again. */
static void test_a_survivor_does_not_count_members_without_a_link(void **state)
{
    (void)state;
    for (unsigned unlinked = 1; unlinked <= 2; unlinked++) {
        struct cluster *c = trusted_four(944 + unlinked);
        struct order order;

        for (unsigned i = 2; i < 2 + unlinked; i++)
            world_isolate(c->w, i);
        lose_two(c, 0);
        world_run(c->w, 30000);
        sign_order(c, &order);
        assert_int_equal(give_order(c, 0, &order, 3), MK_ENOMAJORITY);
        world_heal(c->w);
        recover_by_owners(c, &order);
        cluster_free(c);
    }
}

static void test_damaged_data_stays_without_a_quorum_or_a_survivor(void **state)
{
    struct cluster *c = trusted_four(944);
    struct order order;

    (void)state;
    lose_two(c, 2);
    sign_order(c, &order);
    assert_int_equal(give_order(c, 2, &order, 2), MK_EREFUSED);
    world_kill(c->w, 0);
    world_run(c->w, 1000);
    assert_int_equal(give_order(c, 2, &order, 3), MK_ENOMAJORITY);
    assert_true(cluster_until_state(c, 2, MK_GROUP_DAMAGED, 1));
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_member_that_is_cut_off_is_not_linked),
        cmocka_unit_test(test_older_copies_do_not_overwrite_a_commit),
        cmocka_unit_test(test_no_recovery_while_a_majority_may_exist),
        cmocka_unit_test(test_a_survivor_brings_the_committee_back),
        cmocka_unit_test(test_failed_elections_do_not_delay_a_recovery),
        cmocka_unit_test(test_a_snapshot_does_not_overwrite_a_commit),
        cmocka_unit_test(test_a_copied_key_is_named_and_kept_out),
        cmocka_unit_test(test_signatures_recover_from_one_loss_only),
        cmocka_unit_test(test_a_survivor_does_not_count_members_without_a_link),
        cmocka_unit_test(test_damaged_data_stays_without_a_quorum_or_a_survivor),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
