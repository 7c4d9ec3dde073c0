/* scenario_reserved.c - a quorum founds the committee of a release (spec/committees.md, "Reserved
 * seats"). Members are written as bits: 0x0e is members 1, 2 and 3. */
#include "cluster.h"
#include "prng.h"
#include "toy.h"

#include "base/protocol.h"
#include "group/group_int.h"
#include "group/raft/prepare.h"
#include "group/roster/reserved.h"
#include "group/roster/roster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 60000u
#define WALL_START_MS UINT64_C(1700000000000) /* of the simulated world */
#define SEEDS 60u
#define FOUR 0x0fu

static const enum mk_trust_rule TRUSTS[] = {MK_TRUST_ALL, MK_TRUST_MAJORITY};

/** The nodes have run for a while, and now a rotation begins. */
static struct cluster *release_new(struct cluster_options o)
{
    struct cluster *c;

    o.release = true;
    o.n = o.n != 0 ? o.n : 4;
    c = cluster_new(&o);
    world_run(c->w, 2000);
    c->release_ms = WALL_START_MS + world_time(c->w);
    world_run(c->w, 10);
    return c;
}

static void accept_release(struct cluster *c, unsigned members)
{
    c->unaccepted &= ~members;
    for (unsigned i = 0; i < c->n; i++) {
        if ((members >> i & 1) == 0)
            continue;
        if (world_is_up(c->w, i))
            world_kill(c->w, i);
        world_restart(c->w, i);
    }
}

static void wipe(struct cluster *c, unsigned i)
{
    world_crash(c->w, i);
    cluster_lose_disk(c, i);
}

static bool holds_reserved(struct cluster *c, unsigned i)
{
    return mk_reserved_is_id(cluster_group(c, i)->found.raft_id, i);
}

static void stays_blank(struct cluster *c, unsigned i, const char *why)
{
    struct mk_group_status s;

    world_run(c->w, PATIENCE_MS);
    cluster_status(c, i, &s);
    assert_int_equal(s.state, MK_GROUP_BLANK);
    assert_non_null(strstr(s.why, why));
}

static void works(struct cluster *c, const char *value)
{
    assert_true(cluster_until_ready(c, PATIENCE_MS));
    assert_int_equal(cluster_set(c, "a", value, PATIENCE_MS), 0);
}

static uint16_t level_of(struct cluster *c)
{
    world_run(c->w, 3000);
    return mk_group_level(cluster_group(c, (unsigned)cluster_leader(c)));
}

static bool all_vote(void *arg)
{
    struct cluster *c = arg;

    for (unsigned i = 0; i < c->roster.peers.n; i++) {
        const struct mk_group *g = cluster_group(c, i);

        if (g == NULL || (g->life.state != MK_GROUP_FOLLOWING && g->life.state != MK_GROUP_LEADING))
            return false;
    }
    return true;
}

static void finish(struct cluster *c)
{
    assert_true(world_run_until(c->w, all_vote, c, PATIENCE_MS));
    works(c, "last");
    assert_true(cluster_until_settled(c, PATIENCE_MS));
    assert_true(cluster_until_equal(c, PATIENCE_MS));
    assert_true(cluster_until_certified(c, PATIENCE_MS));
    cluster_check_durable(c);
    cluster_free(c);
}

/* It comes after the log has gone into snapshots, and the permission to found has ended. */
static void test_any_member_may_come_late(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 8; k++) {
        const unsigned late = k % 4;
        struct cluster *c = release_new(
            (struct cluster_options){.seed = k, .trust = TRUSTS[k / 4], .snapshot_entries = 16});

        if (k % 3 == 0)
            world_crash(c->w, late);
        accept_release(c, FOUR & ~(1u << late));
        works(c, "1");
        assert_int_equal(level_of(c), MK_PROTOCOL_NEWEST);
        assert_true(cluster_write_many(c, 50));
        c->o.unfounded = true;
        accept_release(c, 1u << late);
        assert_true(world_run_until(c->w, all_vote, c, PATIENCE_MS));
        assert_true(holds_reserved(c, late));
        finish(c);
    }
}

static void test_the_late_member_restores_a_lost_majority(void **state)
{
    struct cluster *c = release_new((struct cluster_options){.trust = MK_TRUST_MAJORITY});

    (void)state;
    accept_release(c, 0x07);
    works(c, "1");
    world_crash(c->w, 2);
    world_run(c->w, 10000);
    accept_release(c, 0x08);
    works(c, "2");
    cluster_lose_disk(c, 2);
    finish(c);
}

static void test_neither_a_stranger_nor_a_claimed_founding_makes_a_quorum(void **state)
{
    struct cluster *c = release_new((struct cluster_options){.seed = 1, .spares = 1});
    struct mk_member *stranger;
    char why[MK_REASON_MAX];
    struct mk_group *g;

    (void)state;
    accept_release(c, 0x3);
    stays_blank(c, 0, "2 can found it");
    g = cluster_group(c, 0);
    stranger = mk_members_slot(g, &c->peers[4]);
    stranger->up = true;
    stranger->seat_heard = MK_SEAT_AGREED;
    mk_reserved_explain(g, why, sizeof why);
    stranger->up = false;
    assert_non_null(strstr(why, "2 can found it"));
    mk_members_slot(g, &c->peers[1])->founded = true;
    mk_reserved_turn(g);
    assert_true(g->found.undecided);
    cluster_free(c);
}

static void test_the_rest_is_given_a_moment(void **state)
{
    struct cluster *c = release_new((struct cluster_options){.seed = 1});

    (void)state;
    accept_release(c, 0x03);
    stays_blank(c, 0, "waits for 3 of the 4 members");
    accept_release(c, 0x04);
    assert_false(cluster_until_ready(c, 2000));
    accept_release(c, 0x08);
    finish(c);
}

static void test_it_needs_a_release_and_its_permission(void **state)
{
    struct cluster *c = release_new((struct cluster_options){.seed = 2, .unfounded = true});
    const uint64_t release_ms = c->release_ms;

    (void)state;
    accept_release(c, FOUR);
    stays_blank(c, 0, "waits for the founding");
    cluster_free(c);
    for (unsigned k = 0; k < 2; k++) { /* a plain --found; a release that is dated next year */
        c = release_new((struct cluster_options){.seed = 3});
        c->release_ms = k == 0 ? 0 : release_ms + UINT64_C(365) * 86400000;
        accept_release(c, 0x07);
        stays_blank(c, 0, "waits for all members");
        accept_release(c, 0x08);
        finish(c);
    }
}

/* The only member with data is off, and all the others are blank and may found. */
static void test_lost_disks_found_nothing(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 4; n++) {
        struct cluster *c = release_new((struct cluster_options){.seed = n, .n = n});

        accept_release(c, (1u << (n - 1)) - 1);
        works(c, "1");
        world_crash(c->w, n - 2);
        for (unsigned i = 0; i < n - 2; i++)
            wipe(c, i);
        accept_release(c, 1u << (n - 1));
        stays_blank(c, 0, "waits for all members");
        assert_null(cluster_group(c, n - 1)->drive.raft);
        cluster_free(c);
    }
}

/* The new disk passes for an old one, as with a release that was dated again. */
static void test_members_remember_who_has_held_a_seat(void **state)
{
    struct cluster *c = release_new((struct cluster_options){.seed = 5});

    (void)state;
    accept_release(c, FOUR);
    works(c, "1");
    assert_true(world_run_until(c->w, all_vote, c, PATIENCE_MS));
    world_run(c->w, 100);
    for (unsigned i = 0; i < 3; i++)
        world_crash(c->w, i);
    c->unaccepted = 0x08;
    wipe(c, 3);
    world_run(c->w, 2000);
    c->release_ms = WALL_START_MS + world_time(c->w);
    accept_release(c, 0x0b); /* without a majority they apply nothing new */
    assert_true(cluster_until_state(c, 3, MK_GROUP_LOST_DISK, PATIENCE_MS));
    assert_false(holds_reserved(c, 3));
    world_restart(c->w, 2);
    finish(c);
}

static void test_a_late_member_after_a_roster_change(void **state)
{
    struct cluster *c = release_new((struct cluster_options){.seed = 6, .spares = 1});

    (void)state;
    accept_release(c, 0x17);
    works(c, "1");
    assert_int_equal(level_of(c), MK_PROTOCOL_NEWEST);
    assert_int_equal(cluster_propose(c, 0x1f), 0);
    assert_true(cluster_until_state(c, 4, MK_GROUP_FOLLOWING, PATIENCE_MS));
    accept_release(c, 0x08);
    finish(c);
}

/* Member 3 refuses everybody, and shows a Founding of its own making. Then it leaves. */
static void test_a_liar_misleads_nobody(void **state)
{
    struct cluster *c = release_new((struct cluster_options){.trust = MK_TRUST_MAJORITY});
    const uint64_t ids[] = {1, 2, 3, 4};
    struct mk_member_message forged = {.tag = mk_member_message_Founding};

    (void)state;
    wipe(c, 3);
    accept_release(c, 0x0b);
    world_run(c->w, 5000);
    forged.u.founding = cluster_group(c, 3)->plan;
    forged.u.founding.raft_ids = (struct mk_raft_ids){ids, 4};
    assert_true(mk_members_find(cluster_group(c, 3), &c->peers[0])->up);
    mk_member_send_all(cluster_group(c, 3), &forged);
    stays_blank(c, 0, "waits for 3 of the 4");
    world_crash(c->w, 3);
    accept_release(c, 0x04);
    works(c, "1");
    world_restart(c->w, 3);
    finish(c);
}

/* Members accept in any order, some with new disks, and crash at any moment of the founding. */
static void play(uint64_t seed)
{
    const unsigned n = 3 + (unsigned)(seed % 3);
    struct cluster *c =
        release_new((struct cluster_options){.seed = seed, .n = n, .trust = TRUSTS[seed / 3 % 2]});
    struct prng r = prng_of(seed, 0);

    for (unsigned k = 0; k < seed / 6 % 3; k++)
        wipe(c, (unsigned)prng_below(&r, n));
    for (unsigned step = 0; step < 5 * n; step++) {
        const unsigned i = (unsigned)prng_below(&r, n);

        if (world_is_up(c->w, i) && (c->unaccepted >> i & 1) == 0)
            world_crash(c->w, i);
        if (prng_below(&r, 4) != 0)
            accept_release(c, 1u << i);
        world_run(c->w, prng_below(&r, 4) == 0 ? 2990 + prng_below(&r, 100) : prng_below(&r, 30));
    }
    for (unsigned i = 0; i < n; i++)
        if (cluster_group(c, i) == NULL)
            accept_release(c, 1u << i);
    finish(c);
}

static void test_crashes_at_any_step(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++)
        play(seed);
}

static struct mk_machine *toy_with_revisions(void)
{
    static struct mk_machine_ops ops;
    struct mk_machine *m = toy_new();

    ops = *m->ops;
    ops.baseline = 1;
    ops.revision = 2;
    m->ops = &ops;
    return m;
}

static void assert_first_write_is_at_newest(struct cluster *c, unsigned i)
{
    while (cluster_group(c, i) == NULL || mk_state_founding(cluster_group(c, i)->st) == NULL)
        assert_true(world_step(c->w));
    assert_int_equal(cluster_command(c, i, "set a first", 5000), 0);
    assert_int_equal(mk_state_machine(cluster_group(c, i)->st)->revision, 2);
    assert_int_equal(mk_group_level(cluster_group(c, i)), MK_PROTOCOL_NEWEST);
}

static void test_the_first_write_meets_the_newest_rules(void **state)
{
    enum { PRESENT, LATE, GONE, OUTDATED, WAYS };

    (void)state;
    for (unsigned k = 0; k < 8 * WAYS; k++) {
        const unsigned way = k / 8, other = k / 2 % 4, asked = (other + 1) % 4;
        struct cluster *c =
            release_new((struct cluster_options){.seed = k,
                                                 .trust = TRUSTS[k % 2],
                                                 .old = way == OUTDATED ? 1u << other : 0,
                                                 .machine = toy_with_revisions});

        c->may_fail = true;
        c->excuse = "upgrade it";
        accept_release(c, way == LATE ? FOUR & ~(1u << other) : FOUR);
        while (way == GONE && !mk_members_find(cluster_group(c, asked), &c->peers[other])->founded)
            assert_true(world_step(c->w));
        if (way == GONE)
            world_crash(c->w, other);
        assert_first_write_is_at_newest(c, asked);
        cluster_free(c);
    }
}

static void test_it_takes_a_quorum_of_upgraded_hosts(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 4; k++) {
        struct cluster *c = release_new((struct cluster_options){
            .seed = k, .trust = TRUSTS[k % 2], .old = 0x0c, .machine = toy_with_revisions});

        c->may_fail = true;
        c->excuse = "upgrade it";
        if (k >= 2) /* a plain --found */
            c->release_ms = 0;
        accept_release(c, FOUR);
        stays_blank(c, 0, "to be upgraded: 3 of the 4");
        for (unsigned i = 0; i < 4; i++)
            assert_false(cluster_group(c, i)->found.known);
        c->old = 0x08;
        accept_release(c, 0x04);
        assert_first_write_is_at_newest(c, 0);
        c->old = 0;
        accept_release(c, 0x08);
        finish(c);
    }
}

/* The upgraded host holds nothing up, and leaves nobody behind when a second one comes. */
static void test_a_founding_by_the_last_release_is_followed(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 2; k++) {
        struct cluster *c =
            release_new((struct cluster_options){.seed = k, .trust = TRUSTS[k], .old = 0x07});

        accept_release(c, FOUR);
        assert_true(world_run_until(c->w, all_vote, c, PATIENCE_MS));
        assert_true(holds_reserved(c, 3));
        assert_int_equal(cluster_command(c, 3, "set a first", 5000), 0);
        c->old = 0x01;
        accept_release(c, 0x06);
        works(c, "2");
        assert_int_equal(level_of(c), MK_PROTOCOL_OLDEST);
        finish(c);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_member_may_come_late),
        cmocka_unit_test(test_the_late_member_restores_a_lost_majority),
        cmocka_unit_test(test_neither_a_stranger_nor_a_claimed_founding_makes_a_quorum),
        cmocka_unit_test(test_the_rest_is_given_a_moment),
        cmocka_unit_test(test_it_needs_a_release_and_its_permission),
        cmocka_unit_test(test_lost_disks_found_nothing),
        cmocka_unit_test(test_members_remember_who_has_held_a_seat),
        cmocka_unit_test(test_a_late_member_after_a_roster_change),
        cmocka_unit_test(test_the_first_write_meets_the_newest_rules),
        cmocka_unit_test(test_it_takes_a_quorum_of_upgraded_hosts),
        cmocka_unit_test(test_a_founding_by_the_last_release_is_followed),
        cmocka_unit_test(test_a_liar_misleads_nobody),
        cmocka_unit_test(test_crashes_at_any_step),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
