/* A disk that is full, or fails, under one member: it names the reason, and the others go on. After
 * a full disk it recovers by itself, and after a failure when it is restarted. */
#include "disks_bed.h"

#include "group/core/room.h"
#include "group/upkeep/full_disk.h"

static bool has_failed(void *arg)
{
    struct failed *x = arg;
    struct mk_group_status s;

    cluster_status(x->c, x->i, &s);
    return s.state == MK_GROUP_FAILED;
}

static enum mk_disk_room room_of(const struct failed *x)
{
    return mk_full_disk_room(cluster_process(x->c, x->i)->group);
}

static bool is_full(void *arg)
{
    return room_of(arg) != MK_DISK_HAS_ROOM;
}

static bool is_blocked(void *arg)
{
    return room_of(arg) == MK_DISK_BLOCKED;
}

static bool has_room(void *arg)
{
    return !is_full(arg);
}

/* Writes until the member is in that state; what is acknowledged is in the cluster's book, but
 * for the filling. */
static void write_until(struct cluster *c, unsigned i, unsigned filling, bool (*is)(void *arg))
{
    struct failed x = {c, i};
    char key[16], value[16], fill[480];

    memset(fill, 'f', sizeof fill);
    memcpy(fill, "set fill ", 9);
    fill[filling < sizeof fill ? filling : sizeof fill - 1] = 0;
    for (unsigned n = 0; n < 4000 && !is(&x); n++) {
        snprintf(key, sizeof key, "k%u", n % 50);
        snprintf(value, sizeof value, "%u", n);
        if (n % 10 == 0 || filling == 0)
            (void)cluster_set(c, key, value, 3000);
        else if (cluster_leader(c) >= 0)
            (void)cluster_command(c, (unsigned)cluster_leader(c), fill, 3000);
    }
    assert_true(is(&x));
}

static void write_until_failed(struct cluster *c, unsigned i, unsigned filling, const char *part)
{
    struct mk_group_status s;

    write_until(c, i, filling, has_failed);
    cluster_status(c, i, &s);
    if (strstr(s.why, part) == NULL)
        cluster_violation("member %u does not say '%s' but '%s'", i, part, s.why);
}

/* --- hung ------------------------------------------------------------------------------- */

struct led {
    struct cluster *c;
    int before;
};

static bool another_leads(void *arg)
{
    const struct led *x = arg;
    int leader = cluster_leader(x->c);

    return leader >= 0 && leader != x->before;
}

/* A sync that does not end says nothing: who leads goes on with its heartbeats, so nobody would
 * stand against it, and it commits nothing. It hands over; when the disk is back it follows. */
static void test_a_leader_whose_disk_hangs(void **state)
{
    (void)state;
    for (uint64_t seed = 750; seed < 760; seed++) {
        struct cluster *c = ready(&(struct cluster_options){.seed = seed});
        struct led x = {c, cluster_leader(c)};
        uint64_t at = world_time(c->w);

        world_disk_speed(c->w, (unsigned)x.before, 20000000, 20000000);
        (void)cluster_command(c, (unsigned)x.before, "set b 1", 1); /* something to write */
        assert_true(world_run_until(c->w, another_leads, &x, 5000));
        assert_int_equal(cluster_set(c, "b", "2", 3000), 0);
        assert_true(world_time(c->w) - at < 6000);
        world_disk_speed(c->w, (unsigned)x.before, 120, 300);
        converge_and_end(c);
    }
}

/* --- full ------------------------------------------------------------------------------- */

static void expect_warning(struct cluster *c, unsigned i, const char *part)
{
    char warning[MK_REASON_MAX];

    assert_true(mk_group_warning(cluster_process(c, i)->group, warning));
    assert_non_null(strstr(warning, part));
}

/* No process restarts. The power cut at the end shows that what was retried is durable. */
static void free_space_and_end(struct cluster *c, unsigned members)
{
    c->may_fail = false;
    for (unsigned i = 0; i < members; i++) {
        world_disk_capacity(c->w, i, 0);
        world_disk_fail_on(c->w, i, 0, NULL, 0, 0);
    }
    for (unsigned i = 0; i < members; i++)
        assert_true(world_run_until(c->w, has_room, &(struct failed){c, i}, 20000));
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "c", "3", 5000), 0);
    assert_true(cluster_until_equal(c, 30000));
    for (unsigned i = 0; i < members; i++)
        world_crash(c->w, i);
    for (unsigned i = 0; i < members; i++)
        world_restart(c->w, i);
    assert_true(cluster_until_ready(c, 10000));
    converge_and_end(c);
}

/* The log's next segment has no room. */
static void full(uint64_t seed, bool leads)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = seed});
    unsigned i = leads ? (unsigned)cluster_leader(c) : cluster_follower(c);
    struct mk_group_status before, after;

    world_disk_capacity(c->w, i, (1u << 20) + 4096);
    write_until(c, i, 479, is_blocked);
    world_run(c->w, 5000);
    cluster_status(c, i, &before);
    assert_non_null(strstr(before.why, "is full (no space left for its log)"));
    assert_int_not_equal(cluster_leader(c), (int)i);
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    world_run(c->w, 60000);
    cluster_status(c, i, &after);
    assert_int_equal(after.last, before.last); /* nothing piles up in its memory */
    assert_int_equal(after.links, 0);
    free_space_and_end(c, 3);
}

static void test_full_disk_of_a_follower(void **state)
{
    (void)state;
    full(401, false);
}

static void test_full_disk_of_the_leader(void **state)
{
    (void)state;
    full(402, true);
}

/* As on a copy-on-write file system, where even a preallocated segment takes no more. */
static void test_all_disks_refuse_frames(void **state)
{
    static const unsigned what[] = {WORLD_WRITES, WORLD_SYNCS};

    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        const unsigned members = round < 2 ? 1 : 3;
        struct cluster *c = ready(&(struct cluster_options){.seed = 430 + round, .n = members});

        for (unsigned i = 0; i < members; i++)
            world_disk_fail_on(c->w, i, what[round % 2], "log/", MK_ENOSPACE, ~0u);
        assert_int_not_equal(cluster_set(c, "b", "2", 5000), 0);
        assert_true(is_blocked(&(struct failed){c, 0}));
        world_run(c->w, 30000);
        free_space_and_end(c, members);
    }
}

/* Started again while it still is full: it waits again, and loses nothing. */
static void test_still_full_after_a_restart(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 403});
    unsigned i = cluster_follower(c);

    (void)state;
    world_disk_capacity(c->w, i, (1u << 20) + 4096);
    write_until(c, i, 479, is_blocked);
    for (unsigned round = 0; round < 3; round++) {
        world_kill(c->w, i);
        world_restart(c->w, i);
        world_run(c->w, 2000);
        write_until(c, i, 479, is_blocked);
    }
    free_space_and_end(c, 3);
}

/* Room for the log, none for the snapshot: the member keeps its vote, and rarely tries again. */
static void no_room_for_snapshots(const struct cluster_options *o, enum world_disk_what what)
{
    struct cluster *c = ready(o);
    unsigned i = cluster_follower(c);
    const struct mk_group *g = cluster_process(c, i)->group;

    world_disk_fail_on(c->w, i, what, "snap/", MK_ENOSPACE, ~0u);
    write_until(c, i, 0, is_full);
    world_run(c->w, 60000);
    expect_warning(c, i, "is full (no space left for a snapshot)");
    assert_in_range(g->full_disk.take.failures, 3, 10);
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    assert_true(cluster_until_equal(c, 5000));
    free_space_and_end(c, 3);
}

static void test_no_room_for_a_snapshot(void **state)
{
    (void)state;
    no_room_for_snapshots(&(struct cluster_options){.seed = 404, .snapshot_entries = 50},
                          WORLD_WRITES);
    no_room_for_snapshots(
        &(struct cluster_options){.seed = 407, .snapshot_entries = 50, .trust = MK_TRUST_MAJORITY},
        WORLD_WRITES);
}

static void test_no_room_to_begin_a_snapshot(void **state)
{
    (void)state;
    no_room_for_snapshots(&(struct cluster_options){.seed = 405, .snapshot_entries = 50},
                          WORLD_NAMES);
}

/* A member that was away is given a snapshot that it has no room for. */
static void test_no_room_for_a_fetched_snapshot(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 406, .snapshot_entries = 50});
    struct failed x = {c, cluster_follower(c)};
    char key[16];

    (void)state;
    world_kill(c->w, x.i);
    for (unsigned n = 0; n < 300; n++) {
        snprintf(key, sizeof key, "k%u", n % 50);
        assert_int_equal(cluster_set(c, key, "v", 5000), 0);
    }
    world_disk_fail_on(c->w, x.i, WORLD_WRITES, "snap/", MK_ENOSPACE, ~0u);
    world_restart(c->w, x.i);
    assert_true(world_run_until(c->w, is_full, &x, 10000));
    world_run(c->w, 120000);
    expect_warning(c, x.i, "is full (no space left for a snapshot)");
    assert_in_range(cluster_process(c, x.i)->group->full_disk.fetch.failures, 3, 15);
    free_space_and_end(c, 3);
}

/* --- failing ------------------------------------------------------------------------------- */

static void failing(uint64_t seed, bool leads, unsigned what)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = seed});
    unsigned i = leads ? (unsigned)cluster_leader(c) : cluster_follower(c);

    world_disk_fail_on(c->w, i, what, "log/", MK_EIO, 1);
    write_until_failed(c, i, 0, "the disk failed (");
    assert_true(cluster_until_ready(c, 10000));
    assert_int_not_equal(cluster_leader(c), (int)i);
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    world_crash(c->w, i); /* what the failed sync should have kept may be gone */
    world_restart(c->w, i);
    converge_and_end(c);
}

static void test_a_write_fails(void **state)
{
    (void)state;
    failing(410, false, WORLD_WRITES);
    failing(411, true, WORLD_WRITES);
}

static void test_a_sync_fails(void **state)
{
    (void)state;
    failing(412, false, WORLD_SYNCS);
    failing(413, true, WORLD_SYNCS);
}

/* The log cannot be read at the start: the member does not open, and names the file. */
static void test_a_read_fails_at_the_start(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 414});
    struct process *p;

    (void)state;
    world_kill(c->w, 2);
    world_disk_fail_on(c->w, 2, WORLD_READS, "log/0", MK_EIO, ~0u);
    world_restart(c->w, 2);
    p = cluster_process(c, 2);
    assert_null(p->group);
    assert_non_null(strstr(p->failed, "log/000001.seg"));
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    mended(c, 2);
    converge_and_end(c);
}

static void test_a_snapshot_cannot_be_read_at_the_start(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 415, .snapshot_entries = 50});
    struct process *p;
    char key[16];

    (void)state;
    for (unsigned n = 0; n < 200; n++) {
        snprintf(key, sizeof key, "k%u", n % 50);
        assert_int_equal(cluster_set(c, key, "v", 5000), 0);
    }
    assert_true(cluster_until_equal(c, 10000));
    world_kill(c->w, 2);
    world_disk_fail_on(c->w, 2, WORLD_READS, "snap/", MK_EIO, ~0u);
    world_restart(c->w, 2);
    p = cluster_process(c, 2);
    assert_null(p->group);
    assert_non_null(strstr(p->failed, "snap/"));
    mended(c, 2);
    converge_and_end(c);
}

/* Whoever leads cannot read the snapshot that a member needs: it stops, another leads and
 * gives its own. */
static void test_a_snapshot_cannot_be_given(void **state)
{
    struct cluster *c = ready(&(struct cluster_options){.seed = 416, .snapshot_entries = 50});
    unsigned away = cluster_follower(c);
    struct failed x = {c, (unsigned)cluster_leader(c)};
    struct mk_group_status s;
    char key[16];

    (void)state;
    world_kill(c->w, away);
    for (unsigned n = 0; n < 300; n++) {
        snprintf(key, sizeof key, "k%u", n % 50);
        assert_int_equal(cluster_set(c, key, "v", 5000), 0);
    }
    assert_int_equal(cluster_leader(c), (int)x.i);
    world_disk_fail_on(c->w, x.i, WORLD_READS, "snap/", MK_EIO, ~0u);
    world_restart(c->w, away);
    assert_true(world_run_until(c->w, has_failed, &x, 10000));
    cluster_status(c, x.i, &s);
    assert_non_null(strstr(s.why, "the snapshot could not be read ("));
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "b", "2", 5000), 0);
    mended(c, x.i);
    converge_and_end(c);
}

/* --- never lies ------------------------------------------------------------------------------ */

static bool idle(void *arg)
{
    return cluster_workload_idle(arg);
}

/* It follows the others again, who go on meanwhile. */
static bool has_come_back(void *arg)
{
    struct failed *x = arg;
    struct mk_group_status s, l;
    int leader = cluster_leader(x->c);

    if (leader < 0)
        return false;
    cluster_status(x->c, (unsigned)leader, &l);
    cluster_status(x->c, x->i, &s);
    return s.state != MK_GROUP_FAILED && s.applied >= 2 && s.applied + 10 > l.last;
}

/* One disk after the other fails under clients, in every way; never two at once. */
static void test_failing_disks_under_load(void **state)
{
    static const unsigned what[] = {WORLD_WRITES, WORLD_SYNCS, WORLD_READS | WORLD_SYNCS,
                                    WORLD_NAMES | WORLD_WRITES};
    struct cluster *c =
        ready(&(struct cluster_options){.seed = 420, .clients = 3, .snapshot_entries = 60});

    (void)state;
    cluster_workload(c, 3, 4);
    for (unsigned round = 0; round < 16; round++) {
        struct failed x = {c, round % 3};

        world_run(c->w, round % 3 * 900);
        world_disk_fail_on(c->w, x.i, what[round % 4], NULL, round % 5 == 0 ? MK_ENOSPACE : MK_EIO,
                           1 + round % 3);
        assert_true(world_run_until(c->w, round % 5 == 0 ? is_full : has_failed, &x, 20000));
        world_run(c->w, round * 37 % 400);
        world_crash(c->w, x.i);
        world_disk_fail_on(c->w, x.i, 0, NULL, 0, 0);
        world_restart(c->w, x.i);
        assert_true(world_run_until(c->w, has_come_back, &x, 30000));
    }
    cluster_workload_stop(c);
    assert_true(world_run_until(c->w, idle, c, 30000));
    assert_true(cluster_operations(c) > 300);
    cluster_check_history(c);
    converge_and_end(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_leader_whose_disk_hangs),
        cmocka_unit_test(test_full_disk_of_a_follower),
        cmocka_unit_test(test_full_disk_of_the_leader),
        cmocka_unit_test(test_all_disks_refuse_frames),
        cmocka_unit_test(test_still_full_after_a_restart),
        cmocka_unit_test(test_no_room_for_a_snapshot),
        cmocka_unit_test(test_no_room_to_begin_a_snapshot),
        cmocka_unit_test(test_no_room_for_a_fetched_snapshot),
        cmocka_unit_test(test_a_write_fails),
        cmocka_unit_test(test_a_sync_fails),
        cmocka_unit_test(test_a_read_fails_at_the_start),
        cmocka_unit_test(test_a_snapshot_cannot_be_read_at_the_start),
        cmocka_unit_test(test_a_snapshot_cannot_be_given),
        cmocka_unit_test(test_failing_disks_under_load),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
